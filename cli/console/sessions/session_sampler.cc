#include "cli/console/sessions/session_sampler.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "cli/console/clock.h"
#include "cli/console/sessions/statement_text.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

// A WAL sender is "active" for as long as it is connected.
constexpr char kActivityQuery[] =
    "select coalesce(wait_event_type || ':' || wait_event, 'CPU'), query "
    "from pg_stat_activity where state = 'active' and pid <> pg_backend_pid() "
    "and backend_type <> 'walsender' and wait_event_type is distinct from 'Activity'";
constexpr size_t kMaxBackends = 262'143;  // PostgreSQL's own limit
constexpr size_t kMaxSampleBytes =
    PageQueue::kMostBytes / 3;  // they share a greeting with the commits
constexpr std::chrono::seconds kActivityStatementTimeout{5};
// Each abandoned connection would hold one of a stalled server's connection slots.
constexpr std::chrono::minutes kActivityTimeout{5};
constexpr std::chrono::seconds kActivityRetryDelay{2};

absl::StatusOr<Found> ReadActivity(const SessionSampler::Server& server,
                                   std::optional<SqlReader>& reader) {
  const auto deadline = std::chrono::steady_clock::now() + kActivityTimeout;
  if (!reader.has_value()) {
    ASSIGN_OR_RETURN(
        auto connected,
        SqlReader::Connect(
            {.address = server.address,
             .user = server.superuser,
             .database = "postgres",
             .options = " -c search_path=pg_catalog -c application_name=hexad-console"},
            kActivityStatementTimeout, deadline));
    reader = std::move(connected);
  }
  auto activity = reader->Ask(kActivityQuery, kMaxBackends, deadline);
  if (!activity.ok()) reader.reset();
  return activity;
}

}  // namespace

nlohmann::ordered_json GroupSessions(const Found& activity) {
  using Key = std::pair<std::string, std::string>;
  using Group = std::pair<Key, int>;
  std::map<Key, int> counts;
  for (const auto& row : activity.rows) {
    if (row.size() == 2) ++counts[{row[0].value_or(""), NormalizeStatement(row[1].value_or(""))}];
  }
  std::vector<Group> groups(counts.begin(), counts.end());
  std::ranges::sort(groups, std::greater<>(), &Group::second);
  auto active = nlohmann::ordered_json::array();
  std::map<std::string, int> others;
  for (const auto& [key, sessions] : groups) {
    if (active.size() < kMaxSessionGroups) {
      active.push_back({key.first, key.second, sessions});
    } else {
      others[key.first] += sessions;
    }
  }
  for (const auto& [wait, sessions] : others)
    active.push_back({wait, "(other statements)", sessions});
  return active;
}

void SessionSampler::Run() {
  while (hub_.WaitForPages()) {
    const Server sampled = server();
    std::optional<SqlReader> reader;
    do {
      if (!sampled.address.empty()) {
        Publish(ReadActivity(sampled, reader));
        if (!reader.has_value()) std::this_thread::sleep_for(kActivityRetryDelay);
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(1'000 - NowMillis() % 1'000));
    } while (hub_.CountPages() > 0 && server() == sampled);
    // Without a page, nobody notices that the server stops and another takes its port.
    if (hub_.CountPages() == 0) SetServer({});
  }
}

void SessionSampler::Publish(const absl::StatusOr<Found>& activity) {
  const int64_t now = NowMillis();
  nlohmann::ordered_json sample = {{"t", now}, {"active", nullptr}, {"error", nullptr}};
  if (activity.ok()) {
    sample["active"] = GroupSessions(*activity);
  } else {
    const process::Problem story = process::ProblemOf(activity.status());
    sample["error"] = story.why.empty() ? story.what : story.why;
  }
  const std::string event = EventText("sessions", now, sample);
  hub_.Publish(event);
  const absl::MutexLock lock(&mutex_);
  samples_.push_back({now, event});
  sample_bytes_ += event.size();
  while (sample_bytes_ > kMaxSampleBytes) {
    sample_bytes_ -= samples_.front().event.size();
    samples_.pop_front();
  }
}

void SessionSampler::SetServer(Server server) {
  const absl::MutexLock lock(&mutex_);
  server_ = std::move(server);
}

SessionSampler::Server SessionSampler::server() const {
  const absl::MutexLock lock(&mutex_);
  return server_;
}

std::string SessionSampler::EventsAfter(int64_t t_ms) const {
  const absl::MutexLock lock(&mutex_);
  std::string events;
  for (const Sample& sample : samples_) {
    if (sample.t_ms > t_ms) events += sample.event;
  }
  return events;
}

}  // namespace hexad::console
