// The reader for line-based files that people edit: passwords, computes and scenarios.
//
// It accepts a UTF-8 byte order mark and LF, CRLF or CR line endings. It skips blank lines and
// lines whose first non-blank character is '#'.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::process {

inline constexpr size_t kMaxLineFileBytes = size_t{4} << 20;

struct Line {
  size_t number = 0;  // from 1, counting skipped lines
  std::string text;   // as typed, without the line ending

  // Splits at whitespace. A word that starts with '#' begins a comment. A line of a LineFile has at
  // least one word.
  std::vector<std::string> Words() const;
};

struct LineFile {
  std::string name;
  std::vector<Line> lines;

  // "FILE:LINE: message", as text and as INVALID_ARGUMENT.
  std::string MessageAt(const Line& line, const std::string& message) const;
  absl::Status ErrorAt(const Line& line, const std::string& message) const;
};

// INVALID_ARGUMENT if the text is larger than kMaxLineFileBytes, UTF-16, UTF-32 or binary.
absl::StatusOr<LineFile> ParseLineFile(std::string_view text, const std::string& name);

// The same for a file or pipe. Stops reading at the size limit.
absl::StatusOr<LineFile> ReadLineFile(const std::string& path);

// Quotes input for a message. Shortens it, and escapes all but printable ASCII so that look-alikes
// such as a no-break space become visible.
std::string QuoteInput(std::string_view input);

}  // namespace hexad::process
