// Whose disk is this? A data folder is made for one node of one AZ and gets its incarnation then;
// from there on it is refused to any other node.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "proto/release.h"
#include "quorum/base/types.h"
#include "storage-node/store/segment_store.h"

namespace hexad::storage_node {

// Meta keys with this prefix are the host's; of these, the core sees only its stamps.
inline constexpr std::string_view kHostMetaPrefix = "h/";

struct DiskIdentity {
  NodeId node;
  AzId az;
  Incarnation incarnation;
  uint32_t level = proto::ThisRelease().min_level;  // of the cluster
};

// What a node does with a directory whose level is below all that its release speaks.
enum class EarlierLevel : uint8_t {
  kRefuse,  // its peers and callers may still run the release that needs that level
  kRaise,   // a local cluster is stopped for an upgrade
};

// The identity on the disk; on a fresh one, it is made (`fresh_incarnation`, not 0) and synced
// first. FAILED_PRECONDITION: the disk belongs to another node or AZ, or has a level that this release
// does not speak. DATA_LOSS: it holds segments but no identity, or a damaged one. An earlier level is
// always raised if the node has never joined a cluster.
absl::StatusOr<DiskIdentity> ClaimDisk(SegmentStore& store, const NodeId& node, const AzId& az,
                                       Incarnation fresh_incarnation,
                                       EarlierLevel earlier = EarlierLevel::kRefuse);

// FAILED_PRECONDITION names both levels, and the way out.
absl::Status CheckDiskLevel(uint32_t level, const proto::Release& release);

// Synced.
absl::Status WriteIdentity(SegmentStore& store, const DiskIdentity& identity);

// Deletes everything in the store and gives it this identity, in one atomic write.
absl::Status ResetDisk(SegmentStore& store, const DiskIdentity& identity);

}  // namespace hexad::storage_node
