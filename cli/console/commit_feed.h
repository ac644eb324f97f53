// The commits of a volume as its writer tells of them: what each second was like, and the newest
// receipt.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/writer.h"
#include "control/admin_client.h"

namespace hexad::console {

// Turns counters that grow since the writer's start into what they gained in the last five seconds.
class RecentCounts {
 public:
  using Counts = std::map<std::string, uint64_t>;
  Counts Update(int64_t now_ms, Counts totals);

 private:
  std::deque<std::pair<int64_t, Counts>> samples_;  // of one writer, oldest first
};

// Thread-safe: Ask is called by one thread, what it found is read by many.
class CommitFeed {
 public:
  explicit CommitFeed(std::string volume) : volume_(std::move(volume)) {}

  struct News {
    std::vector<nlohmann::ordered_json> seconds;  // that have ended, oldest first
    std::vector<nlohmann::ordered_json> commits;  // at first some, then the newest
  };
  // To be called about once a second. `rows`: what the probe found last. A second has
  // `commits` null if a writer may have committed and nobody reported it.
  News Ask(const control::Cluster& cluster, const Writer& writer, int64_t now_ms,
           std::optional<int64_t> rows);

  // LSNs of an earlier timeline mean nothing on this one.
  void FollowTimeline(uint64_t timeline);

  // Of the last hour those that ended after this time.
  nlohmann::ordered_json SecondsAfter(int64_t t_ms) const;
  // The last commits that were told.
  std::vector<nlohmann::ordered_json> CommitsAfter(int64_t t_ms) const;
  // The newest that had ended by then. null: nobody noted it.
  nlohmann::ordered_json SecondAt(int64_t t_ms) const;
  // How many recent boxcars each node made durable, as the fourth that had them.
  std::map<std::string, uint64_t> fourth() const;

 private:
  struct Event {
    int64_t t_ms = 0;
    nlohmann::ordered_json json;
  };
  void Take(const v1::RecentCommitsAnswer& answer, int64_t now_ms, std::optional<int64_t> rows,
            News& news) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void TakeReceipts(const v1::RecentCommitsAnswer& answer, News& news)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // A second that the compute did not report: `idle`, or else unknown.
  void AddUnreported(int64_t t_ms, bool idle, std::optional<int64_t> rows, News& news)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string volume_;
  mutable absl::Mutex mutex_;
  std::deque<Event> seconds_ ABSL_GUARDED_BY(mutex_);
  std::deque<Event> commits_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, uint64_t> fourth_ ABSL_GUARDED_BY(mutex_);
  RecentCounts fourth_totals_ ABSL_GUARDED_BY(mutex_);
  uint64_t timeline_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t newest_receipt_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::console
