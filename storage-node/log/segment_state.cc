#include "storage-node/log/segment_state.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "quorum/log/path_codec.h"

namespace hexad::storage_node {
namespace {

using quorum::Branch;
using quorum::Manifest;
using quorum::Member;
using quorum::Membership;
using quorum::PathStep;
using quorum::PgPath;
using quorum::RegisterState;
using quorum::RosterNode;

constexpr uint8_t kStateFormat = 3;
constexpr uint8_t kPathFormat = 4;  // of paths alone, which are read in both
// Of a coalesced mark from an older release, which ends with a list of cleared pages. Only read.
constexpr uint8_t kClearedFormat = 4;
// Of a config or manifest with a change of membership, and of an identity that a repair has touched.
constexpr uint8_t kRepairFormat = 4;
constexpr uint8_t kMovedSeatFormat = 5;    // of an identity that knows of a seat on another node
constexpr uint8_t kForgottenFormat = 6;    // of an identity that has forgotten registers
constexpr uint8_t kReplicationFormat = 5;  // of a manifest with a replication state

// --- pieces --------------------------------------------------------------------------------------

void Put(std::string& out, std::string_view text) {
  AppendLe<uint32_t>(out, static_cast<uint32_t>(text.size()));
  out.append(text);
}
void Put(std::string& out, EpochId epoch) {
  AppendLe(out, epoch.number);
  AppendLe(out, epoch.claimant);
}
void Put(std::string& out, quorum::Ballot ballot) {
  AppendLe(out, ballot.number);
  AppendLe(out, ballot.claimant);
}
template <class NodeLike>  // a Member or a RosterNode: the same three fields
void PutNode(std::string& out, const NodeLike& node) {
  Put(out, node.node.value());
  Put(out, node.az.value());
  AppendLe(out, node.incarnation.value());
}
// One with a change has 0 for its write quorum, and the number behind its members.
void Put(std::string& out, const Membership& membership) {
  AppendLe(out, membership.pg.value());
  AppendLe(out, membership.epoch.value());
  AppendLe<uint32_t>(out, membership.replacing.empty() ? membership.write : 0);
  AppendLe<uint32_t>(out, static_cast<uint32_t>(membership.members.size()));
  for (const Member& member : membership.members) PutNode(out, member);
  if (membership.replacing.empty()) return;
  AppendLe(out, membership.write);
  AppendLe<uint32_t>(out, static_cast<uint32_t>(membership.replacing.size()));
  for (const quorum::Replacement& change : membership.replacing) {
    AppendLe(out, change.leaving);
    AppendLe(out, change.joining);
    AppendLe<uint8_t>(out, change.both ? 1 : 0);
    AppendLe(out, change.since.value());
  }
}
bool IsChanging(const Membership& membership) { return !membership.replacing.empty(); }
std::string GetText(ByteReader& in) {
  const auto length = in.Int<uint32_t>();
  return std::string(in.Bytes(length));
}
EpochId GetEpoch(ByteReader& in) {
  EpochId epoch;
  epoch.number = in.Int<uint32_t>();
  epoch.claimant = in.Int<uint64_t>();
  return epoch;
}
quorum::Ballot GetBallot(ByteReader& in) {
  quorum::Ballot ballot;
  ballot.number = in.Int<uint64_t>();
  ballot.claimant = in.Int<uint64_t>();
  return ballot;
}
Lsn GetLsn(ByteReader& in) { return Lsn(in.Int<uint64_t>()); }

// A list whose length is read first: `one` is called while bytes last, so a lying length allocates
// nothing.
template <class T, class ReadOne>
std::vector<T> GetList(ByteReader& in, ReadOne one) {
  std::vector<T> list;
  const auto count = in.Int<uint32_t>();
  for (uint32_t i = 0; i < count && in.ok(); ++i) list.push_back(one(in));
  return list;
}
template <class NodeLike>
NodeLike GetNode(ByteReader& in) {
  NodeLike node;
  node.node = NodeId(GetText(in));
  node.az = AzId(GetText(in));
  node.incarnation = Incarnation(in.Int<uint64_t>());
  return node;
}
Membership GetMembership(ByteReader& in) {
  Membership membership;
  membership.pg = PgId(in.Int<uint64_t>());
  membership.epoch = MembershipEpoch(in.Int<uint32_t>());
  membership.write = in.Int<uint32_t>();
  membership.members = GetList<Member>(in, GetNode<Member>);
  if (membership.write != 0) return membership;
  membership.write = in.Int<uint32_t>();
  membership.replacing = GetList<quorum::Replacement>(in, [](ByteReader& r) {
    quorum::Replacement change;
    change.leaving = r.Int<uint8_t>();
    change.joining = r.Int<uint8_t>();
    change.both = r.Int<uint8_t>() != 0;
    change.since = MembershipEpoch(r.Int<uint32_t>());
    return change;
  });
  return membership;
}
PathStep GetStep(ByteReader& in) {
  PathStep step;
  step.timeline = TimelineId(in.Int<uint64_t>());
  step.epoch = GetEpoch(in);
  step.first_lsn = GetLsn(in);
  step.last_lsn = GetLsn(in);
  step.backtracked = in.Int<uint8_t>() != 0;
  return step;
}

// --- paths of the third format: each branch with all of its steps ---------------------------------

absl::StatusOr<quorum::Path> GetWholePath(ByteReader& in, quorum::PathReader& paths) {
  const auto steps = GetList<PathStep>(in, GetStep);
  return paths.Read(0, 0, steps, GetList<Lsn>(in, GetLsn));
}

absl::StatusOr<PgPath> GetWholePaths(ByteReader in) {
  quorum::PathReader paths;
  auto head = GetWholePath(in, paths);
  if (!head.ok()) return head.status();
  std::vector<Branch> branches;
  for (auto left = in.Int<uint32_t>(); left > 0 && in.ok(); --left) {
    auto path = GetWholePath(in, paths);
    if (!path.ok()) return path.status();
    const Lsn end = GetLsn(in);
    const Lsn tail = GetLsn(in);
    branches.push_back({*std::move(path), {end, tail}, GetEpoch(in)});
  }
  if (!in.AtEnd()) return absl::InvalidArgumentError("wrong length");
  PgPath path{*std::move(head), std::move(branches)};
  if (auto status = path.Check(); !status.ok()) return status;
  return path;
}

std::string Begin(uint8_t format = kStateFormat) {
  std::string out;
  AppendLe(out, format);
  return out;
}

// The format that a record which a repair may have written is read in.
uint8_t FormatOf(std::string_view bytes) {
  const bool is_new = !bytes.empty() && static_cast<uint8_t>(bytes.front()) == kRepairFormat;
  return is_new ? kRepairFormat : kStateFormat;
}

absl::StatusOr<ByteReader> Open(std::string_view bytes, const char* what,
                                uint8_t expected = kStateFormat) {
  ByteReader in(bytes);
  const auto format = in.Int<uint8_t>();
  if (!in.ok()) return absl::DataLossError(absl::StrCat(what, ": empty"));
  if (format != expected) {
    return absl::DataLossError(
        absl::StrCat(what, ": format ", format, ", this version reads ", expected));
  }
  return in;
}

absl::Status Close(const ByteReader& in, const char* what) {
  if (in.AtEnd()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(what, ": wrong length"));
}

}  // namespace

// --- encodings -----------------------------------------------------------------------------------

std::string Encode(const SegmentConfig& config) {
  std::string out = Begin(IsChanging(config.membership) ? kRepairFormat : kStateFormat);
  Put(out, config.membership);
  AppendLe(out, config.page_size);
  AppendLe(out, config.first_page.value());
  AppendLe(out, config.page_count);
  return out;
}

std::string Encode(EpochId promise) {
  std::string out = Begin();
  Put(out, promise);
  return out;
}

std::string Encode(const PgPath& path) {
  std::string out;
  AppendLe(out, kPathFormat);
  quorum::AppendHistory(out, path);
  return out;
}

std::string Encode(const Manifest& manifest) {
  const bool replicated = !manifest.replication.is_default();
  const uint8_t format =
      std::ranges::any_of(manifest.pgs, IsChanging) ? kRepairFormat : kStateFormat;
  std::string out = Begin(replicated ? kReplicationFormat : format);
  AppendLe(out, manifest.timeline.value());
  Put(out, manifest.name);
  AppendLe(out, manifest.page_size);
  AppendLe(out, manifest.pages_per_pg);
  AppendLe(out, manifest.geometry_epoch.value());
  Put(out, manifest.written_in);
  AppendLe(out, manifest.retention.window_ms);
  AppendLe(out, manifest.retention.log_bytes);
  AppendLe(out, manifest.retained_from.value());
  AppendLe<uint32_t>(out, static_cast<uint32_t>(manifest.marks.size()));
  for (const quorum::RetentionMark& mark : manifest.marks) {
    AppendLe(out, mark.lsn.value());
    AppendLe(out, mark.time.value());
    AppendLe(out, mark.log_bytes);
  }
  AppendLe<uint32_t>(out, static_cast<uint32_t>(manifest.pgs.size()));
  for (const Membership& pg : manifest.pgs) Put(out, pg);
  if (replicated) Put(out, quorum::EncodeReplication(manifest.replication));
  return out;
}

std::string Encode(const CoalescedMark& mark) {
  std::string out;
  AppendLe(out, kStateFormat);
  AppendLe(out, mark.up_to.value());
  AppendLe(out, mark.gc_floor.value());
  AppendLe(out, mark.pages_seen);
  AppendLe(out, mark.vdl.value());
  AppendLe<uint32_t>(out, static_cast<uint32_t>(mark.truncates.size()));
  for (const TruncateMark& truncate : mark.truncates) {
    AppendLe(out, truncate.lsn.value());
    AppendLe(out, truncate.from_page.value());
  }
  return out;
}

std::string Encode(const NodeIdentity& identity) {
  const bool as_formed = identity.votes && identity.healing == 0 && identity.voters.empty();
  const bool forgets = identity.forgotten != 0;
  bool moved = forgets || identity.seat != NodeId();
  for (const quorum::Voter& voter : identity.voters) moved = moved || voter.moved_to != NodeId();
  const uint8_t format = as_formed ? kStateFormat : moved ? kMovedSeatFormat : kRepairFormat;
  std::string out = Begin(forgets ? kForgottenFormat : format);
  AppendLe(out, identity.cluster.value());
  AppendLe<uint32_t>(out, static_cast<uint32_t>(identity.roster.size()));
  for (const RosterNode& node : identity.roster) PutNode(out, node);
  if (as_formed) return out;
  AppendLe<uint8_t>(out, identity.votes ? 1 : 0);
  AppendLe(out, identity.healing);
  AppendLe<uint32_t>(out, static_cast<uint32_t>(identity.voters.size()));
  for (const quorum::Voter& voter : identity.voters) {
    Put(out, voter.seat.value());
    AppendLe(out, voter.incarnation.value());
    AppendLe(out, voter.healing);
    if (moved) Put(out, voter.moved_to.value());
  }
  if (moved) Put(out, identity.seat.value());
  if (forgets) AppendLe(out, identity.forgotten);
  return out;
}

std::string Encode(const FillRecord& record) {
  std::string out = Begin(kRepairFormat);
  AppendLe<uint8_t>(out, record.stale ? 1 : 0);
  AppendLe(out, record.fill_from);
  AppendLe<uint32_t>(out, static_cast<uint32_t>(record.unfinished.size()));
  for (const auto& [timeline, copy] : record.unfinished) {
    AppendLe(out, timeline.value());
    AppendLe(out, static_cast<uint8_t>(copy.stage));
    AppendLe(out, copy.next);
    AppendLe(out, copy.touched);
  }
  return out;
}

std::string Encode(const PartialCopy& partial) {
  std::string out = Begin(kRepairFormat);
  AppendLe(out, partial.sources);
  Put(out, partial.why);
  return out;
}

std::string Encode(const RegisterState& state) {
  std::string out = Begin();
  Put(out, state.promised);
  Put(out, state.accepted);
  Put(out, state.value);
  return out;
}

absl::StatusOr<SegmentConfig> DecodeConfig(std::string_view bytes) {
  auto in = Open(bytes, "segment config", FormatOf(bytes));
  if (!in.ok()) return in.status();
  SegmentConfig config;
  config.membership = GetMembership(*in);
  config.page_size = in->Int<uint32_t>();
  config.first_page = PageNo(in->Int<uint32_t>());
  config.page_count = in->Int<uint32_t>();
  if (auto status = Close(*in, "segment config"); !status.ok()) return status;
  if (auto status = config.membership.Check(); !status.ok()) return status;
  return config;
}

absl::StatusOr<EpochId> DecodePromise(std::string_view bytes) {
  auto in = Open(bytes, "promise");
  if (!in.ok()) return in.status();
  const EpochId epoch = GetEpoch(*in);
  if (auto status = Close(*in, "promise"); !status.ok()) return status;
  return epoch;
}

absl::StatusOr<PgPath> DecodePath(std::string_view bytes) {
  const bool is_new = !bytes.empty() && static_cast<uint8_t>(bytes.front()) == kPathFormat;
  absl::StatusOr<PgPath> path;
  if (is_new) {
    path = quorum::ReadHistory(bytes.substr(1));
  } else {
    const auto in = Open(bytes, "path");
    if (!in.ok()) return in.status();
    path = GetWholePaths(*in);
  }
  if (path.ok()) return path;
  return absl::DataLossError(absl::StrCat("path: ", std::string(path.status().message())));
}

absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes) {
  const bool replicated = !bytes.empty() && static_cast<uint8_t>(bytes[0]) == kReplicationFormat;
  auto in = Open(bytes, "manifest", replicated ? kReplicationFormat : FormatOf(bytes));
  if (!in.ok()) return in.status();
  Manifest manifest;
  manifest.timeline = TimelineId(in->Int<uint64_t>());
  manifest.name = GetText(*in);
  manifest.page_size = in->Int<uint32_t>();
  manifest.pages_per_pg = in->Int<uint32_t>();
  manifest.geometry_epoch = GeometryEpoch(in->Int<uint32_t>());
  manifest.written_in = GetEpoch(*in);
  manifest.retention.window_ms = in->Int<int64_t>();
  manifest.retention.log_bytes = in->Int<uint64_t>();
  manifest.retained_from = GetLsn(*in);
  manifest.marks = GetList<quorum::RetentionMark>(*in, [](ByteReader& r) {
    quorum::RetentionMark mark;
    mark.lsn = GetLsn(r);
    mark.time = CommitTime(r.Int<int64_t>());
    mark.log_bytes = r.Int<uint64_t>();
    return mark;
  });
  manifest.pgs = GetList<Membership>(*in, GetMembership);
  const auto replication = quorum::DecodeReplication(replicated ? GetText(*in) : "");
  if (auto status = Close(*in, "manifest"); !status.ok()) return status;
  if (!replication.ok()) return replication.status();
  manifest.replication = *replication;
  if (auto status = manifest.Check(); !status.ok()) return status;
  return manifest;
}

