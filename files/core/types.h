// What the file system is asked, and what it answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "compute/core/reads/direct_reads.h"
#include "quorum/base/types.h"

namespace hexad::compute::files {

using Ino = Strong<struct InoTag, uint64_t>;  // never used twice in the life of a volume
inline constexpr Ino kRoot{1};
using FileTime = Strong<struct FileTimeTag, int64_t>;  // nanoseconds since 1970

// An operation needs pages; no errno has this value.
inline constexpr int kWantsPages = -1;
// An operation too large for one MTR has made progress. Take the changes, then call it again.
inline constexpr int kHasMoreSteps = -2;

template <class T>
struct Answer {
  int error = 0;  // 0, an errno, kWantsPages or kHasMoreSteps
  T value = {};
  bool ok() const { return error == 0; }
};
struct Done {};

inline constexpr uint32_t kPermissionBits = 07777;  // of a mode

struct Attributes {
  Ino ino;
  uint32_t mode = 0;  // type and permissions, as in struct stat
  uint32_t links = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  uint32_t device = 0;
  uint64_t size = 0;   // of a folder: how many entries it has
  uint64_t pages = 0;  // of the volume, that hold its bytes
  FileTime modified;
  FileTime changed;
  Ino parent = Ino();  // of a directory
};

struct NewFile {
  uint32_t mode = 0;  // type and permissions
  uint32_t uid = 0;
  uint32_t gid = 0;
  uint32_t device = 0;
  std::string target;  // of a symbolic link
};

// What is set is changed.
struct Alteration {
  std::optional<uint32_t> permissions;
  std::optional<uint32_t> uid;
  std::optional<uint32_t> gid;
  std::optional<uint64_t> size;
  std::optional<FileTime> modified;
};

struct Entry {
  std::string name;
  Ino ino;
  uint32_t type = 0;   // S_IFMT bits
  uint64_t place = 0;  // List goes on after it. From 65536 on, and below 2^63
};

struct Space {
  uint64_t pages = 0;  // the most that the file system may take of its volume
  uint64_t free_pages = 0;
  uint64_t files = 0;
  uint64_t preallocated_bytes = 0;  // see Preallocations
};

enum class Renaming : uint8_t { kReplace, kKeep, kExchange };  // what of the name that is there

// kDeferrable: a write that only replaces stored bytes may become durable after later changes. It stays
// atomic, and never becomes durable before an earlier change that was in order.
enum class Writing : uint8_t { kInOrder, kDeferrable };
// Of an MTR or a sync. kOrdered leaves deferred writes behind.
enum class Scope : uint8_t { kOrdered, kAll };

struct WantedPage {
  PageNo page;
  uint64_t ticket = 0;
};

// A read whose bytes may lack whole pages, which the volume reads directly.
struct StartedRead {
  // Adds them, as FinishRead does. To be called once, with no lock held.
  bool Finish(RetryRead retry) { return finish == nullptr || finish(bytes(), std::move(retry)); }
  std::span<char> bytes() const { return {buffer.get(), size}; }

  std::unique_ptr<char[]> buffer = {};  // not zeroed first: a read can have a megabyte
  size_t size = 0;
  FinishRead finish = {};
};

struct FileSystemOptions {
  uint32_t page_size = 8192;
  bool read_only = false;
  uint64_t most_pages = uint64_t{1} << 27;     // beyond it: ENOSPC
  size_t cache_bytes = 64 << 20;               // of pages that are as the volume has them
  uint64_t max_extents_per_step = 250'000;     // removing one takes about 60 bytes of log
  uint64_t read_ahead_bytes = 2 << 20;         // fetched at a time, ahead of a scan
  std::function<bool(PageNo)> is_cached = {};  // Volume::IsCached
  // Whether the volume has the page, and nobody wrote it before this file system was opened.
  std::function<bool(PageNo)> was_blank = {};
  // DirectReads::StartDirectRead, at the read point of this file system.
  std::function<FinishRead(const DirectRequest&)> start_direct_read = {};
};

}  // namespace hexad::compute::files
