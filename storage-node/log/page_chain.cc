#include "storage-node/log/page_chain.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/log/compressed_payload.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {

using quorum::RecordView;

namespace {

// Calls `each` for every record of a run.
template <class Each>
absl::Status ForEachInRun(const PageVersion& run, Each each) {
  std::string_view rest = run.bytes.view();
  while (!rest.empty()) {
    auto decoded = quorum::DecodeRecord(rest);
    if (!decoded.ok()) return decoded.status();
    if (auto status = each(decoded->record); !status.ok()) return status;
    rest.remove_prefix(decoded->size);
  }
  return absl::OkStatus();
}

}  // namespace

bool InRanges(const std::vector<LsnRange>& ranges, TimelineId timeline, Lsn lsn) {
  return std::any_of(ranges.begin(), ranges.end(),
                     [&](const LsnRange& range) { return range.Holds(timeline, lsn); });
}

PutVersion ImageOf(const CoalescePlan& plan, PageNo page, Lsn lsn, std::string bytes) {
  PutVersion image{plan.pg, page, plan.timeline, lsn, VersionKind::kImage, {}};
  if (bytes.find_first_not_of('\0') == std::string::npos) return image;
  RecordView record;
  record.lsn = lsn;
  record.page = page;
  record.kind = quorum::RecordKind::kPageImage;
  record.payload = bytes;
  quorum::PayloadBuffer buffer;
  record = quorum::Compress(record, buffer);
  if (record.is_compressed) {
    image.kind = VersionKind::kRecordImage;
    quorum::EncodeRecord(record, image.bytes);
  } else {
    image.bytes = std::move(bytes);
  }
  return image;
}

// An image of no bytes is a page of zeros.
absl::Status PageChain::StartFrom(const PageVersion& image) {
  if (image.kind == VersionKind::kRecordImage) return Apply(image.bytes.view());
  is_hole_ = HoleIn(image).has_value();
  if (!is_hole_ && !image.bytes.empty() && image.bytes.size() != page_size_) {
    return absl::DataLossError(
        absl::StrCat("a page image of ", image.bytes.size(), " bytes, page size ", page_size_));
  }
  bytes_.assign(image.bytes.view());
  at_ = image.lsn;
  return absl::OkStatus();
}

absl::Status PageChain::Apply(std::string_view encoded) {
  auto decoded = quorum::DecodeRecord(encoded);
  return decoded.ok() ? Apply(decoded->record) : decoded.status();
}

absl::Status PageChain::Apply(const RecordView& record) {
  if (record.lsn <= at_) return absl::OkStatus();  // in an image or a run already
  if (is_hole_ && !record.replaces_page()) return absl::OkStatus();
  if (std::exchange(is_hole_, false)) bytes_.clear();
  // Expanded once, for its check and its effect. If that fails, CheckPayload says so below.
  if (record.is_compressed) {
    quorum::PayloadBuffer buffer;
    if (const auto plain = quorum::Expand(record, buffer)) return Apply(*plain);
  }
  const bool begins = record.replaces_page() || (at_.IsNone() && record.page_prev <= truncated_at_);
  if (!begins && record.page_prev != at_) {
    return absl::DataLossError(absl::StrCat("page ", page_.value(), ": record ", record.lsn.value(),
                                            " follows ", record.page_prev.value(), ", but ",
                                            at_.value(),
                                            " is the last one here: a hole in its history"));
  }
  if (auto status = quorum::CheckPayload(record, page_size_); !status.ok()) return status;
  Page();
  quorum::ApplyRecord(record, bytes_);
  at_ = record.lsn;
  return absl::OkStatus();
}

absl::Status PageChain::Apply(const PageMaterial& material) {
  auto record = material.records.begin();
  const auto apply_below = [&](Lsn lsn) {
    absl::Status status;
    for (; status.ok() && record != material.records.end() && record->lsn < lsn; ++record) {
      status = Apply(record->bytes);
    }
    return status;
  };
  for (const PageVersion& version : material.versions) {
    absl::Status status;
    if (IsImage(version.kind)) {
      status = StartFrom(version);  // what came before it may be gone
    } else if (status = apply_below(version.lsn); status.ok()) {
      status = ForEachInRun(version, [&](const RecordView& view) {
        const bool seen = InRanges(material.visible, version.timeline, view.lsn);
        return seen ? Apply(view) : absl::OkStatus();
      });
    }
    if (!status.ok()) return status;
  }
  if (auto status = apply_below(Lsn::Max()); !status.ok() || !is_hole_) return status;
  return absl::DataLossError(absl::StrCat("page ", page_.value(), " is not stored on this node"));
}

const std::string& PageChain::Page() {
  if (bytes_.empty()) bytes_.assign(page_size_, '\0');
  return bytes_;
}

std::string PageChain::Take() {
  Page();
  return std::move(bytes_);
}

absl::StatusOr<Lsn> LastOfRun(const PageVersion& run, const std::vector<LsnRange>& visible) {
  Lsn last = run.lsn;
  auto status = ForEachInRun(run, [&](const RecordView& record) {
    if (InRanges(visible, run.timeline, record.lsn)) last = record.lsn;
    return absl::OkStatus();
  });
  if (!status.ok()) return status;
  return last;
}

}  // namespace hexad::storage_node
