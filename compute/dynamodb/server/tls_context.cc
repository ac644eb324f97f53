#include "compute/dynamodb/server/tls_context.h"

#include <ctime>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "proto/tls/certificate.h"

namespace hexad::dynamodb {
namespace {

using TlsContext = std::shared_ptr<asio::ssl::context>;

absl::StatusOr<TlsContext> MakeTlsContext(const proto::tls::CertificateFiles& files,
                                          const std::string& directory) {
  ASSIGN_OR_RETURN(const auto checked,
                   proto::tls::CheckCertificate(files, directory, std::time(nullptr)));
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
  asio::error_code error;
  context->set_options(SSL_OP_NO_TLSv1 | SSL_OP_NO_TLSv1_1 | SSL_OP_NO_RENEGOTIATION, error);
  if (!error) context->use_certificate_chain(asio::buffer(checked.files.certificate), error);
  if (!error)
    context->use_private_key(asio::buffer(checked.files.key), asio::ssl::context::pem, error);
  if (error)
    return absl::InvalidArgumentError(
        Concat("cannot use the certificate in ", directory, ": ", error.message()));
  return context;
}

}  // namespace

// A new context would end all TLS sessions, so it keeps one until the files change.
Reloaded<asio::ssl::context>::Loader TlsContextLoader(const std::string& directory) {
  return [directory, known = proto::tls::CertificateFiles(),
          context = TlsContext()]() mutable -> absl::StatusOr<TlsContext> {
    ASSIGN_OR_RETURN(auto files, proto::tls::ReadCertificateFiles(directory));
    if (context != nullptr && files == known) return context;
    ASSIGN_OR_RETURN(context, MakeTlsContext(files, directory));
    known = std::move(files);
    return context;
  };
}

}  // namespace hexad::dynamodb
