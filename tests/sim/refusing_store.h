// A disk whose every operation fails for a cause that passes: a quota, too many open files, a mount that
// is read-only for now. What the real store answers then is IsPassing, and nothing is lost.
#pragma once

#include <vector>

#include "storage-node/store/segment_store.h"

namespace hexad::sim {

class RefusingStore : public storage_node::SegmentStore {
 public:
  absl::Status Write(const std::vector<const storage_node::StoreBatch*>& /*batches*/,
                     storage_node::Durability /*durability*/) override {
    return Refusal();
  }
  absl::Status ScanLog(PgId /*pg*/, TimelineId /*timeline*/, Lsn /*from*/,
                       const BoxcarVisitor& /*visit*/) const override {
    return Refusal();
  }
  absl::StatusOr<Lsn> FloorBoxcar(PgId /*pg*/, TimelineId /*timeline*/,
                                  Lsn /*lsn*/) const override {
    return Refusal();
  }
  using SegmentStore::ReadVersions;
  std::vector<Versions> ReadVersions(
      PgId /*pg*/, std::span<const PageNo> pages,
      const std::vector<storage_node::LsnRange>& /*visible*/) const override {
    return {pages.size(), Refusal()};
  }
  absl::Status ScanVersions(const PageSpan& /*span*/,
                            const VersionVisitor& /*visit*/) const override {
    return Refusal();
  }
  absl::Status ScanKeys(PgId /*pg*/, TimelineId /*timeline*/,
                        const KeyVisitor& /*visit*/) const override {
    return Refusal();
  }
  absl::StatusOr<storage_node::StoreUsage> Reclaim(PgId /*pg*/, TimelineId /*timeline*/,
                                                   bool /*urgent*/) override {
    return Refusal();
  }
  absl::Status ScanMeta(std::string_view /*prefix*/, const MetaVisitor& /*visit*/) const override {
    return Refusal();
  }
  uint64_t ApproximateBytes() const override { return 0; }
  uint64_t ApproximateBytes(PgId /*pg*/, std::optional<TimelineId> /*timeline*/) const override {
    return 0;
  }

 private:
  static absl::Status Refusal() { return absl::UnavailableError("the disk refuses this for now"); }
};

}  // namespace hexad::sim
