#include "control/status/repair_picture.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "compute/repair/core/segment_balance.h"
#include "compute/repair/core/tolerance.h"
#include "process/messages/paste.h"

namespace hexad::control {
namespace {

using compute::MemberState;
using Reason = compute::RepairWait::Reason;

constexpr int64_t kRateKnownAfterMs = 200;

uint64_t MillisOf(Duration time) {
  return static_cast<uint64_t>(std::max<int64_t>(time.millis(), 0));
}

// The bytes of one fill, or of all fills of a disk.
struct FillBytes {
  uint64_t done = 0;
  uint64_t target = 0;
  uint64_t per_s = 0;
  std::string trouble = {};

  void Add(const FillBytes& other) {
    done += other.done;
    target += other.target;
    per_s += other.per_s;
    if (trouble.empty()) trouble = other.trouble;
  }
  FillPicture Picture() const {
    const uint64_t percent = target == 0 ? 0 : std::min<uint64_t>(100 * done / target, 99);
    FillPicture fill{
        .percent = static_cast<int>(percent), .bytes_per_s = per_s, .trouble = trouble};
    if (per_s != 0) fill.left_s = (target - done + per_s - 1) / per_s;
    return fill;
  }
};

// A disk counts the bytes since its process began, and pages across restarts. The size of the largest
// segment stands for the log that follows the pages.
FillBytes BytesOf(const compute::PgHealth& pg, const compute::MemberHealth& member) {
  if (member.state == MemberState::kWhole) return {.done = pg.bytes, .target = pg.bytes};
  if (member.state != MemberState::kFilling) return {.target = pg.bytes};
  const quorum::FillProgress& fill = member.fill;
  const uint64_t pages_done = fill.pages - std::min(fill.pages, fill.pages_left);
  FillBytes bytes{.done = std::max(fill.bytes, pages_done * pg.shape.page_size),
                  .trouble = fill.trouble};
  bytes.target = std::max(pg.bytes, bytes.done + fill.pages_left * pg.shape.page_size);
  if (fill.caught_up) {
    bytes.done = bytes.target;
  } else if (fill.running.millis() >= kRateKnownAfterMs) {
    bytes.per_s = fill.bytes * 1'000 / MillisOf(fill.running);
  }
  return bytes;
}

// Is this member an old disk of a node whose new disk joins?
bool HasSuccessor(const quorum::Membership& pg, int member) {
  const quorum::Replacement* change = pg.Leaving(member);
  return change != nullptr && pg.members[change->joining].node == pg.members[change->leaving].node;
}

// Would it have a write quorum again if every silent node came back?
bool CanComeBack(const compute::PgHealth& pg) {
  quorum::MemberSet possible = pg.up;
  for (size_t i = 0; i < pg.members.size(); ++i) {
    const int member = static_cast<int>(i);
    if (pg.members[i].state == MemberState::kSilent && !HasSuccessor(pg.membership, member)) {
      possible.Add(member);
    }
  }
  return pg.membership.Quorums().CanWrite(possible);
}

std::string NameOfPg(uint64_t pg, const ClusterStatus& cluster) {
  for (const VolumePicture& volume : cluster.volumes) {
    for (size_t i = 0; i < volume.pgs.size(); ++i) {
      if (volume.pgs[i].membership.pg.value() == pg) return absl::StrCat(volume.name, "/", i);
    }
  }
  return absl::StrCat(absl::Hex(pg, absl::kZeroPad16));
}

// The words name no PG, so that PGs which wait for the same thing are told once. Nothing for a wait
// that the picture of a node tells, or that ends in a moment.
std::optional<RepairWait> WaitOf(const compute::RepairWait& wait, const compute::PgHealth* pg) {
  using For = RepairWait::For;
  const auto told = [&wait](For what, const auto&... why) {
    return RepairWait{.pg = wait.pg.value(),
                      .node = wait.node.value(),
                      .what = what,
                      .why = absl::StrCat(why...)};
  };
  switch (wait.reason) {
    case Reason::kLost:
    case Reason::kNoWriteQuorum:
      if (pg != nullptr && !CanComeBack(*pg)) {
        return told(For::kRecover, "too many disks are permanently lost: ", pg->whole.size(),
                    " complete copies respond, and a repair needs ", pg->membership.write);
      }
      return told(For::kQuorum, wait.have, " members respond, and ", wait.need, " are needed",
                  wait.reason == Reason::kLost ? " even to read" : "");
    case Reason::kNoDisk:
      if (!wait.other.value().empty()) {
        return told(For::kDisk, wait.other.value(), " was named to replace ", wait.node.value(),
                    ", and cannot: it is down, full or drained; choose another with ",
                    process::Command({"replace", wait.node.value(), "--by", "NODE"}));
      }
      return told(For::kDisk, "AZ ", wait.az.value(), " has no other node with room to replace ",
                  wait.node.value());
    case Reason::kThirdChange:
      return told(For::kOther, wait.node.value(), " is replaced after two other members");
    case Reason::kNoOrders:
    case Reason::kMisplaced:
      return told(For::kOther, compute::Describe(wait));
    case Reason::kNoVoters:  // the same for every new disk
      return RepairWait{.why = absl::StrCat("a new disk gets its vote from ", wait.need,
                                            " voters, and ", wait.have, " are up")};
    default:
      return std::nullopt;
  }
}

void AddSpreading(const compute::RepairState& survey, ClusterStatus& cluster) {
  if (!survey.view.orders.has_value()) return;
  compute::SpreadStatus& status = cluster.spread.emplace(survey.plan.spread);
  if (survey.view.spread.has_value()) return;
  const compute::SegmentBalance balance(survey.view, survey.health,
                                        compute::NodesForSpreading(survey.health));
  status.moves_left = balance.MovesLeft();
  cluster.lopsided = survey.AllIsWell() && balance.IsLopsided();
}

}  // namespace

bool RepairPicture::IsUnnamed(uint64_t timeline) const {
  const auto& catalog = answers_.survey.view.catalog;
  return catalog && !catalog->named.contains(TimelineId(timeline));
}

const compute::PgHealth* RepairPicture::Find(PgId pg) const { return compute::FindPg(health_, pg); }

void RepairPicture::AddHealth(ClusterStatus& cluster) const {
  cluster.health = health_;
  cluster.names_checked = answers_.survey.view.catalog.has_value();
  AddSpreading(answers_.survey, cluster);
  for (VolumePicture& volume : cluster.volumes) {
    volume.vanished = std::ranges::count(health_.vanished, volume.name) != 0;
    for (PgPicture& pg : volume.pgs) {
      const compute::PgHealth* health = Find(pg.membership.pg);
      if (health == nullptr || volume.vanished) continue;
      for (size_t i = 0; i < pg.segments.size(); ++i) {
        SegmentPicture& segment = pg.segments[i];
        segment.health = health->members[i].StateOf(TimelineId(volume.timeline));
        const bool lags =
            segment.health == CopyState::kBehind || segment.health == CopyState::kMissing;
        if (lags && segment.is_up()) segment.state = SegmentCondition::kLagging;
      }
    }
  }
}

const quorum::Membership* RepairPicture::MembershipOf(uint64_t pg) const {
  const compute::PgHealth* health = Find(PgId(pg));
  return health == nullptr ? nullptr : &health->membership;
}

void RepairPicture::AddTo(PgPicture& pg) const {
  const compute::PgHealth* health = Find(pg.membership.pg);
  if (health == nullptr) return;
  for (size_t i = 0; i < pg.segments.size(); ++i) {
    const int member = static_cast<int>(i);
    const MemberState state = health->members[i].state;
    const bool lost = state == MemberState::kOtherDisk || HasSuccessor(pg.membership, member);
    const bool fills = state == MemberState::kFilling ||
                       (pg.membership.Joining(member) != nullptr && state != MemberState::kWhole);
    if (!lost && !fills) continue;
    SegmentPicture& segment = pg.segments[i];
    segment.whole = false;
    if (!lost && segment.is_up()) segment.state = SegmentCondition::kFilling;
  }
  for (const quorum::Replacement& change : pg.membership.replacing) {
    const compute::MemberHealth& joining = health->members[change.joining];
    pg.replacing.push_back({.leaving = pg.segments[change.leaving].node,
                            .joining = pg.segments[change.joining].node,
                            .both = change.both,
                            .fill = BytesOf(*health, joining).Picture()});
    if (joining.state == MemberState::kWhole)
      pg.replacing.back().fill = {.percent = 100, .left_s = 0};
  }
}

std::vector<PgId> RepairPicture::AheadOf(const NodeId& node) const {
  using Kind = compute::DecideStep::Kind;
  std::vector<PgId> pgs;
  for (const compute::RepairStep& step : plan_.steps) {
    const auto* decide = std::get_if<compute::DecideStep>(&step);
    if (decide == nullptr || decide->joining.node != node) continue;
    if (decide->kind == Kind::kStartFilling || decide->kind == Kind::kRedirect)
      pgs.push_back(decide->next.pg);
  }
  for (const compute::RepairWait& wait : plan_.waits) {
    if (wait.reason == Reason::kQueued && wait.other == node) pgs.push_back(wait.pg);
  }
  return pgs;
}

// PGs that are whole at the node count as done, so that the percent does not fall when one ends.
void RepairPicture::AddFilling(NodePicture& node) const {
  const NodeId id(node.id);
  FillBytes all;
  for (const compute::PgHealth& pg : health_.pgs) {
    const std::optional<int> index = pg.membership.IndexOf(id, Incarnation(node.incarnation));
    if (!index) continue;
    const compute::MemberHealth& member = pg.members[*index];
    const bool fills =
        pg.membership.Joining(*index) != nullptr || member.state == MemberState::kFilling;
    ++node.pgs;
    node.pgs_to_fill += fills ? 1 : 0;
    all.Add(fills ? BytesOf(pg, member) : FillBytes{.done = pg.bytes, .target = pg.bytes});
  }
  for (const PgId ahead : AheadOf(id)) {
    ++node.pgs;
    ++node.pgs_to_fill;
    if (const compute::PgHealth* pg = Find(ahead)) all.target += pg->bytes;
  }
  if (node.pgs_to_fill != 0 && node.state == NodeState::kUp) node.filling = all.Picture();
}

void RepairPicture::AddTo(NodePicture& node) const {
  const auto found = health_.nodes.find(NodeId(node.id));
  if (found == health_.nodes.end()) return;
  const compute::NodeHealth& health = found->second;
  if (health.state == compute::NodeState::kQuarantined) node.state = NodeState::kQuarantined;
  const auto& reports = answers_.survey.view.reports;
  if (reports.contains(found->first) && node.state != NodeState::kMisaddressed) {
    node.rollback = reports.at(found->first).rollback;
  }
  node.directory_deleted = answers_.deleted.contains(node.id);
  node.founder = health.founder;
  if (health.founder) node.seat = health.seat.value();
  node.abstains = health.founder && health.state == compute::NodeState::kUp && !health.votes;
  node.held_for_ms = MillisOf(health.held);
  node.drained = health.order.drained;
  AddFilling(node);
  for (const compute::RepairWait& wait : plan_.waits) {
    if (wait.node != found->first) continue;
    node.silent_ms = std::max(node.silent_ms, MillisOf(wait.silent));
    if (wait.reason != Reason::kSilent) continue;
    node.replaced_in_ms = std::min(node.replaced_in_ms.value_or(UINT64_MAX), MillisOf(wait.left));
  }
}

std::vector<RepairWait> RepairPicture::Waits(const ClusterStatus& cluster) const {
  std::vector<RepairWait> waits;
  if (cluster.UpNodes().empty()) return waits;
  for (const compute::RepairWait& wait : plan_.waits) {
    const compute::PgHealth* pg = Find(wait.pg);
    std::optional<RepairWait> told = WaitOf(wait, pg);
    if (!told) continue;
    if (pg != nullptr) told->name = NameOfPg(told->pg, cluster);
    waits.push_back(*std::move(told));
  }
  for (const std::string& why : answers_.errors) waits.push_back({.why = why});
  if (!plan_.steps.empty() && cluster.compute != ProcessState::kUp) {
    waits.push_back({.why = "the compute drives repairs, and it is not running"});
  }
  return waits;
}

}  // namespace hexad::control
