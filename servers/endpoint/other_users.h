// A local cluster's endpoint checks its clients' users, because a server sees only the endpoint's.
#pragma once

#include <fcntl.h>

#include "process/users/own_filter.h"
#include "process/users/refusal_reply.h"
#include "servers/endpoint/forwarder.h"

namespace hexad::endpoint {

// True if the caller must close the client. REQUIRES: epoll does not watch it yet.
inline bool RefuseOtherUser(const Socket& client, const EndpointOptions& options) {
  if (options.admits_all_users) return false;
  const auto user = process::RefusedClient(client.fd());
  if (!user) return false;
  auto protocol = process::ClientProtocol::kOther;
  if (options.is_postgres) protocol = process::ClientProtocol::kPostgres;
  if (options.hands_over) protocol = process::ClientProtocol::kDynamodb;  // only it takes sockets
  process::SendRefusal(process::UniqueFd(fcntl(client.fd(), F_DUPFD_CLOEXEC, 0)), protocol, *user);
  return true;
}

}  // namespace hexad::endpoint
