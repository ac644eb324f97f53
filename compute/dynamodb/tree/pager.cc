#include "compute/dynamodb/tree/pager.h"

#include <algorithm>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

// In page 0.
constexpr size_t kFormatAt = 8;
constexpr size_t kPageCountAt = 12;
constexpr size_t kFirstTrunkAt = 16;
constexpr size_t kThrottlesAt = 20;
// In a trunk, which lists free pages.
constexpr uint32_t kTrunkKind = 3;
constexpr size_t kNextTrunkAt = 4;
constexpr size_t kFreeCountAt = 8;
constexpr size_t kFreePagesAt = 12;
constexpr size_t kPagesPerTrunk = (kTablePageBytes - kFreePagesAt) / sizeof(PageId);

}  // namespace

absl::Status DamagedPage(PageId page) {
  return absl::DataLossError(
      Concat("page ", page, " is damaged; backtrack the volume, or restore a backup"));
}

void Pager::Format() {
  Clear(0);
  std::ranges::copy(kTablesMagic, Edit(0).begin());
  SetField(0, kFormatAt, kTablesFormat);
  SetField(0, kPageCountAt, 1);
}

absl::Status Pager::CheckFormat() {
  ASSIGN_OR_RETURN(const std::string* header, Read(0));
  if (!header->starts_with(kTablesMagic))
    return absl::FailedPreconditionError("the volume holds no DynamoDB tables");
  if (LoadLe<uint32_t>(header->data() + kFormatAt) == kTablesFormat) return absl::OkStatus();
  return absl::FailedPreconditionError("a newer release wrote this volume's tables; upgrade Hexad");
}

bool Pager::throttles() const { return pages_.at(0)[kThrottlesAt] != 0; }
void Pager::set_throttles(bool throttles) { SetField(0, kThrottlesAt, throttles ? 1 : 0); }

absl::Status Pager::Load(std::span<const PageId> pages) {
  std::vector<PageId> missing;
  for (const PageId page : pages) {
    if (!Has(page)) missing.push_back(page);
  }
  if (missing.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(std::vector<std::string> read, source_.Read(missing));
  INVARIANT(read.size() == missing.size());
  for (size_t i = 0; i < read.size(); ++i) {
    INVARIANT(read[i].size() == kTablePageBytes);
    pages_.emplace(missing[i], std::move(read[i]));
  }
  return absl::OkStatus();
}

absl::StatusOr<const std::string*> Pager::Read(PageId page) {
  RETURN_IF_ERROR(Load({&page, 1}));
  return &pages_[page];
}

std::string& Pager::Edit(PageId page) {
  std::string& bytes = pages_[page];
  INVARIANT(bytes.size() == kTablePageBytes);
  const auto [undo, is_first_of_request] = undo_.try_emplace(page);
  if (is_first_of_request && !before_.try_emplace(page, bytes).second) undo->second = bytes;
  return bytes;
}

absl::StatusOr<uint32_t> Pager::Field(PageId page, size_t offset) {
  ASSIGN_OR_RETURN(const std::string* bytes, Read(page));
  return LoadLe<uint32_t>(bytes->data() + offset);
}

void Pager::SetField(PageId page, size_t offset, uint32_t value) {
  StoreLe(Edit(page).data() + offset, value);
}

// A page that was not read must be zeros in the snapshot.
void Pager::Clear(PageId page) {
  pages_.try_emplace(page, kTablePageBytes, '\0');
  Edit(page).assign(kTablePageBytes, '\0');
}

absl::StatusOr<uint32_t> Pager::CountInTrunk(PageId trunk) {
  ASSIGN_OR_RETURN(const uint32_t kind, Field(trunk, 0));
  ASSIGN_OR_RETURN(const uint32_t count, Field(trunk, kFreeCountAt));
  if (kind != kTrunkKind || count > kPagesPerTrunk) return DamagedPage(trunk);
  return count;
}

absl::StatusOr<PageId> Pager::Allocate() {
  ASSIGN_OR_RETURN(const PageId trunk, Field(0, kFirstTrunkAt));
  ASSIGN_OR_RETURN(const PageId end, Field(0, kPageCountAt));
  PageId page = trunk == 0 ? end : trunk;
  if (trunk == 0) {
    if (end == UINT32_MAX) return ApiError(kLimitError, "The volume has reached 32 TiB");
    SetField(0, kPageCountAt, end + 1);
  } else {
    ASSIGN_OR_RETURN(const uint32_t count, CountInTrunk(trunk));
    if (count == 0) {
      ASSIGN_OR_RETURN(const PageId next, Field(trunk, kNextTrunkAt));
      SetField(0, kFirstTrunkAt, next);
    } else {
      ASSIGN_OR_RETURN(page, Field(trunk, kFreePagesAt + (count - 1) * sizeof(PageId)));
      SetField(trunk, kFreeCountAt, count - 1);
    }
  }
  if (page == 0 || page > end) return DamagedPage(trunk);
  Clear(page);
  return page;
}

absl::Status Pager::Free(PageId page) {
  if (page == 0) return DamagedPage(page);
  RETURN_IF_ERROR(Load({&page, 1}));
  Clear(page);
  ASSIGN_OR_RETURN(const PageId trunk, Field(0, kFirstTrunkAt));
  if (trunk != 0) {
    ASSIGN_OR_RETURN(const uint32_t count, CountInTrunk(trunk));
    if (count < kPagesPerTrunk) {
      SetField(trunk, kFreePagesAt + count * sizeof(PageId), page);
      SetField(trunk, kFreeCountAt, count + 1);
      return absl::OkStatus();
    }
  }
  SetField(page, 0, kTrunkKind);
  SetField(page, kNextTrunkAt, trunk);
  SetField(0, kFirstTrunkAt, page);
  return absl::OkStatus();
}

void Pager::Undo() {
  for (auto& [page, bytes] : undo_) {
    if (bytes.empty()) bytes = std::move(before_.extract(page).mapped());
    pages_[page] = std::move(bytes);
  }
  undo_.clear();
}

std::vector<Pager::Change> Pager::TakeChanges() {
  INVARIANT(undo_.empty());
  std::vector<Change> changes;
  for (auto& [page, before] : before_) {
    if (std::string& now = pages_[page]; now != before)
      changes.push_back({page, std::move(before), std::move(now)});
  }
  before_.clear();
  pages_.clear();
  return changes;
}

}  // namespace hexad::dynamodb
