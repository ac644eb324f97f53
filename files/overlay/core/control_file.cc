#include "files/overlay/core/control_file.h"

#include "absl/strings/str_cat.h"
#include "files/overlay/core/block_set.h"
#include "quorum/base/bytes.h"

namespace hexad::compute::overlay {
namespace {

// Offsets in ControlFileData (catalog/pg_control.h). Version 17 adds a field in what was padding.
constexpr size_t kVersionAt = 8;
constexpr size_t kStateAt = 16;
constexpr size_t kCheckpointAt = 32;
constexpr size_t kRedoAt = 40;
constexpr size_t kBlockSizeAt = 216;
constexpr size_t kCrcBefore18At = 288;
constexpr size_t kCrcOf18At = 292;

constexpr uint32_t kVersion13To16 = 1300;
constexpr uint32_t kVersion17 = 1700;
constexpr uint32_t kVersion18 = 1800;

}  // namespace

uint32_t Crc32c(std::string_view bytes) {
  uint32_t crc = ~uint32_t{0};
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * 0x82f63b78);
  }
  return ~crc;
}

absl::StatusOr<ControlFile> ParseControlFile(std::string_view bytes) {
  if (bytes.size() < kCrcBefore18At + sizeof(uint32_t)) {
    return absl::DataLossError(absl::StrCat("pg_control has only ", bytes.size(), " bytes"));
  }
  const auto field = [bytes](size_t at) { return LoadLe<uint32_t>(bytes.data() + at); };
  const uint32_t version = field(kVersionAt);
  if (version != kVersion13To16 && version != kVersion17 && version != kVersion18) {
    return absl::UnimplementedError(absl::StrCat("pg_control has version ", version,
                                                 "; a base moves only for PostgreSQL 13 to 18"));
  }
  const size_t crc_at = version == kVersion18 ? kCrcOf18At : kCrcBefore18At;
  if (bytes.size() < crc_at + sizeof(uint32_t) ||
      field(crc_at) != Crc32c(bytes.substr(0, crc_at))) {
    return absl::DataLossError("pg_control has a wrong checksum");
  }
  if (field(kBlockSizeAt) != kBlockBytes) {
    return absl::UnimplementedError(absl::StrCat("PostgreSQL uses blocks of ", field(kBlockSizeAt),
                                                 " bytes; a base moves only with ", kBlockBytes));
  }
  ControlFile control;
  control.system_id = LoadLe<uint64_t>(bytes.data());
  control.state = static_cast<ServerState>(field(kStateAt));
  control.checkpoint = WalLsn(LoadLe<uint64_t>(bytes.data() + kCheckpointAt));
  control.redo = WalLsn(LoadLe<uint64_t>(bytes.data() + kRedoAt));
  if (field(kStateAt) > static_cast<uint32_t>(ServerState::kInProduction) ||
      control.redo > control.checkpoint) {
    return absl::DataLossError("pg_control has an invalid state or redo location");
  }
  return control;
}

}  // namespace hexad::compute::overlay
