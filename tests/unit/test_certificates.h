// TLS directories in a temporary directory, from an authority of their own.
#pragma once

#include <stdlib.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>

#include "control/certs/authority.h"
#include "quorum/base/check.h"

namespace hexad::unit {

class TestCertificates {
 public:
  static constexpr int64_t kYear = control::Authority::kCertificateSeconds;

  TestCertificates() { INVARIANT(mkdtemp(root_.data()) != nullptr); }
  ~TestCertificates() {
    std::error_code ignored;
    std::filesystem::remove_all(root_, ignored);
  }
  TestCertificates(const TestCertificates&) = delete;
  TestCertificates& operator=(const TestCertificates&) = delete;

  const std::string& root() const { return root_; }
  const control::Authority& authority() const { return authority_; }

  // As if it had been issued `age_s` ago.
  proto::tls::CertificateFiles Issue(proto::tls::Role role, int64_t age_s = 0) const {
    return authority_.Issue(role, "test", std::time(nullptr) - age_s).value();
  }
  // These return the directory.
  std::string Write(const std::string& name, const proto::tls::CertificateFiles& files) const {
    std::string directory = root_ + "/" + name;
    std::filesystem::create_directories(directory);
    std::ofstream(directory + "/ca.crt") << files.ca;
    std::ofstream(directory + "/tls.crt") << files.certificate;
    std::ofstream(directory + "/tls.key") << files.key;
    return directory;
  }
  std::string Write(proto::tls::Role role) const { return Write(NameOf(role), Issue(role)); }

 private:
  std::string root_ = (std::filesystem::temp_directory_path() / "hexad-tls-XXXXXX").string();
  const control::Authority authority_ =
      control::Authority::Create(std::time(nullptr) - (3 * kYear)).value();
};

}  // namespace hexad::unit
