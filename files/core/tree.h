// The one B+ tree that holds everything but the files' bytes.
//
// A page of the tree that becomes nearly empty joins a neighbour. Pages of the tree come from runs
// of their own, so that the tree never needs itself to find room.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "files/core/transaction.h"

namespace hexad::compute::files {

// Belongs to one operation, as its Transaction does. After an error of the transaction nothing is found.
class Tree {
 public:
  // Valid until the tree is changed.
  struct Item {
    std::string_view key;
    std::string_view value;
  };

  explicit Tree(Transaction& transaction) : transaction_(transaction) {}

  Transaction& transaction() { return transaction_; }
  std::optional<std::string_view> Find(std::string_view key);
  std::optional<Item> FindFrom(std::string_view key);  // the first that is not below it
  std::optional<Item> FindUpTo(std::string_view key);  // the last that is not above it
  // REQUIRES: at most kMostKeyBytes and kMostValueBytes, none of them in a page of the tree.
  void Put(std::string_view key, std::string_view value);
  // REQUIRES: it is there, unless the volume is damaged.
  void Erase(std::string_view key);

  // A tree without entries. REQUIRES: the volume is new.
  void Make();

 private:
  struct Step {
    PageNo page;
    size_t at = 0;  // the entry that the descent goes through
  };
  using Steps = std::vector<Step>;  // from the root to a lowest page

  // To where the key stands, or would stand. Empty: the transaction has failed.
  Steps StepsTo(std::string_view key);
  // To the next lowest page, or to the one before. False: there is none, or the transaction has failed.
  bool MoveOn(Steps& steps, bool forwards);
  // The entry where the steps end, if that is where StepsTo finds its key. Otherwise the transaction fails: who
  // follows the keys of a damaged tree must not walk in a circle.
  std::optional<Item> ItemAt(const Steps& steps);
  // The page that the steps lead to next. nullptr: the transaction has failed.
  const std::string* Next(const Steps& steps);
  void Insert(Steps& steps, std::string_view key, std::string_view value);
  void Split(Steps& steps, std::string_view key, std::string_view value);
  void AddRoot(PageNo left, std::string_view key, PageNo right);
  void Shrink(Steps& steps);
  bool JoinNeighbour(const Steps& steps);
  void EraseChild(const Step& parent);
  void LowerRoot();

  // A page for the tree that is none of `in_use`. Page 0: the transaction has failed.
  PageNo NewNode(const Steps& in_use);
  void FreeNode(PageNo page);

  Transaction& transaction_;
};

}  // namespace hexad::compute::files
