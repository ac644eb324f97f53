#include "replication/core/log_object.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/log/boxcar.h"

namespace hexad::backup {
namespace {

constexpr uint8_t kLogFormat = 1;

std::string LogHeader(const LogPosition& after, size_t record_bytes) {
  constexpr size_t kHeaderBytes = 33;
  std::string out;
  out.reserve(kHeaderBytes + record_bytes);
  AppendLe(out, kLogFormat);
  quorum::AppendPosition(out, after);
  INVARIANT(out.size() == kHeaderBytes);
  return out;
}

LogPosition PositionAt(TimelineId timeline, const quorum::RecordView& commit) {
  return {timeline, commit.lsn, commit.commit_time, commit.lsn};
}

// Fills in `last` and `earliest`.
absl::Status CheckChain(std::string_view records, Commits& commits) {
  Lsn link = commits.after.lsn;
  while (!records.empty()) {
    const auto decoded = quorum::DecodeRecord(records);
    if (!decoded.ok()) return decoded.status();
    const quorum::RecordView& record = decoded->record;
    if (record.volume_prev != link || record.lsn <= commits.after.read_to) {
      return absl::DataLossError(absl::StrCat("record ", record.lsn.value(), " is out of order"));
    }
    link = record.lsn;
    records.remove_prefix(decoded->size);
    if (!record.is_cpl()) continue;
    const bool is_first = commits.last == commits.after;
    commits.earliest =
        is_first ? record.commit_time : std::min(commits.earliest, record.commit_time);
    commits.last = PositionAt(commits.after.timeline, record);
  }
  return link == commits.last.lsn ? absl::OkStatus()
                                  : absl::DataLossError("it ends inside a commit");
}

// visit(position, end): for each commit, with the offset after it.
template <class Visit>
void ForEachCommit(const Commits& commits, Visit visit) {
  INVARIANT(commits.records.size() <= 1);
  if (commits.records.empty()) return;
  quorum::RecordCursor cursor(commits.records.front().view());
  for (quorum::RecordView record; cursor.Next(record);) {
    if (!record.is_cpl()) continue;
    visit(PositionAt(commits.after.timeline, record),
          cursor.offset() + quorum::kRecordHeaderBytes + record.payload.size());
  }
}

}  // namespace

LogName NameOf(const Commits& commits) {
  return {commits.last.read_to, commits.after.read_to, commits.after.lsn, commits.earliest,
          commits.last.time};
}

LogName NameOf(const follow::Jump& jump, const std::optional<LogPosition>& from, CommitTime now) {
  const LogPosition& to = jump.to;
  // If no branch follows the commit, it has been the volume's state since it was made.
  CommitTime since = to.time;
  if (to.read_to > to.lsn || to.lsn.IsNone()) {
    since = std::max({now, to.time, CommitTime(from.has_value() ? from->time.value() + 1 : 0)});
  }
  const Lsn prev = from.has_value() ? std::min(from->read_to, to.read_to) : to.read_to;
  const bool is_backtrack = jump.cause == follow::JumpCause::kBacktrack;
  return {to.read_to, prev,  to.lsn,
          since,      since, is_backtrack ? LogKind::kBacktrack : LogKind::kGap};
}

std::string EncodeLog(const Commits& commits) {
  std::string out = LogHeader(commits.after, commits.bytes);
  for (const BytesRef& run : commits.records) out.append(run.view());
  return out;
}

std::string EncodeLog(const follow::Jump& jump) { return LogHeader(jump.to, 0); }

absl::StatusOr<Commits> DecodeLog(const LogName& name, std::string bytes) {
  const BytesRef object = BytesRef::Own(std::move(bytes));
  ByteReader in(object.view());
  const auto format = in.Int<uint8_t>();
  if (format > kLogFormat) return absl::UnimplementedError("a newer release wrote it");
  Commits commits;
  commits.after = commits.last = quorum::ReadPosition(in);
  if (!in.ok() || format != kLogFormat) return absl::DataLossError("it has no header");
  commits.bytes = in.remaining();
  const BytesRef records = object.Part(object.size() - commits.bytes, commits.bytes);
  if (absl::Status status = CheckChain(records.view(), commits); !status.ok()) {
    return absl::DataLossError(status.message());
  }
  if (!records.empty()) commits.records.push_back(records);
  const bool fits = name.has_commits() ? NameOf(commits) == name
                                       : records.empty() && commits.after.lsn == name.after &&
                                             commits.after.read_to == name.last;
  if (!fits) return absl::DataLossError("its contents are not what its name says");
  return commits;
}

LogPosition LastStateAt(const Commits& commits, std::variant<Lsn, CommitTime> target) {
  LogPosition state = commits.after;
  ForEachCommit(commits, [&](const LogPosition& commit, size_t) {
    const auto* lsn = std::get_if<Lsn>(&target);
    if (lsn != nullptr ? commit.lsn <= *lsn : commit.time <= std::get<CommitTime>(target)) {
      state = commit;
    }
  });
  return state;
}

absl::StatusOr<Commits> Between(const Commits& commits, const LogPosition& from, Lsn up_to) {
  Commits cut{from, from, commits.earliest, {}};
  bool is_found = from.HasStateOf(commits.after);
  size_t begin = 0;
  ForEachCommit(commits, [&](const LogPosition& commit, size_t end) {
    if (commit.HasStateOf(from)) {
      is_found = true;
      begin = end;
    } else if (is_found && commit.lsn <= up_to) {
      cut.last = commit;
      cut.bytes = end - begin;
    }
  });
  if (!is_found) {
    return absl::DataLossError(
        absl::StrCat("it does not continue from LSN ", from.lsn.value(),
                     "; two copies of a cluster may have written this series"));
  }
  if (cut.bytes > 0) cut.records.push_back(commits.records.front().Part(begin, cut.bytes));
  return cut;
}

std::vector<Commits> SplitWhereTimeFalls(Commits commits) {
  struct Part {
    CommitTime earliest;
    LogPosition last;
  };
  std::vector<Part> parts;
  for (const BytesRef& run : commits.records) {
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) {
      if (!record.is_cpl()) continue;
      if (parts.empty() || record.commit_time < parts.back().last.time) {
        parts.push_back({record.commit_time, {}});
      }
      parts.back().last = PositionAt(commits.after.timeline, record);
    }
  }
  std::vector<Commits> cuts;
  if (parts.size() <= 1) {
    cuts.push_back(std::move(commits));
    return cuts;
  }
  const absl::StatusOr<Commits> joined = DecodeLog(NameOf(commits), EncodeLog(commits));
  INVARIANT(joined.ok());
  for (const Part& part : parts) {
    auto cut = Between(*joined, cuts.empty() ? commits.after : cuts.back().last, part.last.lsn);
    INVARIANT(cut.ok() && cut->last == part.last);
    cut->earliest = part.earliest;
    cuts.push_back(*std::move(cut));
  }
  return cuts;
}

}  // namespace hexad::backup
