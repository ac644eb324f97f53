// Samples PostgreSQL's pg_stat_activity once a second while a page is open. It has its own thread,
// so a server that hangs does not delay the rest of the page. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/event_hub.h"
#include "cli/console/sql_reader.h"

namespace hexad::console {

inline constexpr size_t kMaxSessionGroups = 40;

// Turns rows of (wait event, statement) into [[wait event, statement, sessions], ...], largest first.
// Groups beyond kMaxSessionGroups are counted by wait event alone.
nlohmann::ordered_json GroupSessions(const Found& activity);

class SessionSampler {
 public:
  explicit SessionSampler(EventHub& hub) : hub_(hub) {}

  // Until the hub is closed. Publishes "sessions" events: {t, active, error}. `active` is null if
  // the sample failed.
  void Run();
  struct Server {
    std::string address = {};  // empty: no PostgreSQL server runs on the volume
    std::string superuser = {};
    bool operator==(const Server&) const = default;
  };
  void SetServer(Server server);
  // The recent events after this Unix time, for a page that has just joined.
  std::string EventsAfter(int64_t t_ms) const;

 private:
  struct Sample {
    int64_t t_ms;
    std::string event;
  };
  Server server() const;
  void Publish(const absl::StatusOr<Found>& activity);

  EventHub& hub_;
  mutable absl::Mutex mutex_;
  Server server_ ABSL_GUARDED_BY(mutex_);
  std::deque<Sample> samples_ ABSL_GUARDED_BY(mutex_);
  size_t sample_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::console
