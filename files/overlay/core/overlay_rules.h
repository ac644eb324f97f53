// What a replica's overlay may read from a new base, discard, and refuse (docs/internals/replication.md).
#pragma once

#include <cstdint>
#include <string_view>

#include "files/overlay/core/control_file.h"
#include "quorum/base/types.h"
#include "quorum/log/pg_path.h"

namespace hexad::compute::overlay {

enum class FileKind : uint8_t {
  kRelation,  // a segment of a main fork: every change is in the WAL, so it can follow the base
  kWalSegment,
  kOther,
};

// Both paths are relative to the volume's root, and contain no symbolic link.
FileKind KindOf(std::string_view path, std::string_view data_directory);

// REQUIRES: at least 8 bytes of a relation's page.
WalLsn PageLsn(std::string_view page);

// When a local block of one relation file may be replaced by the new base's.
struct DropRule {
  WalLsn redo;            // of the new base
  WalLsn created_before;  // the record that created the local file precedes it

  // False: it is not worth reading the base's page.
  bool IsCheckpointed(WalLsn local) const;
  bool MayDrop(WalLsn local, WalLsn base) const;
};

// Whether the standby may still read what it inherited of a WAL segment. It began to replay at
// `first_redo`, and streamed everything from some point before `message`.
bool NeedsWalSegment(std::string_view path, uint64_t size, WalLsn first_redo, WalLsn message);

// A promoted standby would acknowledge writes that no node has. Every kind of promotion removes
// standby.signal first, and is fatal if that fails. Without `promote`, pg_promote() is a plain error.
inline bool MayCreate(std::string_view name) { return name != "promote"; }
inline bool MayRemove(std::string_view name) { return name != "standby.signal"; }

// The place of an overlay's first base in its volume's history.
struct FirstBase {
  TimelineId timeline;
  Lsn epoch_start;  // every later epoch starts above it
  Lsn lsn;
};

// The standby may have replayed any commit since its first base, so every later backtrack counts,
// even one that was itself undone.
bool WasBacktracked(const FirstBase& first, const quorum::PgPath& history);

}  // namespace hexad::compute::overlay
