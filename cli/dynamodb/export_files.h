// Finds the data files of an export from AWS, in DynamoDB JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::cli {

struct ExportFile {
  std::string path;
  std::optional<uint64_t> items = {};  // by the manifest
  uint64_t bytes = 0;
};

struct Export {
  std::vector<ExportFile> files;
  uint64_t bytes = 0;
  std::string fingerprint;  // of their names, sizes and times
};

// `path` is one file, or a directory with one manifest-files.json below it. Without that manifest,
// all its files named *.json, *.jsonl or *.gz count.
absl::StatusOr<Export> FindExport(const std::string& path);

}  // namespace hexad::cli
