// The listening sockets of a server's public ports. They pass between the clone manager and a
// candidate, so that no client is refused while that starts or exits. Not thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/unique_fd.h"
#include "servers/endpoint/sockets.h"

namespace hexad::servers {

class Listeners {
 public:
  // An endpoint::ListenFunction. The result is a duplicate, so closing it refuses no client.
  absl::StatusOr<endpoint::Socket> Open(const std::string& host_port);
  void KeepOnly(const std::set<int>& ports);
  std::vector<int> descriptors() const;
  bool HasWaitingClient() const;

  // One message on a Unix socket of type SOCK_SEQPACKET, with all sockets attached.
  // REQUIRES: `text` has 1 to 255 bytes.
  absl::Status Send(int connection, std::string text) const;
  // Adds the attached sockets, and returns the text.
  absl::StatusOr<std::string> Receive(int connection);

 private:
  std::map<int, process::UniqueFd> sockets_;  // by port
};

}  // namespace hexad::servers
