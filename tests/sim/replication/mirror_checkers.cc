#include "tests/sim/replication/mirror_checkers.h"

#include <algorithm>

namespace hexad::sim {

void MirroredChecker::See(const Event& event) {
  const auto* own = std::get_if<OfClone>(&event);
  const auto* issued = own == nullptr ? nullptr : std::get_if<MtrIssued>(own->event);
  if (issued == nullptr || issued->writer != kClientId) return;
  OnPages("a writer", model_.Find(own->timeline, issued->commit)->parent->pages.digest());
}

void MirroredChecker::OnPages(const std::string& what, uint64_t digest) {
  const ModelCommit* const commit = model_.ClientCommitWith(digest);
  Expect(commit != nullptr, what, " finds pages that no client has committed");
  Expect(commit == nullptr || commit->fate != ModelCommit::Fate::kAnnulled, what,
         " finds the pages of an annulled commit");
}

void MirroredChecker::OnState(TimelineId timeline, const quorum::ReplicationState& state) {
  if (!state.source.has_value()) return;
  const ModelCommit* const own = model_.Find(timeline, state.complete_to);
  const ModelCommit* const source = model_.Find(state.source->timeline, state.source->lsn);
  Expect(own != nullptr && source != nullptr && own->pages.digest() == source->pages.digest(),
         "a mirror publishes LSN ", state.complete_to.value(), " as its source's LSN ",
         state.source->lsn.value(), ", whose pages differ");
}

// --- one primary ---------------------------------------------------------------------------------

void OnePrimaryChecker::OnPromotion(TimelineId timeline, uint64_t term) {
  histories_[{term, timeline}] = newest_.size();
  newest_.push_back(nullptr);
}

void OnePrimaryChecker::OnSwitch(TimelineId timeline, uint64_t term) {
  const auto before = std::ranges::find_if(histories_, [&](const auto& entry) {
    return entry.first.first + 1 == term && entry.first.second != timeline;
  });
  if (before == histories_.end()) {
    return Fail(absl::StrCat("a switch to term ", term, " has no primary to take over from"));
  }
  // An interrupted promotion to this term may still take effect.
  histories_.try_emplace({term, timeline}, before->second);
}

void OnePrimaryChecker::OnAcknowledged(TimelineId timeline, uint64_t term, Lsn commit) {
  const auto history = histories_.find({term, timeline});
  if (history == histories_.end()) {
    return Fail(absl::StrCat("a volume takes writes at term ", term, " without being its primary"));
  }
  const ModelCommit* const acknowledged = model_.Find(timeline, commit);
  const ModelCommit*& newest = newest_[history->second];
  if (acknowledged->time <= backtracked_at_) return;
  if (newest == nullptr || Includes(acknowledged, newest)) {
    newest = acknowledged;
    return;
  }
  Expect(Includes(newest, acknowledged), "commit ", commit.value(), " of term ", term,
         " was acknowledged, and lacks the acknowledged commit ", newest->lsn.value());
}

void OnePrimaryChecker::OnBacktrack(CommitTime now) {
  backtracked_at_ = now;
  std::ranges::fill(newest_, nullptr);
}

void OnePrimaryChecker::OnEnd(const std::vector<uint64_t>& digests) {
  for (const ModelCommit* const newest : newest_) {
    if (newest == nullptr) continue;
    const bool is_kept = std::ranges::any_of(digests, [&](uint64_t digest) {
      return Includes(model_.ClientCommitWith(digest), newest);
    });
    Expect(is_kept, "the acknowledged commit ", newest->lsn.value(),
           " is neither in the primary nor in a clone");
  }
}

// It follows the clients' commits back, from one volume to the other.
bool OnePrimaryChecker::Includes(const ModelCommit* state, const ModelCommit* commit) const {
  while (state != commit && state != nullptr && state->parent != nullptr) {
    state = model_.ClientCommitWith(state->parent->pages.digest());
  }
  return state == commit;
}

}  // namespace hexad::sim
