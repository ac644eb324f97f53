// Any bytes as the start of a PostgreSQL client's stream.
#include <cstdint>
#include <string_view>

#include "quorum/base/check.h"
#include "servers/endpoint/cancel_request.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  hexad::endpoint::CancelRequestReader reader;
  if (reader.Feed(bytes)) INVARIANT(bytes.find(reader.request()) != std::string_view::npos);
  return 0;
}
