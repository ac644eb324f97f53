#include "compute/repair/catalog.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::compute {
namespace {

constexpr Duration kCatalogChangeTimeout = Duration::Seconds(5);
// There may be many drop records, so a few are cheaper to read one by one.
constexpr size_t kMostDropsReadSingly = 8;
constexpr char kUnnamed[] = "-";  // no valid name; an empty value would be no record

std::string Freed(TimelineId from, uint64_t random) {
  v1::NameValue wire;
  wire.set_timeline(from.value());
  wire.set_freed(random == 0 ? 1 : random);
  return wire.SerializeAsString();
}

// A kind of a later release counts as named, which nothing deletes by itself.
SnapshotInfo SnapshotOf(const v1::NameValue::Policy::Snapshot& wire) {
  constexpr int64_t kLatestMs = int64_t{1} << 42;
  const bool is_known = wire.kind() <= static_cast<uint32_t>(SnapshotKind::kDropped);
  return {
      .kind = is_known ? static_cast<SnapshotKind>(wire.kind()) : SnapshotKind::kNamed,
      .name = wire.name(),
      .volume_id = VolumeId(wire.volume_id()),
      .volume = wire.volume(),
      .time_ms = std::clamp<int64_t>(wire.time_ms(), 0, kLatestMs),
      .expires_ms = std::clamp<int64_t>(wire.expires_ms(), 0, kLatestMs),
      .timeline = TimelineId(wire.timeline()),
      .lsn = Lsn(wire.lsn()),
      .commit_us = wire.commit_us(),
      .sequence = wire.sequence(),
      .log_bytes = wire.log_bytes(),
      .recent_log_bytes = wire.recent_log_bytes(),
      .burst = static_cast<Burst>(std::min(wire.burst(), static_cast<uint32_t>(Burst::kSudden))),
      .group = wire.group(),
      .server = wire.server()};
}

void SetSnapshot(const SnapshotInfo& snapshot, v1::NameValue::Policy::Snapshot& wire) {
  wire.set_kind(static_cast<uint32_t>(snapshot.kind));
  wire.set_name(snapshot.name);
  wire.set_volume_id(snapshot.volume_id.value());
  wire.set_volume(snapshot.volume);
  wire.set_time_ms(snapshot.time_ms);
  wire.set_expires_ms(snapshot.expires_ms);
  wire.set_timeline(snapshot.timeline.value());
  wire.set_lsn(snapshot.lsn.value());
  wire.set_commit_us(snapshot.commit_us);
  wire.set_sequence(snapshot.sequence);
  wire.set_log_bytes(snapshot.log_bytes);
  wire.set_recent_log_bytes(snapshot.recent_log_bytes);
  wire.set_burst(static_cast<uint32_t>(snapshot.burst));
  wire.set_group(snapshot.group);
  wire.set_server(snapshot.server);
}

absl::StatusOr<std::set<TimelineId>> ReadDrops(RegisterClient& registers,
                                               std::set<TimelineId> unnamed, Duration timeout) {
  if (unnamed.size() > kMostDropsReadSingly) {
    const auto records = registers.ReadAll(kDropPrefix, timeout);
    if (!records.ok()) return records.status();
    std::erase_if(unnamed, [&](TimelineId id) { return !records->contains(DropKey(id)); });
    return unnamed;
  }
  std::set<TimelineId> dropped;
  for (const TimelineId timeline : unnamed) {
    const auto record = registers.Peek(DropKey(timeline), timeout);
    if (!record.ok()) return record.status();
    if (!record->empty()) dropped.insert(timeline);
  }
  return dropped;
}

}  // namespace

std::string NameKey(const std::string& name) { return kNamePrefix + name; }

std::string DropKey(TimelineId timeline) {
  return absl::StrCat(kDropPrefix, absl::Hex(timeline.value(), absl::kZeroPad16));
}

absl::StatusOr<v1::NameValue> ParseName(const std::string& name, const std::string& value) {
  v1::NameValue wire;
  if (wire.ParseFromString(value)) return wire;
  return absl::DataLossError(absl::StrCat("the register of volume ", name, " is damaged"));
}

bool IsFreeName(const std::string& value, const v1::NameValue& wire) {
  return value.empty() || wire.freed() != 0;
}

