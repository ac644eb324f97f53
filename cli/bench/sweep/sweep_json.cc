// A sweep's result as the object that --json prints, and that the page draws.
#include <cmath>
#include <nlohmann/json.hpp>

#include "cli/bench/median.h"
#include "cli/bench/sweep/sweep_report.h"

namespace hexad::sweep {
namespace {

using Json = nlohmann::ordered_json;

const char* KeyOf(Fault fault) {
  switch (fault) {
    case Fault::kNone:
      return "healthy";
    case Fault::kSlowNode:
      return "slow_node";
    case Fault::kDeadNode:
      return "dead_node";
    case Fault::kDeadZone:
      return "dead_zone";
    case Fault::kRefill:
      return "refill";
  }
  return "";
}

double Rounded(double value) { return std::round(value * 10'000) / 10'000; }

Json SetupJson(const SweepResult& result) {
  return {{"command", result.command},
          {"began", result.began},
          {"took_ms", result.took.millis()},
          {"cores", result.cores},
          {"in_memory", result.in_memory},
          {"cell_ms", result.options.cell.millis()},
          {"rounds", result.options.rounds},
          {"distance_us", result.options.distance.micros()},
          {"disk_us", result.options.disk.micros()},
          {"record_bytes", kRecordBytes},
          {"write_quorum", kWriteQuorum},
          {"copies", kCopies},
          {"depths", kDepths},
          {"fault_depth", kFaultDepth},
          {"zones", result.zones},
          {"writer_zone", result.writer_zone}};
}

// A cell without writes has no figures at all: a zero would pass for one.
Json CellJson(const CellKey& key, const Cell& cell) {
  Json json = {{"fault", KeyOf(key.fault)},  {"depth", key.depth},      {"count_at", key.count_at},
               {"unsafe", key.unsafe()},     {"writes", cell.writes()}, {"acked", cell.acked},
               {"uncounted", cell.uncounted}};
  if (!cell.writes()) return json;
  json["commits_per_s"] = Rounded(cell.CommitsPerSecond());
  json["commit_us"] = {{"p50", cell.commit_us.Percentile(kP50)},
                       {"p99", cell.commit_us.Percentile(kP99)},
                       {"p999", cell.commit_us.Percentile(kP999)},
                       {"max", cell.commit_us.max()}};
  json["histogram_us"] = Json::array();
  for (const auto& [at_most, count] : cell.commit_us.Buckets()) {
    json["histogram_us"].push_back({at_most, count});
  }
  json["ack_us"] = Json::array();
  for (size_t i = 0; i < cell.ack_us.size(); ++i) {
    if (cell.ack_us[i].count() == 0) continue;
    json["ack_us"].push_back({{"rank", i + 1},
                              {"p50", cell.ack_us[i].Percentile(kP50)},
                              {"p99", cell.ack_us[i].Percentile(kP99)}});
  }
  uint64_t fourths = 0;
  for (const auto& [node, count] : cell.fourth_ack) fourths += count;
  json["fourth_ack_node"] = Json::object();
  for (const auto& [node, count] : cell.fourth_ack) {
    json["fourth_ack_node"][node] = Rounded(cli::RatioOf(count, fourths));
  }
  return json;
}

Json RatiosJson(const SweepResult& result) {
  Json ratios = Json::array();
  for (const auto& [fault, paired] : result.paired) {
    Json rounds = Json::array();
    for (const PairedP99& round : paired) {
      rounds.push_back({{"before_us", round.before_us},
                        {"fault_us", round.fault_us},
                        {"after_us", round.after_us},
                        {"ratio", Rounded(round.Ratio())}});
    }
    ratios.push_back(
        {{"fault", KeyOf(fault)}, {"ratio", Rounded(MedianRatio(paired))}, {"rounds", rounds}});
  }
  return ratios;
}

Json TimelineJson(const Timeline& timeline) {
  Json json = {{"samples", Json::array()}, {"marks", Json::array()}};
  for (const Timeline::Sample& sample : timeline.samples) {
    const auto micros = static_cast<uint64_t>((sample.to - sample.from).micros());
    json["samples"].push_back(
        {{"from_ms", sample.from.millis()},
         {"to_ms", sample.to.millis()},
         {"commits_per_s", std::round(cli::RatioOf(sample.acked * 1'000'000, micros))},
         {"p99_us", sample.acked == 0 ? Json() : Json(sample.p99_us)}});
  }
  for (const Timeline::Mark& mark : timeline.marks) {
    json["marks"].push_back({{"fault", KeyOf(mark.fault)},
                             {"from_ms", mark.from.millis()},
                             {"to_ms", mark.to.millis()}});
  }
  return json;
}

Json OfferedLoadJson(const std::vector<LoadPoint>& load) {
  Json points = Json::array();
  for (const LoadPoint& point : load) {
    points.push_back({{"planned_per_s", point.offered.planned_per_s},
                      {"offered_per_s", std::round(point.offered.offered_per_s)},
                      {"held", point.offered.held},
                      {"p50_us", point.p50_us},
                      {"p99_us", point.p99_us}});
  }
  return points;
}

Json LatencyJson(const SweepResult& result) {
  Json points = Json::array();
  for (const auto& [key, rounds] : result.latency) {
    points.push_back(
        {{"round_trip_us", key.round_trip.micros()},
         {"planned_per_s", key.rate == 0 ? Json() : Json(key.rate)},
         {"neighbour_mb_per_s",
          key.beside_bulk ? Json(Rounded(cli::Median(result.bulk_mb_per_s.at(key.round_trip))))
                          : Json()},
         {"held", rounds.held},
         {"p50_us", rounds.p50_us()},
         {"p99_us", rounds.p99_us()}});
  }
  return points;
}

// Bytes and I/Os are those of one copy, as the paper counts them.
Json PerTransactionJson(const SweepResult& result) {
  Json measured = Json::array();
  for (const uint32_t depth : kDepths) {
    const Cell& cell = result.cells.at({Fault::kNone, depth, kWriteQuorum});
    measured.push_back({{"depth", depth},
                        {"bytes", Rounded(cell.PerCommit(cell.log_bytes))},
                        {"ios", Rounded(cell.PerCommit(cell.boxcars))},
                        {"bytes_to_all_nodes", Rounded(cell.PerCommit(cell.sent_bytes))},
                        {"fsyncs_per_node", Rounded(cell.PerCommit(cell.fsyncs) / kCopies)}});
  }
  return {{"measured", measured},
          {"computed_page_shipping", {{"bytes", kPageBytes}, {"ios", 1}}},
          {"quoted",
           {{"source", "Verbitski et al., SIGMOD 2017, table 1"},
            {"mirrored_mysql_ios", kPaperMirroredIos},
            {"aurora_ios", kPaperAuroraIos}}}};
}

}  // namespace

Json SweepJson(const SweepResult& result) {
  Json faults = Json::object();
  for (const auto& [fault, what] : result.faults) {
    faults[KeyOf(fault)] = {{"title", TitleOf(fault)}, {"what", what}};
  }
  Json cells = Json::array();
  for (const auto& [key, cell] : result.cells) cells.push_back(CellJson(key, cell));
  Json recoveries = Json::array();
  for (const Recovery& recovery : result.recoveries) {
    recoveries.push_back({{"commits", recovery.commits},
                          {"log_bytes", result.LogBytesOf(recovery.commits)},
                          {"opening_us", recovery.opening.micros()}});
  }
  return {{"setup", SetupJson(result)},
          {"faults", faults},
          {"cells", cells},
          {"p99_ratios", RatiosJson(result)},
          {"timeline", TimelineJson(result.timeline)},
          {"offered_load", OfferedLoadJson(result.load)},
          {"latency", LatencyJson(result)},
          {"per_transaction", PerTransactionJson(result)},
          {"recovery", recoveries}};
}

}  // namespace hexad::sweep
