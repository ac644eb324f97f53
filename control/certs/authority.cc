#include "control/certs/authority.h"

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <map>
#include <random>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "proto/tls/pem.h"

namespace hexad::control {
namespace {

using proto::tls::CertificateFiles;
using proto::tls::Owned;

constexpr int64_t kBackdateSeconds = 3'600;
constexpr size_t kMaxCommonNameBytes = 64;
constexpr int kSerialBits = 127;

struct CertificateRequest {
  std::string common_name;
  std::map<int, std::string> extensions;  // by NID, in the syntax of x509v3_config(5)
  int64_t now_s = 0;
  int64_t lifetime_s = Authority::kCertificateSeconds;
};

bool FillSubject(X509& certificate, EVP_PKEY& key, const CertificateRequest& request) {
  const std::string name = request.common_name.substr(0, kMaxCommonNameBytes);
  const Owned<BIGNUM, BN_free> serial(BN_new());
  return serial != nullptr &&
         BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(&certificate)) != nullptr &&
         X509_set_version(&certificate, X509_VERSION_3) == 1 &&
         ASN1_TIME_set(X509_getm_notBefore(&certificate), request.now_s - kBackdateSeconds) &&
         ASN1_TIME_set(X509_getm_notAfter(&certificate), request.now_s + request.lifetime_s) &&
         X509_NAME_add_entry_by_NID(X509_get_subject_name(&certificate), NID_commonName,
                                    MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.data()),
                                    static_cast<int>(name.size()), -1, 0) == 1 &&
         X509_set_pubkey(&certificate, &key) == 1;
}

bool AddExtensions(X509& certificate, X509& issuer, const CertificateRequest& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(request.extensions, [&](const auto& entry) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, entry.first, entry.second.c_str()));
    return extension != nullptr && X509_add_ext(&certificate, extension.get(), -1) == 1;
  });
}

// With a new key. Without an authority, the certificate signs itself.
absl::StatusOr<CertificateFiles> Sign(const CertificateRequest& request,
                                      const Authority* authority) {
  const proto::tls::PrivateKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const proto::tls::X509Certificate certificate(X509_new());
  std::vector<proto::tls::X509Certificate> issuers;
  proto::tls::PrivateKey issuer_key;
  if (authority != nullptr) {
    issuers = proto::tls::ParseCertificates(authority->certificate());
    issuer_key = proto::tls::ParsePrivateKey(authority->key());
  }
  X509* issuer = authority == nullptr ? certificate.get() : issuers.front().get();
  EVP_PKEY* signer = authority == nullptr ? key.get() : issuer_key.get();
  if (key == nullptr || certificate == nullptr || !FillSubject(*certificate, *key, request) ||
      X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer)) != 1 ||
      !AddExtensions(*certificate, *issuer, request) ||
      X509_sign(certificate.get(), signer, EVP_sha256()) <= 0) {
    const char* reason = ERR_reason_error_string(ERR_get_error());
    ERR_clear_error();
    return absl::InvalidArgumentError(
        absl::StrCat("cannot issue a certificate for '", absl::CHexEscape(request.common_name),
                     "': ", reason == nullptr ? "OpenSSL gives no reason" : reason));
  }
  return CertificateFiles{authority == nullptr ? "" : authority->certificate(),
                          proto::tls::ToPem(*certificate), proto::tls::ToPem(*key)};
}

absl::StatusOr<CertificateFiles> SignLeaf(const Authority& authority, CertificateRequest request,
                                          const std::vector<std::string>& hosts) {
  for (const std::string& host : hosts) {
    // Anything else could add a name, since OpenSSL parses the list.
    const bool is_plain = std::ranges::all_of(host, [](unsigned char c) {
      return absl::ascii_isalnum(c) || absl::StrContains(".-_:", static_cast<char>(c));
    });
    if (host.empty() || !is_plain) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", absl::CHexEscape(host), "' is no host name or IP address"));
    }
    const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> ip(a2i_IPADDRESS(host.c_str()));
    std::string& names = request.extensions[NID_subject_alt_name];
    absl::StrAppend(&names, names.empty() ? "" : ",", ip == nullptr ? "DNS:" : "IP:", host);
  }
  request.extensions[NID_basic_constraints] = "critical,CA:FALSE";
  request.extensions[NID_key_usage] = "critical,digitalSignature";
  request.extensions[NID_authority_key_identifier] = "keyid";
  return Sign(request, &authority);
}

}  // namespace

absl::StatusOr<Authority> Authority::Create(int64_t now_s) {
  // The name differs between clusters, so that tools can tell their authorities apart.
  const CertificateRequest request{
      absl::StrCat("Hexad CA ", absl::Hex(std::random_device()(), absl::kZeroPad8)),
      {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
       {NID_key_usage, "critical,keyCertSign,cRLSign"},
       {NID_subject_key_identifier, "hash"}},
      now_s,
      kAuthoritySeconds};
  ASSIGN_OR_RETURN(auto files, Sign(request, nullptr));
  return Authority(std::move(files.certificate), std::move(files.key));
}

absl::StatusOr<Authority> Authority::Load(std::string certificate, std::string key,
                                          const std::string& directory, int64_t now_s) {
  const auto unusable = [&](const char* why) {
    ERR_clear_error();
    return absl::FailedPreconditionError(absl::StrCat(directory, "/", why));
  };
  const auto certificates = proto::tls::ParseCertificates(certificate);
  if (certificates.empty()) return unusable("ca.crt is not a certificate in PEM form");
  const auto private_key = proto::tls::ParsePrivateKey(key);
  if (private_key == nullptr) return unusable("ca.key is not an unencrypted key in PEM form");
  X509* first = certificates.front().get();
  if (X509_check_private_key(first, private_key.get()) != 1) {
    return unusable("ca.key is not the key of the first certificate in ca.crt");
  }
  if (X509_check_ca(first) == 0) return unusable("ca.crt is not an authority's certificate");
  if (proto::tls::UnixSecondsOf(*X509_get0_notAfter(first)) <= now_s) {
    return unusable("ca.crt has expired; replace the authority (docs/guides/security.md)");
  }
  return Authority(std::move(certificate), std::move(key));
}

absl::StatusOr<CertificateFiles> Authority::Issue(proto::tls::Role role, const std::string& name,
                                                  int64_t now_s) const {
  if (name.empty()) return absl::InvalidArgumentError("a certificate needs a name");
  const std::vector<std::string> servers = proto::tls::ServerNamesOf(role);
  const char* usage = servers.empty() ? "clientAuth" : "clientAuth,serverAuth";
  return SignLeaf(
      *this, {absl::StrCat(NameOf(role), ".", name), {{NID_ext_key_usage, usage}}, now_s}, servers);
}

absl::StatusOr<CertificateFiles> Authority::IssueForServers(const std::vector<std::string>& hosts,
                                                            int64_t now_s) const {
  for (const std::string& host : hosts) {
    if (absl::EndsWithIgnoreCase(host, ".hexad")) {  // its key could then pose as a node
      return absl::InvalidArgumentError(
          absl::StrCat("host names that end in .hexad are reserved: ", absl::CHexEscape(host)));
    }
  }
  return SignLeaf(*this, {"Hexad database servers", {{NID_ext_key_usage, "serverAuth"}}, now_s},
                  hosts);
}

}  // namespace hexad::control
