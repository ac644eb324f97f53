#include "tests/sim/replication/follow_checkers.h"

#include <algorithm>

#include "quorum/log/boxcar.h"

namespace hexad::sim {

void FollowedChecker::See(const Event& event) {
  model_.See(event);
  std::erase_if(undecided_, [this](const ModelCommit* commit) {
    Expect(commit->fate != ModelCommit::Fate::kAnnulled, "commit ", commit->lsn.value(),
           " was delivered, and then annulled");
    return commit->fate != ModelCommit::Fate::kIssued;
  });
}

const ModelCommit* FollowedChecker::OnPosition(const follow::LogPosition& position) {
  const uint64_t lsn = position.lsn.value();
  const ModelCommit* const commit = model_.Find(position.timeline, position.lsn);
  Expect(commit != nullptr, "LSN ", lsn, " was delivered, and is no commit");
  if (commit == nullptr) return nullptr;
  Expect(model_.MayBeDurable(*commit), "commit ", lsn, " was delivered, and is not durable");
  model_.FixTime(*commit, position.time);
  Expect(commit->time == position.time, "commit ", lsn, " was delivered with time ",
         position.time.value(), " instead of ", commit->time.value());
  if (commit->fate == ModelCommit::Fate::kIssued) undecided_.push_back(commit);
  return commit;
}

void FollowedChecker::OnImage(const follow::LogPosition& position, uint64_t digest) {
  const ModelCommit* const commit = OnPosition(position);
  Expect(commit == nullptr || commit->pages.digest() == digest, "the image at LSN ",
         position.lsn.value(), " has wrong pages");
}

std::set<Lsn> FollowedChecker::OnCommits(const follow::Commits& commits,
                                         const follow::LogPosition& expected) {
  Expect(commits.after == expected, "the log continues from LSN ", commits.after.lsn.value(),
         " for a consumer at ", expected.lsn.value());
  std::set<Lsn> states = {commits.after.lsn};
  const ModelCommit* at = OnPosition(commits.after);
  if (at == nullptr) return states;
  ModelPages pages = at->pages;
  for (const BytesRef& run : commits.records) {
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) {
      pages.Apply(record);
      if (!record.is_cpl()) continue;
      const ModelCommit* const next =
          OnPosition({commits.after.timeline, record.lsn, record.commit_time, record.lsn});
      if (next == nullptr) return states;
      Expect(next->parent == at, "commit ", record.lsn.value(), " was delivered after ",
             at->lsn.value(), ", and follows ", next->parent->lsn.value());
      Expect(next->pages.digest() == pages.digest(), "the log gives wrong pages at LSN ",
             record.lsn.value());
      states.insert(record.lsn);
      at = next;
    }
  }
  Expect(at->lsn == commits.last.lsn && at->pages.digest() == pages.digest(),
         "the log does not end at commit ", commits.last.lsn.value());
  return states;
}

// --- jumps ---------------------------------------------------------------------------------------

void JumpsChecker::OnJump(const follow::Jump& jump, const Consumer& consumer) {
  using follow::JumpCause;
  const auto expect = [&](bool has_cause) {
    Expect(has_cause, "a jump to LSN ", jump.to.lsn.value(), " claims wrongly that ",
           follow::Describe(jump.cause));
  };
  if (!consumer.position.has_value()) return expect(jump.cause == JumpCause::kStart);
  const follow::LogPosition& from = *consumer.position;
  const ModelCommit* const at = model_.Find(from.timeline, from.lsn);
  if (at == nullptr || at->time != from.time) {
    return expect(jump.cause == JumpCause::kOtherHistory || jump.cause == JumpCause::kLogGone);
  }
  switch (jump.cause) {
    case JumpCause::kStart:
    case JumpCause::kOtherHistory:
      return expect(false);
    case JumpCause::kBacktrack:
      return OnBacktrack(from.read_to, jump.to);
    case JumpCause::kLogGone:
      return OnGap(from.read_to, jump.to.read_to);
    case JumpCause::kResync:
      return expect(consumer.follows_a_mirror);
    case JumpCause::kBacklog:
    case JumpCause::kLargeCommit:
      return expect(std::ranges::any_of(model_.CommitsOf(from.timeline), [&](const auto& entry) {
        return entry.first > from.read_to &&
               entry.second.most_log_bytes > consumer.max_commit_bytes;
      }));
  }
}

void JumpsChecker::OnBacktrack(Lsn from, const follow::LogPosition& to) {
  Expect(model_.WasBacktracked(to.timeline), "a jump to LSN ", to.lsn.value(),
         " reports a backtrack that nobody asked for");
  const auto& commits = model_.CommitsOf(to.timeline);
  for (auto next = commits.upper_bound(from);
       next != commits.upper_bound(std::max(from, to.read_to)); ++next) {
    Expect(next->second.fate != ModelCommit::Fate::kDurable, "the jump to the fork at LSN ",
           to.lsn.value(), " skips commit ", next->first.value(), " without reporting a gap");
  }
}

void JumpsChecker::OnGap(Lsn from, Lsn to) {
  Expect(!log_is_kept_, "a gap from LSN ", from.value(), " to ", to.value(),
         ", although the nodes must keep that log");
}

// --- bounds --------------------------------------------------------------------------------------

// The answers under way when the buffer is full: four large ones, and the small ones of all PGs.
// Filling a hole can add as much again.
void FollowerBoundsChecker::OnBuffered(size_t bytes, const follow::FollowerOptions& options) {
  constexpr size_t kRequestsOnTop = 12;
  const size_t limit = options.buffer_bytes + kRequestsOnTop * options.request_bytes;
  Expect(bytes <= limit, "a follower buffers ", bytes, " bytes; its limit is ", limit);
}

void FollowerBoundsChecker::OnAbandonedLog(NodeIndex node, size_t boxcars) {
  Expect(boxcars == 0, "n", node + 1, " keeps ", boxcars, " boxcars for a follower that has ended");
}

}  // namespace hexad::sim
