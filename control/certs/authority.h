// The certificate authority of a cluster. All keys are P-256. Certificates are valid from an hour
// before they are issued, for clocks that differ.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/tls/certificate.h"
#include "proto/tls/roles.h"

namespace hexad::control {

class Authority {
 public:
  static constexpr int64_t kDaySeconds = 86'400;
  static constexpr int64_t kAuthoritySeconds = 3'650 * kDaySeconds;
  static constexpr int64_t kCertificateSeconds = 365 * kDaySeconds;

  // Times are Unix seconds.
  static absl::StatusOr<Authority> Create(int64_t now_s);
  // From the text of ca.crt and ca.key. Further certificates in ca.crt are trusted too, and copied
  // into every result. `directory` is for messages.
  static absl::StatusOr<Authority> Load(std::string certificate, std::string key,
                                        const std::string& directory, int64_t now_s);

  const std::string& certificate() const { return certificate_; }
  const std::string& key() const { return key_; }

  // For a process of Hexad. The common name is ROLE.NAME, cut to the 64 bytes that X.509 allows.
  absl::StatusOr<proto::tls::CertificateFiles> Issue(proto::tls::Role role, const std::string& name,
                                                     int64_t now_s) const;
  // For database servers at these names or IP addresses. It has no role, and is no client's.
  absl::StatusOr<proto::tls::CertificateFiles> IssueForServers(
      const std::vector<std::string>& hosts, int64_t now_s) const;

 private:
  Authority(std::string certificate, std::string key)
      : certificate_(std::move(certificate)), key_(std::move(key)) {}

  std::string certificate_;
  std::string key_;
};

}  // namespace hexad::control
