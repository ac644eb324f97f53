// Any bytes as a pg_control file, a file's path, and a line on an overlay's control socket.
#include <cstdint>
#include <string>
#include <string_view>

#include "files/overlay/control/overlay_control.h"
#include "files/overlay/core/overlay_rules.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute::overlay {
namespace {

constexpr size_t kChecksummedBytes = 288;

void FuzzControlFile(std::string_view bytes) {
  const auto control = ParseControlFile(bytes);
  if (!control.ok()) return;
  INVARIANT(control->state <= ServerState::kInProduction && control->redo <= control->checkpoint);
}

void Fuzz(std::string_view bytes) {
  FuzzControlFile(bytes);
  std::string checksummed(bytes.substr(0, kChecksummedBytes));
  AppendLe(checksummed, Crc32c(checksummed));
  FuzzControlFile(checksummed);

  if (KindOf(bytes, "pg") == FileKind::kWalSegment) {
    INVARIANT(!NeedsWalSegment(bytes, 1 << 24, WalLsn(), WalLsn()));
  }
  ParseRequest(bytes).IgnoreError();
  const auto response = ParseResponse(bytes);
  const std::string line = FormatResponse(response);
  INVARIANT(line.find('\n') == std::string::npos);
  INVARIANT(ParseResponse(line).status().code() == response.status().code());
}

}  // namespace
}  // namespace hexad::compute::overlay

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::compute::overlay::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
