// The parser of HOST:PORT. Header-only, so that its users need not link the TOML reader.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace hexad::topology {

struct HostPort {
  std::string host;  // as written, with the brackets of an IPv6 address
  int port = 0;

  // The host without brackets, as resolvers expect it.
  std::string BareHost() const {
    const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    return bracketed ? host.substr(1, host.size() - 2) : host;
  }
};

// An address to listen on. Port 0 means any free port, and an IPv6 host may omit its brackets.
inline std::optional<HostPort> ParseListenAddress(std::string_view address) {
  constexpr size_t kMaxBytes = 256;
  const size_t colon = address.rfind(':');
  if (colon == 0 || colon == address.npos || address.size() > kMaxBytes) return std::nullopt;
  const std::string_view host = address.substr(0, colon);
  const auto illegal = [](char c) { return c <= ' ' || c > '~' || c == '/'; };
  if (std::any_of(host.begin(), host.end(), illegal)) return std::nullopt;
  uint16_t port = 0;
  const char* const end = address.data() + address.size();
  const auto parsed = std::from_chars(address.data() + colon + 1, end, port);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return HostPort{std::string(host), port};
}

// An address to connect to. The port is 1 to 65535, and an IPv6 host is in brackets.
inline std::optional<HostPort> ParseAddress(std::string_view address) {
  auto parsed = ParseListenAddress(address);
  if (!parsed.has_value() || parsed->port == 0) return std::nullopt;
  const bool ipv6 = parsed->host.find(':') != std::string::npos;
  if (ipv6 && parsed->BareHost() == parsed->host) return std::nullopt;
  return parsed;
}

}  // namespace hexad::topology
