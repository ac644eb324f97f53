#include "storage-node/store/wal/wal_order.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/numbers.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "rocksdb/write_batch.h"
#include "storage-node/store/rocksdb_records.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kBatchHeaderBytes = 12;  // sequence:8 count:4, then the operations

// RocksDB reads a log block by block, and stops after a short one.
class ZeroTerminatedLog : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  rocksdb::IOStatus Read(size_t size, const rocksdb::IOOptions& options, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext* debug) override {
    INVARIANT(size == kRecordBlockBytes);
    rocksdb::IOStatus status =
        FSSequentialFileOwnerWrapper::Read(size, options, result, scratch, debug);
    if (status.ok())
      *result = rocksdb::Slice(result->data(), FirstZeroedHeader(result->ToStringView()));
    return status;
  }
};

}  // namespace

std::unique_ptr<rocksdb::FSSequentialFile> WalOrder::Replay(
    const std::string& path, std::unique_ptr<rocksdb::FSSequentialFile> log) {
  uint64_t number = 0;
  const bool numbered = absl::SimpleAtoi(std::filesystem::path(path).stem().string(), &number);
  INVARIANT(numbered);  // RocksDB built the path from the number
  oldest_log_ = oldest_log_.value_or(number);
  return std::make_unique<ZeroTerminatedLog>(std::move(log));
}

std::optional<uint64_t> WalOrder::reached() const {
  // RocksDB leaves a log only after writing to it, and syncs it before a flush passes it.
  const bool was_synced = oldest_log_.has_value() && *oldest_log_ < flushed_below_log_;
  return was_synced && !oldest_log_has_records_ ? 0 : reached_;
}

void WalOrder::ColumnFamilyLogNumberMap(const std::map<uint32_t, uint64_t>& first_unflushed_logs,
                                        const std::map<std::string, uint32_t>& /*family_ids*/) {
  for (const auto& [family, log] : first_unflushed_logs) {
    flushed_below_log_ = std::max(flushed_below_log_, log);
  }
}

WalOrder::WalProcessingOption WalOrder::LogRecordFound(unsigned long long log_number,
                                                       const std::string&,
                                                       const rocksdb::WriteBatch& batch,
                                                       rocksdb::WriteBatch*, bool*) {
  const std::string& bytes = batch.Data();
  if (bytes.size() < kBatchHeaderBytes) return WalProcessingOption::kStopReplay;
  if (log_number == oldest_log_) oldest_log_has_records_ = true;
  // An empty batch uses no sequence number. RocksDB writes one after it has recovered a torn log.
  if (batch.Count() == 0) return WalProcessingOption::kContinueProcessing;
  const uint64_t previous = LoadLe<uint64_t>(bytes.data()) - 1;
  if (!oldest_log_has_records_) {
    reached_ = previous - 1;  // RocksDB leaves a log only after writing to it
  }
  if (reached_.value_or(previous) != previous) return WalProcessingOption::kStopReplay;
  reached_ = previous + batch.Count();
  return WalProcessingOption::kContinueProcessing;
}

}  // namespace hexad::storage_node