absl::StatusOr<CoalescedMark> DecodeCoalesced(std::string_view bytes) {
  const bool has_cleared = !bytes.empty() && static_cast<uint8_t>(bytes.front()) == kClearedFormat;
  auto in = Open(bytes, "coalesced mark", has_cleared ? kClearedFormat : kStateFormat);
  if (!in.ok()) return in.status();
  CoalescedMark mark;
  mark.up_to = GetLsn(*in);
  mark.gc_floor = GetLsn(*in);
  mark.pages_seen = in->Int<uint64_t>();
  mark.vdl = GetLsn(*in);
  mark.truncates = GetList<TruncateMark>(*in, [](ByteReader& r) {
    TruncateMark truncate;
    truncate.lsn = GetLsn(r);
    truncate.from_page = PageNo(r.Int<uint32_t>());
    return truncate;
  });
  if (has_cleared) {
    // The sweep finds those pages without the list.
    GetList<uint64_t>(*in, [](ByteReader& r) {
      GetLsn(r);
      return r.Int<uint64_t>();
    });
  }
  if (auto status = Close(*in, "coalesced mark"); !status.ok()) return status;
  if (mark.vdl < mark.up_to) {
    return absl::DataLossError("coalesced mark: it lies above the VDL that was heard");
  }
  return mark;
}

