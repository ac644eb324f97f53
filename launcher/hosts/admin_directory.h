// The secrets and bundles in the administrator's directory (docs/reference/formats.md). No function contacts a host.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"
#include "launcher/hosts/plan_hosts.h"
#include "proto/tls/roles.h"

namespace hexad::launcher {

// `hexad init`: creates or updates the directory, and writes a bundle with new certificates for each
// host. The CA and the password are created if absent. Repeating it completes an interrupted run.
absl::StatusOr<HostsPlan> InitDirectory(const std::string& directory, const InitRequest& request,
                                        bool dry_run);

// "h1.tar". The colons of an IPv6 address become underscores, because scp and tar split at them.
std::string BundleFileOf(const std::string& host);
absl::Status DeleteBundle(const ClusterDir& dir, const std::string& host);

// Writes a certificate, the CA and the cluster file into `out`, and returns the expiry in Unix seconds.
absl::StatusOr<int64_t> IssueClientCertificate(const ClusterDir& dir, proto::tls::Role role,
                                               const std::string& name, const std::string& out);

}  // namespace hexad::launcher
