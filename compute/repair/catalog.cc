#include "compute/repair/catalog.h"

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
                      .parent_id = VolumeId(stored.parent_id())};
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
  const auto wire = ParseName(name, now);
  if (!wire.ok()) return wire.status();
  const bool names_it = !now.empty() && TimelineId(wire->timeline()) == timeline;
  if (!IsFreeName(now, *wire)) {
    if (!names_it) return now;  // its creator has missed another volume's coming
    return absl::AlreadyExistsError(absl::StrCat("the clone has its name, ", name));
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
