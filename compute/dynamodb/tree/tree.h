// A B+ tree of byte strings with a fixed root page. It is built to write little log: a split copies
// half a node, and two nodes merge only if the result leaves room for more.
//
// Its pages keep nothing of an erased entry or a replaced value. In particular, a separator is always
// a prefix of the first key after it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "compute/dynamodb/tree/node.h"

namespace hexad::dynamodb {

struct KeyRange {
  std::string from = {};
  std::string to = {};  // exclusive; empty: no end
  bool backward = false;
  bool keys_only = false;
  size_t read_ahead = 4;  // leaves in the first call; it doubles up to kMaxReadAhead

  static constexpr size_t kMaxReadAhead = 128;
  static KeyRange WithPrefix(std::string_view prefix);
  bool Contains(std::string_view key) const { return key >= from && (to.empty() || key < to); }
  // Leaves what follows `key` in the range's direction. REQUIRES: Contains(key), which is not empty.
  void ResumeAfter(const std::string& key);
};

// After an error, the pager's changes must be undone.
class Tree {
 public:
  struct Entry {
    std::string key;
    std::string value;
  };
  // Kept in the root for the tree's user.
  struct Counts {
    uint64_t items = 0;
    uint64_t bytes = 0;
  };
  // Returns whether to continue. It must not change this tree.
  using Visitor =
      absl::FunctionRef<absl::StatusOr<bool>(std::string_view key, std::string_view value)>;

  static absl::StatusOr<PageId> Create(Pager& pager);
  Tree(Pager& pager, PageId root) : pager_(pager), root_(root) {}

  absl::StatusOr<std::optional<std::string>> Get(std::string_view key);
  // Loads the nodes of these keys, with one call for each level.
  absl::Status Prefetch(std::span<const std::string> keys);
  // Returns false if the visitor stopped it.
  absl::StatusOr<bool> Scan(KeyRange range, Visitor visit);
  // From the second entry on, it stops early if the values exceed a megabyte.
  absl::StatusOr<std::vector<Entry>> List(KeyRange range, size_t limit);

  // Both return whether the key existed.
  absl::StatusOr<bool> Put(std::string_view key, std::string_view value);
  absl::StatusOr<bool> Erase(std::string_view key);
  // Frees the first leaf or one large value. Returns true once it has freed the root.
  absl::StatusOr<bool> DropSome();

  absl::StatusOr<Counts> ReadCounts();
  absl::Status ChangeCounts(Counts removed, Counts added);

 private:
  using Step = TreeStep;
  using Steps = TreeSteps;

  absl::StatusOr<Steps> Descend(std::string_view key);
  absl::StatusOr<bool> ScanNode(Node node, size_t depth, KeyRange& range, Visitor visit);
  absl::Status Insert(Steps& steps, const Cell& cell);
  absl::Status GrowRoot(Steps& steps);
  absl::Status Split(Steps& steps, NodeKind kind, std::span<const Cell> cells);
  absl::Status EraseAt(Steps& steps);
  void RaiseSeparator(const Steps& steps);

  Pager& pager_;
  const PageId root_;
};

}  // namespace hexad::dynamodb
