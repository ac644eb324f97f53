// Decides where one host's endpoint sends clients, and whether the host needs a server. No clock or I/O.
//
//   client -> [pool] -> this host's endpoint -> the active host's endpoint -> its server
//
// So the active host sees every client, and can pause without asking the others. A client that reaches
// it too late waits there, and is passed on if another host starts the next server.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/server_register.h"
#include "process/wait.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

struct Upstream {
  std::string host = {};  // a candidate's name; empty: this host's own server
  int port = 0;
  uint32_t epoch = 0;

  bool operator==(const Upstream&) const = default;
};

class HostRouter {
 public:
  struct Input {
    const control::ServerSpec& spec;
    // The other hosts' reports, which may be seconds old. Nothing until the nodes have responded.
    const std::optional<std::vector<ServerReport>>& peers;
    std::optional<Upstream> own = {};  // if this host's server takes clients
    bool has_waiting_client = false;
  };
  struct Decision {
    std::optional<Upstream> upstream = {};
    bool wants_server = false;  // this host has none, and needs one
    bool may_start = false;     // for itself or another host, or because the server never pauses
  };

  // Longer than any report that is still heard.
  static constexpr process::Millis kOwnEpochKeptFor{10'000};
  // A client may give up before the wake that it asked for has begun, and retry.
  static constexpr process::Millis kWakeOutlivesClient{10'000};

  Decision Step(const Input& input, process::Millis now);
  // Then it wants a server until one has served, also without clients.
  void NoteFailedStart() { has_failed_ = true; }
  // Some host has served the current settings. Until then the server is started without a client.
  bool has_served() const { return has_served_; }

 private:
  uint64_t generation_ = 0;
  bool has_served_ = false;
  bool has_failed_ = false;
  uint32_t own_epoch_ = 0;
  process::Millis own_epoch_until_{};
  process::Millis wake_until_{};
};

}  // namespace hexad::servers