VolumePolicy PolicyOf(const v1::NameValue& wire) {
  const v1::NameValue::Policy& stored = wire.policy();
  VolumePolicy policy{.parent = stored.parent(),
                      .created_ms = stored.created_ms(),
                      .is_protected = stored.is_protected(),
                      .expire_ms = stored.expire_ms(),
                      .used_ms = stored.used_ms(),
                      .uses = stored.uses(),
                      .id = VolumeId(stored.id()),
                      .parent_id = VolumeId(stored.parent_id()),
                      .snapshots_ms = stored.snapshots_ms(),
                      .max_bytes = stored.max_bytes(),
                      .inherited_pages = stored.inherited_pages(),
                      .rewinds = stored.rewinds(),
                      .moved_from = TimelineId(stored.moved_from()),
                      .moved_to = TimelineId(stored.moved_to()),
                      .is_copy = stored.is_copy(),
                      .past_copy_ms = stored.past_copy_ms()};
  for (const auto& event : stored.events())
    policy.events.push_back({event.time_ms(), event.who(), event.what()});
  if (stored.has_snapshot()) policy.snapshot = SnapshotOf(stored.snapshot());
  if (!policy.IsValid()) policy.created_ms = policy.expire_ms = policy.used_ms = 0;
  return policy;
}

void SetPolicy(const VolumePolicy& policy, v1::NameValue& wire) {
  if (policy == VolumePolicy()) return wire.clear_policy();
  v1::NameValue::Policy& stored = *wire.mutable_policy();
  stored.set_parent(policy.parent);
  stored.set_created_ms(policy.created_ms);
  stored.set_is_protected(policy.is_protected);
  stored.set_expire_ms(policy.expire_ms);
  stored.set_used_ms(policy.used_ms);
  stored.set_uses(policy.uses);
  stored.set_id(policy.id.value());
  stored.set_parent_id(policy.parent_id.value());
  stored.set_snapshots_ms(policy.snapshots_ms);
  stored.set_max_bytes(policy.max_bytes);
  stored.set_inherited_pages(policy.inherited_pages);
  stored.set_rewinds(policy.rewinds);
  stored.set_moved_from(policy.moved_from.value());
  stored.set_moved_to(policy.moved_to.value());
  stored.set_is_copy(policy.is_copy);
  stored.set_past_copy_ms(policy.past_copy_ms);
  stored.clear_events();
  for (const VolumeEvent& event : policy.events) {
    v1::NameValue::Policy::Event& added = *stored.add_events();
    added.set_time_ms(event.time_ms);
    added.set_who(event.who);
    added.set_what(event.what);
  }
  if (policy.snapshot.has_value()) SetSnapshot(*policy.snapshot, *stored.mutable_snapshot());
}

bool IsObsolete(const std::string& key, const std::string& value,
                const std::optional<std::set<TimelineId>>& stored) {
  if (value.empty()) return true;
  if (key.starts_with(kNamePrefix)) {
    v1::NameValue wire;
    return wire.ParseFromString(value) && IsFreeName(value, wire);
  }
  // No tombstone fences the creator of an unnamed timeline: only this record does.
  if (!key.starts_with(kDropPrefix) || value == kUnnamed || !stored.has_value()) return false;
  uint64_t timeline = 0;
  return absl::SimpleHexAtoi(key.substr(sizeof kDropPrefix - 1), &timeline) &&
         !stored->contains(TimelineId(timeline));
}

absl::StatusOr<std::string> MarkFreeName(const std::string& now, const std::string& name,
                                         uint64_t random) {
  ASSIGN_OR_RETURN(const v1::NameValue wire, ParseName(name, now));
  if (!IsFreeName(now, wire))
    return absl::AlreadyExistsError(absl::StrCat("volume ", name, " exists already"));
  return now.empty() ? Freed(TimelineId(), random) : now;
}

absl::StatusOr<std::string> TakeNameFrom(const std::string& now, const std::string& name,
                                         TimelineId timeline, uint64_t random) {
  auto wire = ParseName(name, now);
  if (!wire.ok()) return wire.status();
  const bool names_it = !now.empty() && TimelineId(wire->timeline()) == timeline;
  if (!IsFreeName(now, *wire)) {
    if (names_it) return absl::AlreadyExistsError(absl::StrCat("the clone has its name, ", name));
    wire->set_move_fence(random);  // the name may be about to move to it
    return wire->SerializeAsString();
  }
  return names_it ? now : Freed(timeline, random);
}

absl::StatusOr<std::string> FreeName(const std::string& now, const std::string& name,
                                     TimelineId timeline, uint64_t random) {
  const auto wire = ParseName(name, now);
  if (!wire.ok()) return wire.status();
  if (IsFreeName(now, *wire)) return now;
  if (TimelineId(wire->timeline()) == timeline) return Freed(timeline, random);
  return absl::FailedPreconditionError(absl::StrCat("volume ", name, " was made anew meanwhile"));
}

