#include "compute/dynamodb/traffic/hot_keys.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_split.h"
#include "compute/dynamodb/values/error.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kWindow = Duration::Seconds(60);

}  // namespace

void HotKeys::Rotate(Instant now) {
  if (current_.size == 0 && last_.size == 0) current_.began = now;
  const Duration age = now - current_.began;
  if (age < kWindow) return;
  last_ = std::exchange(current_, {now});
  if (age >= kWindow * 2) last_ = {};
}

void HotKeys::NoteTimeline(const std::string& volume, TimelineId timeline) {
  if (std::exchange(timelines_[volume], timeline) == timeline) return;
  for (Window* window : {&current_, &last_}) {
    if (const auto old = window->volumes.extract(volume)) window->size -= old.mapped().size();
  }
  // A volume that is erased here has no keys to lose.
  if (timelines_.size() < kCapacity) return;
  std::erase_if(timelines_, [&](const auto& one) {
    return one.first != volume && !current_.volumes.contains(one.first) &&
           !last_.volumes.contains(one.first);
  });
}

void HotKeys::EvictHalf() {
  std::vector<uint64_t> weights;
  for (const auto& [volume, counters] : current_.volumes) {
    for (const auto& [name, counter] : counters)
      weights.push_back(counter.floor + counter.half_units);
  }
  const auto median = weights.begin() + std::ssize(weights) / 2;
  std::ranges::nth_element(weights, median);
  current_.floor = *median;
  for (auto& [volume, counters] : current_.volumes) {
    current_.size -= std::erase_if(counters, [&](const auto& entry) {
      return entry.second.floor + entry.second.half_units <= *median;
    });
  }
  INVARIANT(current_.size <= kCapacity / 2);
}

void HotKeys::Count(const std::string& volume, const Consumption& consumed, Instant now) {
  if (consumed.key.empty() || !consumed.shows_key) return;
  Rotate(now);
  const auto [entry, is_new] = current_.volumes[volume].try_emplace(
      Concat(consumed.table, " ", consumed.index, consumed.is_write ? " w " : " r ", consumed.key),
      Counter{current_.floor});
  entry->second.half_units += consumed.half_units;
  entry->second.requests += 1;
  if (is_new) ++current_.size;
  if (current_.size == kCapacity) EvictHalf();
}

std::vector<HotKeys::HotKey> HotKeys::Top(const std::string& volume, const std::string& table,
                                          size_t limit, Instant now) {
  Rotate(now);
  const Counters& newer = current_.volumes[volume];
  const Counters& older = last_.volumes[volume];
  const std::string prefix = table.empty() ? "" : table + " ";
  std::vector<std::tuple<uint64_t, uint64_t, const std::string*>> sums;
  for (const auto& [name, counter] : newer) {
    const auto found = older.find(name);
    const Counter before = found == older.end() ? Counter() : found->second;
    if (name.starts_with(prefix))
      sums.emplace_back(counter.half_units + before.half_units, counter.requests + before.requests,
                        &name);
  }
  for (const auto& [name, counter] : older) {
    if (name.starts_with(prefix) && !newer.contains(name))
      sums.emplace_back(counter.half_units, counter.requests, &name);
  }
  const auto end = sums.begin() + static_cast<ptrdiff_t>(std::min(limit, sums.size()));
  std::ranges::partial_sort(sums, end, std::greater(), [](const auto& sum) {
    return std::tie(std::get<0>(sum), *std::get<2>(sum));
  });

  const Duration period = now - (last_.size > 0 ? last_ : current_).began;

  std::vector<HotKey> top;
  for (const auto& [half_units, requests, name] : std::span(sums.begin(), end)) {
    const std::vector<std::string> parts = absl::StrSplit(*name, absl::MaxSplits(' ', 3));
    top.push_back({parts[0], parts[1], parts[2] == "w", parts[3], half_units, requests,
                   std::max(period, Duration::Seconds(1))});
  }
  return top;
}

}  // namespace hexad::dynamodb
