// Writes an export as AWS does: files of DynamoDB JSON with gzip, and then the manifests that list them.
//
// The file _started comes first and the manifests last, so an import refuses whatever a crash leaves.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <future>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::cli {

// Not thread-safe. It encodes and compresses on threads of its own.
class ExportWriter {
 public:
  explicit ExportWriter(std::filesystem::path directory) : directory_(std::move(directory)) {}
  // Deletes what it wrote, unless Finish has succeeded.
  ~ExportWriter();
  ExportWriter(const ExportWriter&) = delete;
  ExportWriter& operator=(const ExportWriter&) = delete;

  // The directory must be empty, or is created.
  absl::Status Begin();
  // As the table's tree stores it.
  absl::Status Add(std::string item);
  // `summary` is the part of manifest-summary.json that describes the source.
  absl::Status Finish(const std::string& definition, nlohmann::ordered_json summary);

  uint64_t items() const { return items_; }
  uint64_t file_bytes() const { return file_bytes_; }

 private:
  struct WrittenFile {
    std::string manifest_line;
    uint64_t bytes = 0;
  };

  static absl::StatusOr<WrittenFile> WriteDataFile(const std::filesystem::path& path,
                                                   const std::vector<std::string>& items);
  absl::Status StartFile();
  absl::Status AwaitFiles(size_t left);

  const std::filesystem::path directory_;
  std::vector<std::filesystem::path> to_delete_;
  std::vector<std::string> batch_;  // the next file's items
  size_t batch_bytes_ = 0;
  std::deque<std::future<absl::StatusOr<WrittenFile>>> under_way_;
  std::string manifest_;
  uint64_t files_ = 0;
  uint64_t items_ = 0;
  uint64_t file_bytes_ = 0;
};

}  // namespace hexad::cli
