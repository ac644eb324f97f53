// Parses the values of `hexad init --hosts` and `--serve`. They end up in file names, unit files and
// suggested commands, so anything unusual is rejected as wrong usage.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"

namespace hexad::launcher {

inline constexpr size_t kMaxHosts = 100;

// "h1,h2,h3" or "a=h1,a=h2,...". A host without a zone has an empty `az`; `number` is 0.
absl::StatusOr<std::vector<HostRecord>> ParseHostList(const std::string& text);

// The inverse, with every zone spelled out.
std::string FormatHostList(const std::vector<HostRecord>& hosts);

// "db.example.com,10.0.0.9", or "none".
absl::StatusOr<std::vector<std::string>> ParseServerNames(const std::string& text);

// "OLD=NEW,...", by the old name.
absl::StatusOr<std::map<std::string, std::string>> ParseRenames(const std::string& text);

// ENGINE[:VOLUME[:PORT]]. `port` is 0 if none is given.
absl::StatusOr<HostedServer> ParseHostedServer(const std::string& text);

}  // namespace hexad::launcher
