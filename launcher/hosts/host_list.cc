#include "launcher/hosts/host_list.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"
#include "servers/engines/engine.h"

namespace hexad::launcher {
namespace {

constexpr size_t kMaxHostNameBytes = 250;  // HOST:PORT has at most 256
constexpr size_t kMaxLabelBytes = 63;
constexpr size_t kMaxZoneBytes = 32;
constexpr char kHostsExample[] = "--hosts h1,h2,h3   or   --hosts a=h1,a=h2,b=h3,b=h4,c=h5,c=h6";

std::string ShownInput(const std::string& text) {
  constexpr size_t kShownBytes = 80;
  return absl::StrCat("'", absl::CHexEscape(text.substr(0, kShownBytes)),
                      text.size() > kShownBytes ? "...'" : "'");
}

std::optional<std::string> CanonicalAddress(int family, const std::string& text) {
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> canonical{};
  if (text.find('\0') != std::string::npos || inet_pton(family, text.c_str(), &address) != 1) {
    return std::nullopt;
  }
  return inet_ntop(family, &address, canonical.data(), canonical.size());
}

bool IsDnsLabel(const std::string& label) {
  const auto allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-'; };
  return !label.empty() && label.size() <= kMaxLabelBytes && label.front() != '-' &&
         label.back() != '-' && std::ranges::all_of(label, allowed);
}

absl::StatusOr<std::string> ParseHostName(const std::string& text, const char* example) {
  const auto invalid = [&](const std::string& why) {
    return process::WrongUsage({ShownInput(text) + " is not a valid host", why, example});
  };
  const bool bracketed = text.size() > 2 && text.front() == '[' && text.back() == ']';
  auto address = CanonicalAddress(AF_INET6, bracketed ? text.substr(1, text.size() - 2) : text);
  if (!address) address = CanonicalAddress(AF_INET, text);
  if (address == "::" || address == "0.0.0.0") return invalid("other hosts cannot connect to it");
  if (address) return *address;
  const std::vector<std::string> labels = absl::StrSplit(text, '.');
  if (text.size() > kMaxHostNameBytes || !std::ranges::all_of(labels, IsDnsLabel)) {
    return invalid(
        "a host is an IP address, or a DNS name of letters, digits, dots and hyphens, without a "
        "port");
  }
  if (labels.back().find_first_not_of("0123456789") == std::string::npos) {
    return invalid("it ends in a number, but is not an IPv4 address");
  }
  if (absl::EndsWithIgnoreCase(text, ".hexad"))
    return invalid("names that end in .hexad are reserved");
  const std::set<std::string> schemes = {"dns", "ipv4", "ipv6", "unix", "unix-abstract", "xds"};
  if (schemes.contains(text)) return invalid("gRPC reads it as a URI scheme; add the domain");
  return text;
}

absl::StatusOr<HostRecord> ParseHostEntry(const std::string& entry) {
  const size_t equals = entry.find('=');
  const bool has_zone = equals != std::string::npos;
  const std::string zone = has_zone ? entry.substr(0, equals) : "";
  if (has_zone && (zone.empty() || zone.size() > kMaxZoneBytes || zone.front() == '-' ||
                   zone.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != zone.npos)) {
    return process::WrongUsage({ShownInput(zone) + " is not a valid zone",
                                "a zone is 1 to 32 characters of a-z, 0-9 and -", kHostsExample});
  }
  ASSIGN_OR_RETURN(const auto name,
                   ParseHostName(has_zone ? entry.substr(equals + 1) : entry, kHostsExample));
  return HostRecord{name, zone};
}

bool IsLoopbackHost(const HostRecord& host) {
  return host.name == "localhost" || host.name == "::1" ||
         (host.name.starts_with("127.") && CanonicalAddress(AF_INET, host.name));
}

}  // namespace

absl::StatusOr<std::vector<HostRecord>> ParseHostList(const std::string& text) {
  const std::vector<std::string> entries = process::SplitList(text);
  if (entries.size() > kMaxHosts) {
    return process::WrongUsage({absl::StrCat("--hosts lists ", entries.size(), " hosts"),
                                absl::StrCat("the limit is ", kMaxHosts), ""});
  }
  std::vector<HostRecord> hosts;
  std::set<std::string> seen;
  for (const std::string& entry : entries) {
    ASSIGN_OR_RETURN(const auto host, ParseHostEntry(entry));
    if (!seen.insert(absl::AsciiStrToLower(host.name)).second) {
      return process::WrongUsage({absl::StrCat("--hosts lists ", host.name, " twice"),
                                  "a host belongs to one zone", kHostsExample});
    }
    hosts.push_back(host);
  }
  const auto loopback = std::ranges::find_if(hosts, IsLoopbackHost);
  if (loopback != hosts.end() && !std::ranges::all_of(hosts, IsLoopbackHost)) {
    return process::WrongUsage({loopback->name + " is a loopback address",
                                "the other hosts cannot connect to it",
                                "use its name or public address"});
  }
  return hosts;
}

absl::StatusOr<std::vector<std::string>> ParseServerNames(const std::string& text) {
  std::vector<std::string> names;
  if (text != "none") names = process::SplitList(text);
  if (names.size() > kMaxHosts) {
    return process::WrongUsage(
        {"--server-names lists too many names", absl::StrCat("the limit is ", kMaxHosts), ""});
  }
  for (std::string& name : names) {
    ASSIGN_OR_RETURN(name, ParseHostName(name, "--server-names db.example.com,10.0.0.9"));
  }
  return names;
}

absl::StatusOr<std::map<std::string, std::string>> ParseRenames(const std::string& text) {
  constexpr char kExample[] = "--rename 10.0.0.1=10.1.0.1,10.0.0.2=10.1.0.2";
  std::map<std::string, std::string> renames;
  for (const std::string& entry : process::SplitList(text)) {
    const size_t equals = entry.find('=');
    if (equals == std::string::npos)
      return process::WrongUsage({ShownInput(entry) + " is not OLD=NEW", "", kExample});
    ASSIGN_OR_RETURN(const std::string from, ParseHostName(entry.substr(0, equals), kExample));
    ASSIGN_OR_RETURN(const std::string to, ParseHostName(entry.substr(equals + 1), kExample));
    if (!renames.emplace(absl::AsciiStrToLower(from), to).second)
      return process::WrongUsage({"--rename lists " + from + " twice", "", kExample});
  }
  return renames;
}

std::string FormatHostList(const std::vector<HostRecord>& hosts) {
  return absl::StrJoin(hosts, ",", [](std::string* out, const HostRecord& host) {
    absl::StrAppend(out, host.az, "=", host.name);
  });
}

absl::StatusOr<HostedServer> ParseHostedServer(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  HostedServer server{.volume = parts.size() > 1 ? parts[1] : parts[0], .engine = parts[0]};
  const bool valid_port = parts.size() < 3 || (absl::SimpleAtoi(parts[2], &server.port) &&
                                               server.port >= 1024 && server.port <= 65535);
  const bool is_known =
      server.engine == "dynamodb" || servers::FindEngine(server.engine) != nullptr;
  if (!is_known || parts.size() > 3 || !valid_port) {
    return process::WrongUsage(
        {absl::StrCat("--serve ", ShownInput(text), " is invalid"),
         "expected ENGINE[:VOLUME[:PORT]], with postgres, mariadb, mysql, redis or dynamodb, and a "
         "port from 1024 to 65535",
         "--serve postgres   or   --serve postgres:shop:7433"});
  }
  RETURN_IF_ERROR(CheckVolumeName(server.volume));
  return server;
}

}  // namespace hexad::launcher
