#include "launcher/engines/server_secrets.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "launcher/machine/explain.h"
#include "process/read_file.h"

namespace hexad::launcher {
namespace {

constexpr size_t kMaxSecretBytes = 1 << 20;
constexpr size_t kMaxPasswordLength = 256;

template <typename T>
using OpenSslPointer = std::unique_ptr<T, void (*)(T*)>;
using Certificates = std::vector<OpenSslPointer<X509>>;

absl::Status UnusableSecret(const std::string& path, const std::string& why) {
  return Failed(absl::StatusCode::kFailedPrecondition,
                {"cannot use " + path, why,
                 "replace the file; `hexad init` and `hexad join` issue and install new ones"});
}

absl::StatusOr<std::string> ReadSecret(const std::string& path) {
  std::error_code error;
  const auto bytes = std::filesystem::file_size(path, error);
  if (error) return UnusableSecret(path, error.message());
  if (bytes == 0) return UnusableSecret(path, "it is empty");
  if (bytes > kMaxSecretBytes) return UnusableSecret(path, "it is larger than 1 MiB");
  auto text = hexad::process::ReadFile(path);
  return text.ok() ? text : UnusableSecret(path, std::string(text.status().message()));
}

OpenSslPointer<BIO> PemReader(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free_all};
}

// Without this, OpenSSL prompts on the terminal.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*context*/) { return -1; }

// Empty if any of them is damaged.
Certificates ParseCertificates(const std::string& text) {
  const auto reader = PemReader(text);
  Certificates all;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, NoPassphrase, nullptr)) {
    all.emplace_back(next, X509_free);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) all.clear();
  return all;
}

// Returns why a client would reject the chain; empty if it would not.
std::string VerifyServerChain(const Certificates& chain, const Certificates& trusted) {
  const OpenSslPointer<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  const OpenSslPointer<X509_STORE_CTX> context(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  const OpenSslPointer<STACK_OF(X509)> sent(sk_X509_new_null(),
                                            [](STACK_OF(X509) * stack) { sk_X509_free(stack); });
  if (!store || !context || !sent) return "out of memory";
  for (const auto& certificate : trusted) X509_STORE_add_cert(store.get(), certificate.get());
  for (const auto& certificate : chain) sk_X509_push(sent.get(), certificate.get());
  if (X509_STORE_CTX_init(context.get(), store.get(), chain.front().get(), sent.get()) == 1 &&
      X509_STORE_CTX_set_purpose(context.get(), X509_PURPOSE_SSL_SERVER) == 1 &&
      X509_verify_cert(context.get()) == 1) {
    return "";
  }
  return absl::StrCat("it fails verification against ca.crt: ",
                      X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get())));
}

}  // namespace

absl::StatusOr<std::string> ReadServerCertificate(const std::string& secrets_dir) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const std::string chain_path = secrets_dir + "/tls.crt";
  const std::string key_path = secrets_dir + "/tls.key";
  const std::string ca_path = secrets_dir + "/ca.crt";
  const auto chain_text = ReadSecret(chain_path);
  if (!chain_text.ok()) return chain_text.status();
  const auto key_text = ReadSecret(key_path);
  if (!key_text.ok()) return key_text.status();
  const auto ca_text = ReadSecret(ca_path);
  if (!ca_text.ok()) return ca_text.status();

  const Certificates chain = ParseCertificates(*chain_text);
  if (chain.empty()) return UnusableSecret(chain_path, "it is not a PEM certificate");
  const Certificates trusted = ParseCertificates(*ca_text);
  if (trusted.empty()) return UnusableSecret(ca_path, "it is not a PEM certificate");
  const OpenSslPointer<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(PemReader(*key_text).get(), nullptr, NoPassphrase, nullptr),
      EVP_PKEY_free);
  if (!key) return UnusableSecret(key_path, "it is not an unencrypted PEM private key");
  if (X509_check_private_key(chain.front().get(), key.get()) != 1) {
    return UnusableSecret(key_path, "it does not match tls.crt");
  }
  const std::string rejection = VerifyServerChain(chain, trusted);
  if (!rejection.empty()) return UnusableSecret(chain_path, rejection);
  return absl::StrCat(*chain_text, "\n", *key_text);
}

absl::StatusOr<std::string> ReadServerPassword(const std::string& secrets_dir) {
  const std::string path = secrets_dir + "/password";
  const auto text = ReadSecret(path);
  if (!text.ok()) return text.status();
  const std::string password(absl::StripSuffix(absl::StripSuffix(*text, "\n"), "\r"));
  if (absl::StripAsciiWhitespace(password).empty()) return UnusableSecret(path, "it is empty");
  if (password.size() > kMaxPasswordLength || !std::ranges::all_of(password, absl::ascii_isprint)) {
    return UnusableSecret(path, absl::StrCat("a password must be one line of at most ",
                                             kMaxPasswordLength, " printable ASCII characters"));
  }
  return password;
}

}  // namespace hexad::launcher
