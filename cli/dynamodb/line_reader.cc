#include "cli/dynamodb/line_reader.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "process/status_macros.h"

namespace hexad::cli {

LineReader::LineReader(std::string path)
    : path_(std::move(path)), file_(gzopen(path_.c_str(), "rbe"), gzclose), open_error_(errno) {}

// False at the end.
absl::StatusOr<bool> LineReader::Fill() {
  constexpr unsigned kChunkBytes = 256U << 10;
  if (file_ == nullptr) return absl::ErrnoToStatus(open_error_, "cannot open it");
  buffer_.erase(0, std::exchange(used_, 0));
  const size_t kept = buffer_.size();
  if (kept > kMaxLineBytes) return absl::InvalidArgumentError("the line has more than 8 MiB");
  buffer_.resize(kept + kChunkBytes);
  const int count = gzread(file_.get(), &buffer_[kept], kChunkBytes);
  buffer_.resize(kept + static_cast<size_t>(std::max(count, 0)));
  int error = Z_OK;
  gzerror(file_.get(), &error);
  if (count > 0 || error == Z_OK) return count > 0;
  if (error == Z_ERRNO) return absl::ErrnoToStatus(errno, "cannot read it");
  return absl::InvalidArgumentError(error == Z_BUF_ERROR ? "the compressed file is truncated"
                                                         : "the compressed data is damaged");
}

absl::StatusOr<std::string> LineReader::Next() {
  for (bool has_more = true; has_more;) {
    ++line_;
    while (has_more && buffer_.find('\n', used_) == std::string::npos) {
      ASSIGN_OR_RETURN(has_more, Fill());
    }
    const size_t end = std::min(buffer_.find('\n', used_), buffer_.size());
    const std::string text = buffer_.substr(used_, end - used_);
    used_ = std::min(end + 1, buffer_.size());
    if (text.find('\0') != std::string::npos)
      return absl::InvalidArgumentError("it is UTF-16 or binary, not UTF-8 or gzip");
    const auto stripped = absl::StripAsciiWhitespace(absl::StripPrefix(text, "\xEF\xBB\xBF"));
    if (!stripped.empty()) return std::string(stripped);
  }
  return "";
}

}  // namespace hexad::cli
