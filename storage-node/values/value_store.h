// The store of a running node: large values in append-only files, everything else in a
// RocksDbSegmentStore, called the index. docs/internals/storage.md describes the design.
//
// The index's guarantees about crashes and failed writes hold, because of two ordering rules:
// - A value and its file's directory entry are durable before its pointer is written.
// - A file is unlinked after the write that freed it is synced, and its readers are done.
//
// A missing, short or corrupt value file does not keep the store from opening, since the index knows
// exactly what is lost. Reads of those versions fail with DATA_LOSS, and FindDamage lists their
// pages. ScanLog yields a lost boxcar as empty bytes, which fail verification under its own LSN.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "storage-node/store/rocksdb_verification.h"
#include "storage-node/values/value_cleaner.h"
#include "storage-node/values/value_writer.h"

namespace hexad::storage_node {

class ValueStore final : public SegmentStore {
 public:
  // Errors: see RocksDbSegmentStore::Open.
  static absl::StatusOr<std::unique_ptr<ValueStore>> Open(const std::string& directory,
                                                          const StoreOptions& options,
                                                          const ValueOptions& values = {});

  absl::Status Write(const std::vector<const StoreBatch*>& batches,
                     Durability durability) override {
    return writer_.Write(batches, durability);
  }
  absl::Status ScanLog(PgId pg, TimelineId timeline, Lsn from,
                       const BoxcarVisitor& visit) const override;
  absl::StatusOr<Lsn> FloorBoxcar(PgId pg, TimelineId timeline, Lsn lsn) const override {
    return index_->FloorBoxcar(pg, timeline, lsn);
  }
  using SegmentStore::ReadVersions;
  std::vector<Versions> ReadVersions(PgId pg, std::span<const PageNo> pages,
                                     const std::vector<LsnRange>& visible) const override;
  std::vector<Versions> ReadRuns(PgId pg, std::span<const PageNo> pages,
                                 const std::vector<LsnRange>& visible) const override;
  absl::Status ScanVersions(const PageSpan& span, const VersionVisitor& visit) const override;
  absl::Status ScanKeys(PgId pg, TimelineId timeline, const KeyVisitor& visit) const override;
  absl::Status ScanForReclaim(PgId pg, TimelineId timeline, bool urgent,
                              const KeyVisitor& visit) override;
  absl::StatusOr<StoreUsage> Reclaim(PgId pg, TimelineId timeline, bool urgent) override;
  std::vector<Damage> FindDamage() override;
  absl::Status ScanMeta(std::string_view prefix, const MetaVisitor& visit) const override;
  uint64_t ApproximateBytes() const override { return index_->ApproximateBytes() + files_.Bytes(); }
  uint64_t ApproximateBytes(PgId pg, std::optional<TimelineId> timeline) const override {
    return index_->ApproximateBytes(pg, timeline) +
           files_.Bytes({pg, timeline.value_or(TimelineId())},
                        {pg, timeline.value_or(TimelineId(UINT64_MAX))});
  }
  uint64_t ReservedBytes() const override { return index_->ReservedBytes(); }
  uint64_t ReusableLogBytes() const override { return writer_.ReusableLogBytes(); }

  // For tests and benchmarks.
  RocksDbSegmentStore& index() { return *index_; }

 private:
  ValueStore(std::unique_ptr<RocksDbSegmentStore> index, const StoreOptions& options,
             const ValueOptions& values);
  absl::StatusOr<BytesRef> Read(const ValueOwner& owner, std::string_view pointer) const;
  absl::Status Resolve(PgId pg, PageVersion& version,
                       const ValueReader::Preloaded& loaded = {}) const;
  void ResolveAll(PgId pg, std::vector<Versions>& chains) const;
  absl::Status AddDamagedLog(const std::set<uint64_t>& files, Damage& damage) const;
  absl::Status AddDamagedPages(const std::set<uint64_t>& files, Damage& damage) const;

  const std::unique_ptr<RocksDbSegmentStore> index_;
  mutable ValueFiles files_;
  ValueWriter writer_;
  absl::Mutex reclaim_mutex_;  // one Reclaim at a time
  absl::Mutex damage_mutex_;   // one FindDamage at a time, so that none misses a running search
  // From a ScanForReclaim until the next Reclaim.
  std::unique_ptr<ValueCleaner> cleaner_ ABSL_GUARDED_BY(reclaim_mutex_);
};

// Verifies the index, and every value that it points to.
absl::StatusOr<StoreContents> VerifyStore(const std::string& directory, IfWhole then);

}  // namespace hexad::storage_node
