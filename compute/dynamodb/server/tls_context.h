// The listener's certificate.
#pragma once

#include <asio/ssl/context.hpp>
#include <string>

#include "compute/dynamodb/http/reloaded.h"

namespace hexad::dynamodb {

// From ca.crt, tls.crt and tls.key.
Reloaded<asio::ssl::context>::Loader TlsContextLoader(const std::string& directory);

}  // namespace hexad::dynamodb
