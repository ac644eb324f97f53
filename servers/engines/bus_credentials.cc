#include "servers/engines/bus_credentials.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "absl/strings/str_cat.h"
#include "proto/tls/pem.h"
#include "servers/engines/password_hash.h"

namespace hexad::servers {
namespace {

using MemoryFile = proto::tls::Owned<BIO, BIO_free_all>;

std::string ContentsOf(const MemoryFile& file) {
  char* bytes = nullptr;
  const auto size = BIO_get_mem_data(file.get(), &bytes);
  return {bytes, static_cast<size_t>(size)};
}

// Ed25519's signatures are deterministic. The certificate changes with the password, and never expires.
bool SignBusCertificate(X509& certificate, EVP_PKEY& key) {
  constexpr unsigned char kName[] = "Hexad shards";
  X509_NAME* name = X509_get_subject_name(&certificate);
  return ASN1_INTEGER_set(X509_get_serialNumber(&certificate), 1) == 1 &&
         ASN1_TIME_set_string_X509(X509_getm_notBefore(&certificate), "20000101000000Z") == 1 &&
         ASN1_TIME_set_string_X509(X509_getm_notAfter(&certificate), "99991231235959Z") == 1 &&
         X509_NAME_add_entry_by_NID(name, NID_commonName, MBSTRING_ASC, kName, -1, -1, 0) == 1 &&
         X509_set_issuer_name(&certificate, name) == 1 &&
         X509_set_pubkey(&certificate, &key) == 1 && X509_sign(&certificate, &key, nullptr) > 0;
}

}  // namespace

absl::StatusOr<BusCredentials> DeriveBusCredentials(const std::string& password, uint64_t group_id,
                                                    const std::string& authorities) {
  const std::string seed = Sha256Of(absl::StrCat("bus ", group_id, " ", password));
  const proto::tls::PrivateKey key(EVP_PKEY_new_raw_private_key(
      EVP_PKEY_ED25519, nullptr, reinterpret_cast<const unsigned char*>(seed.data()), seed.size()));
  const proto::tls::X509Certificate certificate(X509_new());
  const MemoryFile identity(BIO_new(BIO_s_mem()));
  const MemoryFile trust(BIO_new(BIO_s_mem()));
  bool is_done =
      key && certificate && identity && trust && SignBusCertificate(*certificate, *key) &&
      PEM_write_bio_X509(identity.get(), certificate.get()) == 1 &&
      PEM_write_bio_PrivateKey(identity.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) ==
          1 &&
      PEM_write_bio_X509(trust.get(), certificate.get()) == 1;
  for (const proto::tls::X509Certificate& authority : proto::tls::ParseCertificates(authorities)) {
    is_done = is_done &&
              X509_add1_trust_object(authority.get(), OBJ_nid2obj(NID_server_auth)) == 1 &&
              X509_add1_reject_object(authority.get(), OBJ_nid2obj(NID_client_auth)) == 1 &&
              PEM_write_bio_X509_AUX(trust.get(), authority.get()) == 1;
  }
  if (!is_done)
    return absl::InternalError("OpenSSL cannot create the certificate of the cluster bus");
  return BusCredentials{ContentsOf(identity), ContentsOf(trust)};
}

}  // namespace hexad::servers
