// Makes the next log file (WAL) of a store while the present one fills up: a file of zeros under a
// name of its own, for wal_file.h.
//
// Its own thread writes the zeros, piece by piece, at twice the pace of the present log's small
// writes, so that the disk never has to take a whole file at once. They are not synced: the first sync of the log that
// takes the file over covers them.
//
// Without a file, since the disk is nearly full or failed, the log is written as any other file. For
// good so where direct writes are not possible or do not pay: see the reason that `tell` gets.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/file_system.h"
#include "storage-node/store/wal/wal_buffer.h"

namespace hexad::storage_node {

struct WalPreparation {
  std::string directory;
  uint64_t file_bytes = 0;  // of a whole log, roughly
  uint64_t keep_free = 0;   // no zeros are written when less than this is free
  // Called at most once, from any thread, if no file will ever be made here.
  std::function<void(const std::string& why)> tell;
};

// Thread-safe.
class WalPreparer {
 public:
  static constexpr char kFileName[] = "HEXAD.next-log";
  static constexpr uint64_t kPieceBytes = 256 << 10;
  static std::string PathIn(const std::string& directory) { return directory + "/" + kFileName; }

  WalPreparer(std::shared_ptr<rocksdb::FileSystem> files, WalPreparation preparation);
  ~WalPreparer();  // deletes the file that nobody took
  WalPreparer(const WalPreparer&) = delete;
  WalPreparer& operator=(const WalPreparer&) = delete;

  uint64_t file_bytes() const { return preparation_.file_bytes; }
  // For something that can wait.
  bool HasSpace(uint64_t bytes) const;
  // The present log grew by so much, in a small write.
  void LogGrew(uint64_t bytes);
  // Calls `use` with the file and its size, which must give it another name. Waits for the piece
  // that is being written, and for the first one. Does not call it if there is no file.
  void Take(const std::function<void(const std::string& file, uint64_t zeros)>& use);

 private:
  enum class State {
    kGrows,
    kRests,  // this file gets no more zeros: no space, or an error
    kNever,  // nor does any other
  };
  using File = std::unique_ptr<rocksdb::FSWritableFile>;

  void Run();
  // Writes zeros at `at`, with `file` open afterwards.
  State WritePiece(File& file, uint64_t at) const;
  State Open(File& file) const;
  State Failed(const char* what) const;
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool MayBeTaken() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<rocksdb::FileSystem> files_;
  const WalPreparation preparation_;
  const std::string path_;
  WalBuffer piece_;  // of zeros

  absl::Mutex mutex_;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kGrows;
  bool works_ ABSL_GUARDED_BY(mutex_) = false;  // the thread writes a piece, and has file_
  bool stops_ ABSL_GUARDED_BY(mutex_) = false;
  int takers_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t wanted_ ABSL_GUARDED_BY(mutex_) = kPieceBytes;
  uint64_t zeros_ ABSL_GUARDED_BY(mutex_) = 0;
  File file_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace hexad::storage_node
