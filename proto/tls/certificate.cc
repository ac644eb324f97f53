#include "proto/tls/certificate.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "process/unique_fd.h"
#include "proto/tls/pem.h"

namespace hexad::proto::tls {
namespace {

constexpr int kSecurityLevel = 2;  // OpenSSL's on Debian, below which it refuses to use a key

absl::Status BadCertificateFile(const std::string& directory, const char* file,
                                const std::string& why) {
  return absl::FailedPreconditionError(absl::StrCat(directory, "/", file, " ", why));
}

// Does not block on a FIFO.
absl::StatusOr<std::string> ReadPemFile(const std::string& directory, const char* file) {
  const std::string path = absl::StrCat(directory, "/", file);
  const process::UniqueFd fd(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!fd.is_open()) return absl::ErrnoToStatus(errno, "cannot read " + path);
  std::string text;
  std::array<char, 4096> buffer{};
  ssize_t length = 0;
  while (text.size() <= kMaxCertificateFileBytes &&
         (length = read(fd.get(), buffer.data(), buffer.size())) > 0) {
    text.append(buffer.data(), static_cast<size_t>(length));
  }
  if (length < 0) return absl::ErrnoToStatus(errno, "cannot read " + path);
  if (text.size() <= kMaxCertificateFileBytes) return text;
  return BadCertificateFile(directory, file,
                            absl::StrCat("is larger than ", kMaxCertificateFileBytes, " bytes"));
}

absl::Status NotPem(const std::string& directory, const char* file, const std::string& text,
                    const char* expected) {
  return BadCertificateFile(
      directory, file,
      text.empty() ? "is empty" : absl::StrCat("is damaged, or is not ", expected, " in PEM form"));
}

absl::Status ExplainChainError(X509_STORE_CTX& chain, const std::string& directory, int64_t now_s) {
  const int error = X509_STORE_CTX_get_error(&chain);
  const X509* failed = X509_STORE_CTX_get_current_cert(&chain);
  const char* file = X509_STORE_CTX_get_error_depth(&chain) == 0 ? "tls.crt" : "ca.crt";
  if (error == X509_V_ERR_CERT_HAS_EXPIRED) {
    const int64_t end = UnixSecondsOf(*X509_get0_notAfter(failed));
    return BadCertificateFile(directory, file,
                              absl::StrCat("expired on ", FormatUnixSeconds(end),
                                           "; renew it (docs/guides/security.md)"));
  }
  if (error == X509_V_ERR_CERT_NOT_YET_VALID) {
    const int64_t start = UnixSecondsOf(*X509_get0_notBefore(failed));
    return BadCertificateFile(
        directory, file,
        absl::StrCat("is valid only from ", FormatUnixSeconds(start), ", but this clock says ",
                     FormatUnixSeconds(now_s), "; check the clocks"));
  }
  return BadCertificateFile(
      directory, "tls.crt",
      absl::StrCat("does not verify against ca.crt (", X509_verify_cert_error_string(error),
                   "); is one of them from another cluster?"));
}

void FreeStack(STACK_OF(X509) * stack) { sk_X509_free(stack); }

// Returns when the first certificate of the chain expires.
absl::StatusOr<int64_t> VerifyChain(const std::vector<X509Certificate>& own,
                                    const std::vector<X509Certificate>& authorities,
                                    const std::string& directory, int64_t now_s) {
  const Owned<X509_STORE, X509_STORE_free> trusted(X509_STORE_new());
  const Owned<STACK_OF(X509), FreeStack> untrusted(sk_X509_new_null());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> chain(X509_STORE_CTX_new());
  bool ready = trusted != nullptr && untrusted != nullptr && chain != nullptr;
  for (const auto& ca : authorities) ready = ready && X509_STORE_add_cert(trusted.get(), ca.get());
  for (const auto& link : own) ready = ready && sk_X509_push(untrusted.get(), link.get()) > 0;
  if (!ready ||
      X509_STORE_CTX_init(chain.get(), trusted.get(), own.front().get(), untrusted.get()) != 1) {
    return absl::ResourceExhaustedError("no memory to verify the certificate in " + directory);
  }
  X509_STORE_CTX_set_time(chain.get(), 0, now_s);
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(chain.get()), kSecurityLevel);
  if (X509_verify_cert(chain.get()) != 1) return ExplainChainError(*chain, directory, now_s);
  int64_t expires_s = std::numeric_limits<int64_t>::max();
  const STACK_OF(X509)* verified = X509_STORE_CTX_get0_chain(chain.get());
  for (int i = 0; i < sk_X509_num(verified); ++i) {
    expires_s = std::min(expires_s, UnixSecondsOf(*X509_get0_notAfter(sk_X509_value(verified, i))));
  }
  return expires_s;
}

}  // namespace

