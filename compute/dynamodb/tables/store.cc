#include "compute/dynamodb/tables/store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/tables/settings.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

absl::StatusOr<Table> DecodeTable(std::string_view stored) {
  ASSIGN_OR_RETURN(Table table, DecodeRecord<Table>(stored));
  const auto is_valid = [](const auto& part) {
    return !part.key.empty() && !part.key.front().is_sort_key && part.root > Store::kDropped;
  };
  if (is_valid(table) && std::ranges::all_of(table.indexes, is_valid)) return table;
  return DamagedPage(Store::kTables);
}

std::vector<Pager::Change> FirstPages() {
  struct EmptyVolume final : PageSource {
    absl::StatusOr<std::vector<std::string>> Read(std::span<const PageId> pages) override {
      return std::vector(pages.size(), std::string(kTablePageBytes, '\0'));
    }
  } empty;
  Pager pager(empty);
  pager.Format();
  for (PageId root = Store::kTables; root <= Store::kDropped; ++root)
    INVARIANT(Tree::Create(pager).value_or(0) == root);
  pager.Keep();
  return pager.TakeChanges();
}

absl::StatusOr<std::string> Store::Run(
    absl::FunctionRef<absl::StatusOr<std::string>(Store&)> request) {
  RETURN_IF_ERROR(pager_.CheckFormat());
  consumed_.clear();
  limiter_ = nullptr;
  auto result = request(*this);
  if (result.ok()) {
    pager_.Keep();
  } else {
    pager_.Undo();
    tables_.clear();
  }
  return result;
}

absl::Status Store::Admit(const Table& table, const std::string& index, bool is_write,
                          const Item& key) {
  return limiter_ == nullptr
             ? absl::OkStatus()
             : limiter_->Admit(Consumption::Of(table, index, is_write, key), consumed_);
}

absl::StatusOr<std::vector<Table>> Store::AllTables() {
  std::vector<Table> all;
  const auto add = [&all](std::string_view /*name*/,
                          std::string_view stored) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(all.emplace_back(), DecodeTable(stored));
    return true;
  };
  RETURN_IF_ERROR(tree(kTables).Scan({}, add).status());
  return all;
}

absl::StatusOr<const Table*> Store::FindTable(const std::string& name) {
  ASSIGN_OR_RETURN(const Table* table, FindAnyTable(name));
  if (!table->is_loading()) return table;
  return ApiError(kNotFoundError,
                  Concat(phrase::kNotFound, ": table ", name,
                         " is still being filled; wait until its TableStatus is ACTIVE"));
}

absl::StatusOr<const Table*> Store::FindAnyTable(const std::string& name) {
  if (const auto known = tables_.find(name); known != tables_.end()) return &known->second;
  ASSIGN_OR_RETURN(const std::optional<std::string> stored, tree(kTables).Get(name));
  if (!stored.has_value())
    return ApiError(kNotFoundError,
                    Concat(phrase::kNotFound, ": this volume has no table ", Quote(name)));
  ASSIGN_OR_RETURN(Table table, DecodeTable(*stored));
  return &(tables_[name] = std::move(table));
}

absl::Status Store::SaveTable(const Table& table) {
  tables_[table.name] = table;
  ASSIGN_OR_RETURN(const bool existed, tree(kTables).Put(table.name, EncodeRecord(table)));
  return existed ? absl::OkStatus() : tree(kTables).ChangeCounts({}, {1, 0});
}

absl::Status Store::EraseTable(const std::string& name) {
  RETURN_IF_ERROR(tree(kTables).Erase(name).status());
  RETURN_IF_ERROR(tree(kTags).Erase(name).status());
  RETURN_IF_ERROR(tree(kTags).Erase(SettingsKey(name)).status());
  tables_.erase(name);
  return tree(kTables).ChangeCounts({1, 0}, {});
}

absl::Status Store::DropTree(PageId root) {
  return tree(kDropped).Put(OrderedInteger(root), "").status();
}

}  // namespace hexad::dynamodb
