#include "control/recovery/first_registers.h"

#include "absl/strings/numbers.h"
#include "compute/host/volume_names.h"
#include "compute/repair/repair_registers.h"
#include "control/recovery/register_remains.h"
#include "proto/node_codec.h"

namespace hexad::launcher::recovery {
namespace {

// A cut volume's name leads to its clone from the start, so that nobody writes to the old timeline.
absl::StatusOr<std::map<std::string, std::string>> FirstValues(const Plan& plan) {
  std::map<std::string, std::string> values = plan.registers;
  for (const PlannedVolume& volume : plan.volumes) {
    if (volume.fate != Fate::kCut) continue;
    std::string& value = values[kNameRegisters + volume.name];
    auto entry = compute::DecodeName(volume.name, value);
    if (!entry.ok()) return entry.status();
    if (std::optional<compute::VolumeEntry>& named = *entry; named.has_value()) {
      named->timeline = volume.clone;
      value = compute::EncodeEntry(*named);
    }
  }
  return values;
}

}  // namespace

absl::Status GiveFirstRegisters(Disks& disks, const Plan& plan, const NodeId& founder) {
  quorum::RaiseFloor floor{.cluster = plan.to, .voters = {}};
  const auto healing = plan.registers.find(compute::kHealingKey);
  if (healing != plan.registers.end() && !absl::SimpleAtoi(healing->second, &floor.healing)) {
    return absl::DataLossError("the plan's number of a healing is none: " + healing->second);
  }
  if (absl::Status raised = disks.Order(founder, floor); !raised.ok()) return raised;
  const auto values = FirstValues(plan);
  if (!values.ok()) return values.status();
  v1::AcceptRegisterRequest accept;
  accept.set_cluster(plan.to.value());
  proto::ToWire(quorum::Ballot{quorum::BallotFloor(floor.healing).number, 1},
                accept.mutable_ballot());
  for (const auto& [key, value] : *values) {
    accept.set_key(key);
    accept.set_value(value);
    if (absl::Status given = disks.Accept(founder, accept); !given.ok()) return given;
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher::recovery
