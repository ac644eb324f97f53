// Who may log in to the SQL endpoint, and with what: a file with a line for each user,
//
//   alice:her password
//   bob:SCRAM-SHA-256$4096:salt$stored:server
//
// the second as PostgreSQL keeps it. A password keeps its spaces and any #.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/sql/wire/scram.h"
#include "process/line_file.h"

namespace hexad::compute::sql {

class Passwords {
 public:
  // INVALID_ARGUMENT, with the line.
  static absl::StatusOr<Passwords> Parse(const process::LineFile& file);
  // Also NOT_FOUND (it cannot be read), and FAILED_PRECONDITION: others than its owner can read it.
  static absl::StatusOr<Passwords> Load(const std::string& file);

  // Of a user that there is not: one that no password opens, the same at each call, so that nobody
  // learns by trying whom there is.
  ScramVerifier Of(const std::string& user) const;
  // Likely mistakes in the file. They never quote a password.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::vector<std::string> warnings_;
  std::map<std::string, ScramVerifier> by_user_;
  std::string secret_;  // of those that there are not
};

}  // namespace hexad::compute::sql
