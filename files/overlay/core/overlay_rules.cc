#include "files/overlay/core/overlay_rules.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute::overlay {
namespace {

constexpr size_t kWalFieldDigits = 8;  // a segment's name: timeline, high half of its LSN, number
constexpr uint64_t kMinWalSegmentBytes = 1 << 20;

bool ConsistsOf(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

bool IsDecimal(std::string_view text) { return ConsistsOf(text, "0123456789"); }

// Removes the last component from `path`, and returns it.
std::string_view PopName(std::string_view& path) {
  const size_t slash = path.rfind('/');
  const std::string_view name = path.substr(slash + 1);
  path = path.substr(0, slash == std::string_view::npos ? 0 : slash);
  return name;
}

// "16384" or "16384.2", but no other fork ("16384_vm") and no temporary relation ("t3_16384").
bool IsMainFork(std::string_view name) {
  const size_t dot = name.find('.');
  return IsDecimal(name.substr(0, dot)) &&
         (dot == std::string_view::npos || IsDecimal(name.substr(dot + 1)));
}

bool IsWalName(std::string_view name) {
  return name.size() == 3 * kWalFieldDigits && ConsistsOf(name, "0123456789ABCDEF");
}

uint64_t WalField(std::string_view name, size_t index) {
  const char* first = name.data() + (index * kWalFieldDigits);
  uint64_t value = 0;
  std::from_chars(first, first + kWalFieldDigits, value, 16);
  return value;
}

}  // namespace

FileKind KindOf(std::string_view path, std::string_view data_directory) {
  const std::string_view name = PopName(path);
  const std::string_view parent = PopName(path);
  if (path == data_directory && parent == "pg_wal" && IsWalName(name)) return FileKind::kWalSegment;
  if (!IsMainFork(name)) return FileKind::kOther;
  if (path == data_directory && parent == "global") return FileKind::kRelation;
  const std::string_view tablespace = PopName(path);
  // Other tablespaces are anywhere in the volume, in a directory such as PG_15_202209061.
  const bool is_tablespace =
      (path == data_directory && tablespace == "base") ||
      (tablespace.starts_with("PG_") && ConsistsOf(tablespace.substr(3), "0123456789_"));
  return is_tablespace && IsDecimal(parent) ? FileKind::kRelation : FileKind::kOther;
}

WalLsn PageLsn(std::string_view page) {
  INVARIANT(page.size() >= sizeof(uint64_t));
  return WalLsn(std::rotl(LoadLe<uint64_t>(page.data()), 32));  // the high half comes first
}

// A page without an LSN was never logged, so nothing relates it to the base's.
bool DropRule::IsCheckpointed(WalLsn local) const { return local != WalLsn() && local <= redo; }

bool DropRule::MayDrop(WalLsn local, WalLsn base) const {
  if (!IsCheckpointed(local)) return false;
  // Index builds write past the shared buffers, so a checkpoint does not cover their pages.
  if (base < local) return false;
  // CREATE DATABASE can copy files with their LSNs. If it reuses an OID after the snapshot, the base
  // has the dropped database's file at this path, and a higher LSN there proves nothing.
  return base == local || created_before <= redo;
}

bool NeedsWalSegment(std::string_view path, uint64_t size, WalLsn first_redo, WalLsn message) {
  const std::string_view name = PopName(path);
  INVARIANT(IsWalName(name));
  if (size < kMinWalSegmentBytes || !std::has_single_bit(size)) return true;  // position unknown
  const uint64_t start = (WalField(name, 1) << 32) + (WalField(name, 2) * size);
  return start / size >= first_redo.value() / size && start < message.value();
}

bool WasBacktracked(const FirstBase& first, const quorum::PgPath& history) {
  const auto has_later_backtrack = [&first](const quorum::Path& path) {
    return std::ranges::any_of(path.steps(), [&first](const quorum::PathStep& step) {
      return step.backtracked && step.timeline == first.timeline &&
             step.first_lsn > first.epoch_start;
    });
  };
  const quorum::Path& path = history.path;
  if (path.timeline() != first.timeline || !path.CanForkAt(first.lsn)) return true;
  for (const quorum::Branch& branch : history.branches) {
    if (has_later_backtrack(branch.path)) return true;
  }
  return has_later_backtrack(path);
}

}  // namespace hexad::compute::overlay
