#include "storage-node/log/short_page.h"

#include <algorithm>
#include <utility>

#include "quorum/base/marks.h"
#include "storage-node/log/page_chain.h"

namespace hexad::storage_node {
namespace {

using quorum::PageForm;
using quorum::PageRead;

PageRead AnswerOf(const ReadPlan& plan, Lsn lsn, PageForm form, BytesRef bytes) {
  return {std::max(lsn, plan.truncated_at), plan.scl, std::move(bytes), plan.pages_seen, form};
}

// The last visible one of these records, if it replaces the page.
std::optional<PageRead> LastRecord(const ReadPlan& plan, TimelineId timeline,
                                   const BytesRef& records) {
  std::optional<PageRead> last;
  for (size_t at = 0; at < records.size();) {
    const auto decoded = quorum::DecodeRecord(records.view().substr(at));
    if (!decoded.ok()) return std::nullopt;
    const quorum::RecordView& record = decoded->record;
    if (InRanges(plan.visible, timeline, record.lsn)) {
      last.reset();
      if (record.replaces_page()) {
        last = AnswerOf(plan, record.lsn, PageForm::kRecord, records.Part(at, decoded->size));
      }
    }
    at += decoded->size;
  }
  if (last.has_value()) SOMETIMES(page_answered_by_its_last_record);
  return last;
}

std::optional<PageRead> Newest(const ReadPlan& plan, const std::vector<PageVersion>& versions) {
  if (!plan.hot.empty()) return LastRecord(plan, plan.hot.back().timeline, plan.hot.back().bytes);
  if (versions.empty()) return AnswerOf(plan, Lsn::None(), PageForm::kZeros, {});
  const PageVersion& last = versions.back();
  if (last.kind != VersionKind::kImage) return LastRecord(plan, last.timeline, last.bytes);
  if (last.bytes.empty()) return AnswerOf(plan, last.lsn, PageForm::kZeros, {});
  return std::nullopt;
}

}  // namespace

std::optional<PageRead> ShortHotPage(const ReadPlan& plan) {
  if (!plan.takes_any_form || plan.hot.empty() || plan.visible.empty()) return std::nullopt;
  const HotRecord& last = plan.hot.back();
  // A clone may have stored versions that are newer than its parent's hot records.
  if (last.timeline != plan.visible.front().timeline) return std::nullopt;
  return LastRecord(plan, last.timeline, last.bytes);
}

std::optional<PageRead> ShortStoredPage(const ReadPlan& plan,
                                        const std::vector<PageVersion>& versions) {
  auto page = plan.takes_any_form ? Newest(plan, versions) : std::nullopt;
  const auto is_newer = [&](const PageVersion& version) {
    if (IsImage(version.kind)) return version.lsn > page->page_lsn;
    return LastOfRun(version, plan.visible).value_or(Lsn::Max()) > page->page_lsn;
  };
  if (page.has_value() && std::ranges::any_of(versions, is_newer)) return std::nullopt;
  return page;
}

}  // namespace hexad::storage_node
