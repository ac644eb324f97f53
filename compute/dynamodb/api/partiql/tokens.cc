#include "compute/dynamodb/api/partiql/tokens.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {
namespace {

constexpr std::string_view kDigits = "0123456789";

bool IsNameByte(char byte) {
  return absl::ascii_isalnum(static_cast<uint8_t>(byte)) || byte == '_' || byte == '$';
}
std::string_view From(std::string_view text, size_t at) {
  return text.substr(std::min(at, text.size()));
}
bool BeginsWithOneOf(std::string_view text, std::string_view bytes) {
  return !text.empty() && bytes.find(text[0]) != std::string_view::npos;
}
bool BeginsWithNumber(std::string_view text) {
  return BeginsWithOneOf(From(text, text.starts_with('.') ? 1 : 0), kDigits);
}

std::string_view SkipBlanks(std::string_view text) {
  for (;;) {
    text = From(text, text.find_first_not_of(" \t\r\n"));
    if (text.starts_with("--")) {
      text = From(text, text.find('\n'));
    } else if (text.starts_with("/*") && text.find("*/", 2) != std::string_view::npos) {
      text = From(text, text.find("*/", 2) + 2);
    } else {
      return text;
    }
  }
}

// A doubled quote stands for itself. An unclosed one is a token alone.
size_t QuotedLength(std::string_view text) {
  size_t at = text.find(text[0], 1);
  while (at != std::string_view::npos && From(text, at + 1).starts_with(text[0]))
    at = text.find(text[0], at + 2);
  return at == std::string_view::npos ? 1 : at + 1;
}

size_t NumberLength(std::string_view text) {
  const size_t end = text.find_first_not_of("0123456789.");
  if (!BeginsWithOneOf(From(text, end), "eE")) return end;
  return text.find_first_not_of(kDigits,
                                end + (BeginsWithOneOf(From(text, end + 1), "+-") ? 2 : 1));
}

size_t FirstTokenLength(std::string_view text) {
  if (text.empty()) return 0;
  if (BeginsWithOneOf(text, "'\"")) return QuotedLength(text);
  if (BeginsWithNumber(text)) return NumberLength(text);
  for (const std::string_view pair : {"<>", "!=", "<=", ">=", "<<", ">>"}) {
    if (text.starts_with(pair)) return 2;
  }
  size_t length = 1;
  while (length < text.size() &&
         (IsNameByte(text[0]) ? IsNameByte(text[length]) : (text[length] & 0xC0) == 0x80))
    ++length;
  return length;
}

}  // namespace

bool Tokens::is_number() const { return BeginsWithNumber(current_); }
bool Tokens::is_word() const {
  return !current_.empty() && IsNameByte(current_[0]) && !is_number();
}

std::string_view Tokens::Next() {
  rest_ = SkipBlanks(rest_);
  const std::string_view taken = std::exchange(current_, rest_.substr(0, FirstTokenLength(rest_)));
  rest_ = SkipBlanks(rest_.substr(current_.size()));
  return taken;
}

bool Tokens::Take(std::string_view upper_case) {
  const auto upper = [](char byte) { return absl::ascii_toupper(static_cast<uint8_t>(byte)); };
  return std::ranges::equal(current_, upper_case, {}, upper) && !Next().empty();
}

absl::Status Tokens::Need(std::string_view upper_case) {
  return Take(upper_case) ? absl::OkStatus() : Expected(upper_case);
}

absl::StatusOr<std::string> Tokens::Name() {
  if (is_word()) return std::string(Next());
  if (current_.starts_with('"') && current_.size() != 2) return Unquote();
  return Expected("a name");
}

absl::StatusOr<std::string> Tokens::Unquote() {
  const std::string_view quoted = Next();
  if (quoted.size() == 1) return Invalid("Syntax error: a quote is not closed");
  std::string text;
  for (size_t i = 1; i + 1 < quoted.size(); i += quoted[i] == quoted[0] ? 2 : 1) text += quoted[i];
  return text;
}

absl::Status Tokens::Expected(std::string_view what) const {
  return Invalid("Syntax error: expected ", what, ", found ",
                 current_.empty() ? "the end" : Quote(current_));
}

}  // namespace hexad::dynamodb
