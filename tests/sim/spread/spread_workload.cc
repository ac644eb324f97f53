#include "tests/sim/spread/spread_workload.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "quorum/base/prng.h"
#include "tests/sim/checkers/spreading.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr Duration kNodesAddedAt = Duration::Seconds(3);
constexpr Duration kSpreadingBound = Duration::Seconds(240);
constexpr Duration kSpreadingLookEvery = Duration::Seconds(2);

std::vector<quorum::Membership> MembershipsOf(const compute::ClusterHealth& health) {
  std::vector<quorum::Membership> pgs;
  pgs.reserve(health.pgs.size());
  for (const compute::PgHealth& pg : health.pgs) pgs.push_back(pg.membership);
  return pgs;
}

bool HasFaults(const SimOptions& options) { return std::ranges::max(options.fault_weights) > 0; }

}  // namespace

SimOptions DrawSpreadOptions(uint64_t seed) {
  SimOptions options = DrawRepairOptions(seed);
  Prng prng(seed ^ 0x737072656164ULL);
  const bool large = seed % 4 == 1 || seed % 4 == 2;
  options.spread = true;
  options.nodes = large ? 30 : 9 + 3 * prng.Below(2);
  options.safety = Duration::Seconds(20);
  options.repair.added_nodes = true;
  options.fabric.garbled_per_mille = 0;
  options.clones = CloneLoad();
  options.pages_per_pg = 4;
  options.gossip_every = Duration::Millis(200);
  options.scrub_every = Duration::Seconds(2);
  const uint64_t pgs = large ? 10 + prng.Below(10) : 4 + prng.Below(5);
  options.load.pages = options.pages_per_pg * static_cast<uint32_t>(pgs);
  options.load.clients = 2;
  options.load.think = Duration::Millis(150);
  options.load.read_every = Duration::Millis(300);
  options.fault_every = Duration::Millis(static_cast<int64_t>(1000 + prng.Below(2000)));
  if (seed % 4 == 1) std::ranges::fill(options.fault_weights, 0);
  return options;
}

SpreadWorkload::SpreadWorkload(World& world, const std::vector<quorum::RosterNode>& founders)
    : world_(world), first_(std::make_shared<std::vector<quorum::Membership>>()) {
  Scheduler& scheduler = world.fabric().scheduler();
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    if (std::ranges::count(founders, world.node_id(node), &quorum::RosterNode::node) > 0) continue;
    world.HoldNode(node);
    world.StopNode(node, /*power=*/false);
    scheduler.After(kNodesAddedAt, [&world, node] { world.ReleaseNode(node); });
  }
  scheduler.After(kNodesAddedAt, [this] {
    Order();
    if (world_.options().seed % 8 < 4) world_.repairs()->AddSecondRepairer();
  });
}

// As `hexad node spread` does, but with all nodes, also those that are down now.
void SpreadWorkload::Order() {
  SimDecider& person = world_.repairs()->person();
  person.Do([&person, first = first_] {
    compute::Repairer repairer(person.calls());
    const compute::RepairState now = repairer.Look();
    if (first->empty()) *first = MembershipsOf(now.health);
    std::set<NodeId> nodes;
    for (const auto& [node, az] : now.view.nodes) nodes.insert(node);
    const auto start = [&nodes](std::optional<compute::SpreadOrder>& order) {
      order = compute::SpreadOrder{nodes, order.has_value() ? order->move : std::nullopt};
      return absl::OkStatus();
    };
    return repairer.ChangeSpread(start).ok();
  });
}

std::optional<compute::RepairState> SpreadWorkload::Look() {
  SimDecider& person = world_.repairs()->person();
  const auto state = std::make_shared<compute::RepairState>();
  person.Do([&person, state] {
    *state = compute::Repairer(person.calls()).Look();
    return state->view.orders.has_value();
  });
  if (!world_.RunUntilDone(World::kRepairBound, [&] { return person.idle(); })) return std::nullopt;
  return *state;
}

std::string SpreadWorkload::Finish() {
  SimRepairs& repairs = *world_.repairs();
  repairs.Settle();
  // Faults may have stopped it, or repairs may have moved segments after its end.
  if (HasFaults(world_.options())) Order();
  const Instant deadline = world_.disks().now() + kSpreadingBound;
  std::optional<compute::RepairState> now = Look();
  for (; now.has_value() && now->view.spread.has_value(); now = Look()) {
    if (world_.disks().now() > deadline || now->view.spread->stopped()) {
      return absl::StrCat(Describe(now->plan.spread), ", with ", now->plan.spread.moves_left,
                          " moves left (", repairs.repairer().last_turn(), ")");
    }
    repairs.Settle();
    world_.RunFor(kSpreadingLookEvery);
  }
  if (!now.has_value()) return "the orders cannot be read";
  const SegmentCounts counts = CountSegments(now->view.nodes, MembershipsOf(now->health));
  std::set<size_t> sizes;
  for (const auto& [az, nodes] : counts) {
    for (const auto& [node, count] : nodes) sizes.insert(count);
  }
  const size_t minimum = FewestMoves(CountSegments(now->view.nodes, *first_));
  const std::string result =
      absl::StrCat(now->health.pgs.size(), " PGs on ", world_.nodes(), " nodes; ", world_.fills(),
                   " segments were copied, and the minimum was ", minimum, "; each node has ",
                   *sizes.begin(), " to ", *sizes.rbegin(), " segments");
  world_.Say("SPREAD: " + result);
  if (!HasFaults(world_.options()) && 2 * world_.fills() > 3 * minimum) {
    return "too many moves: " + result;
  }
  return FewestMoves(counts) == 0 ? "" : "spreading ended too early: " + result;
}

}  // namespace hexad::sim
