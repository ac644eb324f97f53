#include "control/recovery/recovery.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "compute/io/clocks.h"
#include "control/recovery/disks.h"
#include "control/recovery/first_registers.h"
#include "control/recovery/plan_json.h"
#include "control/recovery/volumes_again.h"
#include "launcher/admin_client.h"
#include "launcher/faults.h"
#include "launcher/machine/explain.h"
#include "launcher/mounts.h"
#include "launcher/record_json.h"
#include "launcher/repair/empty_folder.h"
#include "launcher/serving.h"
#include "launcher/targets.h"
#include "proto/node_codec.h"

namespace hexad::launcher::recovery {
namespace {

using Reports = std::map<NodeId, quorum::DiskReport>;

constexpr Millis kAskCompute{2'000};
constexpr Millis kMountPatience{3'000};  // without a quorum it would wait in vain
constexpr Millis kStandstill{30'000};

absl::Status StopWriters(Launcher& launcher) {
  if (absl::Status healed = HealFaults(launcher); !healed.ok()) return healed;
  for (const Mount& mount : MountsOf(launcher.dir())) {
    absl::Status stopped = StopMount(launcher, mount, kMountPatience);
    if (!stopped.ok() && !absl::IsDataLoss(stopped)) return stopped;
    if (!stopped.ok()) launcher.options().say(std::string(stopped.message()));
  }
  ProcessNames writers = AllProcesses(launcher.record());
  std::erase_if(writers, [&](const std::string& name) {
    return launcher.record().FindNode(name) != nullptr ||
           launcher.StateOf(name) == ProcessState::kDown;
  });
  if (absl::Status killed = launcher.Kill(writers); !killed.ok()) return killed;
  return launcher.StopStrays();
}

// The report must hold every disk of the plan.
absl::StatusOr<Reports> ReportsOfAll(Disks& disks, const Plan& plan) {
  auto reports = disks.Reports();
  if (!reports.ok()) return reports;
  for (const PlannedNode& node : plan.nodes) {
    const auto report = reports->find(node.node);
    if (report == reports->end()) {
      return absl::UnavailableError(node.node.value() + " does not answer");
    }
    if (node.disk != Incarnation() && node.disk != report->second.incarnation) {
      return absl::FailedPreconditionError(node.node.value() + " has another disk by now");
    }
  }
  return reports;
}

absl::Status StartEmptyDisks(Launcher& launcher, Disks& disks, Plan& plan) {
  ProcessNames down;
  for (PlannedNode& node : plan.nodes) {
    const std::string& name = node.node.value();
    if (node.state == DiskState::kLost && !node.kept_at.has_value()) {
      if (launcher.StateOf(name) != ProcessState::kDown) {
        if (absl::Status killed = launcher.Kill({name}); !killed.ok()) return killed;
      }
      const auto kept = SetDataAside(launcher, name);
      if (!kept.ok()) return kept.status();
      node.kept_at = *kept;
      if (absl::Status noted = WriteUnfinished(launcher.dir(), plan); !noted.ok()) return noted;
      if (!kept->empty()) launcher.options().say(absl::StrCat(name, "'s data is kept in ", *kept));
    }
    if (launcher.StateOf(name) == ProcessState::kDown) down.push_back(name);
  }
  if (absl::Status started = launcher.Start(down); !started.ok()) return started;
  const auto reports = ReportsOfAll(disks, plan);
  if (!reports.ok()) return reports.status();
  for (PlannedNode& node : plan.nodes) node.disk = reports->at(node.node).incarnation;
  return WriteUnfinished(launcher.dir(), plan);
}

absl::Status FormNewCluster(Launcher& launcher, Disks& disks, const Plan& plan) {
  const auto reports = ReportsOfAll(disks, plan);
  if (!reports.ok()) return reports.status();
  v1::FormRequest form;
  form.set_cluster(plan.to.value());
  for (const quorum::RosterNode& founder : plan.Roster()) proto::ToWire(founder, form.add_roster());
  ClusterRecord record = launcher.record();
  record.cluster = plan.to.value();
  for (const PlannedNode& node : plan.nodes) {
    const ClusterId now = reports->at(node.node).cluster;
    absl::Status moved;
    if (now == ClusterId()) {
      form.set_joins(!node.founder);
      moved = disks.Form(node.node, form);
    } else if (std::ranges::count(plan.from, now) != 0) {
      moved = disks.Order(node.node, quorum::Reform{now, plan.to, plan.Roster()});
    } else if (now != plan.to) {
      moved = absl::FailedPreconditionError(node.node.value() + " belongs to another cluster");
    }
    if (moved.ok() && node.founder) moved = GiveFirstRegisters(disks, plan, node.node);
    if (!moved.ok()) return moved;
    for (NodeRecord& known : record.nodes) {
      if (known.id == node.node.value()) known.incarnation = node.disk.value();
    }
  }
  launcher.options().say(
      absl::StrCat("new cluster id ", absl::Hex(plan.to.value(), absl::kZeroPad16)));
  return launcher.Save(record);
}

struct Standing {
  uint64_t whole = 0;  // segments
  uint64_t of = 0;
  uint64_t bytes = 0;  // copied so far by the unfinished ones
  std::string waits_for;
};

// Orders what is not installed yet; an order that a restarted node forgot goes again.
absl::StatusOr<Standing> InstallMemberships(Disks& disks, const Plan& plan) {
  const auto reports = ReportsOfAll(disks, plan);
  if (!reports.ok()) return reports.status();
  Standing standing;
  std::deque<std::pair<NodeId, quorum::InstallMembership>> orders;
  for (const PlannedPg& pg : plan.pgs) {
    quorum::InstallMembership order{plan.to, plan.MembershipOf(pg), pg.shape};
    for (const auto& [node, keeps] : pg.places) {
      ++standing.of;
      order.fill_from = keeps ? 0 : static_cast<uint32_t>(pg.Keepers().size());
      const auto& segments = reports->at(node).segments;
      const auto segment =
          std::ranges::find(segments, pg.pg, [](const auto& held) { return held.membership.pg; });
      if (segment == segments.end() || segment->membership != order.membership) {
        // A stale segment must get its order before gossip brings it the bare membership.
        const bool stale = !keeps && segment != segments.end();
        orders.emplace(stale ? orders.begin() : orders.end(), node, order);
        standing.waits_for = node.value() + " has not installed its new membership";
      } else if (segment->fill.has_value()) {
        standing.bytes += segment->fill->bytes;
        standing.waits_for = absl::StrCat(node.value(), " is not whole. ", segment->fill->trouble);
      } else {
        ++standing.whole;
      }
    }
  }
  for (const auto& [node, order] : orders) {
    if (absl::Status told = disks.Order(node, order); !told.ok()) return told;
  }
  return standing;
}

// The deadline begins anew with every byte that is copied.
absl::Status FillDisks(const Launcher& launcher, Disks& disks, const Plan& plan,
                       const ShowProgress& progress) {
  Standing last;
  for (bool done = false; !done;) {
    absl::Status moved =
        WaitUntil({"the disks to get on", kStandstill, "", launcher.options().interrupted},
                  [&]() -> absl::StatusOr<bool> {
                    auto now = InstallMemberships(disks, plan);
                    if (!now.ok()) return now.status();
                    progress(now->whole, now->of);
                    done = now->whole == now->of;
                    const Standing before = std::exchange(last, *std::move(now));
                    return done || last.whole != before.whole || last.bytes != before.bytes;
                  });
    if (absl::IsDeadlineExceeded(moved)) {
      return absl::DeadlineExceededError(absl::StrCat(StoryOf(moved).what, ": ", last.waits_for));
    }
    if (!moved.ok()) return moved;
    if (!done) absl::SleepFor(absl::Milliseconds(20));
  }
  launcher.options().say("the new disks are rebuilt");
  return absl::OkStatus();
}

absl::Status WriteReport(const ClusterDir& dir, Outcome& outcome) {
  nlohmann::ordered_json report = PlanJson(outcome.plan);
  report.erase("registers");
  const absl::Time now = absl::Now();
  report["ended"] = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", now, absl::UTCTimeZone());
  for (nlohmann::ordered_json& volume : report["volumes"]) {
    const auto name = volume["name"].get<std::string>();
    if (outcome.opened_at.contains(name)) volume["opened_at"] = outcome.opened_at[name].value();
    if (outcome.troubles.contains(name)) volume["trouble"] = outcome.troubles[name];
  }
  outcome.report_file = absl::StrCat(dir.recovery_folder(), "/report-",
                                     report["new_cluster"].get<std::string>(), ".json");
  if (absl::Status written = WriteFileAtomically(outcome.report_file, report.dump(1) + "\n");
      !written.ok()) {
    return written;
  }
  std::error_code error;
  std::filesystem::remove(dir.recovery_file(), error);
  if (!error) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("cannot remove ", dir.recovery_file(), ": ", error.message()));
}

absl::Status TakeAllSteps(Launcher& launcher, Outcome& outcome, const ShowProgress& progress) {
  Plan& plan = outcome.plan;
  Disks disks(launcher.dir());
  if (absl::Status started = StartEmptyDisks(launcher, disks, plan); !started.ok()) return started;
  if (absl::Status formed = FormNewCluster(launcher, disks, plan); !formed.ok()) return formed;
  if (absl::Status full = FillDisks(launcher, disks, plan, progress); !full.ok()) return full;
  if (absl::Status back = BringVolumesBack(launcher, outcome); !back.ok()) return back;
  return WriteReport(launcher.dir(), outcome);
}

}  // namespace

absl::StatusOr<Plan> PlanRecovery(Launcher& launcher, const std::optional<Plan>& unfinished) {
  const ClusterId cluster(launcher.record().cluster);
  std::vector<ClusterId> clusters = {cluster};
  if (unfinished.has_value()) {
    clusters = unfinished->from;
    clusters.push_back(unfinished->to);
  }
  Disks disks(launcher.dir());
  auto survey = disks.TakeSurvey(clusters);
  if (survey.ok()) survey->expected = VolumesToOpen(launcher.record());
  if (survey.ok() && launcher.WriterState() == ProcessState::kUp) {
    // A compute that does not answer adds nothing, and the plan shows no VDL of a writer.
    const auto compute = launcher.client().DescribeCompute(kAskCompute);
    for (int i = 0; compute.ok() && i < compute->volumes_size(); ++i) {
      survey->writer_vdl[TimelineId(compute->volumes(i).timeline())] =
          Lsn(compute->volumes(i).vdl());
    }
  }
  auto plan = survey.ok() ? MakePlan(*survey, cluster, compute::RandomNumber(), unfinished)
                          : survey.status();
  if (plan.ok() || !StoryOf(plan.status()).next.empty()) return plan;
  return Failed(plan.status().code(), {"cannot find out what the disks hold",
                                       std::string(plan.status().message()), Command({"recover"})});
}

absl::StatusOr<Plan> BeginRecovery(Launcher& launcher, const Plan& agreed,
                                   const std::optional<Plan>& unfinished) {
  if (absl::Status stopped = StopWriters(launcher); !stopped.ok()) return stopped;
  auto plan = PlanRecovery(launcher, unfinished);
  if (!plan.ok()) return plan;
  if (IsWorse(*plan, agreed)) {
    return Refused({"the cluster has changed since the plan was shown",
                    "writers were stopped, and no disk was changed", Command({"recover"})});
  }
  for (PlannedVolume& volume : plan->volumes) {
    const auto was = std::ranges::find(agreed.volumes, volume.timeline, &PlannedVolume::timeline);
    if (was != agreed.volumes.end()) volume.writer_vdl = was->writer_vdl;
  }
  if (absl::Status written = WriteUnfinished(launcher.dir(), *plan); !written.ok()) return written;
  return plan;
}

absl::StatusOr<bool> CanGoOn(Launcher& launcher, const Plan& unfinished) {
  if (absl::Status stopped = StopWriters(launcher); !stopped.ok()) return stopped;
  Plan admitted = unfinished;
  std::erase_if(admitted.nodes, [](const PlannedNode& node) { return node.disk == Incarnation(); });
  ProcessNames down, paused;
  for (const PlannedNode& node : admitted.nodes) {
    const ProcessState state = launcher.StateOf(node.node.value());
    if (state == ProcessState::kDown) down.push_back(node.node.value());
    if (state == ProcessState::kPaused) paused.push_back(node.node.value());
  }
  if (absl::Status resumed = launcher.Resume(paused); !resumed.ok()) return resumed;
  if (absl::Status started = launcher.StartEach(down); !started.ok()) return started;
  for (const absl::Status& trouble : launcher.troubles()) {
    launcher.options().say(std::string(trouble.message()));
  }
  Disks disks(launcher.dir());
  const absl::Status all = ReportsOfAll(disks, admitted).status();
  if (!all.ok()) launcher.options().say(absl::StrCat(all.message(), ": a new plan is needed"));
  return all.ok();
}

absl::StatusOr<Outcome> CarryOut(Launcher& launcher, Plan plan, const ShowProgress& progress) {
  Outcome outcome{std::move(plan), {}, {}, {}};
  const absl::Status done = TakeAllSteps(launcher, outcome, progress);
  if (done.ok()) return outcome;
  const Story story = StoryOf(done);
  return Failed(done.code(), {"the recovery is not finished",
                              absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why),
                              "resume it: " + Command({"recover"})});
}

}  // namespace hexad::launcher::recovery
