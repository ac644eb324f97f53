#include "compute/io/cluster_file_check.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "compute/io/gather.h"

namespace hexad::compute {

bool IsClusterFileOutdated(const ClusterNodes& nodes) {
  using Files = Gather<v1::NodeDescription>;
  constexpr Duration kTimeout = Duration::Seconds(3);
  const NodeDirectory::Channels channels = nodes.directory->Refresh();
  topology::Topology own;
  for (const auto& [id, channel] : channels) {
    own.nodes.push_back({id, channel->az(), channel->address()});
  }
  const auto majority = [hash = topology::HashOfNodes(own)](const Files::Answers& answers,
                                                            bool same) {
    const auto count = std::ranges::count_if(answers, [&](const auto& answer) {
      const uint64_t theirs = answer && answer->ok() ? (*answer)->cluster_file_hash() : 0;
      return theirs != 0 && (theirs == hash) == same;
    });
    return 2 * static_cast<size_t>(count) > answers.size();
  };
  const auto gather = std::make_shared<Files>(
      channels.size(), nodes.port->NewEvent(),
      [majority](const auto& some) { return majority(some, true) || majority(some, false); });
  v1::DescribeRequest request;
  request.set_with_callers(true);
  request.set_copies_suffice(true);  // spares the node the size of its directory
  size_t index = 0;
  for (const auto& [id, channel] : channels) {
    channel->Describe(request, kTimeout,
                      [gather, i = index++](auto answer) { gather->Add(i, std::move(answer)); });
  }
  return majority(gather->WaitUntil(nodes.port->Now() + kTimeout), false);
}

}  // namespace hexad::compute