absl::StatusOr<Catalog> ReadCatalog(RegisterClient& registers, const std::set<TimelineId>& stored,
                                    Duration timeout) {
  const auto names = registers.ReadAll(kNamePrefix, timeout);
  if (!names.ok()) return names.status();
  Catalog catalog;
  std::set<TimelineId> unnamed = stored;
  for (const auto& [key, value] : *names) {
    const std::string name = key.substr(sizeof kNamePrefix - 1);
    const auto wire = ParseName(name, value);
    if (!wire.ok()) return wire.status();
    if (IsFreeName(value, *wire)) continue;
    catalog.named[TimelineId(wire->timeline())] = {name, PgId(wire->first_pg())};
    unnamed.erase(TimelineId(wire->timeline()));
  }
  auto dropped = ReadDrops(registers, std::move(unnamed), timeout);
  if (!dropped.ok()) return dropped.status();
  catalog.dropped = *std::move(dropped);
  return catalog;
}

absl::Status RecordDrop(RegisterClient& registers, TimelineId timeline, const std::string& name,
                        Duration timeout) {
  const auto record = [&](const std::string& now) -> std::string {
    if (!name.empty()) return name;
    return now.empty() ? kUnnamed : now;
  };
  return registers.Change(DropKey(timeline), timeout, record).status();
}

absl::Status DropName(RegisterClient& registers, const std::string& name, TimelineId timeline,
                      uint64_t random, const std::optional<VolumePolicy>& expired) {
  absl::Status recorded = RecordDrop(registers, timeline, name, kCatalogChangeTimeout);
  if (!recorded.ok()) return recorded;
  const auto free = [&](const std::string& now) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const v1::NameValue wire, ParseName(name, now));
    if (!IsFreeName(now, wire)) RETURN_IF_ERROR(CheckMayDrop(PolicyOf(wire), name, expired));
    return FreeName(now, name, timeline, random);
  };
  return registers.Change(NameKey(name), kCatalogChangeTimeout, free).status();
}

absl::Status ChangePolicy(RegisterClient& registers, const std::string& name, TimelineId timeline,
                          absl::FunctionRef<void(VolumePolicy&)> change) {
  const auto apply = [&](const std::string& now) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(v1::NameValue wire, ParseName(name, now));
    if (IsFreeName(now, wire) || TimelineId(wire.timeline()) != timeline)
      return absl::NotFoundError(absl::StrCat("volume ", name, " was dropped meanwhile"));
    VolumePolicy policy = PolicyOf(wire);
    change(policy);
    SetPolicy(policy, wire);
    return wire.SerializeAsString();
  };
  return registers.Change(NameKey(name), kCatalogChangeTimeout, apply).status();
}

absl::Status ConfirmName(RegisterClient& registers, const std::string& name, TimelineId timeline) {
  const auto value = registers.Read(NameKey(name), kCatalogChangeTimeout);
  if (absl::IsAborted(value.status())) {
    return absl::UnavailableError(absl::StrCat("too few nodes respond to confirm that volume ",
                                               name, " was created; start the others"));
  }
  if (!value.ok()) return value.status();
  ASSIGN_OR_RETURN(const v1::NameValue wire, ParseName(name, *value));
  if (!IsFreeName(*value, wire) && TimelineId(wire.timeline()) == timeline) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat("volume ", name, " was dropped meanwhile, or its creation failed"));
}

absl::Status ConfirmDrop(RegisterClient& registers, TimelineId timeline) {
  // A creator that is still running must find the record, so it needs a write quorum.
  const auto name = registers.Decide(DropKey(timeline), kCatalogChangeTimeout);
  if (!name.ok()) return name.status();
  if (name->empty()) return absl::AbortedError("the drop is not recorded");
  if (*name == kUnnamed) {
    // Its creator reads the record after it has registered the name, so one sees the other.
    const auto catalog = ReadCatalog(registers, {}, kCatalogChangeTimeout);
    if (!catalog.ok() || !catalog->named.contains(timeline)) return catalog.status();
    return absl::AbortedError("its creator has named it meanwhile");
  }
  // A read could return a tombstone that only a minority has accepted. A ballot decides it.
  const auto value = registers.Decide(NameKey(*name), kCatalogChangeTimeout);
  if (!value.ok()) return value.status();
  const auto wire = ParseName(*name, *value);
  if (!wire.ok()) return wire.status();
  if (IsFreeName(*value, *wire) || TimelineId(wire->timeline()) != timeline)
    return absl::OkStatus();
  return absl::AbortedError(absl::StrCat("volume ", *name, " still has its name"));
}

}  // namespace hexad::compute
