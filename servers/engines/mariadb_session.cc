#include "servers/engines/mariadb_session.h"

#include "servers/engines/password_hash.h"

namespace hexad::launcher {
namespace {

std::string MariadbPacket(char sequence, const std::string& body) {
  const size_t size = body.size();
  return std::string{static_cast<char>(size), static_cast<char>(size >> 8), 0, sequence} + body;
}

}  // namespace

std::string LogInToMariadb(const ServerProbe& probe, const std::string& user,
                           const std::string& password) {
  constexpr char kProtocolVersion = 10;
  std::string greeting = probe.Exchange("").erase(0, 4);
  if (!greeting.starts_with(kProtocolVersion)) return greeting;
  // The two parts of the challenge are at fixed offsets from the end of the server's version.
  const size_t version_end = greeting.find('\0');
  if (version_end == std::string::npos || greeting.size() < version_end + 44) return "";
  const std::string challenge =
      greeting.substr(version_end + 5, 8) + greeting.substr(version_end + 32, 12);
  const std::string proof = password.empty() ? "" : ScrambleForMariadb(password, challenge);
  // CLIENT_MYSQL | PROTOCOL_41 | SECURE_CONNECTION, packets of up to 16 MiB, utf8.
  const std::string capabilities{1, '\x82', 0, 0, 0, 0, 0, 1, 33};
  const std::string login =
      capabilities + std::string(23, '\0') + user + '\0' + static_cast<char>(proof.size()) + proof;
  return probe.Exchange(MariadbPacket(1, login)).erase(0, 4);
}

std::string QueryMariadb(const ServerProbe& probe, const std::string& sql) {
  constexpr char kQuit = 1;
  constexpr char kQuery = 3;
  return probe.ExchangeLast(MariadbPacket(0, kQuery + sql) + MariadbPacket(0, {kQuit}));
}

}  // namespace hexad::launcher
