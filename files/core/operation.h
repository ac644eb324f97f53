// What every operation of the file system begins with: its own view of the pages, and the parts that
// work on it.
#pragma once

#include <vector>

#include "files/core/inodes.h"
#include "files/core/names.h"
#include "files/core/transaction.h"
#include "files/core/tree.h"
#include "files/core/types.h"

namespace hexad::compute::files {

struct Operation {
  // `error`: why it must not begin, or 0.
  Operation(PageStore& store, const Superblock& superblock, uint64_t most_pages,
            const KeptTimes& times, int error)
      : transaction(store, superblock, most_pages),
        tree(transaction),
        inodes(tree, times),
        names(tree) {
    transaction.Fail(error);
  }
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

  Transaction transaction;
  Tree tree;
  Inodes inodes;
  Names names;
  std::vector<Ino> nameless;  // lost their last names
};

}  // namespace hexad::compute::files
