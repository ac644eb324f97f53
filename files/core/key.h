// Keys of the tree. Numbers are written with the highest byte first, so that keys stand in their
// order, and everything of one file stands side by side.
//
//   ino kInode                         -> inode
//   ino kExtent body:u32 file_page:u64 -> page:u32 count:u32
//   ino kName place:u64                -> ino:u64 type:u8 name
//   ino kTarget part:u8                -> a part of a symbolic link's target
//   0   kFreePages end:u32             -> count:u32     pages before `end` that nobody uses
//   0   kNameless ino:u64              -> nothing       a file that has no name any more
//   0   kGivenUp ino:u64 body:u32      -> ino:u64 body:u32   extents of nobody, freed bit by bit
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "files/core/types.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {

enum class KeyKind : uint8_t {
  kInode = 0,
  kExtent = 1,
  kName = 2,
  kTarget = 3,
  kFreePages = 4,
  kNameless = 5,
  kGivenUp = 6,
};
inline constexpr Ino kNobody{0};

class Key {
 public:
  Key(Ino ino, KeyKind kind) {
    Add(ino.value());
    Add(static_cast<uint8_t>(kind));
  }

  template <class T>
    requires std::is_unsigned_v<T>
  Key& Add(T number) {
    INVARIANT(size_ + sizeof(T) <= bytes_.size());
    for (size_t i = sizeof(T); i-- > 0;) {
      bytes_[size_++] = static_cast<char>(uint64_t{number} >> (8 * i));
    }
    return *this;
  }
  std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 24> bytes_{};
  size_t size_ = 0;
};

// The number that follows `prefix` in `key`, at its end. Nothing: this is another kind of key.
template <class T>
std::optional<T> NumberBehind(const Key& prefix, std::string_view key) {
  const std::string_view start = prefix.view();
  if (!key.starts_with(start) || key.size() != start.size() + sizeof(T)) return std::nullopt;
  uint64_t number = 0;
  for (const char c : key.substr(start.size())) number = number << 8 | static_cast<uint8_t>(c);
  return static_cast<T>(number);
}

}  // namespace hexad::compute::files
