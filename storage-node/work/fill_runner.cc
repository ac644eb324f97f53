#include "storage-node/work/fill_runner.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>
#include <vector>

#include "quorum/base/checksum.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/page_builder.h"
#include "storage-node/log/page_hole.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

class FillRunner {
 public:
  FillRunner(const SegmentStore& store, const FillPlan& plan, quorum::FillPart& part)
      : store_(store), plan_(plan), part_(part) {}

  absl::Status operator()(const std::vector<quorum::TimelineSurvey>& timelines) {
    part_.timelines = timelines;
    part_.more = plan_.more;
    return absl::OkStatus();
  }

  absl::Status operator()(const quorum::AskVersions& ask) {
    const SegmentStore::PageSpan span{plan_.envelope.pg, plan_.envelope.timeline, ask.first_page,
                                      ask.up_to,
                                      PageNo(ask.first_page.value() + (ask.page_count - 1))};
    absl::Status status = store_.ScanVersions(span, [&](PageNo page, PageVersion version) {
      return version.lsn > ask.coalesced || Add(page, std::move(version));
    });
    if (!ask.with_holes || !absl::IsDataLoss(status)) return status;
    part_.versions.clear();
    bytes_ = 0;
    status = absl::OkStatus();
    for (uint32_t i = 0; i < ask.page_count && status.ok() && !part_.more; ++i) {
      const Lsn last = i == 0 ? std::min(ask.up_to, ask.coalesced) : ask.coalesced;
      status = AddWithHoles(PageNo(ask.first_page.value() + i), last);
    }
    return status;
  }

  absl::Status operator()(const quorum::UnreadPages& unread) {
    part_.unread = unread;
    return absl::OkStatus();
  }

  // Pages that see the same ranges are read together. Each fork starts at the first page again.
  absl::Status operator()(const std::vector<ReadPlan>& pages) {
    for (auto first = pages.begin(); first != pages.end();) {
      const auto end = std::find_if(first, pages.end(), [&](const ReadPlan& page) {
        return page.visible != first->visible ||
               (&page != &*first && page.page == pages.front().page);
      });
      std::vector<PageNo> numbers;
      for (auto page = first; page != end; ++page) numbers.push_back(page->page);
      for (const auto& versions : store_.ReadVersions(plan_.envelope.pg, numbers, first->visible)) {
        if (auto status = AddDigest(*first++, versions); !status.ok()) return status;
      }
    }
    return absl::OkStatus();
  }

  absl::Status operator()(const LogPlan& log) {
    if (log.path.path.empty()) return AddEveryBoxcar(log);
    auto run = RunLog(store_, log);
    if (!run.ok()) return run.status();
    part_.boxcars = std::move(run->boxcars);
    part_.more = run->more;
    return absl::OkStatus();
  }

 private:
  // What an entry takes in a message besides its bytes.
  static constexpr size_t kEntryBytes = 24;

  bool HasRoomFor(size_t bytes) {
    part_.more = bytes_ > plan_.part_bytes;
    bytes_ += bytes + (bytes < kEntryBytes ? kEntryBytes : 0);
    return !part_.more;
  }

  bool Add(PageNo page, PageVersion version) {
    if (!HasRoomFor(version.bytes.size())) return false;
    part_.versions.push_back({page, ForPeer(std::move(version), page)});
    return true;
  }

  // Reads down from `last`, to an image or the start of an interval at a time. A hole takes the place
  // of the rest of an interval that cannot be read.
  absl::Status AddWithHoles(PageNo page, Lsn last) {
    const TimelineId timeline = plan_.envelope.timeline;
    for (const Lsn first : plan_.hole_lsns | std::views::reverse) {
      while (first <= last) {
        auto versions = store_.ReadVersions(plan_.envelope.pg, page, {{timeline, first, last}});
        if (absl::IsDataLoss(versions.status())) {
          const BytesRef hole = BytesRef::Own(Encode(Hole::kLost));
          versions = std::vector<PageVersion>{{timeline, first, VersionKind::kImage, hole}};
        }
        if (!versions.ok()) return versions.status();
        last = (versions->empty() ? first : versions->front().lsn).Prev();
        for (PageVersion& version : *versions | std::views::reverse) {
          if (!Add(page, std::move(version))) return absl::OkStatus();
        }
      }
    }
    return absl::OkStatus();
  }

  absl::Status AddDigest(const ReadPlan& plan, const SegmentStore::Versions& versions) {
    const auto page = versions.ok() ? BuildPage(plan, *versions) : versions.status();
    if (!page.ok() && IsPassing(page.status())) return page.status();
    quorum::PageDigest& digest = part_.digests.emplace_back();
    if (!page.ok()) {
      digest.state = quorum::PageDigest::State::kDamaged;
      const auto hole =
          versions.ok() && !versions->empty() ? HoleIn(versions->front()) : std::nullopt;
      if (hole.has_value()) digest = DigestOf(*hole);
    } else if (!page->page_lsn.IsNone()) {
      digest.page_lsn = page->page_lsn;
      digest.checksum = Checksum(page->page.view());
    }
    return absl::OkStatus();
  }

  absl::Status AddEveryBoxcar(const LogPlan& log) {
    const absl::Status status =
        store_.ScanLog(plan_.envelope.pg, plan_.envelope.timeline, log.after.Next(),
                       [&](Lsn first, BytesRef bytes) {
                         if (first > log.up_to) return false;
                         const auto boxcar = quorum::DecodeBoxcar(std::move(bytes));
                         if (!boxcar.ok() || boxcar->header.first_lsn != first) return true;
                         if (!HasRoomFor(boxcar->size())) return false;
                         part_.boxcars.push_back(boxcar->bytes);
                         return true;
                       });
    return absl::IsDataLoss(status) ? absl::OkStatus() : status;  // the scan went on behind it
  }

  const SegmentStore& store_;
  const FillPlan& plan_;
  quorum::FillPart& part_;
  size_t bytes_ = 0;
};

}  // namespace

absl::StatusOr<quorum::FillPart> RunFill(const SegmentStore& store, const FillPlan& plan) {
  quorum::FillPart part;
  part.from = plan.envelope;
  part.disk = plan.disk;
  part.floor = plan.floor;
  part.generation = plan.generation;
  absl::Status status = std::visit(FillRunner(store, plan, part), plan.work);
  if (!status.ok()) return status;
  return part;
}

}  // namespace hexad::storage_node
