#include "storage-node/work/fill_runner.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "quorum/base/checksum.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/page_builder.h"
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
    return store_.ScanVersions(span, [&](PageNo page, PageVersion version) {
      if (version.lsn > ask.coalesced) return true;
      if (!HasRoomFor(version.bytes.size())) return false;
      part_.versions.push_back({page, ForPeer(std::move(version))});
      return true;
    });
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

  absl::Status AddDigest(const ReadPlan& plan, const SegmentStore::Versions& versions) {
    const auto page = versions.ok() ? BuildPage(plan, *versions) : versions.status();
    if (!page.ok() && IsPassing(page.status())) return page.status();
    quorum::PageDigest& digest = part_.digests.emplace_back();
    if (!page.ok()) {
      digest.state = quorum::PageDigest::State::kDamaged;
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
