#include "servers/engines/server_url.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace hexad::servers {
namespace {

std::string PercentEncoded(const std::string& plain, const char* kept) {
  std::string text;
  for (const char c : plain) {
    if (absl::ascii_isalnum(c) || absl::StrContains(kept, c)) {
      text += c;
    } else {
      absl::StrAppend(&text, "%", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad2));
    }
  }
  return text;
}

}  // namespace

std::string ServerUrl(const Engine& engine, const RemoteServer& server, const std::string& role) {
  std::vector<std::string> addresses;
  addresses.reserve(server.hosts.size());
  for (const std::string& host : server.hosts)
    addresses.push_back(
        absl::StrCat(absl::StrContains(host, ':') ? "[" + host + "]" : host, ":", server.port));
  const bool has_tls = !server.dir.empty();
  if (engine.name == "redis")
    return absl::StrCat(has_tls ? "rediss://" : "redis://", addresses.front());
  if (engine.name != "postgres") return absl::StrCat("mysql://root@", addresses.front(), "/");
  std::string url = absl::StrCat("postgresql://", PercentEncoded(role, "._-"), "@",
                                 absl::StrJoin(addresses, ","), "/postgres");
  if (!has_tls) return url;
  const std::string dir = PercentEncoded(server.dir, "/._-");
  return absl::StrCat(url, "?connect_timeout=", server.connect_timeout_s,
                      "&sslmode=verify-full&sslrootcert=", dir, "/ca.crt&passfile=", dir,
                      "/pgpass");
}

}  // namespace hexad::servers
