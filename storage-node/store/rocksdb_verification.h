// Reads a store to its end: is everything there that it confirmed?
//
// A store that stopped after a failed write is refused to its node, because what such a disk holds is
// not known. This is how it becomes known: what the kernel has of the files in memory is given up, so
// that the disk itself answers. Then every block of every table and every record of the log is read
// and its checksum compared, also the checksum of each boxcar, page version and meta entry, and the
// database must reach as far as the witness says that synced writes did. Nothing in the directory is
// changed meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "quorum/base/bytes.h"

namespace hexad::storage_node {

struct StoreContents {
  std::string stopped_because;  // empty: its node may start on it anyway
  uint64_t bytes = 0;           // of all files
  uint64_t boxcars = 0;
  uint64_t versions = 0;
  uint64_t meta_entries = 0;
};

enum class IfWhole {
  kLeave,
  kGiveBack,  // its node may start on it again
};

// Reads the value behind the pointer under a log key or version key.
using PointerReader =
    std::function<absl::StatusOr<BytesRef>(std::string_view key, std::string_view pointer)>;

// DATA_LOSS: something is missing or damaged, and the directory stays as it is. FAILED_PRECONDITION:
// its node runs, or it is no store. Others: the disk cannot be read, see FileError.
absl::StatusOr<StoreContents> VerifyStore(const std::string& directory, IfWhole then,
                                          const PointerReader& read_pointer);

// A line KEY,NUMBER,CLAIMANT,VALUE for each register, with its accepted ballot; KEY and VALUE are in
// Base64. An empty KEY has the ballot below which values are forgotten.
// Empty if the directory holds no store. Errors as VerifyStore's.
absl::StatusOr<std::string> ListStoredRegisters(const std::string& directory);

// Why this directory is refused to its node; empty if it is not, or holds no store.
absl::StatusOr<std::string> WhyStopped(const std::string& directory);

}  // namespace hexad::storage_node
