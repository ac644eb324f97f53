#include "cli/history_times.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "cli/past.h"

namespace hexad::cli {
namespace {

constexpr size_t kMostAsked = 64;  // epochs: each costs a question or two, of a few milliseconds

// The first commit on the epoch's visible part.
int64_t FirstCommitTime(control::VolumeView& view, const EpochNode& node) {
  if (!node.visible_to || *node.visible_to < node.first_lsn) return 0;
  const auto found = LocateLsn(view, node.first_lsn);
  if (!found.ok()) return 0;
  const v1::Commit& first =
      found->before().lsn() >= node.first_lsn ? found->before() : found->after();
  return first.lsn() >= node.first_lsn && first.lsn() <= *node.visible_to ? first.time_us() : 0;
}

}  // namespace

int64_t TimeAt(control::VolumeView& view, uint64_t lsn) {
  if (lsn == 0 || BranchWith(view.state(), lsn) != nullptr) return 0;
  const auto found = LocateLsn(view, lsn);
  return found.ok() ? found->before().time_us() : 0;
}

void AddTimes(control::VolumeView& view, EpochNode& root) {
  std::vector<EpochNode*> newest;
  ForEach(root, [&](EpochNode& node) { newest.push_back(&node); });
  std::ranges::sort(newest, std::ranges::greater(),
                    [](const EpochNode* node) { return std::pair(node->first_lsn, node->epoch); });
  for (size_t i = 0; i < std::min(newest.size(), kMostAsked); ++i) {
    EpochNode& node = *newest[i];
    if (node.began_us == 0) node.began_us = FirstCommitTime(view, node);
    node.forked_at_us = TimeAt(view, node.forked_at);
  }
  // One writer at a time: the next epoch of a volume ends the one before, whatever it forks from.
  std::map<uint64_t, int64_t> next_began;  // by timeline
  for (EpochNode* node : newest) {
    node->ended_us = next_began[node->timeline];
    if (node->began_us != 0) next_began[node->timeline] = node->began_us;
  }
}

}  // namespace hexad::cli
