// Watches over the MANIFEST, RocksDB's own log of which tables the database consists of.
//
// A MANIFEST that was cut short at the end of a record is read as if it ended there: RocksDB opens
// the database as it was then, and deletes the tables that it does not know. Everything flushed
// since would be gone without a word, and the sequence number would not show it, because the newest
// log still reaches the end. So the witness (store_witness.h) also notes how much of the MANIFEST
// was fsynced, and an opening asks whether that much is still there.
//
// After a power cut the file may also have grown by a record whose bytes never reached the disk.
// Nothing relied on that record yet, but RocksDB would call the whole database corrupt.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "rocksdb/file_system.h"
#include "rocksdb/listener.h"

namespace hexad::storage_node {

// MANIFEST-000005 has number 5. Numbers rise: every opening starts a new one.
struct ManifestSize {
  uint64_t number = 0;
  uint64_t bytes = 0;
};

// The MANIFEST that CURRENT names, and the bytes it has. DATA_LOSS if either is missing. Others: see
// FileError.
absl::StatusOr<ManifestSize> CurrentManifest(const std::string& directory);

// `files`, but reading a MANIFEST fails at a damaged record that was `synced`: RocksDB would take
// one with a wrong length for the end. Reading ends before a later record that a power cut tore.
std::shared_ptr<rocksdb::FileSystem> WithCheckedManifest(
    const std::shared_ptr<rocksdb::FileSystem>& files, ManifestSize synced);

// When the store reopens the database to get a new MANIFEST. RocksDB's own rollover is off: in 7.8
// it can leave a MANIFEST that lists a deleted WAL, and then the database does not open
// (facebook/rocksdb#10892). The witness would not follow it either.
class ManifestLimit {
 public:
  explicit ManifestLimit(uint64_t growth_bytes) : growth_bytes_(growth_bytes) {}

  // A new MANIFEST lists every table. Letting it double keeps rollovers rare in a large store.
  void Opened(uint64_t bytes) { limit_bytes_ = 2 * bytes + growth_bytes_; }
  // For a rollover that cannot be done now.
  void Postpone(uint64_t bytes) { limit_bytes_ = bytes + growth_bytes_ / 64; }
  bool IsExceeded(uint64_t bytes) const { return bytes > limit_bytes_; }

 private:
  const uint64_t growth_bytes_;
  uint64_t limit_bytes_ = 0;
};

// Reports the size of a MANIFEST after each of its fsyncs, from RocksDB's threads. Only RocksDB's
// one manifest writer appends, and it waits for the report, so the size is exactly what was synced.
class ManifestListener : public rocksdb::EventListener {
 public:
  explicit ManifestListener(std::function<void(ManifestSize)> on_synced)
      : on_synced_(std::move(on_synced)) {}
  void OnFileSyncFinish(const rocksdb::FileOperationInfo& info) override;
  bool ShouldBeNotifiedOnFileIO() override { return true; }
  const char* Name() const override { return "hexad.ManifestListener"; }

 private:
  std::function<void(ManifestSize)> on_synced_;
};

}  // namespace hexad::storage_node
