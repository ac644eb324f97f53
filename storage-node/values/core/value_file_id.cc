#include "storage-node/values/core/value_file_id.h"

#include <charconv>

#include "absl/strings/str_cat.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kIdDigits = 16;

// Zero if there is no number. The callers compare the result's text with the original.
uint64_t HexAt(std::string_view text, size_t at) {
  uint64_t number = 0;
  if (at < text.size()) std::from_chars(text.data() + at, text.data() + text.size(), number, 16);
  return number;
}

ValueFileId IdAt(std::string_view text, size_t first, size_t separator_bytes) {
  const size_t step = kIdDigits + separator_bytes;
  return {{PgId(HexAt(text, first)), TimelineId(HexAt(text, first + step))},
          HexAt(text, first + 2 * step)};
}

}  // namespace

std::string ValueFileName(const ValueFileId& file) {
  return absl::StrCat(absl::Hex(file.owner.first.value(), absl::kZeroPad16), "-",
                      absl::Hex(file.owner.second.value(), absl::kZeroPad16), "-",
                      absl::Hex(file.number, absl::kZeroPad8), ".val");
}

std::optional<ValueFileId> ParseValueFileName(std::string_view name) {
  const ValueFileId file = IdAt(name, /*first=*/0, /*separator_bytes=*/1);
  return ValueFileName(file) == name ? std::optional(file) : std::nullopt;
}

std::string ValueFileKey(const ValueFileId& file) {
  return absl::StrCat(TimelineMetaPrefix(file.owner.first, file.owner.second), "v/",
                      absl::Hex(file.number));
}

std::optional<ValueFileId> ParseValueFileKey(std::string_view key) {
  const ValueFileId file = IdAt(key, /*first=*/3, /*separator_bytes=*/3);
  return ValueFileKey(file) == key ? std::optional(file) : std::nullopt;
}

}  // namespace hexad::storage_node
