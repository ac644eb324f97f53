// The items of an export, line by line and file by file. It checks each file's count against the manifest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/dynamodb/export_files.h"
#include "cli/dynamodb/line_reader.h"
#include "cli/dynamodb/line_sorter.h"

namespace hexad::cli {

class ExportLines {
 public:
  explicit ExportLines(const Export& source) : source_(source) {}

  // Nothing at the end. INVALID_ARGUMENT if the contents are at fault.
  absl::StatusOr<std::optional<PlacedLine>> Next();

  // "FILE:LINE" of the last result, or of any line.
  std::string place() const { return reader_ ? reader_->place() : ""; }
  std::string PlaceOf(const PlacedLine& line) const;
  uint64_t count() const { return count_; }
  // Of the files as they are stored.
  uint64_t bytes_read() const { return finished_bytes_ + (reader_ ? reader_->bytes_read() : 0); }

 private:
  const Export& source_;
  size_t file_ = 0;
  std::optional<LineReader> reader_;  // of that file
  uint64_t count_ = 0;
  uint64_t finished_count_ = 0;  // these two: of the files before it
  uint64_t finished_bytes_ = 0;
};

}  // namespace hexad::cli
