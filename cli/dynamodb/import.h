// hexad dynamodb import: a new table from an export or a server. It stays CREATING until it has every item.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/session.h"

namespace hexad::cli {

struct ImportOptions {
  std::string table;
  std::string path;
  std::vector<std::string> key;  // NAME:TYPE
  std::string definition_file;
  std::string from;        // a server's URL, instead of `path`
  std::string from_table;  // empty: `table`
};

absl::Status RunImport(const Session& session, const std::string& volume,
                       const ImportOptions& options);

}  // namespace hexad::cli
