#include "compute/host/volume_names.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "compute/host/backtrack_times.h"
#include "process/status_macros.h"
#include "proto/node.pb.h"
#include "proto/node_codec.h"
#include "proto/parts_codec.h"
#include "quorum/log/record.h"

namespace hexad::compute {

absl::StatusOr<std::optional<VolumeEntry>> DecodeName(const std::string& name,
                                                      const std::string& value) {
  const auto wire = ParseName(name, value);
  if (!wire.ok()) return wire.status();
  if (IsFreeName(value, *wire)) return std::optional<VolumeEntry>();
  VolumeEntry entry;
  entry.name = name;
  entry.timeline = TimelineId(wire->timeline());
  entry.page_size = wire->page_size();
  entry.pages_per_pg = wire->pages_per_pg();
  entry.first_pg.pg = PgId(wire->first_pg());
  entry.first_pg.write = wire->write();
  entry.policy = PolicyOf(*wire);
  entry.backtrack_times = BacktrackTimesIn(*wire);
  const auto roster = proto::RosterFromWire(wire->members());
  if (!roster.ok()) return roster.status();
  for (const quorum::RosterNode& node : *roster) {
    entry.first_pg.members.push_back(quorum::Member{node.node, node.az, node.incarnation});
  }
  if (wire->has_retention()) {
    entry.retention = {wire->retention().window_ms(), wire->retention().log_bytes()};
  }
  const auto replication = quorum::DecodeReplication(wire->replication());
  absl::Status status = replication.status();
  if (status.ok()) entry.replication = *replication;
  if (status.ok()) status = entry.first_pg.Check();
  if (status.ok()) status = entry.retention.Check();
  if (!quorum::IsValidPageSize(entry.page_size) || entry.pages_per_pg == 0) {
    status = absl::InvalidArgumentError("page size or PG size out of range");
  }
  if (status.ok()) return std::optional<VolumeEntry>(std::move(entry));
  return absl::DataLossError(
      absl::StrCat("the register of volume ", name, " makes no sense: ", status.message()));
}

std::string EncodeEntry(const VolumeEntry& entry) {
  v1::NameValue wire;
  wire.set_timeline(entry.timeline.value());
  wire.set_page_size(entry.page_size);
  wire.set_pages_per_pg(entry.pages_per_pg);
  wire.set_first_pg(entry.first_pg.pg.value());
  wire.set_write(entry.first_pg.write);
  wire.mutable_retention()->set_window_ms(entry.retention.window_ms);
  wire.mutable_retention()->set_log_bytes(entry.retention.log_bytes);
  wire.set_replication(quorum::EncodeReplication(entry.replication));
  for (const quorum::Member& member : entry.first_pg.members) {
    proto::ToWire(quorum::RosterNode{member.node, member.az, member.incarnation},
                  wire.add_members());
  }
  SetPolicy(entry.policy, wire);
  return wire.SerializeAsString();
}

absl::StatusOr<std::string> RegisterVolume(const std::string& now, const std::string& before,
                                           const VolumeEntry& entry) {
  const auto wire = ParseName(entry.name, now);
  if (!wire.ok()) return wire.status();
  if (!IsFreeName(now, *wire)) {
    if (TimelineId(wire->timeline()) == entry.timeline) return now;  // perhaps with a newer policy
    return absl::AlreadyExistsError(absl::StrCat("volume ", entry.name, " exists already"));
  }
  if (now == before) return EncodeEntry(entry);
  return MakeUserError(
      UserError::kRetry,
      absl::StrCat("volume ", entry.name, " was dropped while it was being created; try again"));
}

absl::StatusOr<std::string> MoveName(const std::string& now, const std::string& before,
                                     VolumeEntry entry) {
  ASSIGN_OR_RETURN(const v1::NameValue wire, ParseName(entry.name, now));
  ASSIGN_OR_RETURN(const v1::NameValue earlier, ParseName(entry.name, before));
  const TimelineId owner = IsFreeName(now, wire) ? TimelineId() : TimelineId(wire.timeline());
  if (owner == entry.timeline) return now;
  const VolumePolicy move = std::exchange(entry.policy, PolicyOf(wire));
  if (owner != move.moved_from || wire.move_fence() != earlier.move_fence()) {
    return MakeUserError(UserError::kRetry,
                         absl::StrCat("volume ", entry.name, " was changed meanwhile; try again"));
  }
  RETURN_IF_ERROR(CheckUnprotected(entry.policy, entry.name));
  if (entry.policy.uses != move.uses) {
    return MakeUserError(
        UserError::kRetry,
        absl::StrCat("another writer has opened volume ", entry.name,
                     ", and the undo would lack its commits; stop it, and try again"));
  }
  entry.policy.id = move.id;
  entry.policy.rewinds = std::max(entry.policy.rewinds, move.rewinds) + 1;
  entry.policy.moved_from = move.moved_from;
  entry.policy.moved_to = entry.timeline;
  entry.policy.is_copy = move.is_copy;
  entry.policy.past_copy_ms = move.past_copy_ms;
  return EncodeEntry(entry);
}

}  // namespace hexad::compute
