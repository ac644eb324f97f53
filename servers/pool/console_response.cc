#include "servers/pool/console_response.h"

#include <algorithm>
#include <cstdint>

namespace hexad::servers {
namespace {

// These two take less if `bytes` is too short.
std::string_view TakeConsoleBytes(std::string_view& bytes, size_t count) {
  const std::string_view taken = bytes.substr(0, count);
  bytes.remove_prefix(taken.size());
  return taken;
}

uint32_t TakeConsoleNumber(std::string_view& bytes, size_t width) {
  uint32_t number = 0;
  for (const unsigned char byte : TakeConsoleBytes(bytes, width)) number = (number << 8U) | byte;
  return number;
}

std::vector<std::string> ParseConsoleColumns(std::string_view body) {
  constexpr size_t kBytesAfterName = 19;
  std::vector<std::string> columns;
  for (TakeConsoleNumber(body, 2); !body.empty(); TakeConsoleBytes(body, kBytesAfterName)) {
    columns.emplace_back(TakeConsoleBytes(body, body.find('\0')));
  }
  return columns;
}

}  // namespace

std::optional<absl::StatusOr<ConsoleRows>> ParseConsoleResponse(std::string_view bytes) {
  std::vector<std::string> columns;
  ConsoleRows rows;
  while (bytes.size() >= 5) {
    const char type = TakeConsoleBytes(bytes, 1).front();
    const uint32_t length = TakeConsoleNumber(bytes, 4);
    if (length < 4) return absl::DataLossError("PgBouncer sent a malformed message");
    if (bytes.size() < length - 4) break;
    std::string_view body = TakeConsoleBytes(bytes, length - 4);
    if (type == 'Z') return rows;
    if (type == 'E') {
      std::string fields(body);
      std::ranges::replace(fields, '\0', ' ');
      return absl::FailedPreconditionError("PgBouncer responded: " + fields);
    }
    if (type == 'T') columns = ParseConsoleColumns(body);
    if (type != 'D') continue;
    auto& row = rows.emplace_back();
    TakeConsoleNumber(body, 2);
    for (size_t i = 0; i < columns.size() && !body.empty(); ++i) {
      const uint32_t size = TakeConsoleNumber(body, 4);
      if (size != UINT32_MAX) row[columns[i]] = TakeConsoleBytes(body, size);  // otherwise NULL
    }
  }
  return std::nullopt;
}

}  // namespace hexad::servers
