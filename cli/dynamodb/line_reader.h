// Reads a file of any size line by line, whether or not gzip has compressed it.
#pragma once

#include <zlib.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace hexad::cli {

class LineReader {
 public:
  static constexpr size_t kMaxLineBytes = size_t{8} << 20;

  explicit LineReader(std::string path);

  // Skips blank lines. Empty at the end. INVALID_ARGUMENT if the contents are at fault.
  absl::StatusOr<std::string> Next();
  // "FILE:LINE" of the last result.
  std::string place() const { return path_ + ":" + std::to_string(line_); }
  uint64_t line() const { return line_; }
  // Of the file as it is stored.
  uint64_t bytes_read() const { return static_cast<uint64_t>(gzoffset(file_.get())); }

 private:
  absl::StatusOr<bool> Fill();

  const std::string path_;
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> file_;
  const int open_error_;
  std::string buffer_;
  size_t used_ = 0;  // of `buffer_`
  uint64_t line_ = 0;
};

}  // namespace hexad::cli
