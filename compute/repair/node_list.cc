#include "compute/repair/node_list.h"

#include "compute/io/gather.h"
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
  constexpr Duration kReportTimeout = Duration::Millis(100);
  const Instant deadline = calls->port().Now() + kReportTimeout;
  const auto gather = std::make_shared<Gather<bool>>(listed.nodes.size(), calls->port().NewEvent(),
                                                     [](const auto&) { return false; });
  for (size_t i = 0; const auto& [id, node] : listed.nodes) {
    calls->Report(id, kReportTimeout,
                  [gather, i](const absl::StatusOr<quorum::DiskReport>& report) {
                    gather->Add(i, report.ok() && report->disk_full);
                  });
    ++i;
  }
  RegisterClient registers(calls);
  NodeOrders orders = ReadOrders(registers, Duration::Millis(300)).value_or(NodeOrders());
  const auto full_disks = gather->WaitUntil(deadline);
  for (size_t i = 0; auto& [id, node] : listed.nodes) {
    const auto& full = full_disks[i++];
    // A full disk is avoided like a drained one.
    node.drained = orders[id].drained || (full.has_value() && **full);
    node.replaced = orders[id].replaced;
  }
  return listed;
}

}  // namespace hexad::compute
