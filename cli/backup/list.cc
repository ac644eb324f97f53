// hexad backup list.
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/format.h"
#include "compute/place_text.h"

namespace hexad::cli {
namespace {

bool EndsWithoutBase(const backup::Catalog& catalog) {
  return !catalog.log().empty() && !catalog.CanRestore(catalog.log().back().final_state());
}

nlohmann::ordered_json ListedSeriesJson(const ListedSeries& one) {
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
          {"ranges", std::move(ranges)},
          {"unrestorable_tail", EndsWithoutBase(one.catalog)},
          {"snapshots", std::move(snapshots)},
          {"images", one.catalog.images().size()},
          {"log_objects", one.catalog.log().size()}};
}

void PrintListedSeries(const ListedSeries& one) {
  std::cout << one.series.volume << "   series " << one.series.id << "   "
            << Count(one.catalog.images().size(), "image") << ", "
            << Count(one.catalog.log().size(), "log object") << "\n";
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
  for (const backup::SnapshotName& snapshot : one.catalog.snapshots()) {
    std::cout << "  snapshot " << snapshot.name << " at " << StateText(snapshot.lsn, snapshot.time)
              << (one.catalog.CanRestore(snapshot.lsn) ? "\n" : ": cannot be restored\n");
  }
}

}  // namespace

absl::Status RunBackupList(const Session& session, const BackupOptions& options) {
  const auto archive = ReadArchive(session, options);
  if (!archive.ok()) return archive.status();
  if (session.json) {
    auto all = nlohmann::ordered_json::array();
    for (const ListedSeries& one : archive->series) all.push_back(ListedSeriesJson(one));
    session.Print({{"url", archive->location.url}, {"series", std::move(all)}});
    return absl::OkStatus();
  }
  for (const ListedSeries& one : archive->series) PrintListedSeries(one);
  if (archive->series.empty()) session.Say(absl::StrCat(archive->location.url, " holds no backup"));
  return absl::OkStatus();
}

}  // namespace hexad::cli
