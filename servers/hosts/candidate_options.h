// The arguments of `hexad serve` on a host.
#pragma once

#include <string>

#include "control/connections.h"
#include "process/cache_settings.h"
#include "process/machine/file_lock.h"
#include "servers/start_check.h"

namespace hexad::servers {

// The mount serves its metrics this far above the candidate's port.
inline constexpr int kMountMetricsOffset = 100;

struct CandidateOptions {
  std::string volume = {};
  std::string topology = {};     // the cluster file
  std::string tls_dir = {};      // for Hexad's own connections; empty: plaintext
  std::string secrets_dir = {};  // Serving::secrets_dir
  std::string advertise = {};    // this host's name or address; IPv6 without brackets
  std::string state_dir = {};    // private to this candidate; it need not survive a reboot
  std::string listen = {};       // HOST:PORT of the mount's gRPC service; empty: any port
  std::string metrics = {};      // HOST:PORT; empty: none
  StartCheck::Function check = {};
  process::CacheSettings cache = {};  // the server's own sizes override these
  int forward_port = 0;               // of a ServicePort; 0: none
  std::string bin_dir = {};
  bool is_clone = false;  // the other options are those of its clone manager
};

// Also makes the paths absolute, because the mount and the server run in other directories.
absl::Status CheckCandidateOptions(CandidateOptions& options);

inline process::FileLock ServeLock(const std::string& state_dir) {
  return process::FileLock(state_dir + "/serve.lock");
}

struct HostProcess {
  control::Connections nodes;
  process::FileLock lock;  // ServeLock
};

// Loads the certificate and the cluster file, and locks the state directory.
absl::StatusOr<HostProcess> StartHostProcess(const CandidateOptions& options);

}  // namespace hexad::servers
