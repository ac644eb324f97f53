#include "storage-node/core/sweep/unread_pages.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "quorum/base/bytes.h"
#include "quorum/base/checksum.h"
#include "quorum/base/marks.h"

namespace hexad::storage_node {
namespace {

using quorum::PageSet;

// By default, members that differ poll each other after 1.25 s, and in the end every 160 s.
constexpr int kPollsPerSweepPeriod = 8;
constexpr int kMaxDoublings = 7;

struct Clone {
  size_t depth = 0;
  TimelineId id;
  TimelineId parent;
};

// Each comes before its parent.
std::vector<Clone> ClonesByDepth(const SegmentTimelines& timelines) {
  std::vector<Clone> clones;
  for (const auto& [id, timeline] : timelines) {
    const TimelineLog::Ancestors ancestors = timelines.AncestorsOf(timeline.log.begun().path);
    if (ancestors.empty()) continue;
    clones.push_back({ancestors.size(), id, ancestors.back()->begun().path.timeline()});
  }
  std::ranges::stable_sort(clones, std::greater<>(), &Clone::depth);
  return clones;
}

}  // namespace

quorum::UnreadPages FindUnreadPages(const SegmentTimelines& timelines) {
  quorum::UnreadPages unread;
  if (!timelines.partial().empty()) return unread;  // a missing clone may read anything
  for (const Clone& clone : ClonesByDepth(timelines)) {
    if (!timelines.Find(clone.parent)->dropped) continue;
    PageSet pages = timelines.Find(clone.id)->sweep.replaced_pages();
    if (const auto own = unread.find(clone.id); own != unread.end()) {
      pages = Union(pages, own->second);
    }
    const auto [siblings, is_first] = unread.try_emplace(clone.parent, pages);
    if (!is_first) siblings->second = Intersection(siblings->second, pages);
  }
  size_t ranges_left = quorum::kMaxUnreadRanges;
  for (auto& [id, pages] : unread) {
    pages.LimitRanges(ranges_left);
    ranges_left -= pages.ranges().size();
  }
  std::erase_if(unread, [](const auto& entry) { return entry.second.empty(); });
  return unread;
}

uint64_t UnreadPagesPoll::Fingerprint() {
  const auto has_replaced = [](const SegmentTimeline& timeline) {
    return !timeline.sweep.replaced_pages().empty();
  };
  // Only a change of an active copy can give the first one replaced pages.
  if (fingerprint_ == 0 && none_at_version_ == timelines_.dormant_version() &&
      std::ranges::none_of(timelines_.active(),
                           [&](const auto& entry) { return has_replaced(*entry.second); })) {
    return 0;
  }
  if (std::ranges::none_of(timelines_,
                           [&](const auto& entry) { return has_replaced(entry.second); })) {
    none_at_version_ = timelines_.dormant_version();
    return 0;
  }
  std::string state;
  AppendLe(state, timelines_.partial().size());
  for (const auto& [id, timeline] : timelines_) {
    AppendLe(state, id.value());
    AppendLe(state, static_cast<uint8_t>(timeline.dropped));
    AppendLe(state, timeline.sweep.replaced_pages().size());
  }
  return Checksum(state) | 1;
}

bool UnreadPagesPoll::IsFreeable(const quorum::UnreadPages& unread) const {
  return std::ranges::all_of(unread, [&](const auto& entry) {
    const auto& [id, pages] = entry;
    return Intersection(pages, timelines_.Find(id)->freeable) == pages;
  });
}

void UnreadPagesPoll::Advance(Instant now, Duration sweep_period, FillShare& share,
                              SegmentOutlet& out) {
  const Duration first_delay = Duration::Nanos(sweep_period.nanos() / kPollsPerSweepPeriod);
  if (const uint64_t fingerprint = Fingerprint(); fingerprint != fingerprint_) {
    fingerprint_ = fingerprint;
    repeats_ = 0;
    due_ = std::min(due_, now + first_delay);
  }
  const quorum::Membership& membership = timelines_.config().membership;
  // A learner may hold versions that a peer had before it replaced them.
  if (now < due_ || !timelines_.serves() || !membership.replacing.empty()) return;
  poll_ = Poll{membership.epoch, FindUnreadPages(timelines_)};
  if (IsFreeable(poll_->agreed)) {
    poll_.reset();
    due_ = Instant::Never();
    return;
  }
  due_ = now + first_delay * (int64_t{1} << repeats_);
  repeats_ = std::min(repeats_ + 1, kMaxDoublings);
  const quorum::Envelope to{TimelineId(), membership.pg, EpochId::Root(), membership.epoch};
  for (const quorum::Member& member : membership.members) {
    if (member.node == timelines_.self()) continue;
    const uint64_t question = share.NextQuestion();
    poll_->waiting.insert(question);
    out.Emit(AskFill{question, member.node, {to, membership, quorum::AskUnread{}}});
  }
}

void UnreadPagesPoll::Answered(uint64_t question, const quorum::FillPart& part) {
  if (!poll_.has_value() || poll_->waiting.erase(question) == 0) return;
  for (auto& [id, pages] : poll_->agreed) {
    const auto theirs = part.unread.find(id);
    pages = theirs == part.unread.end() ? PageSet() : Intersection(pages, theirs->second);
  }
  if (!poll_->waiting.empty()) return;
  Poll poll = *std::exchange(poll_, std::nullopt);
  if (poll.epoch != timelines_.config().membership.epoch) return;
  for (auto& [id, pages] : poll.agreed) {
    SegmentTimeline* const timeline = timelines_.Here(id);
    if (timeline == nullptr || !timeline->dropped || pages.empty()) continue;
    SOMETIMES(members_agree_on_unread_pages);
    timeline->freeable = Union(timeline->freeable, pages);
  }
}

}  // namespace hexad::storage_node
