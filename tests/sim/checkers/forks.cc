#include "tests/sim/checkers/forks.h"

#include <algorithm>
#include <deque>

#include "quorum/base/marks.h"
#include "quorum/base/prng.h"
#include "storage-node/log/page_hole.h"
#include "storage-node/log/timeline_log.h"
#include "storage-node/work/plan_runner.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {
namespace {

// Empty if it is missing or unreadable.
std::string StoredMeta(const storage_node::SegmentStore& store, const std::string& key) {
  std::string found;
  const auto keep = [&](std::string_view, std::string_view value) { found = value; };
  return store.ScanMeta(key, keep).ok() ? found : "";
}

// An ancestor's log along the clone's history, up to the fork.
absl::StatusOr<storage_node::TimelineLog> LoadInherited(const storage_node::SegmentStore& store,
                                                        PgId pg, const quorum::Inherited& from) {
  const std::string stored = StoredMeta(store, storage_node::CoalescedKey(pg, from.timeline()));
  const auto mark = stored.empty() ? storage_node::CoalescedMark()
                                   : storage_node::DecodeCoalesced(stored).value();
  storage_node::TimelineLog log(from.timeline(), from.history, mark);
  if (mark.up_to >= from.end.tail) return log;
  absl::Status status =
      store.ScanLog(pg, from.timeline(), Lsn::First(), [&](Lsn first, BytesRef bytes) {
        const auto boxcar = quorum::DecodeBoxcar(std::move(bytes));
        if (boxcar.ok() && storage_node::VisibleIn(*boxcar, from.history.path).has_value())
          log.Load(*boxcar);
        return first < from.end.tail;
      });
  if (!status.ok()) return status;
  if (log.scl() < from.end.tail) return absl::DataLossError("the inherited log has a gap");
  return log;
}

bool IsFreed(const storage_node::SegmentStore& store, const storage_node::ReadPlan& plan) {
  const auto chain = store.ReadVersions(plan.envelope.pg, plan.page, plan.visible);
  return chain.ok() && !chain->empty() && HoleIn(chain->front()) == storage_node::Hole::kFreed;
}

// The oldest read of the page that the clone still serves.
storage_node::ReadPlan ReadAtFloor(const storage_node::SegmentStore& store,
                                   const quorum::PgPath& history, storage_node::ReadPlan plan) {
  const quorum::Envelope& clone = plan.envelope;
  const std::string stored =
      StoredMeta(store, storage_node::CoalescedKey(clone.pg, clone.timeline));
  const auto mark = storage_node::DecodeCoalesced(stored).value();
  storage_node::TimelineLog(clone.timeline, history, mark)
      .PlanRead(history.path, mark.gc_floor, plan);
  return plan;
}

}  // namespace

void ForksChecker::See(const Event& event) {
  if (const auto* made = std::get_if<CloneMade>(&event)) {
    forks_[made->timeline] = {made->parent, made->forked_at, made->manifest->pgs};
  }
  ForEachMeta(event,
              [this](auto disk, const auto& key, const auto& value) { OnMeta(disk, key, value); });
}

void ForksChecker::OnMeta(NodeIndex disk, std::string_view key, std::string_view value) {
  if (!key.starts_with("pg/")) return;
  const storage_node::MetaName name = storage_node::ParseMetaKey(key).value();
  if (name.kind == storage_node::MetaKind::kPath) {
    ever_stored_[{name.timeline, name.pg}].insert(disk);
    histories_.Of(storage_node::DecodePath(value).value().path);  // before anybody folds it
  }
  if (name.kind != storage_node::MetaKind::kManifest) return;
  const Lsn retained = storage_node::DecodeManifest(value).value().retained_from;
  const Lsn before = std::exchange(retained_[{disk, name.timeline}], retained);
  for (auto& [clone, fork] : forks_) {
    if (fork.parent != name.timeline || fork.at < before || fork.at >= retained) continue;
    if (reference_of_(clone) == nullptr || !ever_stored_[{clone, name.pg}].contains(disk)) continue;
    fork.passed_by.insert(disk);
    if (fork.passed_by.size() < fork.pgs.front().write) continue;
    for (const quorum::Membership& pg : fork.pgs) {
      const size_t stored = ever_stored_[{clone, pg.pg}].size();
      Expect(stored >= pg.write, "R passes the fork of clone ", absl::Hex(clone.value()),
             ", which only ", stored, " disks have stored in PG ", pg.pg.value());
    }
  }
}

