#include "backtrack/pg_refills.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::backtrack {

using quorum::MemberSet;

namespace {

// A source that failed this often in a row is not waited for if the others can do without it.
constexpr int kFaultyAfter = 3;

}  // namespace

MemberSet PgRefills::Held::Complete() const {
  MemberSet complete = listed;
  for (int i = 0; i < static_cast<int>(scl.size()); ++i) {
    if (scl[i] < tail) complete.Remove(i);
  }
  return complete;
}

// --- answers -------------------------------------------------------------------------------------

std::optional<int> PgRefills::Fetched(int source, Instant now) {
  for (auto& [target, refill] : refills_) {
    if (refill.source != source || refill.storing) continue;
    refill.since = now;
    refill.storing = true;
    return target;
  }
  return std::nullopt;
}

bool PgRefills::IsStoring(int target) const {
  const auto refill = refills_.find(target);
  return refill != refills_.end() && refill->second.storing;
}

void PgRefills::Stored(int target, bool moved, Instant now) {
  const auto refill = refills_.find(target);
  if (refill == refills_.end() || !refill->second.storing) return;
  if (!moved) {
    SOMETIMES(refill_brings_nothing);
    return Fail(target, now);
  }
  source_failures_.erase(refill->second.source);
  failed_.erase({refill->second.source, target});
  refills_.erase(refill);
}

void PgRefills::Refused(int member, Instant now) {
  if (IsStoring(member)) {
    SOMETIMES(refill_refused_by_target);
    refills_.erase(member);
    for (int source = 0; source < members_; ++source) failed_[{source, member}] = now;
    return;
  }
  const size_t fetching = std::erase_if(refills_, [&](const auto& refill) {
    return !refill.second.storing && refill.second.source == member;
  });
  if (fetching == 0) return;
  ++source_failures_[member];
  for (int target = 0; target < members_; ++target) failed_[{member, target}] = now;
}

void PgRefills::Fail(int target, Instant now) {
  const auto refill = refills_.find(target);
  INVARIANT(refill != refills_.end());
  const int source = refill->second.source;
  refills_.erase(refill);
  failed_[{source, target}] = now;
  ++source_failures_[source];
}

void PgRefills::Down(int member) {
  std::erase_if(refills_, [&](const auto& refill) {
    return refill.first == member || refill.second.source == member;
  });
}

// A refill moves megabytes: it gets longer than other questions before it is given up.
void PgRefills::Tick(int member, Instant now) {
  const auto refill = refills_.find(member);
  if (refill == refills_.end()) return;
  const bool given_up = now - refill->second.since >= RefillPatience();
  if (!given_up && !BUGGIFY(opening_gives_up_a_refill_early)) return;
  if (refill->second.storing) {
    Refused(member, now);
  } else {
    Fail(member, now);
  }
}

// --- planning ------------------------------------------------------------------------------------

// Fills as few members as a write quorum needs: those first that have never failed to take
// something, and of those the ones with the least to fill.
std::vector<PgRefills::Fetch> PgRefills::Plan(const Held& held, Instant now) {
  const MemberSet complete = held.Complete();
  MemberSet chosen = complete;
  std::vector<int> behind;
  for (int i = 0; i < static_cast<int>(held.scl.size()); ++i) {
    if (chosen.Has(i) || !held.listed.Has(i)) continue;
    if (refills_.contains(i)) {
      chosen.Add(i);
    } else {
      behind.push_back(i);
    }
  }
  const auto failures = [&](int target) {
    return std::count_if(failed_.begin(), failed_.end(),
                         [target](const auto& f) { return f.first.second == target; });
  };
  std::stable_sort(behind.begin(), behind.end(), [&](int a, int b) {
    return std::pair(failures(a), held.scl[b]) < std::pair(failures(b), held.scl[a]);
  });
  std::vector<Fetch> fetches;
  for (const int target : behind) {
    if (held.membership->Quorums().CanWrite(chosen)) break;
    const auto source = SourceFor(target, complete, now);
    if (!source.has_value()) continue;
    SOMETIMES(refill_fetches);
    refills_[target] = Refill{*source, now, false};
    fetches.push_back({*source, target});
    chosen.Add(target);
  }
  return fetches;
}

// A complete member that is not sending to another target: its answer names none. Of those the one
// that failed least lately; among equals the one whose failure with this target is oldest.
std::optional<int> PgRefills::SourceFor(int target, MemberSet complete, Instant now) const {
  std::optional<int> best;
  const auto failed_at = [&](int source) -> std::optional<Instant> {
    const auto found = failed_.find({source, target});
    return found == failed_.end() ? std::nullopt : std::optional(found->second);
  };
  for (int source = 0; source < members_; ++source) {
    if (!complete.Has(source)) continue;
    const bool busy = std::any_of(refills_.begin(), refills_.end(), [&](const auto& refill) {
      return refill.second.source == source;
    });
    const auto failed = failed_at(source);
    if (busy || (failed.has_value() && now - *failed < retry_after_)) continue;
    const auto rank = [&](int s) { return std::pair(FailuresOf(s), failed_at(s)); };
    if (!best.has_value() || rank(source) < rank(*best)) best = source;
  }
  return best;
}

// --- sources that give nothing -------------------------------------------------------------------

int PgRefills::FailuresOf(int source) const {
  const auto failures = source_failures_.find(source);
  return failures == source_failures_.end() ? 0 : failures->second;
}

MemberSet PgRefills::Faulty(MemberSet of) const {
  MemberSet faulty;
  for (int i = 0; i < members_; ++i) {
    if (of.Has(i) && FailuresOf(i) >= kFaultyAfter) faulty.Add(i);
  }
  return faulty;
}

bool PgRefills::CanDoWithoutSources(const Held& held, Instant now) {
  const MemberSet complete = held.Complete();
  const MemberSet faulty = Faulty(complete);
  if (complete != faulty || !held.membership->Quorums().CanRead(held.listed - faulty)) {
    sourceless_since_.reset();
    return false;
  }
  if (!sourceless_since_.has_value()) sourceless_since_ = now;
  return now - *sourceless_since_ >= SourcePatience();
}

Instant PgRefills::NextDeadline(Instant now) const {
  Instant next = Instant::Never();
  if (sourceless_since_.has_value()) next = *sourceless_since_ + SourcePatience();
  for (const auto& [target, refill] : refills_) {
    next = std::min(next, refill.since + RefillPatience());
  }
  for (const auto& [pair, at] : failed_) {
    if (at + retry_after_ > now) next = std::min(next, at + retry_after_);
  }
  return next;
}

}  // namespace hexad::backtrack
