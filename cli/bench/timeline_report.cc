#include "cli/bench/timeline_report.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"

namespace hexad::cli {

using workload::Timeline;

namespace {

std::vector<std::string> NodesAmong(std::vector<std::string> names,
                                    const launcher::ClusterRecord& record) {
  std::erase_if(names, [&](const std::string& name) { return record.FindNode(name) == nullptr; });
  return names;
}

}  // namespace

LinePerSecond::LinePerSecond(std::shared_ptr<const Timeline> timeline, std::string unit)
    : thread_([this, timeline = std::move(timeline), unit = std::move(unit)] {
        PrintLines(*timeline, unit);
      }) {}

LinePerSecond::~LinePerSecond() {
  done_.Raise();
  thread_.join();
}

void LinePerSecond::PrintLines(const Timeline& timeline, const std::string& unit) {
  compute::Histogram before;
  uint64_t errors_before = 0;
  for (int64_t second = 1;; ++second) {
    const double left_s = static_cast<double>(second) - timeline.Now();
    if (done_.Await(std::chrono::microseconds(std::llround(left_s * 1e6)))) return;
    const compute::Histogram all = timeline.latencies();
    const compute::Histogram last = all.Since(std::exchange(before, all));
    std::string line = absl::StrFormat("%5d s  %9s %s/s", second, Thousands(last.count()), unit);
    if (last.count() > 0) {
      absl::StrAppendFormat(&line, "   p50 %7s   p99 %7s", Micros(last.Percentile(5'000)),
                            Micros(last.Percentile(9'900)));
    }
    if (const uint64_t errors = timeline.errors(); errors != std::exchange(errors_before, errors)) {
      absl::StrAppend(&line, "   ", timeline.last_error());
    }
    std::cerr << line + "\n";
  }
}

std::string OutagesText(const std::vector<Timeline::Outage>& outages) {
  if (outages.empty()) return "no outage";
  double all_s = 0;
  double longest_s = 0;
  for (const Timeline::Outage& outage : outages) {
    all_s += outage.to_s - outage.from_s;
    longest_s = std::max(longest_s, outage.to_s - outage.from_s);
  }
  if (outages.size() == 1) return "1 outage of " + Seconds(all_s);
  return absl::StrCat(Count(outages.size(), "outage"), ", ", Seconds(all_s),
                      " in all; the longest ", Seconds(longest_s));
}

nlohmann::ordered_json TimelineJson(const Timeline& timeline) {
  using Json = nlohmann::ordered_json;
  const auto millis = [](double seconds) { return std::llround(seconds * 1'000); };
  Json json = {{"outages", Json::array()}, {"timeline", Json::array()}};
  for (const Timeline::Outage& outage : timeline.outages()) {
    json["outages"].push_back({{"from_ms", millis(outage.from_s)},
                               {"to_ms", millis(outage.to_s)},
                               {"error", outage.error.empty() ? Json() : Json(outage.error)}});
  }
  for (const Timeline::Sample& sample : timeline.samples()) {
    json["timeline"].push_back({{"from_ms", millis(sample.from_s)},
                                {"to_ms", millis(sample.to_s)},
                                {"commits", sample.commits},
                                {"p50_us", sample.p50_us},
                                {"p99_us", sample.p99_us}});
  }
  return json;
}

void DrawTimeline(const Timeline& timeline, RunPage& page) {
  for (const Timeline::Sample& sample : timeline.samples()) {
    page.samples.push_back(
        {sample.from_s, sample.to_s, sample.per_second(), sample.p50_us, sample.p99_us});
  }
  for (const Timeline::Outage& outage : timeline.outages()) {
    const std::string text = "outage " + Seconds(outage.to_s - outage.from_s);
    page.bands.push_back({outage.from_s, outage.to_s, text, /*good=*/false});
  }
}

void DrawFaults(const std::vector<launcher::FaultEntry>& faults,
                const launcher::ClusterRecord& record, int64_t start_ms, RunPage& page) {
  const auto at = [&](int64_t ms) { return static_cast<double>(ms - start_ms) / 1'000; };
  for (const launcher::FaultEntry& fault : faults) {
    const double from_s = std::max(at(fault.begun_ms), 0.0);
    const double to_s = fault.until_ms ? std::min(at(*fault.until_ms), page.seconds) : page.seconds;
    if (to_s < from_s) continue;
    if (page.lanes.empty()) {
      for (const launcher::NodeRecord& node : record.nodes)
        page.lanes.push_back({node.id, node.az});
    }
    std::vector<std::string> lanes = NodesAmong(fault.processes, record);
    // Of a cut, the smaller side is the one that is isolated.
    const std::vector<std::string> other_side = NodesAmong(fault.from, record);
    if (!other_side.empty() && other_side.size() < lanes.size()) lanes = other_side;
    if (lanes.empty()) lanes = {fault.target};
    for (const std::string& lane : lanes) {
      if (std::ranges::count(page.lanes, lane, &RunPage::Lane::name) == 0) {
        page.lanes.push_back({lane, ""});
      }
      page.faults.push_back({lane, fault.what, absl::StrJoin(fault.argv, " "), from_s, to_s});
    }
  }
}

}  // namespace hexad::cli
