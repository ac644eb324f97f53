#include "compute/repair/node_list.h"

#include "compute/io/register_client.h"
#include "compute/repair/repair_registers.h"

namespace hexad::compute {

quorum::NodesListed ListNodes(const std::shared_ptr<NodeCalls>& calls, size_t copies) {
  quorum::NodesListed listed;
  for (const auto& [id, az] : calls->Nodes()) listed.nodes[id].az = az;
  // A founder's zone is fixed, whatever the file says.
  for (const quorum::RosterNode& founder : calls->founders()) {
    if (listed.nodes.contains(founder.node)) listed.nodes[founder.node].az = founder.az;
  }
  if (listed.nodes.size() <= copies) return listed;  // all of them are needed
  RegisterClient registers(calls);
  NodeOrders orders = ReadOrders(registers, Duration::Millis(300)).value_or(NodeOrders());
  for (auto& [id, node] : listed.nodes) {
    node.drained = orders[id].drained;
    node.replaced = orders[id].replaced;
  }
  return listed;
}

}  // namespace hexad::compute
