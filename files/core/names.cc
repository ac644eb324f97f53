#include "files/core/names.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "files/core/key.h"
#include "quorum/base/bytes.h"
#include "quorum/base/checksum.h"

namespace hexad::compute::files {
namespace {

constexpr size_t kMostNameBytes = 255;
constexpr unsigned kNumberBits = 16;  // that tell equal hashes apart, from 1
constexpr unsigned kTypeShift = 12;

// A listing's place must fit into 63 bits, as offsets of files do. Never 0.
uint64_t FirstPlace(std::string_view name) {
  const uint64_t hash = Checksum(name) >> (kNumberBits + 1);
  return std::max<uint64_t>(hash, 1) << kNumberBits | 1;
}

bool IsSameHash(uint64_t a, uint64_t b) { return a >> kNumberBits == b >> kNumberBits; }

}  // namespace

int CheckName(std::string_view name) {
  if (name.size() > kMostNameBytes) return ENAMETOOLONG;
  const bool is_name = !name.empty() && name != "." && name != ".." &&
                       name.find_first_of(std::string_view("/\0", 2)) == std::string_view::npos;
  return is_name ? 0 : EINVAL;
}

std::optional<Entry> Names::From(Ino folder, uint64_t place) {
  const Key prefix(folder, KeyKind::kName);
  const auto item = tree_.FindFrom(Key(prefix).Add(place).view());
  if (!item.has_value()) return std::nullopt;
  const auto found = NumberBehind<uint64_t>(prefix, item->key);
  if (!found.has_value()) return std::nullopt;
  ByteReader reader(item->value);
  Entry entry;
  entry.ino = Ino(reader.Int<uint64_t>());
  entry.type = uint32_t{reader.Int<uint8_t>()} << kTypeShift;
  entry.name = reader.Bytes(reader.remaining());
  entry.place = *found;
  if (reader.ok() && CheckName(entry.name) == 0) return entry;
  tree_.transaction().FailDamaged(tree_.transaction().superblock.root,
                                  "leads to a name that cannot be");
  return std::nullopt;
}

std::optional<Named> Names::Find(Ino folder, std::string_view name) {
  const uint64_t first = FirstPlace(name);
  for (auto entry = From(folder, first); entry.has_value() && IsSameHash(entry->place, first);
       entry = From(folder, entry->place + 1)) {
    if (entry->name == name) return Named{entry->place, entry->ino, entry->type};
  }
  return std::nullopt;
}

void Names::Add(Ino folder, std::string_view name, Ino ino, uint32_t type) {
  uint64_t place = FirstPlace(name);
  for (auto entry = From(folder, place); entry.has_value() && entry->place == place;
       entry = From(folder, place)) {
    ++place;
    if (!IsSameHash(place, entry->place)) return tree_.transaction().Fail(ENOSPC);
  }
  Replace(folder, name, place, ino, type);
}

void Names::Replace(Ino folder, std::string_view name, uint64_t place, Ino ino, uint32_t type) {
  std::string value;
  AppendLe(value, ino.value());
  AppendLe(value, static_cast<uint8_t>(type >> kTypeShift));
  value += name;
  tree_.Put(Key(folder, KeyKind::kName).Add(place).view(), value);
}

void Names::Erase(Ino folder, uint64_t place) {
  tree_.Erase(Key(folder, KeyKind::kName).Add(place).view());
}

bool Names::IsEmpty(Ino folder) { return !From(folder, 0).has_value(); }

std::vector<Entry> Names::List(Ino folder, uint64_t after, size_t most) {
  std::vector<Entry> entries;
  while (entries.size() < most && after < UINT64_MAX) {
    auto entry = From(folder, after + 1);
    if (!entry.has_value()) break;
    after = entry->place;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace hexad::compute::files
