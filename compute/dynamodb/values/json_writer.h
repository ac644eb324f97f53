// Writes one JSON object.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace hexad::dynamodb {

// Inside an array, names are ignored. Text must be UTF-8.
class JsonWriter {
 public:
  JsonWriter& Object(std::string_view name = {}) { return Open(name, "{", '}'); }
  JsonWriter& Array(std::string_view name) { return Open(name, "[", ']'); }
  JsonWriter& End();

  JsonWriter& Text(std::string_view name, std::string_view text);
  JsonWriter& Number(std::string_view name, uint64_t value) {
    return Raw(name, std::to_string(value));
  }
  JsonWriter& Bool(std::string_view name, bool value) {
    return Raw(name, value ? "true" : "false");
  }
  // In seconds.
  JsonWriter& Time(std::string_view name, uint64_t unix_ms);
  JsonWriter& Raw(std::string_view name, std::string_view json);
  // Adds the members of another writer's result.
  JsonWriter& Merge(std::string_view object);

  size_t size() const { return text_.size(); }
  // Large numbers make JSON up to 45 times an item's size, so responses also need a bound of their own.
  bool IsFull() const { return text_.size() > size_t{32} << 20; }
  // Ends whatever is open.
  std::string Finish();

 private:
  JsonWriter& Open(std::string_view name, std::string_view opener, char closer);
  void Separate();
  void AppendQuoted(std::string_view text);

  std::string text_ = "{";
  std::string closers_ = "}";
};

}  // namespace hexad::dynamodb
