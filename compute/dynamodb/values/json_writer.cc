#include "compute/dynamodb/values/json_writer.h"

#include <utility>

#include "absl/strings/str_format.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

JsonWriter& JsonWriter::Open(std::string_view name, std::string_view opener, char closer) {
  Raw(name, opener);
  closers_ += closer;
  return *this;
}

JsonWriter& JsonWriter::End() {
  INVARIANT(!closers_.empty());
  text_ += closers_.back();
  closers_.pop_back();
  return *this;
}

JsonWriter& JsonWriter::Text(std::string_view name, std::string_view text) {
  Raw(name, "");
  AppendQuoted(text);
  return *this;
}

JsonWriter& JsonWriter::Time(std::string_view name, uint64_t unix_ms) {
  return Raw(name, absl::StrFormat("%d.%03d", unix_ms / 1000, unix_ms % 1000));
}

JsonWriter& JsonWriter::Raw(std::string_view name, std::string_view json) {
  Separate();
  if (closers_.back() == '}') {
    AppendQuoted(name);
    text_ += ':';
  }
  text_ += json;
  return *this;
}

JsonWriter& JsonWriter::Merge(std::string_view object) {
  if (object.size() <= 2) return *this;
  Separate();
  text_ += object.substr(1, object.size() - 2);
  return *this;
}

std::string JsonWriter::Finish() {
  while (!closers_.empty()) End();
  return std::move(text_);
}

void JsonWriter::Separate() {
  INVARIANT(!closers_.empty());
  if (text_.back() != '{' && text_.back() != '[') text_ += ',';
}

void JsonWriter::AppendQuoted(std::string_view text) {
  text_ += '"';
  size_t plain_from = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    if (byte >= ' ' && byte != '"' && byte != '\\') continue;
    text_.append(text, plain_from, i - plain_from).push_back('\\');
    plain_from = byte < ' ' ? i + 1 : i;
    if (byte < ' ') text_ += {'u', '0', '0', "01"[byte / 16], "0123456789abcdef"[byte % 16]};
  }
  text_.append(text, plain_from).push_back('"');
}

}  // namespace hexad::dynamodb
