// What the mount knows about PostgreSQL's files. Each `name` is without its directory.
//
// A commit ships only WAL: an overwrite of a relation's page is deferred, and a sync of WAL leaves it
// behind. That is safe, because replay redoes the change until a checkpoint has synced the relation.
//
// A sync of a relation waits for nothing: it only ends the deferral. PostgreSQL relies on it through a
// later sync, of a commit record or of pg_control, and the volume keeps their order. So a new index costs
// no commit of its own. Every other sync takes all pages.
//
// The kernel's writeback cache would also save requests, but it writes back half pages (decision 0018).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "files/core/file_system.h"
#include "files/mount/write_parts.h"

namespace hexad::compute::files {

inline constexpr uint32_t kPostgresPage = 8192;

inline bool IsWalSegment(std::string_view name) {
  constexpr size_t kNameLength = 24;
  return name.size() == kNameLength &&
         name.find_first_not_of("0123456789ABCDEF") == std::string_view::npos;
}

// Such as 16384, 16384.1 and 16384_fsm. Some files of pg_xact match too; checkpoints sync them alike.
inline bool IsRelationFile(std::string_view name) {
  constexpr size_t kLongestNumber = 10;
  const auto skip_number = [&name] {
    const size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
    name.remove_prefix(digits);
    return digits > 0 && digits <= kLongestNumber;
  };
  const auto skip = [&name](std::string_view text) {
    const bool is_next = name.starts_with(text);
    if (is_next) name.remove_prefix(text.size());
    return is_next;
  };
  if (!skip_number()) return false;
  for (const char* fork : {"_fsm", "_vm", "_init"}) skip(fork);
  return (!skip(".") || skip_number()) && name.empty();
}

// Only for a mount of `hexad postgres`: other programs are promised the order of all their writes.
inline Writing PostgresWriting(std::string_view name, const WritePart& write) {
  const bool is_deferrable = IsRelationFile(name) && write.IsAligned(kPostgresPage);
  return is_deferrable ? Writing::kDeferrable : Writing::kInOrder;
}

// Likewise. Returns what must be durable before the reply, if anything.
inline std::optional<Scope> StartPostgresSync(FileSystem& files, std::string_view name) {
  if (!IsRelationFile(name)) return IsWalSegment(name) ? Scope::kOrdered : Scope::kAll;
  files.EndDeferral();
  return std::nullopt;
}

// Call after each write. It keeps WAL out of the caches: that is about half of what a server writes,
// and its readers find it in the kernel's cache. Only the last page that was written is written again.
inline void DiscardFinishedWal(FileSystem& files, std::string_view name, const WritePart& write) {
  if (!IsWalSegment(name) || !write.IsAligned(kPostgresPage) || write.size == 0) return;
  const uint64_t from = write.offset - std::min<uint64_t>(write.offset, kPostgresPage);
  files.Discard(write.file, from, write.end() - kPostgresPage - from);
}

}  // namespace hexad::compute::files
