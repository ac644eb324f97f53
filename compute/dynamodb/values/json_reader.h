// A view of parsed JSON. It keeps simdjson, which is slow to compile, in one file.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace hexad::dynamodb {

// Null and a missing member are both absent. An accessor of another kind returns an empty result.
class Json {
 public:
  enum class Kind : uint8_t { kAbsent, kBoolean, kNumber, kString, kArray, kObject };

  // All views are valid until `use` returns.
  static absl::Status Parse(std::string_view text, absl::FunctionRef<absl::Status(Json)> use);

  Kind kind() const { return kind_; }
  explicit operator bool() const { return kind_ != Kind::kAbsent; }
  bool boolean(bool fallback = false) const;
  // Rounds, and saturates.
  int64_t millionths() const;
  // Truncates a fraction, and saturates.
  int64_t integer(int64_t fallback = 0) const;
  std::string_view text(std::string_view fallback = {}) const;
  std::string string() const { return std::string(text()); }
  // The first member of that name.
  Json operator[](std::string_view name) const;
  // Of an array or object.
  size_t size() const;
  std::vector<Json> elements() const;
  std::vector<std::pair<std::string_view, Json>> members() const;

 private:
  friend struct JsonElement;

  Kind kind_ = Kind::kAbsent;
  std::array<uint64_t, 2> element_ = {};
};

// Equal for documents that differ only in spacing, escapes and the order of members.
void AppendCanonicalForm(Json json, std::string& form);

}  // namespace hexad::dynamodb
