// Readers of a simulated compute process, at read points that they keep for a while; and the way of
// its page reads to the segments.
#include <algorithm>
#include <utility>

#include "quorum/whole_page.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

void SimCompute::StartReaders() {
  const auto mean = static_cast<uint64_t>(options_.load.read_every.nanos());
  if (mean == 0) return;
  process_.After(Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * mean))), [this] {
    ReadSomething();
    StartReaders();
  });
}

void SimCompute::ReadSomething() {
  const bool writes = Is(Phase::kWriting);
  if (!writes && !(Is(Phase::kReadOnly) && !core().between_epochs())) return;
  const quorum::Manifest& manifest = core().manifest();
  const uint64_t pages = manifest.pgs.size() * uint64_t{manifest.pages_per_pg};
  const PageNo page(static_cast<uint32_t>(prng_.Below(pages)));
  const Instant now = process_.now();
  Visit([&](compute::PagedVolume& volume, Instant, compute::PagedVolume::Effects& out) {
    for (; !views_.empty() && views_.front().until <= now; views_.pop_front()) {
      volume.pages().Unpin(views_.front().read_point, now, out);
    }
    Lsn read_point = core().vdl();
    const bool keeps_views = writes || core().mode() == backtrack::OpenMode::kSnapshot;
    if (keeps_views && (views_.empty() || prng_.OneIn(8))) {
      const auto age = static_cast<uint64_t>(options_.load.read_point_age.nanos());
      const Instant until = now + Duration::Nanos(static_cast<int64_t>(prng_.Below(age + 1)));
      views_.push_back({read_point, views_.empty() ? until : std::max(until, views_.back().until)});
      volume.pages().Pin(read_point, now, out);
    } else if (keeps_views) {
      read_point = views_[prng_.Below(views_.size())].read_point;
    }
    const auto read = [this, page, read_point](const absl::StatusOr<compute::PageSnapshot>& got) {
      Visit([&](compute::PagedVolume& v, Instant at, compute::PagedVolume::Effects& more) {
        v.pages().Unpin(read_point, at, more);
      });
      if (!got.ok() || read_point.IsNone()) return;
      tell_(PageAnswered{id_, std::nullopt, page, read_point, got->page_lsn, got->page,
                         &core().history()->path});
    };
    volume.pages().Pin(read_point, now, out);  // it may outlast its view
    volume.pages().Read(page, read_point, now, read, out);
  });
}

// ---- asking segments ----------------------------------------------------------------------------

void SimCompute::Ask(const compute::PageReads::Ask& ask) {
  fabric_.Read(
      self_, fabric_.IndexOf(ask.node), ask.question,
      [this, ask](std::optional<PageOutcome> outcome) { Answered(ask, std::move(outcome)); });
}

void SimCompute::Answered(const compute::PageReads::Ask& ask, std::optional<PageOutcome> outcome) {
  compute::SegmentAnswered answered{ask.member, absl::UnavailableError("no answer")};
  if (outcome.has_value()) answered.answer = *std::move(outcome);
  Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
    if (!volume.Answered(ask.read, answered, now, out)) return;
    const auto whole = quorum::WholePage(std::get<quorum::PageRead>(*answered.answer),
                                         ask.question.page, core().manifest().page_size);
    if (!whole.ok()) return;  // another segment's page has ended the read
    const quorum::PageRead& page = *whole;
    tell_(PageAnswered{id_, fabric_.IndexOf(ask.node), ask.question.page, ask.question.read_point,
                       page.page_lsn, page.page.view(), &core().history()->path});
  });
}

}  // namespace hexad::sim
