// Who stands in a folder under which name.
//
// An entry's place is a hash of its name, and a small number that tells names with the same hash
// apart. It never changes while the entry stays, so a listing that goes on after a place meets
// every such entry once.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "files/core/tree.h"
#include "files/core/types.h"

namespace hexad::compute::files {

struct Named {
  uint64_t place = 0;
  Ino ino;
  uint32_t type = 0;  // S_IFMT bits
};

// 0, or the errno for a name that cannot be one.
int CheckName(std::string_view name);

// Belongs to one operation.
class Names {
 public:
  explicit Names(Tree& tree) : tree_(tree) {}

  std::optional<Named> Find(Ino folder, std::string_view name);
  // REQUIRES: the name is not there.
  void Add(Ino folder, std::string_view name, Ino ino, uint32_t type);
  // Another file stands in this place under the same name.
  void Replace(Ino folder, std::string_view name, uint64_t place, Ino ino, uint32_t type);
  void Erase(Ino folder, uint64_t place);
  bool IsEmpty(Ino folder);
  std::vector<Entry> List(Ino folder, uint64_t after, size_t most);

 private:
  // The entry at `place`, or the next one.
  std::optional<Entry> From(Ino folder, uint64_t place);
  Tree& tree_;
};

}  // namespace hexad::compute::files
