#include "proto/tls/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <ctime>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::proto::tls {
namespace {

using Bio = Owned<BIO, BIO_free>;

Bio ReaderOf(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

int NoPassphrase(char*, int, int, void*) { return -1; }

template <class Write>
std::string WrittenBy(const Write& write) {
  const Bio out(BIO_new(BIO_s_mem()));
  const bool written = out != nullptr && write(out.get()) == 1;
  INVARIANT(written);  // only memory can be lacking
  char* data = nullptr;
  const auto length = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<size_t>(length)};
}

}  // namespace

std::vector<X509Certificate> ParseCertificates(const std::string& pem) {
  const Bio in = ReaderOf(pem);
  std::vector<X509Certificate> certificates;
  while (X509Certificate next{PEM_read_bio_X509(in.get(), nullptr, NoPassphrase, nullptr)}) {
    certificates.push_back(std::move(next));
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) certificates.clear();
  ERR_clear_error();  // or gRPC would take it for an error of this thread's next connection
  return certificates;
}

PrivateKey ParsePrivateKey(const std::string& pem) {
  PrivateKey key(PEM_read_bio_PrivateKey(ReaderOf(pem).get(), nullptr, NoPassphrase, nullptr));
  ERR_clear_error();
  return key;
}

std::string ToPem(const X509& certificate) {
  return WrittenBy([&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

std::string ToPem(const EVP_PKEY& key) {
  return WrittenBy([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, &key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

std::string CommonNameOf(const X509& certificate) {
  const X509_NAME* subject = X509_get_subject_name(&certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) return "";
  unsigned char* text = nullptr;
  const int length =
      ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  if (length < 0) return "";
  std::string name(text, text + length);
  OPENSSL_free(text);
  return name;
}

int64_t UnixSecondsOf(const ASN1_TIME& time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(&time, &parts) == 1 ? timegm(&parts) : 0;
}

}  // namespace hexad::proto::tls
