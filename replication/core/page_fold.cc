#include "replication/core/page_fold.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/log/compressed_payload.h"

namespace hexad::mirror {
namespace {

absl::Status ApplyChecked(quorum::RecordView record, std::string& page) {
  // Expanded once, for its check and its effect. If that fails, CheckPayload says so.
  quorum::PayloadBuffer buffer;
  if (record.is_compressed) record = quorum::Expand(record, buffer).value_or(record);
  const absl::Status fits = quorum::CheckPayload(record, static_cast<uint32_t>(page.size()));
  if (!fits.ok()) return absl::DataLossError(fits.message());
  quorum::ApplyRecord(record, page);
  return absl::OkStatus();
}

}  // namespace

void PageFold::Add(const quorum::RecordView& record) {
  if (record.kind == quorum::RecordKind::kNop) return;
  // A truncate has a record in each PG that it reaches, so the lowest one stands for all.
  if (record.kind == quorum::RecordKind::kTruncate) {
    pages_.erase(pages_.lower_bound(record.page), pages_.end());
    truncated_from_ = std::min(truncated_from_.value_or(record.page), record.page);
    return;
  }
  Page& page = pages_[record.page];
  if (record.replaces_page()) page.records.clear();
  const bool was_truncated = truncated_from_.has_value() && record.page >= *truncated_from_;
  page.from_zeros = page.from_zeros || record.replaces_page() || was_truncated;
  page.records.push_back(record);
}

std::optional<PageNo> PageFold::highest_page() const {
  return pages_.empty() ? std::nullopt : std::optional(pages_.rbegin()->first);
}

std::vector<PageNo> PageFold::PagesToRead() const {
  std::vector<PageNo> to_read;
  for (const auto& [number, page] : pages_) {
    if (!page.from_zeros) to_read.push_back(number);
  }
  return to_read;
}

absl::Status PageFold::Build(std::span<const compute::PageSnapshot> before, Visitor visit) const {
  std::string after;
  for (const auto& [number, page] : pages_) {
    const std::string* base = nullptr;
    if (page.from_zeros) {
      after.assign(page_size_, '\0');
    } else {
      INVARIANT(!before.empty() && before.front().page.size() == page_size_);
      base = &before.front().page;
      after = *base;
      before = before.subspan(1);
    }
    for (const quorum::RecordView& record : page.records) {
      if (absl::Status status = ApplyChecked(record, after); !status.ok()) return status;
    }
    visit(number, base, after);
  }
  INVARIANT(before.empty());
  return absl::OkStatus();
}

}  // namespace hexad::mirror
