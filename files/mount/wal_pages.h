// Keeps PostgreSQL's WAL out of the caches. It is about half of what a server writes, and its readers
// find it in the kernel's cache. Only the last page that was written is written again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "files/core/file_system.h"
#include "files/mount/write_parts.h"

namespace hexad::compute::files {

// Call after each write. `name` is the file's, without its directory.
inline void DiscardFinishedWal(FileSystem& files, std::string_view name, const WritePart& write) {
  constexpr size_t kNameLength = 24;
  constexpr uint32_t kWalPage = 8192;
  if (name.size() != kNameLength || !write.IsAligned(kWalPage) || write.size == 0) return;
  if (name.find_first_not_of("0123456789ABCDEF") != std::string_view::npos) return;
  const uint64_t from = write.offset - std::min<uint64_t>(write.offset, kWalPage);
  files.Discard(write.file, from, write.end() - kWalPage - from);
}

}  // namespace hexad::compute::files
