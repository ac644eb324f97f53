// The three phases of a run, and what must hold at the end of each.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/checkers/segments_at_rest.h"
#include "tests/sim/file_clients.h"
#include "tests/sim/injector.h"
#include "tests/sim/lease/lease_workload.h"
#include "tests/sim/sql_clients.h"
#include "tests/sim/world.h"

namespace hexad::sim {

using backtrack::OpenMode;

namespace {

// More tasks than this at one instant of virtual time: something does not move.
constexpr uint64_t kStandstillTasks = 200'000;

}  // namespace

bool World::RunUntil(Instant end) {
  Instant at = scheduler_.now();
  uint64_t tasks_at = scheduler_.tasks_run();
  while (!failed() && scheduler_.RunNext(end)) {
    if (scheduler_.now() > at) {
      at = scheduler_.now();
      tasks_at = scheduler_.tasks_run();
    } else if (scheduler_.tasks_run() - tasks_at > kStandstillTasks) {
      Fail(FailureClass::kStandstill, absl::StrCat("time stands still; ", Picture()));
    }
  }
  return !failed();
}

bool World::RunUntilDone(Duration bound, absl::FunctionRef<bool()> done) {
  const Instant end = scheduler_.now() + bound;
  while (scheduler_.now() < end &&
         RunUntil(std::min(end, scheduler_.now() + Duration::Millis(20)))) {
    if (done()) return true;
  }
  return false;
}

Verdict World::Run(const FaultPlan& plan) {
  if (options_.leases.has_value()) StartLeaseWorkload(*this);
  Form();
  formed_ = true;
  if (options_.repair.on) {
    const auto tell = [this](const Event& event) { Tell(event); };
    repairs_ = std::make_unique<SimRepairs>(*this, roster_, tell);
    repairs_->catalog().Register(named_, nullptr);
    tolerance_ = std::make_unique<ToleranceCheck>(*this, MakeComputeOptions(), tell);
  }
  if (options_.spread) spreading_ = std::make_unique<SpreadWorkload>(*this, roster_);
  Injector injector(*this);
  injector.Schedule(plan);
  LookAround();
  Supervise();
  if (options_.clones.every > Duration()) MakeCloner();
  if (cloner_ != nullptr) cloner_->Start(repairs_ != nullptr ? &repairs_->catalog() : nullptr);
  RunUntil(Instant() + options_.safety);
  if (cloner_ != nullptr) cloner_->Quiesce();
  if (options_.repair.check_degraded) {
    injector.KeepOnlyOutages();
    CheckTolerance(&ToleranceCheck::WhileDegraded);
  }

  Say("LIVENESS: a core is healed");
  injector.Heal(WhoStaysBroken());
  Tell(Healed{false});
  if (cloner_ != nullptr && repairs_ == nullptr) cloner_->RepeatDrops();
  CheckLiveness();

  Say("CONVERGENCE: everything is healed");
  injector.Heal({});
  Tell(Healed{true});
  CheckSpreading();
  CheckRepairs();
  CheckConvergence();
  CheckOwnRun();
  CheckNames();
  CheckTolerance(&ToleranceCheck::AtRest);
  if (!options_.repair.heal) CheckClones();
  CheckSql();
  CheckFiles();
  RunUntil(scheduler_.now() + kLogRest + kSpaceRest + kSweepPeriod);
  LookAround();
  verdict_.trace = scheduler_.trace();
  if (!failed()) verdict_.at = scheduler_.now();
  return verdict_;
}

// Who is broken may stay so, as long as every PG keeps a write quorum of healthy members.
std::vector<NodeIndex> World::WhoStaysBroken() {
  std::set<NodeIndex> broken;
  if (repairs_ != nullptr) broken = repairs_->Hurt();
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    if (harmed(node)) broken.insert(node);
  }
  for (NodeIndex node = 0; node < options_.nodes && broken.size() < options_.spare_copies();
       ++node) {
    if (core(node) == nullptr || fabric_->node(node).process().paused()) broken.insert(node);
  }
  return {broken.begin(), broken.end()};
}

void World::CheckLiveness() {
  if (failed()) return;
  supervised_ = false;
  for (size_t slot = 0; slot < kWriters; ++slot) {
    if (!computes_[slot]->process().paused()) computes_[slot]->Stop();
  }
  const size_t slot = computes_[0]->process().paused() ? 1 : 0;
  if (computes_[slot]->process().paused()) computes_[slot]->Stop();
  StartCompute(slot, OpenMode::kOperator);
  const uint64_t before = verdict_.mtrs_acked;
  const Instant half_time = scheduler_.now() + kLivenessBound / 2;
  const bool works = RunUntilDone(kLivenessBound, [&] {
    // In a file system with few files most random operations fail, and commit nothing.
    FileClients* const files = computes_[slot]->files();
    if (files != nullptr && scheduler_.now() >= half_time) files->Hurry();
    if (computes_[slot]->over()) {
      computes_[slot]->Stop();  // by a zombie's last message: its operator starts it again
      StartCompute(slot, OpenMode::kOperator);
    }
    return verdict_.mtrs_acked > before + 3;
  });
  if (!works) {
    Fail(FailureClass::kLiveness,
         absl::StrCat("nobody could write within ", kLivenessBound.millis(), " ms; ", Picture()));
  }
}

