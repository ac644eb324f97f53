#include "quorum/sets/replication.h"

#include <array>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"

namespace hexad::quorum {
namespace {

constexpr uint8_t kHasSource = 1;
constexpr uint8_t kIsCopying = 2;

absl::Status RoleError(const std::string& volume, const std::string& what) {
  absl::Status status = absl::FailedPreconditionError(absl::StrCat("volume ", volume, " ", what));
  status.SetPayload(kVolumeRolePayload, absl::Cord());
  return status;
}

const char* WhyNotWritable(VolumeRole role) {
  switch (role) {
    case VolumeRole::kMirror:
      return "is a mirror, which is read-only; clone it, or make it the primary with a switch";
    case VolumeRole::kDemoted:
      return "is no longer the primary; finish the switch, or start it as a mirror of the new one";
    case VolumeRole::kRestoring:
      return "is not completely restored; run the same restore again, or drop the volume";
    case VolumeRole::kPrimary:
      break;
  }
  return "is a primary";
}

}  // namespace

const char* NameOf(VolumeRole role) {
  constexpr std::array kNames = {"primary", "mirror", "demoted", "restoring"};
  return kNames.at(static_cast<size_t>(role));
}

ReplicationState ReplicationState::Empty(VolumeRole role) {
  ReplicationState state;
  state.role = role;
  state.complete_to = Lsn::None();
  return state;
}

// A primary may have lost commits that its mirrors have, so it starts a family of its own.
ReplicationState ReplicationState::CutAt(Lsn fork) const {
  if (is_default()) return {};
  ReplicationState cut = Empty(role);
  cut.term = term;
  if (is_primary()) {
    cut.complete_from = fork;
    cut.complete_to = Lsn::Max();
    return cut;
  }
  cut.family = family;
  if (complete_from <= fork && fork <= complete_to) cut.complete_from = cut.complete_to = fork;
  return cut;
}

absl::Status ReplicationState::Check() const {
  const bool valid = role <= VolumeRole::kRestoring && complete_from <= complete_to &&
                     is_primary() == (complete_to == Lsn::Max()) && !(is_primary() && copying) &&
                     (!source.has_value() || source->lsn <= source->read_to);
  return valid ? absl::OkStatus() : absl::InvalidArgumentError("an impossible replication state");
}

absl::Status CheckWriter(const ReplicationState& state, const RoleClaim& claim,
                         const std::string& volume) {
  if (state.role == claim.role && state.term == claim.term.value_or(state.term)) {
    return absl::OkStatus();
  }
  if (!claim.term.has_value()) return RoleError(volume, WhyNotWritable(state.role));
  return RoleError(volume,
                   absl::StrCat("has changed from ", NameOf(claim.role), " at term ", *claim.term,
                                " to ", NameOf(state.role), " at term ", state.term));
}

absl::Status CheckReadable(const ReplicationState& state, const std::string& volume) {
  if (state.is_readable()) return absl::OkStatus();
  return RoleError(volume, state.role == VolumeRole::kRestoring
                               ? WhyNotWritable(state.role)
                               : "is a mirror whose first copy is not finished; wait for it");
}

absl::Status CheckComplete(const ReplicationState& state, Lsn commit, const std::string& volume) {
  if (state.complete_from <= commit && commit <= state.complete_to) return absl::OkStatus();
  const bool early = commit < state.complete_from;
  return absl::OutOfRangeError(absl::StrCat(
      "volume ", volume, ": LSN ", commit.value(), " may be part of an unfinished copy; the ",
      early ? "first" : "last", " complete state is LSN ",
      (early ? state.complete_from : state.complete_to).value()));
}

void AppendPosition(std::string& out, const LogPosition& position) {
  AppendLe(out, position.timeline.value());
  AppendLe(out, position.lsn.value());
  AppendLe(out, position.time.value());
  AppendLe(out, position.read_to.value());
}

LogPosition ReadPosition(ByteReader& in) {
  LogPosition position;
  position.timeline = TimelineId(in.Int<uint64_t>());
  position.lsn = Lsn(in.Int<uint64_t>());
  position.time = CommitTime(in.Int<int64_t>());
  position.read_to = Lsn(in.Int<uint64_t>());
  return position;
}

std::string EncodeReplication(const ReplicationState& state) {
  std::string out;
  if (state.is_default()) return out;
  AppendLe(out, static_cast<uint8_t>(state.role));
  AppendLe<uint8_t>(out, (state.source ? kHasSource : 0) | (state.copying ? kIsCopying : 0));
  AppendLe(out, state.term);
  AppendLe(out, state.family.value());
  AppendLe(out, state.successor.value());
  AppendLe(out, state.complete_from.value());
  AppendLe(out, state.complete_to.value());
  if (state.source.has_value()) AppendPosition(out, *state.source);
  return out;
}

absl::StatusOr<ReplicationState> DecodeReplication(std::string_view bytes) {
  ReplicationState state;
  if (bytes.empty()) return state;
  ByteReader in(bytes);
  state.role = static_cast<VolumeRole>(in.Int<uint8_t>());
  const auto flags = in.Int<uint8_t>();
  state.copying = (flags & kIsCopying) != 0;
  state.term = in.Int<uint64_t>();
  state.family = TimelineId(in.Int<uint64_t>());
  state.successor = TimelineId(in.Int<uint64_t>());
  state.complete_from = Lsn(in.Int<uint64_t>());
  state.complete_to = Lsn(in.Int<uint64_t>());
  if ((flags & kHasSource) != 0) state.source = ReadPosition(in);
  if (!in.AtEnd() || flags > (kHasSource | kIsCopying)) {
    return absl::InvalidArgumentError("a replication state of the wrong length or flags");
  }
  if (absl::Status status = state.Check(); !status.ok()) return status;
  return state;
}

}  // namespace hexad::quorum
