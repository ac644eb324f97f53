// What the flag --tls means in every server program.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "process/metrics/metrics_server.h"
#include "proto/tls/credentials.h"

namespace hexad::proto::tls {

inline constexpr char kTlsFlagHelp[] =
    "Directory with ca.crt, tls.crt and tls.key for mutual TLS; reloaded when they change "
    "(default: no TLS)";

// Loads the directory, and logs each renewal or unusable change from then on. The certificate must
// have the rights of `needed`. Without a directory it returns null, and warns if `listen` (HOST:PORT)
// is reachable from other hosts.
absl::StatusOr<const Credentials*> StartTls(const std::string& directory, Role needed,
                                            const std::string& listen);

// Does nothing without credentials.
void ExportCertificateExpiry(const Credentials* credentials, metrics::MetricsServer& server);

}  // namespace hexad::proto::tls
