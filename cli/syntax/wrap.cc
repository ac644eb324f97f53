#include "cli/syntax/wrap.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace hexad::cli {
namespace {

// Without the escape sequences of Paint.
size_t VisibleWidth(const std::string& text) {
  size_t width = 0;
  bool is_escaped = false;
  for (const char c : text) {
    is_escaped = is_escaped || c == '\033';
    if (!is_escaped) ++width;
    is_escaped = is_escaped && c != 'm';
  }
  return width;
}

std::string BreakLine(const std::string& line, size_t columns) {
  const size_t indent = std::min(line.find_first_not_of(' '), line.size());
  std::string done;
  std::string current = line.substr(0, indent);
  for (size_t at = indent; at < line.size();) {
    const size_t start = std::min(line.find_first_not_of(' ', at), line.size());
    const size_t end = std::min(line.find("  ", start), line.size());
    const std::string longer = current + line.substr(at, end - at);
    if (at == indent || current.ends_with(':') || VisibleWidth(longer) <= columns) {
      current = longer;
    } else {
      absl::StrAppend(&done, current, "\n");
      current = std::string(indent + 2, ' ') + line.substr(start, end - start);
    }
    at = end;
  }
  return done + current;
}

}  // namespace

std::string WrapWords(const std::string& text, size_t indent, size_t columns) {
  std::string wrapped;
  size_t column = indent;
  for (const absl::string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    if (column > indent && column + 1 + word.size() > columns) {
      absl::StrAppend(&wrapped, "\n", std::string(indent, ' '));
      column = indent;
    } else if (column > indent) {
      wrapped += ' ';
      ++column;
    }
    absl::StrAppend(&wrapped, word);
    column += word.size();
  }
  return wrapped;
}

std::string BreakBetweenFields(const std::string& text, size_t columns) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) line = BreakLine(line, columns);
  return absl::StrJoin(lines, "\n");
}

}  // namespace hexad::cli
