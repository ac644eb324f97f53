#include "cli/bench/run_page.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/format.h"
#include "process/write_file.h"

namespace hexad::cli {
namespace {

using Json = nlohmann::json;

double Rounded(double seconds) { return std::round(seconds * 100) / 100; }

const char* NameOf(RunPage::Mood mood) {
  switch (mood) {
    case RunPage::Mood::kPlain:
      return "";
    case RunPage::Mood::kGood:
      return "ok";
    case RunPage::Mood::kBad:
      return "bad";
  }
  return "";
}

Json DataOf(const RunPage& page) {
  Json data = {{"title", page.title},    {"command", page.command}, {"verdict", page.verdict},
               {"good", page.good},      {"seconds", page.seconds}, {"unit", page.unit},
               {"figures", page.figures}};
  for (const char* list : {"lanes", "faults", "bands", "ends", "samples", "rows", "tables"}) {
    data[list] = Json::array();
  }
  for (const RunPage::Lane& lane : page.lanes) data["lanes"].push_back({lane.name, lane.zone});
  for (const RunPage::Fault& fault : page.faults) {
    data["faults"].push_back({{"lane", fault.lane},
                              {"kind", fault.kind},
                              {"text", fault.text},
                              {"from", Rounded(fault.from_s)},
                              {"to", Rounded(fault.to_s)},
                              {"silences", fault.silences}});
  }
  for (const RunPage::Band& band : page.bands) {
    data["bands"].push_back({{"from", Rounded(band.from_s)},
                             {"to", Rounded(band.to_s)},
                             {"text", band.text},
                             {"good", band.good}});
  }
  for (const RunPage::End& end : page.ends) {
    data["ends"].push_back({{"at", Rounded(end.at_s)}, {"lane", end.lane}, {"why", end.why}});
  }
  for (const RunPage::Sample& sample : page.samples) {
    data["samples"].push_back({Rounded(sample.from_s), Rounded(sample.to_s),
                               std::round(sample.per_second), sample.p50_us, sample.p99_us});
  }
  for (const RunPage::Row& row : page.rows) {
    data["rows"].push_back({{"from", Rounded(row.from_s)},
                            {"to", Rounded(row.to_s)},
                            {"what", row.what},
                            {"effect", row.effect},
                            {"mood", NameOf(row.mood)}});
  }
  for (const RunPage::TextTable& table : page.tables) {
    data["tables"].push_back({{"titles", table.titles}, {"rows", table.rows}});
  }
  return data;
}

template <class Get>
double MedianOf(const RunPage& page, Get get) {
  std::vector<double> values;
  for (const RunPage::Sample& sample : page.samples) {
    if (sample.per_second > 0) values.push_back(static_cast<double>(get(sample)));
  }
  if (values.empty()) return 0;
  const auto middle = values.begin() + static_cast<ptrdiff_t>(values.size() / 2);
  std::ranges::nth_element(values, middle);
  return *middle;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> MediansOf(const RunPage& page) {
  const auto rate = MedianOf(page, [](const auto& sample) { return sample.per_second; });
  const auto p50 = MedianOf(page, [](const auto& sample) { return sample.p50_us; });
  const auto p99 = MedianOf(page, [](const auto& sample) { return sample.p99_us; });
  return {{Thousands(static_cast<uint64_t>(rate)), absl::StrCat(page.unit, "/s, median")},
          {Micros(static_cast<uint64_t>(p50)), "p50, median"},
          {Micros(static_cast<uint64_t>(p99)), "p99, median"}};
}

// No "<" within the data: whatever a text holds, the script does not end by it.
std::string FormatPage(const RunPage& page) {
  const std::string data =
      DataOf(page).dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
  return absl::StrReplaceAll(kRunPageHtml,
                             {{kRunPageData, absl::StrReplaceAll(data, {{"<", "\\u003c"}})}});
}

absl::Status WritePage(const RunPage& page, const std::string& file) {
  return WriteReportFile(file, FormatPage(page));
}

absl::Status WriteReportFile(const std::string& file, const std::string& html) {
  std::error_code absent;
  const auto there = std::filesystem::symlink_status(file, absent);
  if (!exists(there) || is_regular_file(there)) return process::WriteFileAtomically(file, html);
  std::ofstream out(file);
  out << html;
  out.close();
  return out ? absl::OkStatus() : absl::ErrnoToStatus(errno, "cannot write " + file);
}

}  // namespace hexad::cli
