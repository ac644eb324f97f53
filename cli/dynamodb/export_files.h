// Finds the data files of an export in DynamoDB JSON, from AWS or from Hexad.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::cli {

inline constexpr size_t kMaxExportFiles = 100'000;
inline constexpr char kStartedFile[] = "_started";
inline constexpr char kFileManifest[] = "manifest-files.json";
inline constexpr char kSummaryManifest[] = "manifest-summary.json";
// Only Hexad writes it. It has what DescribeTable returns, and the items are in the order of that table's tree.
inline constexpr char kDefinitionFile[] = "table.json";

struct ExportFile {
  std::string path;
  std::optional<uint64_t> items = {};  // by the manifest
  uint64_t bytes = 0;
};

struct Export {
  std::vector<ExportFile> files;
  uint64_t bytes = 0;
  std::string fingerprint;      // of their names, sizes and times
  std::string definition_file;  // empty: it has none
};

// `path` is one file, or a directory with one manifest-files.json below it. Without that manifest,
// all its files named *.json, *.jsonl or *.gz count.
absl::StatusOr<Export> FindExport(const std::string& path);

}  // namespace hexad::cli
