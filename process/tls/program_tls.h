// What the flag --tls means in every server program.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "metrics/metrics_server.h"
#include "proto/tls/credentials.h"

namespace hexad::process {

inline constexpr char kTlsFlagHelp[] =
    "Directory with ca.crt, tls.crt and tls.key for mutual TLS; reloaded when they change "
    "(default: no TLS)";

// Loads the directory, and logs each renewal or unusable change from then on. The certificate must
// have the rights of `needed`. Without a directory it returns null, and warns if `listen` (HOST:PORT)
// is reachable from other hosts.
absl::StatusOr<const proto::tls::Credentials*> StartTls(const std::string& directory,
                                                        proto::tls::Role needed,
                                                        const std::string& listen);

// Does nothing without credentials.
void ExportCertificateExpiry(const proto::tls::Credentials* credentials,
                             metrics::MetricsServer& server);

}  // namespace hexad::process