void World::CheckOwnRun() {
  if (failed() || own_check_ == nullptr) return;
  const std::string problem = own_check_();
  if (!problem.empty()) Fail(FailureClass::kConvergence, problem);
}

void World::CheckSpreading() {
  if (failed() || spreading_ == nullptr) return;
  const std::string problem = spreading_->Finish();
  if (!problem.empty()) Fail(FailureClass::kConvergence, problem);
}

// The writer of the last phase still writes.
void World::CheckRepairs() {
  if (failed() || repairs_ == nullptr) return;
  std::string left;
  const bool whole = RunUntilDone(kRepairBound, [&] {
    repairs_->Settle();
    left = repairs_->WhatIsLeft();
    return left.empty();
  });
  if (whole) return;
  Fail(FailureClass::kConvergence,
       absl::StrCat("after ", kRepairBound.millis(), " ms of repairs: ", left, "; ", Picture()));
}

void World::CheckNames() {
  if (failed() || repairs_ == nullptr) return;
  repairs_->person().ReadEveryName();
  if (RunUntilDone(kConvergenceBound, [&] { return repairs_->person().idle(); })) return;
  Fail(FailureClass::kConvergence, absl::StrCat("nobody could read the names; ", Picture()));
}

void World::CheckTolerance(std::string (ToleranceCheck::*check)()) {
  if (failed() || tolerance_ == nullptr) return;
  Say("TOLERANCE: a rest, then the failures that can_lose allows");
  supervised_ = false;
  const std::string violation = (*tolerance_.*check)();
  verdict_.volumes_probed = tolerance_->volumes_probed();
  if (!violation.empty()) Fail(FailureClass::kSafety, "I15 tolerance: " + violation);
}

void World::CheckConvergence() {
  if (failed()) return;
  std::string differs;
  const bool agree = RunUntilDone(kConvergenceBound, [&] {
    size_t writing = kWriters;
    for (size_t slot = 0; slot < kWriters; ++slot) {
      SimCompute& compute = *computes_[slot];
      if (compute.over()) compute.Stop();
      if (compute.Is(SimCompute::Phase::kWriting)) writing = slot;
      compute.Quiesce();
    }
    if (writing == kWriters) {
      const bool tries = std::any_of(computes_.begin(), computes_.begin() + kWriters,
                                     [](const auto& compute) { return !compute->down(); });
      if (!tries) StartCompute(0, OpenMode::kOperator);
    }
    if (repairs_ != nullptr) repairs_->Settle();
    differs = repairs_ != nullptr ? repairs_->WhatIsLeft() : "";
    if (differs.empty()) differs = WhatDiffers();
    return differs.empty();
  });
  if (!agree) {
    Fail(FailureClass::kConvergence,
         absl::StrCat("after ", kConvergenceBound.millis(), " ms: ", differs, "; ", Picture()));
  }
}

// A clone is made on four disks, and two may be lost. In a run without a repairer, this gives the
// order that a repairer would.
void World::RebuildIfBelowReadQuorum(const LiveClone& clone) {
  std::map<PgId, std::pair<quorum::PgShape, int>> copies;
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    if (harmed(node) || core(node) == nullptr) continue;
    for (const auto& segment : core(node)->Describe(fabric_->node(node).process().now())) {
      if (segment.timeline != clone.named.timeline) continue;
      auto& [shape, count] = copies[segment.pg];
      shape = {segment.page_size, segment.first_page, segment.page_count};
      ++count;
    }
  }
  for (const auto& [pg, found] : copies) {
    if (std::cmp_greater(found.second, options_.spare_copies())) continue;
    const quorum::RebuildCopies order{
        kClusterId, disks_->NewestMemberships().at(pg), found.first, {clone.named.timeline}};
    for (const quorum::Member& member : order.membership.members) {
      SimNode& node = fabric_->node(fabric_->IndexOf(member.node));
      if (node.core() == nullptr) continue;
      // CheckClone judges the result.
      const storage_node::CallId call = node.Expect([](const SimNode::CallEnd&) {});
      node.Give(storage_node::OrderAsked<quorum::RebuildCopies>{call, order});
    }
  }
}

