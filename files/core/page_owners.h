// Finds the files that some pages of a volume belong to, by scanning the whole tree.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "quorum/base/types.h"

namespace hexad::compute::files {

struct PageOwner {
  std::string path;  // from the root; empty if the file has no name, or that is unreadable
  uint64_t offset = 0;
};

struct PageOwners {
  std::map<PageNo, PageOwner> files;
  // A page of the tree that could not be read. The scan ended there, so it may have missed files.
  std::optional<PageNo> unreadable_node;
};

// Nothing if the volume holds no file system. `read` returns nothing for an unreadable page.
std::optional<PageOwners> FindPageOwners(
    const std::set<PageNo>& pages, absl::FunctionRef<std::optional<std::string>(PageNo)> read);

}  // namespace hexad::compute::files
