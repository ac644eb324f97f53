#include "tests/sim/replication/region.h"

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::sim {

compute::VolumeCoreOptions VolumeOptionsOf(const SimOptions& options) {
  compute::VolumeCoreOptions core;
  core.writer = options.writer;
  core.writer.lal = quorum::kMaxLal;
  core.commit_timeout = options.load.commit_timeout;
  core.mark_every = options.mark_every;
  core.min_outage = options.min_outage;
  core.hold_ttl = kSimHoldTtl;
  core.freshness = options.freshness;
  return core;
}

Region::Region(Scheduler& scheduler, const SimOptions& options, Narrator say, uint64_t seed)
    : scheduler_(scheduler), say_(std::move(say)), prng_(seed) {
  std::vector<storage_node::NodeOptions> nodes(kNodes);
  for (size_t i = 0; i < kNodes; ++i) {
    storage_node::NodeOptions& node = nodes[i];
    node.node = NodeId(absl::StrCat("n", i + 1));
    node.az = AzId(std::string(1, "aabbcc"[i]));
    node.incarnation = Incarnation(kFirstIncarnation + i);
    node.seed = prng_.Next();
    node.coalesce_at_bytes = options.coalesce_at_bytes;
    node.sweep_every = Duration::Millis(700);
    node.gossip_every = Duration::Millis(300);
    node.hold_grace = kSimHoldTtl;
    cluster_.roster.push_back({node.node, node.az, node.incarnation});
  }
  FabricOptions fabric = options.fabric;
  fabric.seed = prng_.Next();
  const auto tell = [this](const Event& event) {
    scheduler_.Trace(event.index());
    if (std::holds_alternative<BatchPersisted>(event) || std::holds_alternative<NodeStarted>(event))
      cluster_.tell(event);
  };
  fabric_ =
      std::make_unique<Fabric>(scheduler, std::move(nodes), 2 * kEndpointsPerSide, fabric, tell);
  cluster_.fabric = fabric_.get();
  cluster_.core = VolumeOptionsOf(options);
  cluster_.tell = [](const Event&) {};
  cluster_.distance = DrawUpTo(prng_, Duration::Millis(40));
  for (size_t i = 0; i < kEndpointsPerSide; ++i) {
    cluster_.near.push_back(fabric_->EndpointOf(i));
    cluster_.far.push_back(fabric_->EndpointOf(kEndpointsPerSide + i));
  }
  Network& network = fabric_->network();
  for (NodeIndex node = 0; node < kNodes; ++node) {
    for (Endpoint other = 0; other < network.endpoints(); ++other) {
      Link link = options.link;
      if (other >= cluster_.far.front()) link.delay = link.delay + cluster_.distance;
      network.link(node, other) = network.link(other, node) = link;
    }
    fabric_->node(node).speed() = options.disk;
    INVARIANT(fabric_->StartNode(node));
    fabric_->node(node).Give(storage_node::FormAsked{{}, kClusterId, cluster_.roster});
  }
  for (const auto kind :
       {&Region::StopNode, &Region::StopAll, &Region::IsolateNodes, &Region::LoseMessages}) {
    if (prng_.OneIn(2)) kinds_.push_back(kind);
  }
}

void Region::StartFaults(Duration every) {
  scheduler_.After(kFormedAfter + DrawUpTo(prng_, every * 2), [this, every] {
    if (!has_faults_ || kinds_.empty()) return;
    (this->*kinds_[prng_.Below(kinds_.size())])();
    StartFaults(every);
  });
}

Duration Region::DrawLength() {
  const Duration longest = Duration::Millis(prng_.OneIn(3) ? 3000 : 400);
  return DrawUpTo(prng_, longest);
}

void Region::Hold(NodeIndex node, Duration time) {
  ++held_.at(node);
  fabric_->StopNode(node, /*power=*/prng_.OneIn(2));
  scheduler_.After(time, [this, node] {
    if (--held_.at(node) == 0) INVARIANT(fabric_->StartNode(node));
  });
}

void Region::Block(const Links& links, Duration time) {
  for (const auto& [from, to] : links) fabric_->Block(from, to);
  scheduler_.After(time, [this, links] {
    for (const auto& [from, to] : links) fabric_->Unblock(from, to);
  });
}

void Region::StopNode() {
  const NodeIndex node = prng_.Below(kNodes);
  say_(absl::StrCat("FAULT n", node + 1, " stops"));
  Hold(node, DrawLength());
}

void Region::StopAll() {
  say_("FAULT all nodes stop");
  for (NodeIndex node = 0; node < kNodes; ++node) {
    Hold(node, DrawUpTo(prng_, Duration::Millis(500)));
  }
}

// Up to three of them, which leaves a manifest or a commit on a minority.
void Region::IsolateNodes() {
  const NodeIndex first = prng_.Below(kNodes);
  const size_t count = 1 + prng_.Below(3);
  const bool both_ways = prng_.OneIn(2);
  say_(absl::StrCat("FAULT ", count, " nodes from n", first + 1, " on are isolated"));
  Links links;
  for (size_t i = 0; i < count; ++i) {
    for (Endpoint other = 0; other < fabric_->network().endpoints(); ++other) {
      links.emplace_back(other, (first + i) % kNodes);
      if (both_ways) links.emplace_back((first + i) % kNodes, other);
    }
  }
  Block(links, DrawLength());
}

void Region::LoseMessages() {
  const auto set_loss = [this](uint64_t per_mille) {
    Network& network = fabric_->network();
    for (Endpoint from = 0; from < network.endpoints(); ++from) {
      for (Endpoint to = 0; to < network.endpoints(); ++to) {
        Link& link = network.link(from, to);
        link.lost_per_mille = link.doubled_per_mille = static_cast<uint32_t>(per_mille);
      }
    }
  };
  say_("FAULT messages are lost");
  set_loss(prng_.Below(300));
  scheduler_.After(DrawLength(), [set_loss] { set_loss(0); });
}

void Region::Partition() {
  say_("FAULT the other region is cut off");
  Links links;
  for (NodeIndex node = 0; node < kNodes; ++node) {
    for (size_t i = 0; i < kEndpointsPerSide; ++i) {
      links.emplace_back(node, fabric_->EndpointOf(kEndpointsPerSide + i));
      links.emplace_back(fabric_->EndpointOf(kEndpointsPerSide + i), node);
    }
  }
  const Duration time = DrawUpTo(prng_, Duration::Seconds(3));
  Block(links, time);
  ++cluster_.partitions;
  scheduler_.After(time, [this] { --cluster_.partitions; });
}

}  // namespace hexad::sim