absl::StatusOr<NodeIdentity> DecodeIdentity(std::string_view bytes) {
  const bool forgets = bytes.starts_with(static_cast<char>(kForgottenFormat));
  const bool moved = forgets || bytes.starts_with(static_cast<char>(kMovedSeatFormat));
  auto in = Open(bytes, "node identity", moved ? static_cast<uint8_t>(bytes[0]) : FormatOf(bytes));
  if (!in.ok()) return in.status();
  NodeIdentity identity;
  identity.cluster = ClusterId(in->Int<uint64_t>());
  identity.roster = GetList<RosterNode>(*in, GetNode<RosterNode>);
  if (moved || FormatOf(bytes) == kRepairFormat) {
    identity.votes = in->Int<uint8_t>() != 0;
    identity.healing = in->Int<uint32_t>();
    identity.voters = GetList<quorum::Voter>(*in, [moved](ByteReader& r) {
      quorum::Voter voter;
      voter.seat = NodeId(GetText(r));
      voter.incarnation = Incarnation(r.Int<uint64_t>());
      voter.healing = r.Int<uint32_t>();
      if (moved) voter.moved_to = NodeId(GetText(r));
      return voter;
    });
    if (moved) identity.seat = NodeId(GetText(*in));
    if (forgets) identity.forgotten = in->Int<uint32_t>();
    if (forgets && (identity.forgotten == 0 || identity.forgotten > identity.healing)) {
      return absl::DataLossError("node identity: its floors contradict each other");
    }
  }
  if (auto status = Close(*in, "node identity"); !status.ok()) return status;
  return identity;
}

