// A TLS directory holds ca.crt, tls.crt and tls.key, as `hexad init` and cert-manager write them.
// gRPC accepts any files and fails later, with "Socket closed" or an abort, so they are checked here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/tls/roles.h"

namespace hexad::proto::tls {

inline constexpr size_t kMaxCertificateFileBytes = size_t{256} << 10;

// PEM text.
struct CertificateFiles {
  std::string ca;           // one or more authorities
  std::string certificate;  // may be followed by intermediate certificates
  std::string key;

  bool operator==(const CertificateFiles&) const = default;
};

struct CheckedCertificate {
  CertificateFiles files;  // encoded anew, without any other text
  std::string common_name;
  int64_t expires_s = 0;  // Unix time; the earliest of its chain
};

struct Identity {
  Role role = Role::kReader;
  std::string name;
  int64_t expires_s = 0;
};

// Every error below names the file and the cause.
absl::StatusOr<CertificateFiles> ReadCertificateFiles(const std::string& directory);
// The key belongs to the certificate, the CA signed it, and all are valid at `now_s`.
// `directory` is for messages.
absl::StatusOr<CheckedCertificate> CheckCertificate(const CertificateFiles& files,
                                                    const std::string& directory, int64_t now_s);
// Fails for a certificate without a role, such as a database server's.
absl::StatusOr<Identity> IdentityOf(const CheckedCertificate& certificate,
                                    const std::string& directory);
// All three, at the current time.
absl::StatusOr<Identity> ReadIdentity(const std::string& directory);

std::string FormatUnixSeconds(int64_t seconds);  // "2027-01-31 12:00:00 UTC"

}  // namespace hexad::proto::tls
