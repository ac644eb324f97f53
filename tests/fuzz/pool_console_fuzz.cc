// Any bytes as a response of PgBouncer's admin console.
#include <cstdint>
#include <string>
#include <string_view>

#include "quorum/base/check.h"
#include "servers/pool/console_response.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const auto response = hexad::servers::ParseConsoleResponse(bytes);
  // The client parses again after each read, so later bytes must not change a complete response.
  if (response.has_value())
    INVARIANT(hexad::servers::ParseConsoleResponse(bytes + bytes) == response);
  return 0;
}
