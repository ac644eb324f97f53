// A client of PgBouncer's admin console. Calls block for a second at most. Not thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "process/unique_fd.h"
#include "servers/pool/console_response.h"

namespace hexad::servers {

class PoolConsole {
 public:
  // Returns a listening socket for PgBouncer. The path may have any length.
  static absl::StatusOr<process::UniqueFd> Listen(const std::string& directory);

  explicit PoolConsole(std::string directory);

  // Connects if needed, and disconnects after an error.
  absl::StatusOr<ConsoleRows> Run(const std::string& command);
  void Disconnect() { socket_.Reset(); }

 private:
  absl::Status Connect();
  absl::StatusOr<ConsoleRows> Exchange(std::string_view type, const std::string& body) const;

  const std::string directory_;
  process::UniqueFd socket_;
};

}  // namespace hexad::servers