absl::StatusOr<FillRecord> DecodeFill(std::string_view bytes) {
  using Stage = TimelineCopy::Stage;
  auto in = Open(bytes, "fill record", kRepairFormat);
  if (!in.ok()) return in.status();
  FillRecord record;
  record.stale = in->Int<uint8_t>() != 0;
  record.fill_from = in->Int<uint32_t>();
  for (auto left = in->Int<uint32_t>(); left > 0 && in->ok(); --left) {
    TimelineCopy& copy = record.unfinished[TimelineId(in->Int<uint64_t>())];
    copy.stage = static_cast<Stage>(in->Int<uint8_t>());
    copy.next = in->Int<uint64_t>();
    copy.touched = in->Int<uint64_t>();
    if (copy.stage < Stage::kNothing || copy.stage > Stage::kOldLog) {
      return absl::DataLossError("fill record: an unknown stage");
    }
  }
  if (auto status = Close(*in, "fill record"); !status.ok()) return status;
  return record;
}

absl::StatusOr<PartialCopy> DecodePartial(std::string_view bytes) {
  auto in = Open(bytes, "partial copy", kRepairFormat);
  if (!in.ok()) return in.status();
  PartialCopy partial{in->Int<uint32_t>(), GetText(*in)};
  if (auto status = Close(*in, "partial copy"); !status.ok()) return status;
  return partial;
}

absl::StatusOr<RegisterState> DecodeRegister(std::string_view bytes) {
  auto in = Open(bytes, "register");
  if (!in.ok()) return in.status();
  RegisterState state;
  state.promised = GetBallot(*in);
  state.accepted = GetBallot(*in);
  state.value = GetText(*in);
  if (auto status = Close(*in, "register"); !status.ok()) return status;
  return state;
}

}  // namespace hexad::storage_node
