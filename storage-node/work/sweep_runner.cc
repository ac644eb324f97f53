#include "storage-node/work/sweep_runner.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "storage-node/log/chain_index.h"
#include "storage-node/log/garbage_forecast.h"
#include "storage-node/log/page_gc.h"

namespace hexad::storage_node {
namespace {

class SweepRunner {
 public:
  SweepRunner(SegmentStore& store, const CoalescePlan& plan, size_t write_bytes)
      : store_(store),
        plan_(plan),
        gc_(plan),
        forecast_(std::min(plan.floor, plan.up_to), plan.up_to),
        write_bytes_(write_bytes) {}

  absl::StatusOr<CoalesceRun> Run() && {
    // The floor goes first: after a crash, no read below it is admitted.
    absl::Status status = Write(plan_.start);
    if (status.ok()) status = SweepPages();
    if (status.ok()) status = Write(drops_);
    if (status.ok()) status = WriteImages();
    if (status.ok()) status = Write(plan_.finish);
    if (status.ok()) status = ReportReplaced();
    if (status.ok()) status = Reclaim();
    if (!status.ok()) return status;
    result_.floor_with_garbage = forecast_.FloorWithGarbage();
    run_.swept = result_;
    return std::move(run_);
  }

 private:
  static constexpr size_t kDropBytes = 48;  // a key and its framing
  static constexpr size_t kMaxPageRanges = 4096;

  bool is_urgent() const { return plan_.sweep == SweepMode::kUrgent; }

  absl::Status Write(const StoreBatch& batch) {
    return batch.ops.empty() ? absl::OkStatus() : store_.Write({&batch}, Durability::kOrdered);
  }

  void NoteDamage(const absl::Status& damage) {
    ++run_.damaged_pages;
    run_.damage = damage;
  }

  // Peers free pages on the strength of this, so a crash must not undo the floor or the images.
  absl::Status ReportReplaced() {
    if (!plan_.inherited_up_to.has_value()) return absl::OkStatus();
    result_.replaced = Union(no_space_ ? replaced_before_ : replaced_, gc_.TruncatedPages());
    if (result_.replaced.empty()) return absl::OkStatus();
    return store_.Write({&plan_.start}, Durability::kSynced);
  }

  void NoteIfReplaced(PageNo page, const PageGc::Versions& kept, quorum::PageSet& pages) const {
    if (!plan_.inherited_up_to.has_value() || page == kChainPage) return;
    if (gc_.IsReplaced(page, kept)) pages.Append({page.value(), page.value() + 1});
  }

  void NoteStored(PageNo page) {
    if (!result_.pages.has_value() || page == kChainPage) return;
    result_.pages->Append({page.value(), page.value() + 1});
    if (result_.pages->ranges().size() > kMaxPageRanges) result_.pages.reset();
  }

  // Damaged keys wait for their repair, which starts another sweep.
  absl::Status Reclaim() {
    const auto space = store_.Reclaim(plan_.pg, plan_.timeline, is_urgent());
    result_.reclaimed = space.ok();
    if (space.ok()) {
      result_.usage.log_bytes = space->log_bytes;
      result_.usage.garbage_bytes = space->garbage_bytes;
      if (space->unfinished) result_.postponed = true;
    } else if (absl::IsResourceExhausted(space.status())) {
      result_.postponed = true;
    } else if (absl::IsDataLoss(space.status())) {
      if (run_.damaged_pages == 0) NoteDamage(space.status());
    } else {
      return space.status();
    }
    return absl::OkStatus();
  }

  absl::Status SweepPages() {
    absl::Status status;
    PageNo current;
    PageGc::Versions versions;
    result_.pages.emplace();
    absl::Status scanned = store_.ScanForReclaim(
        plan_.pg, plan_.timeline, is_urgent(), [&](PageNo page, const VersionInfo& version) {
          if (page != current) {
            status = SweepPage(std::exchange(current, page), versions);
            versions.clear();
          }
          versions.push_back(version);
          return status.ok();
        });
    if (!status.ok()) return status;
    if (absl::IsDataLoss(scanned)) {
      NoteDamage(scanned);
      result_.pages.reset();
    } else if (!scanned.ok()) {
      return scanned;
    }
    return SweepPage(current, versions);
  }

