#include "cli/bench/sweep/fault_injector.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "control/status/picture.h"
#include "launcher/faults.h"
#include "launcher/look.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::sweep {
namespace {

constexpr process::Millis kRefillTimeout{120'000};
constexpr uint32_t kDefaultFillRate = 100;  // MB/s, of a node that is given none

}  // namespace

FaultInjector::FaultInjector(launcher::Launcher& launcher, const SweepOptions& options)
    : launcher_(launcher),
      options_(options),
      writer_zone_(launcher.record().nodes.front().az),
      dead_zone_(launcher.record().Azs().back()),
      node_(launcher.record().nodes.front().id) {}

std::string FaultInjector::ZoneOf(const std::string& process) const {
  const launcher::NodeRecord* node = launcher_.record().FindNode(process);
  return node == nullptr ? writer_zone_ : node->az;
}

launcher::ProcessNames FaultInjector::NodesOfDeadZone() const {
  launcher::ProcessNames names;
  for (const launcher::NodeRecord& node : launcher_.record().nodes) {
    if (node.az == dead_zone_) names.push_back(node.id);
  }
  return names;
}

absl::Status FaultInjector::DelayFsyncs(const std::string& node, Duration delay) {
  ASSIGN_OR_RETURN(auto block, launcher::FaultsOfProcess(launcher_.dir(), node));
  block->sync_delay_us = static_cast<uint64_t>(delay.micros());
  return absl::OkStatus();
}

absl::Status FaultInjector::SetDistance(Duration distance) {
  for (const launcher::NodeRecord& node : launcher_.record().nodes) {
    RETURN_IF_ERROR(DelayFsyncs(node.id, options_.disk));
  }
  const faults::LinkRule far{.delay_us = static_cast<uint64_t>(distance.micros())};
  faults::LinkRules rules;
  for (const faults::Link& link : launcher::LinksOf(launcher_.record())) {
    if (ZoneOf(link.from) == ZoneOf(link.to)) continue;
    rules.Set({link.from, link.to}, far);
    rules.Set({link.to, link.from}, far);
  }
  return launcher::SetLinkRules(launcher_, std::move(rules));
}

absl::Status FaultInjector::Begin(Fault fault) {
  switch (fault) {
    case Fault::kNone:
      break;
    case Fault::kSlowNode:
      return DelayFsyncs(node_, options_.disk + options_.slowness());
    case Fault::kDeadNode:
      return launcher_.Kill({node_});
    case Fault::kDeadZone:
      return launcher_.Kill(NodesOfDeadZone());
    case Fault::kRefill:
      RETURN_IF_ERROR(launcher_.Wipe({node_}));
      return AwaitRefill(Refill::kCopying, node_ + " to begin its refill");
  }
  return absl::OkStatus();
}

absl::Status FaultInjector::End(Fault fault) {
  switch (fault) {
    case Fault::kNone:
      break;
    case Fault::kSlowNode:
      return DelayFsyncs(node_, options_.disk);
    case Fault::kDeadNode:
      return launcher_.Start({node_});
    case Fault::kDeadZone:
      return launcher_.Start(NodesOfDeadZone());
    case Fault::kRefill:
      return AwaitRefill(Refill::kWhole, node_ + " to be whole");
  }
  return absl::OkStatus();
}

FaultInjector::Refill FaultInjector::LookAtRefill() {
  const control::ClusterStatus cluster =
      launcher::CollectStatus(launcher_, {.search_processes = false});
  const auto node = std::ranges::find(cluster.nodes, node_, &control::NodePicture::id);
  const auto volume = std::ranges::find(cluster.volumes, kVolume, &control::VolumePicture::name);
  if (volume == cluster.volumes.end() || volume->pgs.empty()) return Refill::kWaiting;
  const control::PgPicture& pg = volume->pgs.front();
  if (!pg.replacing.empty()) return pg.replacing.front().both ? Refill::kEnding : Refill::kCopying;
  const bool member =
      node->state == control::NodeState::kUp &&
      pg.membership.IndexOf(NodeId(node_), Incarnation(node->incarnation)).has_value();
  if (!member) return Refill::kWaiting;
  return node->abstains || node->pgs_to_fill > 0 ? Refill::kEnding : Refill::kWhole;
}

absl::Status FaultInjector::AwaitRefill(Refill at_least, const std::string& what_for) {
  return process::WaitUntil({what_for, kRefillTimeout, "", launcher_.options().interrupted},
                            [&]() -> absl::StatusOr<bool> { return LookAtRefill() >= at_least; });
}

bool FaultInjector::IsCopying() { return LookAtRefill() == Refill::kCopying; }

uint32_t FaultInjector::FillRate() const {
  return launcher_.record().fill_rate == 0 ? kDefaultFillRate : launcher_.record().fill_rate;
}

absl::StatusOr<bool> FaultInjector::SlowRefills() {
  if (FillRate() == 1) return false;
  launcher::ClusterRecord record = launcher_.record();
  record.fill_rate = std::max<uint32_t>(FillRate() / 4, 1);
  RETURN_IF_ERROR(launcher_.Save(record));
  return true;
}

uint32_t FaultInjector::NodesThatAck(Fault fault) {
  if (fault == Fault::kNone || fault == Fault::kSlowNode) return kCopies;
  return fault == Fault::kDeadZone ? kCopies - 2 : kCopies - 1;
}

std::string FaultInjector::Describe(Fault fault) const {
  const std::string node = node_ + ", in the writer's zone,";
  switch (fault) {
    case Fault::kNone:
      break;
    case Fault::kSlowNode:
      return absl::StrCat(node, " takes ",
                          cli::Micros(static_cast<uint64_t>(options_.slowness().micros())),
                          " longer for each fsync");
    case Fault::kDeadNode:
      return node + " is killed";
    case Fault::kDeadZone:
      return absl::StrCat("zone ", dead_zone_, " (", absl::StrJoin(NodesOfDeadZone(), ", "),
                          ") is killed");
    case Fault::kRefill:
      return absl::StrCat(
          node, " has lost its disk and copies at up to ", FillRate(), " MB/s",
          FillRate() == kDefaultFillRate
              ? ""
              : absl::StrCat(" (", kDefaultFillRate, " at first, which ended too soon)"));
  }
  return "all six nodes serve";
}

}  // namespace hexad::sweep
