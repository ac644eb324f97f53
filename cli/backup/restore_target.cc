#include "cli/backup/restore_target.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/past.h"
#include "compute/place_text.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "quorum/sets/membership.h"

namespace hexad::cli {
namespace {

std::string ListCommand(const BackupOptions& options) {
  return ArchiveCommand({"backup", "list", options.location.url}, options);
}

// One end of a range.
struct RangeEnd {
  Lsn lsn;
  CommitTime time;
};

absl::Status ExplainMissedTarget(const OpenedArchive& archive, const backup::Target& target,
                                 const BackupOptions& options) {
  const bool is_lsn = std::holds_alternative<Lsn>(target);
  const auto is_before = [is_lsn](const RangeEnd& a, const RangeEnd& b) {
    return is_lsn ? a.lsn < b.lsn : a.time < b.time;
  };
  const RangeEnd wanted =
      is_lsn ? RangeEnd{std::get<Lsn>(target), {}} : RangeEnd{{}, std::get<CommitTime>(target)};
  std::optional<RangeEnd> before;
  std::optional<RangeEnd> after;
  for (const ListedSeries& one : archive.series) {
    for (const backup::Range& range : one.catalog.Ranges()) {
      for (const RangeEnd& end :
           {RangeEnd{range.first_state, range.from}, RangeEnd{range.last_state, range.to}}) {
        if (is_before(end, wanted) && (!before || is_before(*before, end))) before = end;
        if (is_before(wanted, end) && (!after || is_before(end, *after))) after = end;
      }
    }
  }
  std::vector<std::string> nearest;
  for (const auto& end : {before, after}) {
    if (end.has_value()) nearest.push_back(StateText(end->lsn, end->time));
  }
  const char* where = before && after ? "it is in a gap between "
                      : before        ? "the backup ends at "
                                      : "the backup begins at ";
  const RangeEnd offer = before.value_or(after.value_or(wanted));
  const std::string at = is_lsn && !offer.lsn.IsNone() ? absl::StrCat(offer.lsn.value())
                                                       : compute::TimeText(offer.time.value());
  // The time as it was read, so that a forgotten zone shows.
  const std::string target_text = is_lsn ? options.at : compute::TimeText(wanted.time.value());
  return process::Failed(
      absl::StatusCode::kOutOfRange,
      {absl::StrCat("cannot restore ", options.volume, " at ", target_text),
       where + absl::StrJoin(nearest, " and "), RestoreCommand(options, at, options.series)});
}

absl::Status ExplainNoState(const OpenedArchive& archive, const backup::Target& target,
                            const BackupOptions& options) {
  const bool has_range = std::ranges::any_of(
      archive.series, [](const ListedSeries& one) { return !one.catalog.Ranges().empty(); });
  const bool is_snapshot = std::holds_alternative<std::string>(target);
  if (has_range && !is_snapshot) return ExplainMissedTarget(archive, target, options);
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("cannot restore ", options.volume),
                          is_snapshot ? "it has no restorable snapshot " + options.at
                                      : "its backup has no complete image",
                          ListCommand(options)});
}

// The timeline of `newest`, and those from which it was restored, directly or not.
absl::StatusOr<std::set<TimelineId>> LineageOf(const OpenedArchive& archive,
                                               const ListedSeries& newest) {
  ASSIGN_OR_RETURN(const auto own, TimelineOf(archive, newest));
  std::set<TimelineId> lineage = {own};
  for (size_t known = 0; std::exchange(known, lineage.size()) != lineage.size();) {
    for (const ListedSeries& one : archive.series) {
      if (!one.info.has_value() || !lineage.contains(one.info->timeline)) continue;
      lineage.insert(one.info->restored_from.timeline);
    }
  }
  lineage.erase(TimelineId());
  return lineage;
}

// Drops the series that the newest one continues. Any other may be another database of that name.
absl::Status DropPredecessors(const OpenedArchive& archive, std::vector<RestorePoint>& points) {
  const auto start_of = [](const RestorePoint& point) {
    return std::pair(point.series->catalog.Ranges().front().from, point.series->series.id);
  };
  const RestorePoint newest = std::ranges::max(points, {}, start_of);
  ASSIGN_OR_RETURN(const auto lineage, LineageOf(archive, *newest.series));
  std::vector<RestorePoint> kept;
  for (const RestorePoint& point : points) {
    ASSIGN_OR_RETURN(const auto timeline, TimelineOf(archive, *point.series));
    const backup::Catalog& catalog = point.series->catalog;
    // An idle backup that outlived the newest one's start is production, and that one a copy.
    const bool has_ended =
        catalog.Ranges().back().to <= start_of(newest).first &&
        catalog.idle_until() <= newest.series->catalog.images().front().id.started();
    if (point.series == newest.series || !has_ended || !lineage.contains(timeline)) {
      kept.push_back(point);
    }
  }
  points = std::move(kept);
  return absl::OkStatus();
}

