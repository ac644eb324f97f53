#include "servers/endpoint/cancel_request.h"

#include <cstddef>
#include <cstdint>

namespace hexad::endpoint {

bool CancelRequestReader::Feed(std::string_view chunk) {
  constexpr size_t kHeaderBytes = 8;  // a length, which includes itself, and a code
  constexpr size_t kMinBytes = 16;
  constexpr size_t kMaxBytes = 268;
  constexpr uint32_t kCancel = 80'877'102;
  constexpr uint32_t kTls = 80'877'103;
  constexpr uint32_t kGssapi = 80'877'104;
  const auto number_at = [this](size_t at) {
    uint32_t number = 0;
    for (size_t i = at; i < at + 4; ++i) number = number << 8 | static_cast<uint8_t>(bytes_[i]);
    return number;
  };
  for (size_t i = 0; i < chunk.size() && !is_decided_; ++i) {
    bytes_ += chunk[i];
    if (bytes_.size() < kHeaderBytes) continue;
    const uint32_t length = number_at(0);
    const uint32_t code = number_at(4);
    if (length == kHeaderBytes && (code == kTls || code == kGssapi)) {
      bytes_.clear();
    } else if (code != kCancel || length < kMinBytes || length > kMaxBytes) {
      is_decided_ = true;
    } else if (bytes_.size() == length) {
      is_decided_ = true;
      return true;
    }
  }
  return false;
}

}  // namespace hexad::endpoint
