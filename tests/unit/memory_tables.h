// DynamoDB tables on pages in memory, without a volume.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "compute/dynamodb/api/operations.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

inline absl::StatusOr<Plan> PlanRequest(std::string_view name, std::string_view body) {
  ASSIGN_OR_RETURN(const Operation* operation, FindOperation(Concat("DynamoDB_20120810.", name)));
  return operation->Prepare(body, "here");
}

struct MemoryTables final : PageSource {
  std::map<PageId, std::string> pages;
  uint64_t now_ms = 1'800'000'000'000;
  VolumeHistory past = {1, 0};

  MemoryTables() { Commit(FirstPages()); }

  absl::StatusOr<std::vector<std::string>> Read(std::span<const PageId> ids) override {
    std::vector<std::string> read;
    for (const PageId id : ids)
      read.push_back(pages.contains(id) ? pages[id] : std::string(kTablePageBytes, '\0'));
    return read;
  }

  VolumeHistory history() override { return past; }
  void Commit(std::vector<Pager::Change> changes) {
    for (Pager::Change& change : changes) pages[change.page] = std::move(change.now);
  }

  absl::StatusOr<std::string> Run(const Plan& plan) {
    Store store(*this, now_ms, 1);
    auto result = store.Run(plan);
    Commit(store.pager().TakeChanges());
    return result;
  }

  absl::StatusOr<std::string> Call(std::string_view operation, std::string_view body) {
    ASSIGN_OR_RETURN(const Plan plan, PlanRequest(operation, body));
    return Run(plan);
  }
};

}  // namespace hexad::dynamodb
