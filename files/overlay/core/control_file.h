// The fields of PostgreSQL's global/pg_control that decide whether a base may move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"

namespace hexad::compute::overlay {

// A position in PostgreSQL's WAL. `Lsn` is a position in the volume's log.
using WalLsn = Strong<struct WalLsnTag, uint64_t>;

// PostgreSQL's DBState.
enum class ServerState : uint8_t {
  kStartingUp,
  kShutDown,
  kShutDownInRecovery,
  kShuttingDown,
  kInCrashRecovery,
  kInArchiveRecovery,
  kInProduction,
};

struct ControlFile {
  uint64_t system_id = 0;
  ServerState state = ServerState::kStartingUp;
  WalLsn checkpoint;
  WalLsn redo;  // every change of a shared buffer up to here is in the data files
};

inline constexpr size_t kControlFileBytes = 512;  // the rest of the file is padding

// Reads the layout of PostgreSQL 13 to 17 on 64-bit little-endian machines. DATA_LOSS: the file is
// short or corrupt. UNIMPLEMENTED: another version or block size.
absl::StatusOr<ControlFile> ParseControlFile(std::string_view bytes);

// The checksum of that file. Too slow for bulk data.
uint32_t Crc32c(std::string_view bytes);

}  // namespace hexad::compute::overlay