void World::CheckClones() {
  if (cloner_ == nullptr) return;
  for (const LiveClone& clone : cloner_->clones()) {
    if (failed()) return;
    if (repairs_ == nullptr) RebuildIfBelowReadQuorum(clone);
    CheckClone(clone);
  }
}

// With everything healed a clone can be written to, and read from what its segments say alone.
void World::CheckClone(const LiveClone& clone) {
  constexpr uint64_t kEnoughMtrs = 3;
  constexpr uint64_t kEnoughPages = 12;
  const auto fail = [&](const char* what, uint64_t count) {
    Fail(FailureClass::kConvergence,
         absl::StrCat("a clone of ", clone.forked_at.value(), " (timeline ",
                      absl::Hex(clone.named.timeline.value()), ") ", what, " ", count, " in ",
                      kConvergenceBound.millis(), " ms; ", DescribeClone(clone), "; ", Picture()));
  };
  const uint64_t& comparisons = file_comparisons_[clone.named.timeline];
  const uint64_t before = comparisons;
  if (cloner_->writers() != nullptr) {
    const uint64_t& acked = cloner_->writers()->WriteTo(clone);
    if (!RunUntilDone(kConvergenceBound, [&] { return acked >= kEnoughMtrs; })) {
      return fail("acknowledged MTRs:", acked);
    }
  }
  const uint64_t& read = cloner_->ReadThrough(clone);
  if (!RunUntilDone(kConvergenceBound, [&] { return read >= kEnoughPages; })) {
    return fail("gave pages:", read);
  }
  if (options_.files.clients == 0) return;
  if (!RunUntilDone(kConvergenceBound, [&] { return comparisons > before; })) {
    fail("completed reads of all files:", 0);
  }
}

// Somebody who has only just come finds everything there.
template <class Clients>
bool World::LooksOnceMore(Clients* (SimCompute::*clients)()) {
  for (size_t slot = 0; slot < kWriters; ++slot) {
    Clients* looking = (*computes_[slot].*clients)();
    if (!computes_[slot]->Is(SimCompute::Phase::kWriting) || looking == nullptr) continue;
    const uint64_t before = looking->looks();
    looking->LookOnceMore();
    if (RunUntilDone(kConvergenceBound, [&] { return looking->looks() > before; })) return true;
  }
  return failed();
}

void World::CheckSql() {
  if (failed() || options_.sql.clients == 0 || LooksOnceMore(&SimCompute::sql)) return;
  Fail(FailureClass::kConvergence,
       absl::StrCat("nobody could read the whole database; ", Picture()));
}

void World::CheckFiles() {
  if (failed() || options_.files.clients == 0 || LooksOnceMore(&SimCompute::files)) return;
  Fail(FailureClass::kConvergence, absl::StrCat("nobody could read all files; ", Picture()));
}

// What fills a node's hot log.
std::string World::Hoard(NodeIndex node) const {
  if (core(node) == nullptr) return "down";
  std::string text;
  for (const auto& segment : core(node)->Describe(fabric_->node(node).process().now())) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", "PG ", segment.pg.value() % 1000, ": ",
                    segment.hot_log_bytes, " bytes, coalesced ", segment.coalesced.value(),
                    ", SCL ", segment.scl.value(), ", VDL heard ", segment.vdl_heard.value(),
                    ", highest ", segment.highest.value());
  }
  for (const auto& segment :
       core(node)->Report(fabric_->node(node).process().now(), true).segments) {
    if (!segment.rebuild.trouble.empty()) absl::StrAppend(&text, "; ", segment.rebuild.trouble);
  }
  return text;
}

// Why the segments do not agree yet; empty if they do.
std::string World::WhatDiffers() const {
  const SimCompute* leader = nullptr;
  for (size_t slot = 0; slot < kWriters; ++slot) {
    if (!computes_[slot]->Is(SimCompute::Phase::kWriting)) continue;
    if (leader != nullptr) return "two processes write";
    leader = computes_[slot].get();
  }
  if (leader == nullptr) return "nobody writes";
  if (!leader->idle() || leader->core().vdl() != leader->core().writer()->last_issued())
    return "MTRs wait";
  for (const quorum::PgDescription& pg : leader->core().Describe()) {
    for (const auto& member : pg.members) {
      const NodeIndex node = fabric_->IndexOf(member.node);
      if (harmed(node)) continue;
      if (!member.begun || member.scl != pg.last_lsn) {
        return absl::StrCat(member.node.value(), " has SCL ", member.scl.value(), " of PG ",
                            pg.pg.value() % 1000, ", which ends at ", pg.last_lsn.value(),
                            member.trouble.empty() ? "" : ": ", member.trouble, "; ", Hoard(node));
      }
    }
  }
  return "";
}

}  // namespace hexad::sim