void ForksChecker::Look(const WorldView& world) {
  for (NodeIndex disk = 0; disk < world.nodes() && !forks_.empty(); ++disk) {
    if (world.core(disk) == nullptr) continue;
    const auto copies = world.core(disk)->Describe(world.now());
    for (const storage_node::SegmentDescription& clone : copies) {
      if (clone.ancestors.empty() || reference_of_(clone.timeline) == nullptr) continue;
      uint64_t state = 0;
      for (const storage_node::SegmentDescription& other : copies) {
        if (other.pg != clone.pg || std::ranges::count(clone.ancestors, other.timeline) == 0)
          continue;
        if (other.dropped) SOMETIMES(clone_outlives_its_parent);
        if (other.gc_floor > clone.forked_at) SOMETIMES(gc_floor_passes_a_fork);
        state = Mix64(state ^ other.gc_floor.value()) + other.coalesced.value();
        state += other.usage.has_value() ? Mix64(other.usage->clone_bytes) : 0;
        state += world.disk(disk).ApproximateBytes(other.pg, other.timeline);
      }
      if (std::exchange(checked_[{disk, clone.pg, clone.timeline}], state) != state) {
        ExpectInherited(world, disk, clone);
      }
    }
  }
}

void ForksChecker::ExpectInherited(const WorldView& world, NodeIndex disk,
                                   const storage_node::SegmentDescription& clone) {
  const storage_node::SegmentStore& store = world.disk(disk);
  const std::string stored = StoredMeta(store, storage_node::PathKey(clone.pg, clone.timeline));
  if (stored.empty()) return;  // the disk is leaving the PG; I16 checks deletions
  const quorum::PgPath history = storage_node::DecodePath(stored).value();
  const std::string who = absl::StrCat("n", disk + 1, ", clone ", absl::Hex(clone.timeline.value()),
                                       " at ", clone.forked_at.value(), ": ");
  std::deque<storage_node::TimelineLog> logs;
  storage_node::TimelineLog::Ancestors ancestors;
  for (const quorum::Inherited& from : quorum::InheritedBy(history)) {
    auto log = LoadInherited(store, clone.pg, from);
    if (!log.ok()) return Expect(world.harmed(disk), who, log.status().ToString());
    ancestors.push_back(&logs.emplace_back(*std::move(log)));
  }
  ancestors.pop_back();
  // The stored path may be folded, and then spans LSNs that were annulled.
  const quorum::Path& unfolded = histories_.Of(history.path);
  for (uint32_t i = 0; i < clone.page_count; ++i) {
    storage_node::ReadPlan plan;
    plan.envelope = {clone.timeline, clone.pg, clone.begun, clone.membership_epoch};
    plan.page = PageNo(clone.first_page.value() + i);
    plan.page_size = clone.page_size;
    plan.read_point = clone.forked_at;
    logs.back().PlanRead(history.path, clone.forked_at, plan, ancestors);
    const auto read = RunRead(store, plan);
    if (!read.ok()) {
      if (IsFreed(store, plan) && !IsFreed(store, ReadAtFloor(store, history, plan))) continue;
      Expect(world.harmed(disk), who, read.status().ToString());
      continue;
    }
    Expect(read->page.view() ==
               reference_of_(clone.timeline)->PageAt(plan.page, clone.forked_at, unfolded),
           who, "inherited page ", plan.page.value(), " is not the reference's");
  }
}

}  // namespace hexad::sim
