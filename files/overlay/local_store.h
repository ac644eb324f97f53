// The directory of an overlay: one sparse file for each file that has local blocks.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "files/core/types.h"
#include "process/unique_fd.h"

namespace hexad::compute::overlay {

// Thread-safe.
class LocalStore {
 public:
  // Creates and locks the directory, and deletes what a killed overlay has left in it.
  // FAILED_PRECONDITION: it is in use, belongs to another user, or holds other files.
  static absl::StatusOr<std::unique_ptr<LocalStore>> Create(const std::string& directory);

  // Deletes the directory. Every later operation on a file fails.
  absl::Status Destroy();

  uint64_t bytes() const { return bytes_; }
  void Account(uint64_t old_bytes, uint64_t new_bytes) { bytes_ += new_bytes - old_bytes; }
  void Delete(files::Ino file) const;

 private:
  friend class LocalFile;

  LocalStore(std::string directory, int fd) : directory_(std::move(directory)), fd_(fd) {}
  absl::Status DeleteFiles() const;

  const std::string directory_;
  const process::UniqueFd fd_;
  std::atomic<uint64_t> bytes_ = 0;
};

// Open for one request, so that descriptors are bounded by threads. Each method returns an errno.
class LocalFile {
 public:
  enum class Mode : uint8_t { kExisting, kCreate };

  LocalFile(const LocalStore& store, files::Ino file, Mode mode = Mode::kExisting);

  bool is_open() const { return fd_.is_open(); }
  // EIO unless the file has all of these bytes.
  int Read(uint64_t offset, char* bytes, size_t size) const;
  int Write(uint64_t offset, std::string_view bytes) const;
  int Punch(uint64_t offset, uint64_t size) const;
  int Truncate(uint64_t size) const;

 private:
  process::UniqueFd fd_;
  int open_error_;
};

}  // namespace hexad::compute::overlay
