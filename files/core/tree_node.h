// A page of the tree: entries in the order of their keys, as bytes compare.
//
//   magic:u32 level:u8 unused:u8 count:u16 cells:u32 dead:u32, offset:u16 of each entry's cell; free
//   bytes; from `cells` on the cells, as they came: key_size:u8 value_size:u16 key value
//
// `dead` counts bytes of cells that no entry has any more. An insertion moves offsets and adds a
// cell, so that its log is short. On the lowest level (0) an entry's value is the user's; above, it
// is the page of those whose keys are at or behind the entry's, and the first key there is empty.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "quorum/base/bytes.h"

namespace hexad::compute::files {

inline constexpr unsigned kMostLevels = 16;
inline constexpr size_t kMostKeyBytes = 32;
inline constexpr size_t kMostValueBytes = 600;  // so that the smallest page has room for six

class NodeView {
 public:
  // REQUIRES: IsSoundNode(page).
  explicit NodeView(std::string_view page) : page_(page) {}

  unsigned level() const { return static_cast<uint8_t>(page_[4]); }
  size_t count() const { return LoadLe<uint16_t>(page_.data() + 6); }
  std::string_view key(size_t i) const;
  std::string_view value(size_t i) const;
  uint32_t child(size_t i) const { return LoadLe<uint32_t>(value(i).data()); }
  // Of the first entry whose key is not below this one.
  size_t LowerBound(std::string_view key) const;
  // Of the entry whose page has this key. REQUIRES: level() > 0.
  size_t ChildFor(std::string_view key) const;
  // What the entries take.
  size_t used_bytes() const;

 private:
  const char* Cell(size_t i) const;
  std::string_view page_;
};

bool IsSoundNode(std::string_view page);
size_t NodeCapacity(size_t page_size);
size_t EntryBytes(size_t key_size, size_t value_size);

// `page` becomes a node without entries.
void MakeNode(std::string& page, unsigned level);
// False: there is no room for it.
bool InsertEntry(std::string& page, size_t at, std::string_view key, std::string_view value);
void EraseEntries(std::string& page, size_t first, size_t count);
// REQUIRES: it is as long as the old one.
void SetValue(std::string& page, size_t at, std::string_view value);

}  // namespace hexad::compute::files
