// A node's stamps and those of its peers, as stored. Integers are little-endian.
//
//   record   format:1 cluster:8 history stamp(served) name(witness) served:1 count:4 peer...
//   peer     name incarnation:8 history
//   history  count:1 stamp...
//   stamp    run:8 counter:varint
//   name     length:1 bytes; the witness is empty unless the disk is quarantined
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/stamps.h"

namespace hexad::storage_node {

// Programs without stamps ignore the first key. They refuse to start on the second, which has no
// value and exists while the disk is quarantined.
inline constexpr std::string_view kStampsKey = "h/stamps";
inline constexpr std::string_view kQuarantineKey = "n/quarantined";

inline bool IsStampKey(std::string_view key) { return key == kStampsKey || key == kQuarantineKey; }

// Could a disk with this history have issued `stamp`? A stamp older than a full history passes.
bool IncludesStamp(const quorum::StampHistory& history, quorum::Stamp stamp);

struct StampRecord {
  ClusterId cluster = {};  // the record is void in any other cluster
  quorum::StampHistory own = {};
  quorum::Stamp served = {};  // of the latest run that served a writer or a proposer
  std::optional<quorum::Rollback> rollback = {};
  std::vector<quorum::DiskStamps> peers = {};  // oldest disk first; no history is empty

  void AddStamp(uint64_t run);
  // Keeps a peer's history if it continues the known one. Any other is delayed, or comes from a
  // restored directory and must not erase the evidence. Returns whether the record changed.
  bool Remember(const quorum::DiskStamps& peer);

  friend bool operator==(const StampRecord&, const StampRecord&) = default;
};

std::string Encode(const StampRecord& record);
absl::StatusOr<StampRecord> DecodeStampRecord(std::string_view bytes);  // or DATA_LOSS

}  // namespace hexad::storage_node
