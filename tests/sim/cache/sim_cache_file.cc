#include "tests/sim/cache/sim_cache_file.h"

#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"

namespace hexad::sim {

SimCacheFile::SimCacheFile(Host host, uint64_t seed) : host_(std::move(host)), prng_(seed) {
  tuning_.batch_pages = 1 + prng_.Below(3);
  tuning_.queue_bytes = (tuning_.batch_pages + prng_.Below(8)) * 8192;
  tuning_.run_pages = static_cast<uint32_t>(1 + prng_.Below(6));
  tuning_.warm_up_pages = tuning_.run_pages;
  tuning_.warm_up_runs = 16;
  tuning_.warm_up_after = prng_.Below(20);
  tuning_.warm_up_rate = prng_.Below(5);
  limit_pages_ = uint64_t{8} << prng_.Below(7);
  usual_latency_us_ = prng_.OneIn(2) ? 500 : 40'000;
}

Duration SimCacheFile::DrawLatency() {
  constexpr uint64_t kLongestHangUs = 3'000'000;
  const uint64_t longest_us = prng_.OneIn(150) ? kLongestHangUs : usual_latency_us_;
  return Duration::Micros(static_cast<int64_t>(prng_.Below(longest_us)));
}

void SimCacheFile::CarryOut(compute::PagedVolume& volume,
                            const compute::PagedVolume::Effects& effects) {
  using Effects = compute::PagedVolume::Effects;
  for (const compute::CacheRead& read : effects.file_reads) {
    host_.after(DrawLatency(), [this, read] {
      host_.visit([&](compute::PagedVolume& paged, Instant now, Effects& out) {
        const uint32_t page_size = paged.core().manifest().page_size;
        paged.FileAnswered(
            {read.to_load.empty() ? Read(read, page_size) : compute::CacheReadResult{read.id}}, now,
            out);
      });
    });
  }
  std::optional<compute::CacheBatch> batch = volume.pages().file_index()->TakeBatch();
  if (!batch.has_value()) return;
  host_.after(DrawLatency(), [this, taken = *std::move(batch)] {
    host_.visit([&](compute::PagedVolume& paged, Instant, Effects&) {
      paged.pages().file_index()->Update(Store(taken));
    });
  });
}

bool SimCacheFile::ReadNow(const compute::DirectRead& read, uint32_t page_size,
                           std::span<char> buffer) {
  if (read.may_wait && prng_.OneIn(4)) return false;  // the kernel has evicted an entry
  for (const compute::CacheTarget& target : read.from_file) {
    const auto entry = Read({0, target.page, target.slot}, page_size).entry;
    if (!entry.has_value() || entry->page_lsn > read.read_point) return false;
    entry->image.view().copy(&buffer[target.offset], page_size);
  }
  return true;
}

compute::CacheReport SimCacheFile::Store(const compute::CacheBatch& batch) {
  constexpr uint64_t kBytes = compute::CacheSlot::kUnitBytes;
  compute::CacheReport report;
  report.batch.emplace();
  for (const compute::CacheEntry& entry : batch.entries) {
    if (prng_.OneIn(40)) break;  // a write error
    report.batch->emplace_back(entry.page, compute::CacheSlot(end_, kBytes));
    entries_.emplace(end_, entry);
    end_ += kBytes;
  }
  const uint64_t limit = prng_.OneIn(200) ? 0 : limit_pages_;  // the disk is full for a moment
  while (entries_.size() > limit) entries_.erase(entries_.begin());
  report.oldest = entries_.empty() ? end_ : entries_.begin()->first;
  report.refresh_below = quorum::BytesAbove(end_, limit / 4 * 3 * kBytes);
  report.has_room = entries_.size() < limit / 4 * 3;
  return report;
}

compute::CacheReadResult SimCacheFile::Read(const compute::CacheRead& read, uint32_t page_size) {
  const auto entry = entries_.find(read.slot.position());
  if (entry == entries_.end() || prng_.OneIn(40)) return {read.id};
  INVARIANT(entry->second.page == read.page);
  return {read.id, compute::ExpandEntry(entry->second, page_size)};
}

}  // namespace hexad::sim
