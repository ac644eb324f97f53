#include "servers/engines/mariadb_session.h"

#include "servers/engines/password_hash.h"

namespace hexad::servers {
namespace {

std::string MariadbPacket(char sequence, const std::string& body) {
  const size_t size = body.size();
  return std::string{static_cast<char>(size), static_cast<char>(size >> 8), 0, sequence} + body;
}

std::string LoginPacket(const std::string& user, const std::string& proof,
                        const std::string& plugin) {
  // CLIENT_MYSQL | PROTOCOL_41 | SECURE_CONNECTION, perhaps PLUGIN_AUTH; packets of up to 16 MiB; utf8.
  const std::string capabilities{1, '\x82', plugin.empty() ? '\0' : '\x08', 0, 0, 0, 0, 1, 33};
  return MariadbPacket(1, capabilities + std::string(23, '\0') + user + '\0' +
                              static_cast<char>(proof.size()) + proof +
                              (plugin.empty() ? "" : plugin + '\0'));
}

constexpr char kMysqlPlugin[] = "caching_sha2_password";

// After a proof that is not in its cache, the server asks for the password itself.
std::string LogInToMysql(const ServerProbe& probe, const std::string& user,
                         const std::string& password) {
  const std::string proof(password.empty() ? 0 : 32, 'x');
  std::string response = probe.Exchange(LoginPacket(user, proof, kMysqlPlugin)).erase(0, 4);
  if (response != "\x01\x04") return response;
  return probe.Exchange(MariadbPacket(3, password + '\0')).erase(0, 4);
}

}  // namespace

std::string LogInToMariadb(const ServerProbe& probe, const std::string& user,
                           const std::string& password) {
  constexpr char kProtocolVersion = 10;
  std::string greeting = probe.Exchange("").erase(0, 4);
  if (!greeting.starts_with(kProtocolVersion)) return greeting;
  if (greeting.find(kMysqlPlugin) != std::string::npos) return LogInToMysql(probe, user, password);
  // The two parts of the challenge are at fixed offsets from the end of the server's version.
  const size_t version_end = greeting.find('\0');
  if (version_end == std::string::npos || greeting.size() < version_end + 44) return "";
  const std::string challenge =
      greeting.substr(version_end + 5, 8) + greeting.substr(version_end + 32, 12);
  const std::string proof = password.empty() ? "" : ScrambleForMariadb(password, challenge);
  return probe.Exchange(LoginPacket(user, proof, "")).erase(0, 4);
}

std::string QueryMariadb(const ServerProbe& probe, const std::string& sql) {
  constexpr char kQuit = 1;
  constexpr char kQuery = 3;
  return probe.ExchangeLast(MariadbPacket(0, kQuery + sql) + MariadbPacket(0, {kQuit}));
}

}  // namespace hexad::servers
