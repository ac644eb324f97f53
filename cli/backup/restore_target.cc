#include "cli/backup/restore_target.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/past.h"
#include "compute/place_text.h"
#include "control/base/explain.h"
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
  return control::Failed(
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
  return control::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("cannot restore ", options.volume),
                          is_snapshot ? "it has no restorable snapshot " + options.at
                                      : "its backup has no complete image",
                          ListCommand(options)});
}

// A series that ended before another began is not the newest. Those that overlap may be two histories.
void KeepNewestSeries(std::vector<RestorePoint>& points) {
  CommitTime last_start;
  for (const RestorePoint& point : points) {
    last_start = std::max(last_start, point.series->catalog.Ranges().front().from);
  }
  std::erase_if(points, [last_start](const RestorePoint& point) {
    const std::vector<backup::Range> ranges = point.series->catalog.Ranges();
    return ranges.front().from < last_start && ranges.back().to <= last_start;
  });
}

absl::Status AskForSeries(const std::vector<RestorePoint>& points, const BackupOptions& options) {
  const auto describe = [](std::string* out, const RestorePoint& point) {
    absl::StrAppend(out, point.series->series.id);
    const std::vector<backup::Range> ranges = point.series->catalog.Ranges();
    if (ranges.empty()) return;
    absl::StrAppend(out, " (", compute::TimeText(ranges.front().from.value()), " to ",
                    compute::TimeText(ranges.back().to.value()), ")");
  };
  return control::Refused(
      {absl::StrCat("several series of ", options.volume,
                    options.at.empty() ? " ran at the same time" : " cover " + options.at),
       "they may be different histories: " + absl::StrJoin(points, ", ", describe),
       "choose one: " + RestoreCommand(options, options.at, "ID")});
}

// Another log object may overlap a damaged one.
absl::StatusOr<std::optional<Lsn>> FindStateAroundDamage(const OpenedArchive& archive,
                                                         ListedSeries& one,
                                                         const backup::Target& target,
                                                         const BackupOptions& options) {
  absl::Status damage;
  while (true) {
    auto state = backup::FindState(archive.Reader(one), one.catalog, target);
    if (const auto bad = backup::BadObjectOf(state.status())) {
      damage = state.status();
      one.catalog = one.catalog.Without(*bad);
    } else if (!state.ok()) {
      return ArchiveError("cannot read " + SeriesText(one.series), state.status());
    } else {
      return state->has_value() || damage.ok() ? state : ExplainDamage(one, damage, options);
    }
  }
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
  return control::WrongUsage(
      {absl::StrCat("'", text, "' is not a time, an LSN or a snapshot name"),
       "a timestamp is in UTC unless it has a numeric offset, and an LSN is the volume's own",
       "2026-01-31 12:00   2026-01-31 13:00+01:00   -30s   12,345   nightly"});
}

absl::StatusOr<RestorePoint> FindRestorePoint(OpenedArchive& archive, const backup::Target& target,
                                              const BackupOptions& options) {
  std::vector<RestorePoint> points;
  for (ListedSeries& one : archive.series) {
    const auto state = FindStateAroundDamage(archive, one, target, options);
    if (!state.ok()) return state.status();
    if (state->has_value()) points.push_back({&one, **state});
  }
  if (points.empty()) return ExplainNoState(archive, target, options);
  if (std::holds_alternative<backup::Newest>(target)) KeepNewestSeries(points);
  if (points.size() > 1) return AskForSeries(points, options);
  return points.front();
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
    return control::Failed(
        cause.code(), {what, "without it, nothing of this series can be restored",
                       "copy the object back, or use another series: " + ListCommand(options)});
  }
  return control::Failed(
      cause.code(),
      {what, "without it, the series covers " + absl::StrJoin(ranges, ", and ", describe),
       RestoreCommand(options, compute::TimeText(ranges.back().to.value()), damaged.series.id)});
}

}  // namespace hexad::cli