absl::Status AskForSeries(const std::vector<RestorePoint>& points, const BackupOptions& options) {
  const auto describe = [](std::string* out, const RestorePoint& point) {
    absl::StrAppend(out, point.series->series.id);
    const std::vector<backup::Range> ranges = point.series->catalog.Ranges();
    if (ranges.empty()) {
      absl::StrAppend(out, " (no complete image)");
      return;
    }
    absl::StrAppend(out, " (", compute::TimeText(ranges.front().from.value()), " to ",
                    compute::TimeText(ranges.back().to.value()),
                    point.series->info.has_value() ? ", " : "", OriginText(*point.series), ")");
  };
  return process::Refused(
      {absl::StrCat("several series of ", options.volume,
                    options.at.empty() ? " may be the newest" : " may be meant at " + options.at),
       "they may be different histories: " + absl::StrJoin(points, ", ", describe),
       "choose one: " + RestoreCommand(options, options.at, "ID")});
}

// Adds the unrelated series that had begun by that time. One of them may be the database that is
// meant, and have ended before the time, or have lost its images.
absl::Status AddEarlierHistories(OpenedArchive& archive, CommitTime time,
                                 std::vector<RestorePoint>& points) {
  const ListedSeries& chosen = *points.front().series;
  ASSIGN_OR_RETURN(const auto lineage, LineageOf(archive, chosen));
  for (ListedSeries& other : archive.series) {
    const std::vector<backup::LogName>& log = other.catalog.log();
    const std::vector<backup::Range> ranges = other.catalog.Ranges();
    // Without an image or its info, nothing says whose history it is.
    if (&other == &chosen || log.empty() || (ranges.empty() && !other.info.has_value())) continue;
    if ((ranges.empty() ? log.front().to : ranges.front().from) > time) continue;
    ASSIGN_OR_RETURN(const auto theirs, LineageOf(archive, other));
    const auto is_shared = [&](TimelineId timeline) { return lineage.contains(timeline); };
    if (std::ranges::none_of(theirs, is_shared)) points.push_back({&other, Lsn()});
  }
  return absl::OkStatus();
}

// A time fits two states if the writer's clock has gone back.
absl::Status CheckTimeIsUnique(const OpenedArchive& archive, const RestorePoint& point,
                               CommitTime time, const BackupOptions& options) {
  const backup::LogName* later = point.series->catalog.FindClockStep(point.state, point.time, time);
  if (later == nullptr) return absl::OkStatus();
  quorum::LogPosition first;
  absl::Status read = archive.Reader(*point.series)
                          .ReadLog({later, 1}, [&](const auto&, const backup::Commits& commits) {
                            first = backup::LastStateAt(commits, time);
                            return absl::OkStatus();
                          });
  if (!read.ok()) return ArchiveError("cannot read " + SeriesText(point.series->series), read);
  return process::Refused(
      {absl::StrCat("the time ", compute::TimeText(time.value()), " is ambiguous"),
       absl::StrCat("the writer's clock went back after ", StateText(later->last, later->to),
                    ". The candidates are ", StateText(first.lsn, first.time), " before that, and ",
                    StateText(point.state, point.time), " after it"),
       "choose one by its LSN: " +
           RestoreCommand(options, absl::StrCat(first.lsn.value()), options.series)});
}

// Nothing if the series cannot restore the target.
absl::StatusOr<std::optional<RestorePoint>> FindPoint(const backup::SeriesReader& reader,
                                                      ListedSeries& one,
                                                      const backup::Target& target) {
  ASSIGN_OR_RETURN(const auto state, backup::FindState(reader, one.catalog, target));
  const std::optional<Lsn>& lsn = state;
  if (!lsn.has_value()) return std::nullopt;
  ASSIGN_OR_RETURN(const auto time, reader.TimeOf(one.catalog, *lsn));
  return RestorePoint{&one, *lsn, time};
}

// Another log object may overlap a damaged one.
absl::StatusOr<std::optional<RestorePoint>> FindPointAroundDamage(const OpenedArchive& archive,
                                                                  ListedSeries& one,
                                                                  const backup::Target& target,
                                                                  const BackupOptions& options) {
  absl::Status damage;
  while (true) {
    auto point = FindPoint(archive.Reader(one), one, target);
    if (const auto bad = backup::BadObjectOf(point.status())) {
      damage = point.status();
      one.catalog = one.catalog.Without(*bad);
    } else if (!point.ok()) {
      return ArchiveError("cannot read " + SeriesText(one.series), point.status());
    } else {
      return point->has_value() || damage.ok() ? point : ExplainDamage(one, damage, options);
    }
  }
}

