// Parses the values of `hexad init --hosts` and `--serve`. They end up in file names, unit files and
// suggested commands, so anything unusual is rejected as wrong usage.
#pragma once

#include <cstddef>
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

// ENGINE[:VOLUME[:PORT]]. `port` is 0 if none is given.
absl::StatusOr<HostedServer> ParseHostedServer(const std::string& text);

}  // namespace hexad::launcher
