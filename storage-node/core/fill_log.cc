#include "storage-node/core/fill_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/marks.h"
#include "storage-node/core/fill_timelines.h"

namespace hexad::storage_node {
namespace {

using quorum::AskLog;
using quorum::Boxcar;
using quorum::PgPath;

// The boxcars of a part that was asked for without a history.
absl::StatusOr<std::vector<Boxcar>> CheckRange(const SegmentTimelines& timelines, TimelineId id,
                                               const AskLog& asked, const quorum::FillPart& part) {
  if (part.more && part.boxcars.empty()) return absl::InvalidArgumentError("an empty part");
  const SegmentConfig& config = timelines.config();
  std::vector<Boxcar> boxcars;
  Lsn after = asked.after;
  for (const BytesRef& bytes : part.boxcars) {
    auto boxcar = quorum::DecodeBoxcar(bytes);
    if (!boxcar.ok()) return boxcar.status();
    const quorum::BoxcarHeader& header = boxcar->header;
    if (header.pg != timelines.pg() || header.timeline != id || header.first_lsn <= after ||
        header.first_lsn > asked.up_to) {
      return absl::InvalidArgumentError("boxcars out of order, or not asked for");
    }
    auto status =
        quorum::CheckPayloads(*boxcar, config.page_size, config.first_page, config.page_count);
    if (!status.ok()) return status;
    after = header.first_lsn;
    boxcars.push_back(*std::move(boxcar));
  }
  return boxcars;
}

// Writes boxcars that the log has taken.
FillSite::Task WriteTaken(FillSite& site, TimelineId id, StoreBatch batch, std::vector<Lsn> taken) {
  return site.Write(std::move(batch), [&site, id, taken = std::move(taken)](bool stored) {
    TimelineLog& log = site.At(id).log;
    for (const Lsn first : taken) {
      if (stored) {
        log.MarkDurable(first);
      } else {
        log.Cancel(first);
      }
    }
  });
}

// Above this a member may hold records that no history of the wanted timeline has.
Lsn TailBegins(const WantedTimeline& wanted, const Holder& holder) {
  Lsn known = wanted.path.path.fork_lsn();
  if (holder.told.begun.path.epoch() != wanted.path.path.epoch()) {
    return std::min(known, quorum::SharedUpTo(holder.told.begun.path, wanted.path.path));
  }
  for (const quorum::Branch& branch : wanted.path.branches) known = std::max(known, branch.end.at);
  return known;
}

// A member keeps serving while it rebuilds, so a recovery may end between a request and its response.
bool MayBeCutOff(const SegmentTimelines& timelines, const WantedTimeline& wanted,
                 const Boxcar& boxcar) {
  const SegmentTimeline* own = timelines.Find(wanted.id);
  if (!timelines.serves() || own == nullptr || boxcar.header.first_lsn <= wanted.vdl) return false;
  if (own->adopting > 0) return true;
  const PgPath& begun = own->log.begun();
  if (begun.path.epoch() <= wanted.path.path.epoch()) return false;
  const auto keeps = [&boxcar](const quorum::Branch& branch) {
    return boxcar.header.first_lsn <= branch.end.at && VisibleIn(boxcar, branch.path).has_value();
  };
  return !VisibleIn(boxcar, begun.path).has_value() && std::ranges::none_of(begun.branches, keeps);
}

}  // namespace

absl::Status LogStep::Take(FillSite& site, const FillSite::Ended& ended) {
  const auto write = ended.ok() ? Store(site, asked_, *ended) : ended.status();
  if (write.ok()) {
    write_ = *write;
    failed_in_a_row_ = 0;
    failures_ = absl::OkStatus();
    return absl::OkStatus();
  }
  NoteFailure(failures_, absl::Status(write.status().code(),
                                      absl::StrCat("log after LSN ", asked_.after.value(), " at ",
                                                   wanted_.holders[source_].node.value(), ": ",
                                                   write.status().message())));
  if (!AnySourceWillDo()) return absl::UnavailableError(failures_.message());
  NextSource();
  if (++failed_in_a_row_ < wanted_.holders.size()) return absl::OkStatus();
  if (!absl::IsOutOfRange(failures_) || !DoWithout(site, asked_)) return failures_;
  failed_in_a_row_ = 0;
  failures_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::StatusOr<bool> LogStep::Advance(FillSite& site) {
  if (fetch_.has_value()) {
    const auto ended = site.Take(*fetch_);
    if (!ended.has_value()) return false;
    fetch_.reset();
    if (auto status = Take(site, *ended); !status.ok()) return status;
  }
  if (write_.has_value()) {
    auto written = HasEnded(site, *write_);
    if (!written.ok() || !*written) return written;
    write_.reset();
  }
  const auto lacking = Lacking(site);
  if (!lacking.ok()) return lacking.status();
  const std::optional<AskLog>& ask = *lacking;
  if (!ask.has_value()) return true;
  if (site.turn().pressed || !site.MayFetch()) return false;
  asked_ = *ask;
  fetch_ = site.Ask(wanted_.holders[source_].node, wanted_.id, asked_);
  return false;
}

// --- below the mark ------------------------------------------------------------------------------

absl::StatusOr<std::optional<AskLog>> CopyOldLog::Lacking(FillSite& site) {
  const auto copy = site.record().unfinished.find(wanted().id);
  if (copy == site.record().unfinished.end()) return std::nullopt;
  const Lsn mark = site.timelines().At(wanted().id).log.coalesced();
  return AskLog{PgPath(), Lsn(copy->second.next), mark, mark};
}

absl::StatusOr<FillSite::Task> CopyOldLog::Store(FillSite& site, const AskLog& asked,
                                                 const quorum::FillPart& part) {
  const auto boxcars = CheckRange(site.timelines(), wanted().id, asked, part);
  if (!boxcars.ok()) return boxcars.status();
  FillRecord record = site.record();
  StoreBatch batch;
  for (const Boxcar& boxcar : *boxcars) {
    SOMETIMES(fill_copies_log_for_a_member_that_is_behind);
    const Lsn first = boxcar.header.first_lsn;
    batch.ops.emplace_back(PutBoxcar{site.timelines().pg(), wanted().id, first, boxcar.bytes});
    record.unfinished.at(wanted().id).next = first.value();
  }
  if (!part.more) record.unfinished.erase(wanted().id);
  return site.WriteRecord(std::move(batch), std::move(record));
}

// --- above the mark ------------------------------------------------------------------------------

// What is lowest comes first: that lets the coalescer make room.
absl::StatusOr<std::optional<AskLog>> CopyLog::Lacking(FillSite& site) {
  SegmentTimeline& timeline = site.At(wanted().id);
  TimelineLog& log = timeline.log;
  log.HearVdl(wanted().path.path.epoch(), wanted().vdl);
  std::optional<AskLog> lowest;
  const auto want = [&](const PgPath& history, Lsn tail) {
    if (tail <= log.coalesced()) return;
    const Lsn scl = log.SclOn(history);
    if (scl >= tail || (lowest.has_value() && lowest->after <= scl)) return;
    lowest = AskLog{PgPath{history.path, {}}, scl, tail, Lsn::None()};
  };
  for (const quorum::Inherited& clone : wanted().clones) want(clone.history, clone.end.tail);
  if (!wanted().dropped) {
    want(log.begun(), wanted().scl);
    for (const quorum::Branch& branch : log.begun().branches) {
      if (lost_branches_.contains(branch.path.epoch())) continue;
      if (branch.end.at >= log.gc_floor()) want(PgPath::Of(branch), branch.end.tail);
    }
  }
  // The coalescer takes a dropped timeline for complete, and would pass what its clones still lack.
  timeline.held = wanted().dropped && lowest.has_value();
  if (!lowest.has_value() && log.is_damaged()) {
    return absl::OutOfRangeError("log that was copied here cannot be read");
  }
  return lowest;
}

// Log that no member has, either as log or as pages, was lost with a quorum.
bool CopyLog::DoWithout(const FillSite& site, const AskLog& asked) {
  const Lsn coalesced = std::max(wanted().holders.front().mark.up_to, deleted_to_);
  const bool is_lost = site.record().fill_from != 0 || coalesced <= asked.after;
  return is_lost && lost_branches_.insert(asked.history.path.epoch()).second;
}

// Only what follows the chain: what lies behind a source's own gap could not be coalesced.
absl::StatusOr<FillSite::Task> CopyLog::Store(FillSite& site, const AskLog& asked,
                                              const quorum::FillPart& part) {
  deleted_to_ = std::max(deleted_to_, part.floor);
  std::vector<BytesRef> following;
  Lsn whole_to = asked.after;
  for (const BytesRef& bytes : part.boxcars) {
    const auto boxcar = quorum::DecodeBoxcar(bytes);
    if (!boxcar.ok()) return boxcar.status();
    const auto run = VisibleIn(*boxcar, asked.history.path);
    if (!run.has_value() || run->pg_prev > whole_to) break;
    if (MayBeCutOff(site.timelines(), wanted(), *boxcar)) {
      return absl::AbortedError("the volume was reopened meanwhile");
    }
    whole_to = std::max(whole_to, run->last);
    following.push_back(bytes);
  }
  SegmentTimelines& timelines = site.timelines();
  StoreBatch batch;
  auto taken =
      timelines.TakeBoxcars(site.At(wanted().id), wanted().id, following, asked.history, batch);
  if (!taken.ok()) return taken.status();
  if (taken->empty() && whole_to > asked.after && timelines.serves()) {
    return absl::AbortedError("the writer or gossip delivered it first");
  }
  if (taken->empty()) return absl::OutOfRangeError("it does not have that log");
  return WriteTaken(site, wanted().id, std::move(batch), *std::move(taken));
}

// --- beside the histories ------------------------------------------------------------------------

absl::StatusOr<std::optional<AskLog>> CopyTails::Lacking(FillSite& site) {
  // A VDL above the fork was told by a writer, whose Begin had reached a write quorum of every PG.
  if (wanted().dropped || wanted().vdl > wanted().path.path.fork_lsn()) return std::nullopt;
  const Lsn mark = site.timelines().At(wanted().id).log.coalesced();
  for (; done_ < wanted().holders.size(); ++done_, NextSource()) {
    const Holder& holder = wanted().holders[source()];
    const Lsn after = std::max({mark, TailBegins(wanted(), holder), given_});
    if (after < holder.told.newest) return AskLog{PgPath(), after, holder.told.newest, Lsn::None()};
    given_ = Lsn::None();
  }
  return std::nullopt;
}

absl::StatusOr<FillSite::Task> CopyTails::Store(FillSite& site, const AskLog& asked,
                                                const quorum::FillPart& part) {
  const auto boxcars = CheckRange(site.timelines(), wanted().id, asked, part);
  if (!boxcars.ok()) return boxcars.status();
  TimelineLog& log = site.timelines().At(wanted().id).log;
  StoreBatch batch;
  std::vector<Lsn> taken;
  for (const Boxcar& boxcar : *boxcars) {
    given_ = boxcar.header.first_lsn;
    if (log.Take(boxcar) != TimelineLog::Fit::kNew) continue;
    SOMETIMES(fill_copies_log_beside_the_histories);
    taken.push_back(given_);
    batch.ops.emplace_back(PutBoxcar{site.timelines().pg(), wanted().id, given_, boxcar.bytes});
  }
  if (!part.more) given_ = Lsn::Max();
  return WriteTaken(site, wanted().id, std::move(batch), std::move(taken));
}

}  // namespace hexad::storage_node