// Of the first image that can be read. The restore reports the others.
absl::Status AddSize(const OpenedArchive& archive, const BackupOptions& options,
                     RestorePoint& point) {
  ListedSeries usable = *point.series;
  absl::Status damage;
  while (const std::optional<backup::Plan> plan = usable.catalog.PlanFor(point.state)) {
    const auto index = archive.Reader(usable).ReadIndex(plan->image);
    if (index.ok()) {
      point.image_bytes = index->bytes();
      point.log_objects = plan->log.size();
      return absl::OkStatus();
    }
    damage = index.status();
    if (!backup::BadObjectOf(damage).has_value()) {
      return ArchiveError("cannot read " + SeriesText(usable.series), damage);
    }
    usable.catalog = usable.catalog.Without(PathOf(plan->image));
  }
  return ExplainDamage(usable, damage, options);
}

}  // namespace

std::string RestoreCommand(const BackupOptions& options, const std::string& at,
                           const std::string& series) {
  std::vector<std::string> words = {"restore", options.location.url, options.volume};
  if (!at.empty()) words.insert(words.end(), {"--at", at});
  if (!options.restore_as.empty()) words.insert(words.end(), {"--as", options.restore_as});
  if (!series.empty()) words.insert(words.end(), {"--series", series});
  return ArchiveCommand(std::move(words), options);
}

absl::StatusOr<backup::Target> ParseRestoreTarget(const std::string& text) {
  if (text.empty() || text == "now") return backup::Target(backup::Newest());
  if (const auto place = compute::PlaceFromText(text, NowMicros()); place.ok()) {
    return std::visit([](const auto& at) { return backup::Target(at); }, *place);
  }
  if (quorum::CheckVolumeName(text).ok()) return backup::Target(text);
  return process::WrongUsage(
      {absl::StrCat("'", text, "' is not a time, an LSN or a snapshot name"),
       "a timestamp is in UTC unless it has a numeric offset, and an LSN is the volume's own",
       "2026-01-31 12:00   2026-01-31 13:00+01:00   -30s   12,345   nightly"});
}

absl::StatusOr<RestorePoint> FindRestorePoint(OpenedArchive& archive, const backup::Target& target,
                                              const BackupOptions& options) {
  std::vector<RestorePoint> points;
  for (ListedSeries& one : archive.series) {
    ASSIGN_OR_RETURN(const auto point, FindPointAroundDamage(archive, one, target, options));
    if (const std::optional<RestorePoint>& found = point) points.push_back(*found);
  }
  if (points.empty()) return ExplainNoState(archive, target, options);
  const auto* time = std::get_if<CommitTime>(&target);
  absl::Status status;
  const bool is_newest = std::holds_alternative<backup::Newest>(target);
  if (is_newest && points.size() > 1) status = DropPredecessors(archive, points);
  const bool has_others = points.size() == 1 && archive.series.size() > 1;
  if (status.ok() && has_others && (is_newest || time != nullptr)) {
    status = AddEarlierHistories(archive, is_newest ? CommitTime(INT64_MAX) : *time, points);
  }
  if (!status.ok()) return status;
  if (points.size() > 1) return AskForSeries(points, options);
  RestorePoint& point = points.front();
  if (time != nullptr) status = CheckTimeIsUnique(archive, point, *time, options);
  if (status.ok()) status = AddSize(archive, options, point);
  if (!status.ok()) return status;
  return point;
}

std::optional<CommitTime> FindUnrestorableLog(const OpenedArchive& archive, CommitTime time) {
  std::optional<CommitTime> newest;
  for (const ListedSeries& one : archive.series) {
    if (one.catalog.log().empty()) continue;
    const backup::LogName& last = one.catalog.log().back();
    if (last.to > newest.value_or(time) && !one.catalog.CanRestore(last.final_state())) {
      newest = last.to;
    }
  }
  return newest;
}

absl::Status ExplainDamage(const ListedSeries& damaged, const absl::Status& cause,
                           const BackupOptions& options) {
  const std::vector<backup::Range> ranges = damaged.catalog.Ranges();
  const auto describe = [](std::string* out, const backup::Range& range) {
    absl::StrAppend(out, compute::TimeText(range.from.value()), " to ",
                    compute::TimeText(range.to.value()));
  };
  const std::string what = absl::StrCat("cannot restore ", options.volume, ": ", cause.message());
  if (ranges.empty()) {
    return process::Failed(
        cause.code(), {what, "without it, nothing of this series can be restored",
                       "copy the object back, or use another series: " + ListCommand(options)});
  }
  return process::Failed(
      cause.code(),
      {what, "without it, the series covers " + absl::StrJoin(ranges, ", and ", describe),
       RestoreCommand(options, compute::TimeText(ranges.back().to.value()), damaged.series.id)});
}

}  // namespace hexad::cli
