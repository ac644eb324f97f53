// A volume's tables as one read or one commit sees them, and the catalog that lists them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/consumption.h"
#include "compute/dynamodb/tables/table.h"
#include "compute/dynamodb/tree/tree.h"

namespace hexad::dynamodb {

class Store {
 public:
  // The trees that every volume has.
  static constexpr PageId kTables = 1;   // name -> Table
  static constexpr PageId kTags = 2;     // table's name -> its tags; also settings.h
  static constexpr PageId kStreams = 3;  // StreamKey -> Stream
  static constexpr PageId kTokens = 4;   // tokens.h
  static constexpr PageId kDropped = 5;  // the roots of trees whose pages are not all free yet

  // `tag` tells this commit's stream records from those of another history.
  Store(PageSource& source, uint64_t now_ms, uint32_t tag)
      : pager_(source), now_ms_(now_ms), tag_(tag) {}

  // Runs one request. If it fails, it has changed nothing.
  absl::StatusOr<std::string> Run(absl::FunctionRef<absl::StatusOr<std::string>(Store&)> request);

  // What reads of one snapshot can pass on to each other.
  struct Loaded {
    std::map<PageId, std::string> pages;
    std::map<std::string, Table> tables;
  };
  void SwapLoaded(Loaded& other) {
    pager_.SwapLoaded(other.pages);
    tables_.swap(other.tables);
  }

  Pager& pager() { return pager_; }
  Tree tree(PageId root) { return {pager_, root}; }
  uint64_t now_ms() const { return now_ms_; }
  uint32_t tag() const { return tag_; }
  // By the present request.
  std::vector<Consumption>& consumed() { return consumed_; }
  // For the present request.
  void LimitWith(Limiter& limiter) { limiter_ = &limiter; }
  bool is_limited() const { return limiter_ != nullptr; }
  absl::Status Admit(const Table& table, const std::string& index, bool is_write, const Item& key);
  // Background work has changed enough for one commit.
  bool is_step_full() const { return pager_.edited_bytes() > size_t{4} << 20; }

  // Valid until the request ends, or saves or erases that table.
  absl::StatusOr<const Table*> FindTable(const std::string& name);
  // Also one that is still being filled.
  absl::StatusOr<const Table*> FindAnyTable(const std::string& name);
  absl::StatusOr<std::vector<Table>> AllTables();
  absl::Status SaveTable(const Table& table);
  absl::Status EraseTable(const std::string& name);
  // A job frees its pages. REQUIRES: nothing refers to it any more.
  absl::Status DropTree(PageId root);

 private:
  Pager pager_;
  const uint64_t now_ms_;
  const uint32_t tag_;
  std::vector<Consumption> consumed_;
  Limiter* limiter_ = nullptr;
  std::map<std::string, Table> tables_;  // a cache of kTables
};

// What makes an empty volume one without any table.
std::vector<Pager::Change> FirstPages();
absl::StatusOr<Table> DecodeTable(std::string_view stored);

}  // namespace hexad::dynamodb