absl::StatusOr<CertificateFiles> ReadCertificateFiles(const std::string& directory) {
  CertificateFiles files;
  for (const auto& [file, text] :
       {std::pair("ca.crt", &files.ca), std::pair("tls.crt", &files.certificate),
        std::pair("tls.key", &files.key)}) {
    auto read = ReadPemFile(directory, file);
    if (!read.ok()) return absl::FailedPreconditionError(read.status().message());
    *text = *std::move(read);
  }
  return files;
}

absl::StatusOr<CheckedCertificate> CheckCertificate(const CertificateFiles& files,
                                                    const std::string& directory, int64_t now_s) {
  const auto authorities = ParseCertificates(files.ca);
  if (authorities.empty()) return NotPem(directory, "ca.crt", files.ca, "a certificate");
  const auto own = ParseCertificates(files.certificate);
  if (own.empty()) return NotPem(directory, "tls.crt", files.certificate, "a certificate");
  const PrivateKey key = ParsePrivateKey(files.key);
  if (key == nullptr) return NotPem(directory, "tls.key", files.key, "an unencrypted private key");
  const bool is_pair = X509_check_private_key(own.front().get(), key.get()) == 1;
  const auto expires_s = VerifyChain(own, authorities, directory, now_s);
  ERR_clear_error();
  if (!is_pair) return BadCertificateFile(directory, "tls.key", "is not the key of tls.crt");
  if (!expires_s.ok()) return expires_s.status();
  CheckedCertificate checked{{}, CommonNameOf(*own.front()), *expires_s};
  for (const auto& ca : authorities) checked.files.ca += ToPem(*ca);
  for (const auto& link : own) checked.files.certificate += ToPem(*link);
  checked.files.key = ToPem(*key);
  return checked;
}

absl::StatusOr<Identity> IdentityOf(const CheckedCertificate& certificate,
                                    const std::string& directory) {
  const std::string& name = certificate.common_name;
  if (const auto role = RoleOfCommonName(name)) {
    return Identity{*role, name.substr(name.find('.') + 1), certificate.expires_s};
  }
  return BadCertificateFile(
      directory, "tls.crt",
      absl::StrCat("has no role: its common name is '", absl::CHexEscape(name),
                   "', not ROLE.NAME with node, reader, writer, compute or admin"));
}

absl::StatusOr<Identity> ReadIdentity(const std::string& directory) {
  const auto files = ReadCertificateFiles(directory);
  if (!files.ok()) return files.status();
  const auto checked = CheckCertificate(*files, directory, std::time(nullptr));
  if (!checked.ok()) return checked.status();
  return IdentityOf(*checked, directory);
}

std::string FormatUnixSeconds(int64_t seconds) {
  const std::time_t time = seconds;
  std::tm parts{};
  std::array<char, 64> text{};
  if (gmtime_r(&time, &parts) == nullptr) return absl::StrCat("second ", seconds);
  return {text.data(), std::strftime(text.data(), text.size(), "%F %T UTC", &parts)};
}

}  // namespace hexad::proto::tls
