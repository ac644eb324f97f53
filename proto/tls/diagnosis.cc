#include "proto/tls/diagnosis.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "process/sockets.h"
#include "process/status_macros.h"
#include "proto/tls/pem.h"

namespace hexad::proto::tls {
namespace {

constexpr std::chrono::seconds kStepTimeout{1};
constexpr absl::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::array<unsigned char, 3> kHttp2Protocol = {2, 'h', '2'};

absl::Status NoResponse() {
  return absl::UnavailableError("it accepts connections, but is silent");
}

// As a server of the other kind does, or a proxy whose target is down.
absl::Status ClosedEarly() { return absl::AbortedError("it closes each connection"); }

absl::StatusOr<process::UniqueFd> ConnectSocket(const std::string& address) {
  const size_t colon = address.rfind(':');
  const std::string written = address.substr(0, colon);
  const std::string host(absl::StripSuffix(absl::StripPrefix(written, "["), "]"));
  const auto resolved = process::ResolveTcp(host, address.substr(colon + 1));
  if (!resolved.ok()) {
    return absl::UnavailableError(
        absl::StrCat("the name ", host, " does not resolve: ", resolved.status().message()));
  }
  for (const process::SocketAddress& one : *resolved) {
    if (process::UniqueFd fd = process::ConnectTcp(one, {kStepTimeout}); fd.is_open()) return fd;
  }
  return absl::UnavailableError(absl::StrCat("cannot connect: ", std::strerror(errno)));
}

// A plaintext gRPC server sends its HTTP/2 settings.
absl::Status DiagnosePlaintext(int fd) {
  constexpr char kSettingsFrame = 4;
  std::array<char, 4> header{};
  if (send(fd, kHttp2Preface.data(), kHttp2Preface.size(), MSG_NOSIGNAL) < 0) return NoResponse();
  const ssize_t length = recv(fd, header.data(), header.size(), MSG_WAITALL);
  if (length < 0 && errno != ECONNRESET) return NoResponse();
  if (length > 0 && header[0] == 0 && header[3] == kSettingsFrame) return absl::OkStatus();
  return ClosedEarly();
}

// OpenSSL's socket BIO would raise SIGPIPE, so the handshake runs in memory and this moves its bytes.
class Handshake {
 public:
  Handshake(int fd, SSL& ssl) : fd_(fd), ssl_(ssl) {
    SSL_set_bio(&ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  }

  // Repeats an OpenSSL call while it wants input. False if it failed.
  template <class Call>
  bool Complete(const Call& call) {
    for (;;) {
      const int result = call();
      if (result <= 0 && SSL_get_error(&ssl_, result) != SSL_ERROR_WANT_READ) return false;
      std::array<char, 4096> bytes{};
      for (int n = 0; (n = BIO_read(SSL_get_wbio(&ssl_), bytes.data(), bytes.size())) > 0;) {
        if (send(fd_, bytes.data(), static_cast<size_t>(n), MSG_NOSIGNAL) != n) return false;
      }
      if (result > 0) return true;
      const ssize_t received = recv(fd_, bytes.data(), bytes.size(), 0);
      timed_out_ = received < 0 && errno != ECONNRESET;
      if (received <= 0) return false;
      BIO_write(SSL_get_rbio(&ssl_), bytes.data(), static_cast<int>(received));
    }
  }
  bool timed_out() const { return timed_out_; }

 private:
  const int fd_;
  SSL& ssl_;
  bool timed_out_ = false;
};

// Nothing is verified during the handshake, so that the peer's certificate can be described.
Owned<SSL, SSL_free> NewClient(const CertificateFiles& files, const std::string& server_name) {
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
  const auto own = ParseCertificates(files.certificate);
  bool ready = context != nullptr && !own.empty() &&
               SSL_CTX_use_certificate(context.get(), own.front().get()) == 1 &&
               SSL_CTX_use_PrivateKey(context.get(), ParsePrivateKey(files.key).get()) == 1;
  for (size_t i = 1; i < own.size(); ++i) {
    ready = ready && SSL_CTX_add1_chain_cert(context.get(), own[i].get()) == 1;
  }
  for (const auto& ca : ParseCertificates(files.ca)) {
    ready = ready && X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), ca.get()) == 1;
  }
  Owned<SSL, SSL_free> ssl(ready ? SSL_new(context.get()) : nullptr);
  ready = ssl != nullptr && SSL_set1_host(ssl.get(), server_name.c_str()) == 1 &&
          SSL_set_alpn_protos(ssl.get(), kHttp2Protocol.data(), kHttp2Protocol.size()) == 0;
  return ready ? std::move(ssl) : nullptr;
}

absl::Status CheckServerCertificate(const SSL& ssl, const Credentials& credentials,
                                    const std::string& server_name) {
  const X509* peer = SSL_get0_peer_certificate(&ssl);
  const auto result = SSL_get_verify_result(&ssl);
  if (peer == nullptr) return absl::FailedPreconditionError("it has no certificate");
  if (result == X509_V_OK) return absl::OkStatus();
  std::string why = absl::StrCat("was not signed by ", credentials.directory(),
                                 "/ca.crt; does it belong to another cluster?");
  if (result == X509_V_ERR_CERT_HAS_EXPIRED) {
    why = absl::StrCat("expired on ", FormatUnixSeconds(UnixSecondsOf(*X509_get0_notAfter(peer))),
                       "; renew it (docs/guides/security.md)");
  } else if (result == X509_V_ERR_CERT_NOT_YET_VALID) {
    why = "is not valid yet; check the clocks";
  } else if (result == X509_V_ERR_HOSTNAME_MISMATCH) {
    why = absl::StrCat("does not have the name ", server_name,
                       "; does the address lead to another server?");
  }
  return absl::FailedPreconditionError(
      absl::StrCat("its certificate '", absl::CHexEscape(CommonNameOf(*peer)), "' ", why));
}

absl::Status DiagnoseTls(int fd, const Credentials& credentials, const std::string& server_name) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const CertificateFiles files = credentials.files();
  const auto own = CheckCertificate(files, credentials.directory(), std::time(nullptr));
  if (!own.ok()) return own.status();
  const auto ssl = NewClient(files, server_name);
  if (ssl == nullptr) return absl::UnavailableError("cannot create a TLS client");
  Handshake handshake(fd, *ssl);
  if (!handshake.Complete([&] { return SSL_connect(ssl.get()); })) {
    return handshake.timed_out() ? NoResponse() : ClosedEarly();
  }
  absl::Status trusted = CheckServerCertificate(*ssl, credentials, server_name);
  if (!trusted.ok()) return trusted;
  // In TLS 1.3 the server checks our certificate last. If it accepts, it sends its HTTP/2 settings.
  char byte = 0;
  if (handshake.Complete([&] { return SSL_read(ssl.get(), &byte, 1); })) return absl::OkStatus();
  if (handshake.timed_out()) return NoResponse();
  return absl::FailedPreconditionError(
      absl::StrCat("it rejects ", credentials.directory(),
                   "/tls.crt; its ca.crt lacks our authority, or its clock is wrong"));
}

