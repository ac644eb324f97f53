// A call that reached the server, whatever its method: gRPC's context and its stream of messages. A
// unary call is a stream of one message each way.
#pragma once

#include <grpcpp/generic/async_generic_service.h>

#include "proto/tls/roles.h"

namespace hexad::storage_node {

struct IncomingCall {
  grpc::GenericServerContext context;
  grpc::GenericServerAsyncReaderWriter io{&context};
  proto::tls::Role role = proto::tls::Role::kAdmin;  // which everybody has without TLS
};

}  // namespace hexad::storage_node
