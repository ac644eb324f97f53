// What all fills of one node share: the rate at which they copy, and the numbers of their questions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "quorum/base/instant.h"
#include "quorum/fill_messages.h"

namespace hexad::storage_node {

struct FillOptions {
  uint64_t bytes_per_second = 100'000'000;         // over all PGs; not 0
  uint32_t pages_at_once = quorum::kMaxFillPages;  // of one question
  size_t part_bytes = quorum::kFillPartBytes;      // of one answer that this node gives
};

// A node copies the pages of so many PGs at a time.
inline constexpr int kFillsAtOnce = 2;

// The bytes of a part that count against the rate.
inline size_t CopiedBytes(const quorum::FillPart& part) {
  size_t bytes = 0;
  for (const quorum::FilledVersion& filled : part.versions) bytes += filled.version.bytes.size();
  for (const BytesRef& boxcar : part.boxcars) bytes += boxcar.size();
  return bytes;
}

class FillShare {
 public:
  explicit FillShare(FillOptions options) : options_(options) {}

  const FillOptions& options() const { return options_; }
  uint64_t NextQuestion() { return ++last_question_; }

  // Time that went unused counts for kCredit at most, so that a fill never comes in long bursts.
  void Spend(size_t bytes, Instant now) {
    const auto nanos = static_cast<int64_t>(bytes * kNanosPerSecond / options_.bytes_per_second);
    const Instant earliest(now.nanos() - kCredit.nanos());
    paid_at_ = std::max(paid_at_, earliest) + Duration::Nanos(nanos);
  }
  // Nothing more is asked for before this.
  Instant paid_at() const { return paid_at_; }

  // Recent drops, so that a delayed order does not copy a timeline back from a peer that missed one.
  void NoteDrop(PgId pg, TimelineId timeline) {
    if (drops_.size() == kRecentDrops) older_drops_ = std::exchange(drops_, {});
    drops_.emplace(pg, timeline);
  }
  bool WasDropped(PgId pg, TimelineId timeline) const {
    return drops_.contains({pg, timeline}) || older_drops_.contains({pg, timeline});
  }

  // Copied pages failed their checksums right after they were written.
  void NoteCorruptWrite() { corrupt_writes_ = std::min(corrupt_writes_ + 1, kCorruptWritesLimit); }
  bool corrupts_writes() const { return corrupt_writes_ == kCorruptWritesLimit; }

 private:
  static constexpr int kCorruptWritesLimit = 3;  // one flipped bit does not condemn a disk
  static constexpr uint64_t kNanosPerSecond = 1'000'000'000;
  static constexpr Duration kCredit = Duration::Millis(50);
  static constexpr size_t kRecentDrops = 16384;

  FillOptions options_;
  uint64_t last_question_ = 0;
  int corrupt_writes_ = 0;
  Instant paid_at_;
  std::set<std::pair<PgId, TimelineId>> drops_;
  std::set<std::pair<PgId, TimelineId>> older_drops_;
};

}  // namespace hexad::storage_node
