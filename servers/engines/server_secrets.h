// Reads and validates the directory with a server's certificate and password (Serving::secrets_dir).
// Errors are FAILED_PRECONDITION, and name the file and the cause.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::servers {

// Returns tls.crt and tls.key as one PEM text, if the key matches, and a client that trusts ca.crt
// would accept the certificate now. MySQL also gets the authorities, because it reloads only a
// certificate that it can verify.
absl::StatusOr<std::string> ReadServerCertificate(const std::string& secrets_dir,
                                                  std::string_view engine = {});

// Returns `password` without its line ending. It must be printable ASCII, because clients differ in
// how they encode and normalize other characters.
absl::StatusOr<std::string> ReadServerPassword(const std::string& secrets_dir);

// For a report, which every client of a node can read. A server may log a statement that failed.
std::string WithoutPassword(const std::string& text, const std::string& secrets_dir);

}  // namespace hexad::servers