// OK if the server presents a certificate.
absl::Status OfferTls(int fd) {
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
  const Owned<SSL, SSL_free> ssl(context == nullptr ? nullptr : SSL_new(context.get()));
  if (ssl != nullptr) Handshake(fd, *ssl).Complete([&] { return SSL_connect(ssl.get()); });
  ERR_clear_error();
  return ssl != nullptr && SSL_get0_peer_certificate(ssl.get()) != nullptr ? absl::OkStatus()
                                                                           : ClosedEarly();
}

template <class Probe>
absl::Status WithConnection(const std::string& address, const Probe& probe) {
  ASSIGN_OR_RETURN(const process::UniqueFd fd, ConnectSocket(address));
  return probe(fd.get());
}

}  // namespace

absl::Status DiagnoseConnection(const std::string& address, const Credentials* credentials,
                                const std::string& server_name) {
  absl::Status status = WithConnection(address, [&](int fd) {
    return credentials == nullptr ? DiagnosePlaintext(fd)
                                  : DiagnoseTls(fd, *credentials, server_name);
  });
  if (absl::IsAborted(status)) {
    status = absl::UnavailableError(status.message());
    if (credentials == nullptr && WithConnection(address, OfferTls).ok()) {
      status = absl::FailedPreconditionError("it requires TLS; give a certificate with --tls DIR");
    } else if (credentials != nullptr && WithConnection(address, DiagnosePlaintext).ok()) {
      status = absl::FailedPreconditionError("it does not use TLS; was it started without --tls?");
    }
  }
  return {status.code(), absl::StrCat(address, ": ", status.message())};
}

}  // namespace hexad::proto::tls