  absl::Status SweepPage(PageNo page, const PageGc::Versions& versions) {
    if (!versions.empty()) NoteStored(page);
    PageGc::Versions kept = gc_.Keep(page, versions, drops_);
    NoteIfReplaced(page, kept, replaced_before_);
    const size_t image_ops = images_.ops.size();
    if (plan_.freeable.Contains(page)) kept = gc_.Free(page, kept, images_);
    result_.dropped += versions.size() - kept.size();
    for (const VersionInfo& version : versions) result_.dropped_bytes += version.bytes;
    for (const VersionInfo& version : kept) result_.dropped_bytes -= version.bytes;
    if (auto status = Collapse(page, kept); !status.ok()) return status;
    NoteIfReplaced(page, kept, replaced_);
    for (const StoreOp& op : images_.ops | std::views::drop(image_ops)) {
      const auto* put = std::get_if<PutVersion>(&op);
      image_bytes_ += put == nullptr ? kDropBytes : put->bytes.size();
    }
    gc_.Count(page, kept, result_);
    gc_.Forecast(kept, forecast_);
    const size_t drops = drops_.ops.size();
    if (std::max(drops, images_.ops.size()) < kCoalesceWriteOps &&
        drops * kDropBytes + image_bytes_ < write_bytes_)
      return absl::OkStatus();
    if (auto status = Write(std::exchange(drops_, {})); !status.ok()) return status;
    return WriteImages();
  }

  absl::Status Collapse(PageNo page, PageGc::Versions& kept) {
    const PageGc::LongChains chains = gc_.FindLongChains(page, kept);
    if (chains == PageGc::LongChains::kNone || no_space_) return absl::OkStatus();
    if (chains == PageGc::LongChains::kHead && plan_.sweep == SweepMode::kBusy) {
      for (const VersionInfo& version : kept) {
        if (version.lsn <= plan_.floor) result_.long_chain_bytes += version.bytes;
      }
      return absl::OkStatus();
    }
    const auto read = [&](const ReadView& view) {
      return store_.ReadVersions(plan_.pg, page, view);
    };
    auto after = gc_.Collapse(page, kept, read, images_);
    // The chain stays. Only the scrub, which also reads hot logs, can tell whether it is damaged.
    if (absl::IsDataLoss(after.status())) return absl::OkStatus();
    if (!after.ok()) return after.status();
    kept = *std::move(after);
    return absl::OkStatus();
  }

  absl::Status WriteImages() {
    const size_t bytes = std::exchange(image_bytes_, 0);
    absl::Status status = Write(std::exchange(images_, {}));
    if (status.ok()) run_.bytes += bytes;
    if (!absl::IsResourceExhausted(status)) return status;
    no_space_ = result_.postponed = true;
    return absl::OkStatus();
  }

  SegmentStore& store_;
  const CoalescePlan& plan_;
  const PageGc gc_;
  GarbageForecast forecast_;
  const size_t write_bytes_;
  StoreBatch drops_;
  StoreBatch images_;  // with the drops of the chains that they replace
  size_t image_bytes_ = 0;
  bool no_space_ = false;
  quorum::PageSet replaced_before_;  // without the images of this sweep
  quorum::PageSet replaced_;
  SweepResult result_;
  CoalesceRun run_;
};

}  // namespace

absl::StatusOr<CoalesceRun> RunSweep(SegmentStore& store, const CoalescePlan& plan,
                                     size_t write_bytes) {
  return SweepRunner(store, plan, write_bytes).Run();
}

}  // namespace hexad::storage_node
