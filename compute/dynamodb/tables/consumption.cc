#include "compute/dynamodb/tables/consumption.h"

#include "absl/strings/escaping.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxKeyTextBytes = 100;

// A long one is cut, and a hash keeps it apart from others.
std::string PartitionText(const KeySchema& schema, const Item& item) {
  std::string text;
  for (const KeyAttribute& attribute : schema) {
    if (attribute.is_sort_key) break;
    const Value* value = item.Find(attribute.name);
    if (value == nullptr) return "";
    if (!text.empty()) text += ", ";
    if (value->type == Type::kString) text += value->bytes;
    if (value->type == Type::kNumber) text += FormatNumber(value->bytes);
    if (value->type == Type::kBinary) text += absl::Base64Escape(value->bytes);
  }
  if (text.size() <= kMaxKeyTextBytes) return text;
  size_t end = kMaxKeyTextBytes;
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;
  return Concat(text.substr(0, end), "...", absl::BytesToHexString(KeyHash(text).substr(0, 4)));
}

}  // namespace

Consumption Consumption::Of(const Table& table, const std::string& index, bool is_write,
                            const Item& item) {
  const Index* found = index.empty() ? nullptr : table.FindIndex(index);
  const bool is_global = found != nullptr && found->kind == Index::Kind::kGlobal;
  const Throughput& throughput = is_global ? found->throughput : table.throughput;
  return {.table = table.name,
          .index = index,
          .is_write = is_write,
          .key = PartitionText(is_global ? found->key : table.key, item),
          .provisioned = is_write ? throughput.writes : throughput.reads,
          .is_local = found != nullptr && !is_global,
          .shows_key = !table.hides_hot_keys};
}

}  // namespace hexad::dynamodb
