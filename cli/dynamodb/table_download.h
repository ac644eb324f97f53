// Scans a table of any server with DynamoDB's API into files, from which it is then imported.
//
// A scan's order is the source's own, so the import must sort the items anyway. The files also let a
// repeated command resume: after each, state.json gets the scan's position. A manifest ends them.
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"
#include "compute/dynamodb/wire/api_client.h"

namespace hexad::cli {

class TableDownload {
 public:
  // Each `target` has its own directory in the cluster's.
  TableDownload(const std::string& cluster_directory, const std::string& target);

  std::string name() const { return directory_.filename(); }
  bool is_complete() const;
  // Returns the table's description. It starts again if the files are of another table, or of an earlier one of that name.
  absl::StatusOr<nlohmann::json> Run(const Session& session, const std::string& url,
                                     const std::string& table);
  std::string data_directory() const { return directory_ / "data"; }
  absl::Status Delete() const;

 private:
  bool LoadState(const nlohmann::json& source);
  absl::Status Begin(const Session& session, dynamodb::ApiClient& source, const std::string& url,
                     const std::string& table);
  absl::Status Scan(const Session& session, dynamodb::ApiClient& source, const std::string& table);
  absl::Status Save(const std::string& lines);

  const std::filesystem::path directory_;
  nlohmann::json state_;
};

}  // namespace hexad::cli
