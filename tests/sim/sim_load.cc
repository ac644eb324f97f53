// The clients of a simulated compute process: each makes an MTR, waits for its outcome, thinks, and
// makes the next one.
#include <algorithm>
#include <utility>

#include "compute/core/mtr.h"
#include "quorum/base/check.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

namespace {

constexpr size_t kLongestLine = 12;

// A quarter of the writes are cell pointers, which a page has always in the same order, but may
// have two bytes further on: so the log says of some that they moved.
std::string DrawnBytes(uint64_t pattern, PageNo page, uint32_t offset, size_t length) {
  const bool pointers = pattern % 4 == 0;
  const uint64_t moved = pattern / 4 % 2 * 2;
  std::string bytes(length, '\0');
  for (size_t at = 0; at < length; ++at) {
    const uint64_t place = offset + at + moved;
    const uint64_t pointer = (page.value() + place / 2) * 40503;
    bytes[at] = pointers ? static_cast<char>(pointer >> (8 * (place % 2)))
                         : static_cast<char>(pattern >> (8 * (at % 8))) ^ static_cast<char>(at / 8);
  }
  return bytes;
}

// What an MTR does, for the world to remember.
std::vector<PageWrite> WritesOf(const compute::Mtr& mtr) {
  std::vector<PageWrite> writes;
  for (const compute::Mtr::Change& change : mtr.changes()) {
    writes.push_back({change.page, change.kind, change.offset, std::string(mtr.BytesOf(change))});
  }
  return writes;
}

}  // namespace

void SimCompute::StartClients(backtrack::OpenMode mode) {
  if (mode == backtrack::OpenMode::kSnapshot) return;
  for (int client = 0; client < options_.load.clients; ++client) Think();
}

void SimCompute::Think() {
  const auto mean = static_cast<uint64_t>(options_.load.think.nanos());
  const auto pause = static_cast<int64_t>(mean == 0 ? 0 : prng_.Below(2 * mean));
  process_.After(Duration::Nanos(pause), [this] { Begin(); });
}

void SimCompute::Begin() {
  if (quiet_) return Think();
  ++in_hand_;
  Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
    const auto ordered = [this](const absl::StatusOr<Lsn>& commit) {
      if (!commit.ok()) return Finished();  // nothing has happened
      Visit([&](compute::PagedVolume& v, Instant at, compute::PagedVolume::Effects& more) {
        v.WaitFor(*commit, at, [this](const absl::Status&) { Finished(); }, more);
      });
      // Whoever is next may have read, and wait until that is durable.
      if (options_.load.in_line && prng_.OneIn(4)) Step(quorum::LineStands{});
    };
    volume.Commit(MakeMtr(), {WallClock(), std::nullopt}, now, ordered, out);
  });
}

void SimCompute::Finished() {
  --in_hand_;
  Think();
}

// The MTR is the world's from here on, before any segment can have heard of it.
void SimCompute::Issued(const quorum::MtrIssued& issued,
                        const compute::PagedEffects::Ordered& ordered) {
  const std::vector<PageWrite> writes = WritesOf(*ordered.mtr);
  const Lsn commit = issued.commit_lsn;
  tell_(MtrIssued{id_, core().epoch(), issued.first_lsn, commit, &writes, ordered.time});
  commits_seen_.push_back({commit, ordered.time});
  if (commits_seen_.size() > kCommitsSeen) commits_seen_.pop_front();
  Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
    const auto ended = [this, commit](const absl::Status& status) {
      if (status.ok()) {
        tell_(MtrAcked{id_, core().epoch(), commit});
      } else {
        tell_(MtrUnknown{id_, commit});
      }
    };
    volume.WaitFor(commit, now, ended, out);
  });
}

// Mostly a few small ranges on a few pages, some of them hot; now and then whole pages, the end of
// the volume cut off, or an MTR of many pages.
compute::Mtr SimCompute::MakeMtr() {
  const LoadOptions& load = options_.load;
  const uint32_t page_size = options_.named.page_size;
  const auto draw_page = [&] {
    const uint32_t span = prng_.OneIn(2) ? std::max<uint32_t>(load.pages / 4, 1) : load.pages;
    return PageNo(static_cast<uint32_t>(prng_.Below(span)));
  };
  compute::Mtr mtr(page_size);
  if (load.in_line) mtr.set_behind(prng_.Below(kLongestLine));
  if (prng_.Below(1000) < load.truncates_per_mille) {
    mtr.Truncate(draw_page());
    return mtr;
  }
  const uint64_t count = 1 + prng_.Below(prng_.OneIn(4) ? load.largest_mtr : 2);
  for (uint64_t i = 0; i < count; ++i) {
    const PageNo page = draw_page();
    if (load.clears_per_mille > 0 && prng_.Below(1000) < load.clears_per_mille) {
      mtr.Clear(page);
      if (prng_.OneIn(2)) continue;
    }
    const bool image = prng_.Below(1000) < load.images_per_mille;
    const size_t length = image ? page_size : 1 + prng_.Below(prng_.OneIn(8) ? 900 : 60);
    const uint32_t offset = image ? 0 : static_cast<uint32_t>(prng_.Below(page_size - length));
    const std::string bytes = DrawnBytes(prng_.Next(), page, offset, length);
    INVARIANT((image ? mtr.WriteImage(page, bytes) : mtr.Write(page, offset, bytes)).ok());
  }
  return mtr;
}

// ---- going back ---------------------------------------------------------------------------------

// Mostly a commit of late, on the head or on a branch that an earlier backtrack left; sometimes its
// time, sometimes inside an MTR or a gap, above everything, or far back.
std::optional<backtrack::ForkTarget> SimCompute::DrawTarget() {
  if (commits_seen_.empty()) return std::nullopt;
  const bool lately = prng_.OneIn(2);
  const size_t among = lately ? std::min<size_t>(commits_seen_.size(), 12) : commits_seen_.size();
  const quorum::CommitPoint& commit = commits_seen_[commits_seen_.size() - 1 - prng_.Below(among)];
  switch (prng_.Below(10)) {
    case 0:
    case 1:
    case 2:
      return CommitTime(commit.time.value() + static_cast<int64_t>(prng_.Below(3)) - 1);
    case 3:
      return commit.lsn.Next();
    case 4:
      return commit.lsn.Prev();
    case 5:
      return prng_.OneIn(2) ? commits_seen_.back().lsn.Plus(prng_.Below(3 * options_.lal))
                            : Lsn(1 + prng_.Below(commit.lsn.value()));
    default:
      return commit.lsn;
  }
}

void SimCompute::StartGoingBack() {
  const auto mean = static_cast<uint64_t>(options_.load.backtrack_every.nanos());
  if (mean == 0) return;
  process_.After(Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * mean))), [this] {
    StartGoingBack();
    if (quiet_ || !Is(Phase::kWriting) || core().going_back()) return;
    const auto target = DrawTarget();
    if (!target.has_value()) return;
    tell_(BacktrackAsked{id_, *target});
    Step(compute::Backtrack{*target});
  });
}

}  // namespace hexad::sim
