// A sweep's result as tables for people.
#include <cmath>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/bench/median.h"
#include "cli/bench/sweep/sweep_report.h"
#include "cli/format.h"
#include "cli/table.h"

namespace hexad::sweep {
namespace {

using cli::Align;
using cli::Colour;
using cli::Micros;
using cli::Table;
using cli::Thousands;
using cli::TwoDecimals;

std::string Whole(double value) { return Thousands(static_cast<uint64_t>(std::lround(value))); }
std::string Delay(Duration delay) {
  return absl::StrCat(static_cast<double>(delay.micros()) / 1'000, " ms");
}

void PrintSetup(const SweepResult& result, bool colour, std::ostream& out) {
  out << "Six nodes in three zones on " << cli::Count(result.cores, "core") << "; "
      << Delay(result.options.distance) << " added between zones each way, "
      << Delay(result.options.disk) << " to each fsync.\n"
      << "A commit is one record of " << kRecordBytes << " bytes, counted at its Wth ack. W below "
      << kWriteQuorum << " is unsafe: the commit is not yet durable.\n";
  if (!result.in_memory) return;
  out << cli::Paint("The nodes' folders were in memory (tmpfs): set TMPDIR to measure a disk.",
                    Colour::kWarning, colour)
      << "\n";
}

void PrintCells(const SweepResult& result, bool colour, std::ostream& out) {
  Table table({{"CLUSTER"},
               {"IN FLIGHT", Align::kRight},
               {"W"},
               {"COMMITS/S", Align::kRight},
               {"P50", Align::kRight},
               {"P99", Align::kRight},
               {"P99.9", Align::kRight}});
  for (const auto& [key, cell] : result.cells) {
    std::vector<cli::Cell> row = {TitleOf(key.fault), Thousands(key.depth)};
    row.emplace_back(absl::StrCat(key.count_at, key.unsafe() ? " unsafe" : ""),
                     key.unsafe() ? Colour::kWarning : Colour::kNone);
    if (cell.writes()) {
      row.emplace_back(Whole(cell.CommitsPerSecond()));
      for (const uint64_t rank : {kP50, kP99, kP999}) {
        row.emplace_back(Micros(cell.commit_us.Percentile(rank)));
      }
    } else {
      row.insert(row.end(), {{"no writes", Colour::kBad}, "-", "-", "-"});
    }
    table.AddRow(std::move(row));
  }
  out << "\n";
  table.Print(out, colour);
  for (const auto& [fault, what] : result.faults) {
    if (fault != Fault::kNone) out << "  " << TitleOf(fault) << ": " << what << "\n";
  }
}

void PrintRatios(const SweepResult& result, bool colour, std::ostream& out) {
  const bool has_aim = result.options.distance > Duration();
  out << "\np99 at W = " << kWriteQuorum << " as a ratio to healthy, just before and after";
  if (has_aim) out << "; the aim at a distance is at most " << kRatioAim;
  out << "\n";
  Table table({{"FAULT"}, {"MEDIAN"}, {"ROUNDS"}});
  for (const auto& [fault, rounds] : result.paired) {
    std::vector<std::string> each;
    for (const PairedP99& round : rounds) each.push_back(TwoDecimals(round.Ratio()));
    const double ratio = MedianRatio(rounds);
    const bool missed = has_aim && ratio > kRatioAim;
    table.AddRow(
        {TitleOf(fault),
         {TwoDecimals(ratio) + (missed ? " missed" : ""), missed ? Colour::kBad : Colour::kNone},
         absl::StrJoin(each, " ")});
  }
  table.Print(out, colour);
}

void PrintOfferedLoad(const SweepResult& result, bool colour, std::ostream& out) {
  out << "\nOpen loop, healthy, W = " << kWriteQuorum << "; latency from the planned start\n";
  Table table(
      {{"PLANNED/S", Align::kRight}, {"P50", Align::kRight}, {"P99", Align::kRight}, {"OFFERED"}});
  for (const LoadPoint& point : result.load) {
    table.AddRow({Thousands(point.offered.planned_per_s), Micros(point.p50_us),
                  Micros(point.p99_us),
                  point.offered.held ? "yes" : "only " + Whole(point.offered.offered_per_s)});
  }
  table.Print(out, colour);
}

void PrintLatency(const SweepResult& result, bool colour, std::ostream& out) {
  out << "\nBy round trip between zones, W = " << kWriteQuorum
      << "; the neighbour is a bulk load on another volume.\n"
         "A lone commit starts when the last has ended. The ratio is to one without a neighbour.\n";
  Table table({{"NEIGHBOUR"},
               {"ROUND TRIP", Align::kRight},
               {"PLANNED/S", Align::kRight},
               {"P50", Align::kRight},
               {"P99", Align::kRight},
               {"P50 / LONE", Align::kRight},
               {"OFFERED"}});
  for (const auto& [key, rounds] : result.latency) {
    const uint64_t lone_us = result.latency.at({false, key.round_trip, 0}).p50_us();
    table.AddRow({key.beside_bulk
                      ? Whole(cli::Median(result.bulk_mb_per_s.at(key.round_trip))) + " MB/s"
                      : "none",
                  Delay(key.round_trip), key.rate == 0 ? "lone" : Thousands(key.rate),
                  Micros(rounds.p50_us()), Micros(rounds.p99_us()),
                  TwoDecimals(cli::RatioOf(rounds.p50_us(), lone_us)), rounds.held ? "yes" : "no"});
  }
  table.Print(out, colour);
}

void PrintPerTransaction(const SweepResult& result, bool colour, std::ostream& out) {
  out << "\nSent to one copy for each transaction\n";
  Table table({{"SYSTEM"}, {"BYTES", Align::kRight}, {"I/OS", Align::kRight}, {"SOURCE"}});
  for (const uint32_t depth : kDepths) {
    const Cell& cell = result.cells.at({Fault::kNone, depth, kWriteQuorum});
    table.AddRow({absl::StrCat("Hexad, ", depth, " in flight"),
                  Whole(cell.PerCommit(cell.log_bytes)),
                  absl::StrFormat("%.3f", cell.PerCommit(cell.boxcars)), "measured"});
  }
  table.AddRow({"shipping the changed page", Thousands(kPageBytes), "1", "computed"});
  constexpr char kQuoted[] = "quoted: Verbitski 2017, table 1 (SysBench)";
  table.AddRow({"Aurora", "-", absl::StrCat(kPaperAuroraIos), kQuoted});
  table.AddRow({"mirrored MySQL", "-", absl::StrCat(kPaperMirroredIos), kQuoted});
  table.Print(out, colour);
}

void PrintRecoveries(const SweepResult& result, bool colour, std::ostream& out) {
  out << "\nRecovery after kill -9 of the writer\n";
  Table table({{"COMMITS", Align::kRight}, {"LOG", Align::kRight}, {"OPENING", Align::kRight}});
  for (const Recovery& recovery : result.recoveries) {
    table.AddRow({Thousands(recovery.commits), cli::Bytes(result.LogBytesOf(recovery.commits)),
                  Micros(static_cast<uint64_t>(recovery.opening.micros()))});
  }
  table.Print(out, colour);
}

}  // namespace

void PrintSweep(const SweepResult& result, bool colour, std::ostream& out) {
  PrintSetup(result, colour, out);
  PrintCells(result, colour, out);
  PrintRatios(result, colour, out);
  PrintOfferedLoad(result, colour, out);
  PrintLatency(result, colour, out);
  PrintPerTransaction(result, colour, out);
  PrintRecoveries(result, colour, out);
  out << "\nThe sweep took " << cli::Seconds(static_cast<double>(result.took.millis()) / 1'000)
      << ".\n";
}

}  // namespace hexad::sweep
