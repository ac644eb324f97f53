// What a segment keeps durable beside its log: small values, each under a key of meta_keys.h.
//
// Encodings are little-endian, with a format number first; a newer one is refused by name.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/log/pg_path.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

struct SegmentConfig {
  quorum::Membership membership;
  uint32_t page_size = 0;
  PageNo first_page;
  uint32_t page_count = 0;
  friend bool operator==(const SegmentConfig&, const SegmentConfig&) = default;
};

struct CoalescedMark {
  Lsn up_to;     // every visible record at or below it is in the page store
  Lsn gc_floor;  // read points below it may have been merged away
  std::vector<TruncateMark> truncates;
  uint64_t pages_seen = 0;  // one more than the highest page that any record named
  Lsn vdl;                  // heard by then: up_to may lie inside an MTR, this does not
  friend bool operator==(const CoalescedMark&, const CoalescedMark&) = default;
};

struct NodeIdentity {
  ClusterId cluster;
  std::vector<quorum::RosterNode> roster;
  bool votes = true;
  uint32_t healing = 0;  // it has promised BallotFloor(healing) for every register
  std::vector<quorum::Voter> voters = {};
  NodeId seat = {};  // that it was last admitted to; empty: the one with its node's id
  uint32_t forgotten = 0;

  quorum::RegisterFloors floors() const { return {healing, forgotten}; }
  friend bool operator==(const NodeIdentity&, const NodeIdentity&) = default;
};

// How far a joining disk is with what one timeline has below its coalesced mark.
struct TimelineCopy {
  enum class Stage : uint8_t {
    kNothing = 1,  // its mark is not chosen; only its history counts
    kPages = 2,    // the pages below `next` are here and checked
    kOldLog = 3,   // all pages are, and the boxcars that begin at or below `next`
  };
  Stage stage = Stage::kNothing;
  uint64_t next = 0;
  uint64_t touched =
      0;  // the pages from `next` to below this may hold versions that are not checked
  friend bool operator==(const TimelineCopy&, const TimelineCopy&) = default;
};

struct FillRecord {
  bool stale = false;      // the segment still holds what it had before this change
  uint32_t fill_from = 0;  // quorum::InstallMembership
  std::map<TimelineId, TimelineCopy> unfinished = {};
  friend bool operator==(const FillRecord&, const FillRecord&) = default;
};

// A timeline that a member lacks, and that only a rebuild may create there. Any log and versions
// under its keys are unverified.
struct PartialCopy {
  // Not 0: a fill after a lost quorum left it out. A rebuild needs so many peers that store it.
  uint32_t sources = 0;
  std::string why = {};
};

std::string Encode(const SegmentConfig& config);
std::string Encode(EpochId promise);
std::string Encode(const quorum::PgPath& path);
std::string Encode(const quorum::Manifest& manifest);
std::string Encode(const CoalescedMark& mark);
std::string Encode(const NodeIdentity& identity);
std::string Encode(const FillRecord& record);
std::string Encode(const PartialCopy& partial);
std::string Encode(const quorum::RegisterState& state);

absl::StatusOr<SegmentConfig> DecodeConfig(std::string_view bytes);
absl::StatusOr<EpochId> DecodePromise(std::string_view bytes);
absl::StatusOr<quorum::PgPath> DecodePath(std::string_view bytes);
absl::StatusOr<quorum::Manifest> DecodeManifest(std::string_view bytes);
absl::StatusOr<CoalescedMark> DecodeCoalesced(std::string_view bytes);
absl::StatusOr<NodeIdentity> DecodeIdentity(std::string_view bytes);
absl::StatusOr<FillRecord> DecodeFill(std::string_view bytes);
absl::StatusOr<PartialCopy> DecodePartial(std::string_view bytes);
absl::StatusOr<quorum::RegisterState> DecodeRegister(std::string_view bytes);

}  // namespace hexad::storage_node
