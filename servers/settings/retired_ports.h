// The register "retired-ports": the public ports of the servers that were dropped last. A leftover
// client must not reach another volume, and a new volume of the same name gets its address back.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "control/server_register.h"

namespace hexad::servers {

struct RetiredPorts {
  static constexpr size_t kMaxVolumes = 200;

  struct Entry {
    std::string volume;
    int port = 0;
    int reader_port = 0;
    int pooled_port = 0;
  };
  std::vector<Entry> entries = {};  // the oldest first; at most one for each volume

  void Add(const std::string& volume, const control::ServerSpec& spec);
  // Does nothing if the spec has another port.
  void GiveBack(const std::string& volume, control::ServerSpec& spec,
                absl::FunctionRef<bool(int port)> is_available) const;
  // 0 for a port that is not listed. The later it was retired, the higher.
  size_t Recency(int port) const;
};

// A damaged register counts as empty.
absl::StatusOr<RetiredPorts> ReadRetiredPorts(const control::Connections& cluster);
absl::Status RetirePorts(const control::Connections& cluster, const std::string& volume,
                         const control::ServerSpec& spec);

}  // namespace hexad::servers
