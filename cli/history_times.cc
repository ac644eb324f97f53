#include "cli/history_times.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "cli/past.h"

namespace hexad::cli {
namespace {

// Of epochs, and of branches: each costs up to three lookups, of a few milliseconds.
constexpr size_t kMostAsked = 64;

// Looks up each LSN once, and none after a failure, because each could take a full timeout.
class CommitTimes {
 public:
  CommitTimes(const v1::VolumeState& state, LocateCommits locate)
      : state_(state), locate_(std::move(locate)) {}

  int64_t At(uint64_t lsn) { return FirstIn(lsn, lsn); }

  // The time of the first commit in this range of one epoch. 0: unknown.
  int64_t FirstIn(uint64_t first, uint64_t last) {
    if (first == 0 || last < first) return 0;
    const v1::LocateAnswer& found = Around(first);
    const v1::Commit& commit = found.before().lsn() >= first ? found.before() : found.after();
    return commit.lsn() >= first && commit.lsn() <= last ? commit.time_us() : 0;
  }

  bool failed() const { return failed_; }

 private:
  const v1::LocateAnswer& Around(uint64_t lsn) {
    const auto [known, is_new] = answers_.try_emplace(lsn);
    if (!is_new || failed_) return known->second;
    // The segments may have forgotten an expired branch, and then do not respond.
    const v1::HistoryBranch* branch = BranchWith(state_, lsn);
    if (branch != nullptr && branch->end() < state_.history().retained_from()) return known->second;
    auto found = locate_(lsn);
    failed_ = !found.ok();
    if (found.ok()) known->second = *std::move(found);
    return known->second;
  }

  const v1::VolumeState& state_;
  const LocateCommits locate_;
  std::map<uint64_t, v1::LocateAnswer> answers_;
  bool failed_ = false;
};

LocateCommits LocatorOf(control::VolumeView& view) {
  return [&view](uint64_t lsn) { return LocateLsn(view, lsn); };
}

void DateBranch(CommitTimes& times, HiddenBranch& branch) {
  branch.last_us = times.At(branch.last_lsn);
  branch.first_us = times.FirstIn(branch.first_lsn, branch.last_lsn);
  branch.forked_at_us = times.At(branch.forked_at);
}

void DateEpochs(CommitTimes& times, EpochNode& root) {
  std::vector<EpochNode*> newest;
  ForEach(root, [&](EpochNode& node) { newest.push_back(&node); });
  std::ranges::sort(newest, std::ranges::greater(),
                    [](const EpochNode* node) { return std::pair(node->first_lsn, node->epoch); });
  for (size_t i = 0; i < std::min(newest.size(), kMostAsked); ++i) {
    EpochNode& node = *newest[i];
    if (node.began_us == 0) node.began_us = times.FirstIn(node.first_lsn, node.last_lsn);
    node.forked_at_us = times.At(node.forked_at);
  }
  // One writer at a time: the next epoch of a volume ends the one before, whatever it forks from.
  std::map<uint64_t, int64_t> next_began;  // by timeline
  for (EpochNode* node : newest) {
    node->ended_us = next_began[node->timeline];
    if (node->began_us != 0) next_began[node->timeline] = node->began_us;
  }
}

}  // namespace

DatedHistory DateHistory(const v1::VolumeState& state, LocateCommits locate) {
  CommitTimes times(state, std::move(locate));
  DatedHistory history{.root = TreeOf(state.history(), state.vdl()),
                       .branches = HiddenBranchesOf(state.history(), state.vdl())};
  for (size_t i = 0; i < std::min(history.branches.size(), kMostAsked); ++i) {
    DateBranch(times, history.branches[i]);
  }
  DateEpochs(times, history.root);
  history.complete = !times.failed();
  return history;
}

DatedHistory DateHistory(control::VolumeView& view) {
  return DateHistory(view.state(), LocatorOf(view));
}

HiddenBranch DateBranchLeftBy(const v1::VolumeState& state, LocateCommits locate, uint64_t lsn) {
  CommitTimes times(state, std::move(locate));
  HiddenBranch branch = BranchLeftBy(state.history(), state.vdl(), lsn);
  DateBranch(times, branch);
  return branch;
}

HiddenBranch DateBranchLeftBy(control::VolumeView& view, uint64_t lsn) {
  return DateBranchLeftBy(view.state(), LocatorOf(view), lsn);
}

int64_t TimeAt(control::VolumeView& view, uint64_t lsn) {
  return CommitTimes(view.state(), LocatorOf(view)).At(lsn);
}

}  // namespace hexad::cli
