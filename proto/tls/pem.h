// OpenSSL objects with owners, and their PEM text.
#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace hexad::proto::tls {

template <auto Free>
struct FreeWith {
  void operator()(auto* object) const { Free(object); }
};
template <class Object, auto Free>
using Owned = std::unique_ptr<Object, FreeWith<Free>>;

using X509Certificate = Owned<X509, X509_free>;
using PrivateKey = Owned<EVP_PKEY, EVP_PKEY_free>;

// Empty if there is none, or if one is damaged or cut short.
std::vector<X509Certificate> ParseCertificates(const std::string& pem);
// Null if there is none. It never prompts, so also for an encrypted key.
PrivateKey ParsePrivateKey(const std::string& pem);

std::string ToPem(const X509& certificate);
std::string ToPem(const EVP_PKEY& key);

std::string CommonNameOf(const X509& certificate);  // empty unless there is exactly one
int64_t UnixSecondsOf(const ASN1_TIME& time);

}  // namespace hexad::proto::tls
