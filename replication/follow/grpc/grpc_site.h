// A real cluster as a Site.
#pragma once

#include <memory>
#include <stop_token>

#include "absl/status/statusor.h"
#include "replication/follow/site.h"
#include "topology/topology.h"

namespace hexad::follow {

// Errors as Cluster::Connect. The site is thread-safe.
absl::StatusOr<std::unique_ptr<Site>> ConnectSite(const topology::Topology& topology,
                                                  Duration timeout, std::stop_token stop);

}  // namespace hexad::follow
