#include "compute/repair/node_list.h"

#include "compute/io/gather.h"
#include "compute/io/register_client.h"
#include "compute/repair/repair_registers.h"

namespace hexad::compute {
namespace {

bool TakesNewPgs(const quorum::DiskReport& disk, ClusterId cluster) {
  return disk.cluster == cluster && !disk.quarantined && !disk.disk_full;
}

}  // namespace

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
    calls->Report(
        id, kReportTimeout,
        [gather, i, cluster = calls->cluster()](const absl::StatusOr<quorum::DiskReport>& report) {
          gather->Add(i, report.ok() && !TakesNewPgs(*report, cluster));
        });
    ++i;
  }
  RegisterClient registers(calls);
  NodeOrders orders = ReadOrders(registers, Duration::Millis(300)).value_or(NodeOrders());
  const auto unusable_disks = gather->WaitUntil(deadline);
  for (size_t i = 0; auto& [id, node] : listed.nodes) {
    const auto& unusable = unusable_disks[i++];
    // An unusable disk is avoided like a drained one.
    node.drained = orders[id].drained || (unusable.has_value() && **unusable);
    node.replaced = orders[id].replaced;
  }
  return listed;
}

}  // namespace hexad::compute
