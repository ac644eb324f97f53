#include "proto/tls/program_tls.h"

#include <spdlog/spdlog.h>

#include "topology/address.h"

namespace hexad::proto::tls {
namespace {

void LogCertificateChange(const absl::StatusOr<Identity>& identity) {
  if (identity.ok()) {
    spdlog::info("loaded a new certificate, valid until {}",
                 FormatUnixSeconds(identity->expires_s));
  } else {
    spdlog::warn("keeping the previous certificate: {}", std::string(identity.status().message()));
  }
}

bool IsLoopbackHost(const std::string& host) {
  return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

}  // namespace

absl::StatusOr<const Credentials*> StartTls(const std::string& directory, Role needed,
                                            const std::string& listen) {
  auto credentials = Credentials::Open(directory, LogCertificateChange);
  if (!credentials.ok()) return credentials;
  if (*credentials != nullptr) {
    if (absl::Status may = (*credentials)->Require(needed, "this program"); !may.ok()) return may;
  } else if (const auto address = topology::ParseListenAddress(listen);
             address.has_value() && !IsLoopbackHost(address->host)) {
    spdlog::warn(
        "listening on {} without TLS: anyone who can connect can read and change all data. "
        "Use --tls (docs/guides/security.md)",
        listen);
  }
  return credentials;
}

void ExportCertificateExpiry(const Credentials* credentials, metrics::MetricsServer& server) {
  if (credentials == nullptr) return;
  server.ComputedGauge(
      "hexad_certificate_expiry_timestamp_seconds", "When the certificate in use expires",
      [credentials] { return static_cast<double>(credentials->identity().expires_s); });
}

}  // namespace hexad::proto::tls
