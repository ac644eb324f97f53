#include "launcher/look/node_answers.h"

#include <set>

namespace hexad::launcher {
namespace {

constexpr Millis kDescriptionsKept{900};
constexpr Millis kNamesKept{5'000};

// Did the same nodes answer, and does each timeline on them have a name, and each name a timeline?
bool NamesFit(const AdminClient::Names& names, const AdminClient::Descriptions& said) {
  std::set<uint64_t> held;
  for (size_t i = 0; i < said.size(); ++i) {
    if (said[i].ok() && !said[i]->abstains() && !names.answered[i]) return false;
    if (!said[i].ok()) continue;
    for (const v1::SegmentDescription& segment : said[i]->segments()) {
      if (!segment.dropped()) held.insert(segment.timeline());
    }
  }
  std::set<uint64_t> named;
  for (const auto& [name, value] : names.values) named.insert(value.timeline());
  return held == named;
}

}  // namespace

void NodeAnswers::Update(Launcher& launcher, const std::vector<NodePicture>& nodes,
                         Millis patience) {
  const auto now = std::chrono::steady_clock::now();
  std::vector<std::pair<pid_t, NodeState>> running;
  std::vector<bool> asked;
  for (const NodePicture& node : nodes) {
    running.emplace_back(node.pid, node.state);
    asked.push_back(node.state == NodeState::kSilent);
  }
  const bool same_processes = std::exchange(processes, running) == running;
  if (same_processes && now - described_at < kDescriptionsKept) return;
  said = launcher.client().DescribeNodes(asked, true, patience);
  described_at = now;
  if (same_processes && now - named_at < kNamesKept && NamesFit(names, said)) return;
  // A node that did not answer once is not waited for again.
  for (size_t i = 0; i < said.size(); ++i) asked[i] = said[i].ok();
  names = launcher.client().ListNames(launcher.record().cluster, asked, patience);
  named_at = now;
}

}  // namespace hexad::launcher
