#include "process/line_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace hexad::process {
namespace {

constexpr char kBlanks[] = " \t\v\f";
constexpr std::string_view kUtf8ByteOrderMark = "\xef\xbb\xbf";

absl::Status CheckSizeAndEncoding(std::string_view text, const std::string& name) {
  if (text.size() > kMaxLineFileBytes) {
    return absl::InvalidArgumentError(absl::StrCat(name, ": the file exceeds the limit of ",
                                                   kMaxLineFileBytes >> 20,
                                                   " MiB; check that it is the right file"));
  }
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return absl::InvalidArgumentError(name + ": the file is UTF-16 or UTF-32; save it as UTF-8");
  }
  if (text.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(
        name + ": the file has NUL bytes, so it is binary or UTF-16; save it as UTF-8 text");
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<std::string> Line::Words() const {
  std::vector<std::string> words;
  for (const auto word : absl::StrSplit(text, absl::ByAnyChar(kBlanks), absl::SkipEmpty())) {
    if (word.front() == '#') break;
    words.emplace_back(word);
  }
  return words;
}

std::string LineFile::MessageAt(const Line& line, const std::string& message) const {
  return absl::StrCat(name, ":", line.number, ": ", message);
}

absl::Status LineFile::ErrorAt(const Line& line, const std::string& message) const {
  return absl::InvalidArgumentError(MessageAt(line, message));
}

absl::StatusOr<LineFile> ParseLineFile(std::string_view text, const std::string& name) {
  if (absl::Status status = CheckSizeAndEncoding(text, name); !status.ok()) return status;
  LineFile file{name, {}};
  for (size_t number = 1; !text.empty(); ++number) {
    // On every line, because concatenated files have a mark each.
    while (text.starts_with(kUtf8ByteOrderMark)) text.remove_prefix(kUtf8ByteOrderMark.size());
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<size_t>(text.size(), 1));
    const size_t first = line.find_first_not_of(kBlanks);
    if (first == std::string_view::npos || line[first] == '#') continue;
    file.lines.push_back({number, std::string(line)});
  }
  return file;
}

absl::StatusOr<LineFile> ReadLineFile(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string text;
  std::array<char, 4096> buffer;
  while (in && text.size() <= kMaxLineFileBytes) {
    in.read(buffer.data(), buffer.size());
    text.append(buffer.data(), static_cast<size_t>(in.gcount()));
  }
  if (!in.is_open() || in.bad()) return absl::ErrnoToStatus(errno, "cannot read " + path);
  return ParseLineFile(text, path);
}

std::string QuoteInput(std::string_view input) {
  constexpr size_t kMaxBytes = 80;
  return absl::StrCat("\"", absl::CHexEscape(std::string(input.substr(0, kMaxBytes))),
                      input.size() > kMaxBytes ? "...\"" : "\"");
}

}  // namespace hexad::process
