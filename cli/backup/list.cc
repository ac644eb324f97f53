// hexad backup list.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/format.h"
#include "cli/past.h"
#include "compute/place_text.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

bool EndsWithoutBase(const backup::Catalog& catalog) {
  return !catalog.log().empty() && !catalog.CanRestore(catalog.log().back().final_state());
}

size_t LogObjectsOf(const backup::Catalog& catalog) {
  return catalog.log().size() + catalog.covered().size();
}

// Empty unless the newest state is known to have lasted.
std::string IdleUntil(const backup::Catalog& catalog) {
  const CommitTime until = catalog.idle_until();
  const bool is_later = !catalog.log().empty() && until > catalog.log().back().to;
  return is_later && !EndsWithoutBase(catalog) ? compute::TimeText(until.value()) : "";
}

// The age from which a lifecycle rule may delete while the backup runs; empty before its first refresh.
absl::StatusOr<std::string> SafeAgeOf(const OpenedArchive& archive, const ListedSeries& one) {
  const auto read = archive.Reader(one).ReadSavedCatalog();
  if (!read.ok()) return ArchiveError("cannot read " + SeriesText(one.series), read.status());
  const backup::SavedCatalog saved = read->value_or(backup::SavedCatalog());
  const int64_t age_us = NowMicros() - std::max<int64_t>(saved.refreshed_at.value(), 0);
  const bool is_current =
      one.info.has_value() && one.info->keep == saved.keep && age_us / 2 < saved.keep.micros();
  return is_current ? BackupDurationText(saved.keep * 3) : "";
}

nlohmann::ordered_json ListedSeriesJson(const ListedSeries& one) {
  const auto or_null = [](const std::string& text) {
    return text.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(text);
  };
  const backup::SeriesInfo info = one.info.value_or(backup::SeriesInfo());
  const std::string cluster = absl::StrCat(absl::Hex(info.cluster.value(), absl::kZeroPad16));
  auto ranges = nlohmann::ordered_json::array();
  for (const backup::Range& range : one.catalog.Ranges()) {
    ranges.push_back({{"from", compute::TimeText(range.from.value())},
                      {"to", compute::TimeText(range.to.value())},
                      {"first_lsn", range.first_state.value()},
                      {"last_lsn", range.last_state.value()}});
  }
  auto snapshots = nlohmann::ordered_json::array();
  for (const backup::SnapshotName& snapshot : one.catalog.snapshots()) {
    snapshots.push_back({{"name", snapshot.name},
                         {"time", compute::TimeText(snapshot.time.value())},
                         {"lsn", snapshot.lsn.value()},
                         {"restorable", one.catalog.CanRestore(snapshot.lsn)}});
  }
  return {{"volume", one.series.volume},
          {"id", one.series.id},
          {"cluster", or_null(one.info.has_value() ? cluster : "")},
          {"restored_from", or_null(info.restored_from.series)},
          {"ranges", std::move(ranges)},
          {"idle_until", or_null(IdleUntil(one.catalog))},
          {"unrestorable_tail", EndsWithoutBase(one.catalog)},
          {"snapshots", std::move(snapshots)},
          {"images", one.catalog.images().size()},
          {"log_objects", LogObjectsOf(one.catalog)}};
}

void PrintListedSeries(const ListedSeries& one) {
  std::cout << one.series.volume << "   series " << one.series.id << "   "
            << Count(one.catalog.images().size(), "image") << ", "
            << Count(LogObjectsOf(one.catalog), "log object") << "\n";
  if (one.info.has_value()) std::cout << "  of " << OriginText(one) << "\n";
  const std::vector<backup::Range> ranges = one.catalog.Ranges();
  for (const backup::Range& range : ranges) {
    if (&range != &ranges.front()) std::cout << "  gap\n";
    std::cout << "  from " << StateText(range.first_state, range.from) << " to "
              << StateText(range.last_state, range.to) << "\n";
  }
  if (ranges.empty()) {
    std::cout << "  nothing can be restored: it has no complete image\n";
  } else if (EndsWithoutBase(one.catalog)) {
    std::cout << "  gap: later log cannot be restored: its image is still being stored, or an "
                 "object is missing\n";
  }
  if (const std::string until = IdleUntil(one.catalog); !until.empty()) {
    std::cout << "  no further commit until " << until << "\n";
  }
  for (const backup::SnapshotName& snapshot : one.catalog.snapshots()) {
    std::cout << "  snapshot " << snapshot.name << " at " << StateText(snapshot.lsn, snapshot.time)
              << (one.catalog.CanRestore(snapshot.lsn) ? "\n" : ": cannot be restored\n");
  }
}

}  // namespace

absl::Status RunBackupList(const Session& session, const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto archive, ReadArchive(session, options, Listed::kIntact));
  auto all = nlohmann::ordered_json::array();
  for (const ListedSeries& one : archive.series) {
    ASSIGN_OR_RETURN(const auto age, SafeAgeOf(archive, one));
    all.push_back(ListedSeriesJson(one));
    all.back()["is_refreshed"] = !age.empty();
    if (!session.json) PrintListedSeries(one);
    if (age.empty()) continue;
    session.Say("  refreshed: while its backup runs, a lifecycle rule may delete at " + age);
  }
  if (session.json) session.Print({{"url", archive.location.url}, {"series", std::move(all)}});
  if (archive.series.empty()) session.Say(absl::StrCat(archive.location.url, " holds no backup"));
  return absl::OkStatus();
}

}  // namespace hexad::cli
