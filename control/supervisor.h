// What only the supervisor of a cluster's processes can know. The launcher implements it for a local
// cluster. Without a supervisor every address is tried, and a process is up if it responds.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "control/processes.h"

namespace hexad::control {

class Supervisor {
 public:
  virtual ~Supervisor() = default;

  // The address of a process that is down may belong to another cluster, such as the original of
  // a copied directory.
  virtual ProcessState StateOf(const std::string& process) const = 0;
  // An opaque number that changes when the process restarts.
  virtual uint64_t InstanceOf(const std::string& process) const = 0;
  // The node still runs, but its data directory was deleted.
  virtual bool HasDeletedStore(const std::string& node) const = 0;
  // Fails during an unfinished recovery, when no volume may be opened.
  virtual absl::Status CheckNotRecovering() const = 0;
};

}  // namespace hexad::control
