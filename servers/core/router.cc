#include "servers/core/router.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::endpoint {

bool Router::Arrive(ClientId id, Route route, bool has_room, Instant now) {
  INVARIANT(!pending_.contains(id) && !sessions_.contains(id));
  size_t& queued = pending_by_route_[static_cast<size_t>(route)];
  // Clients that wait for other volumes must not shut out those of a server that is ready.
  const bool would_wait = !Choose(route, now).has_value();
  if (queued >= options_.max_waiting || (would_wait && !has_room)) {
    ++totals_.refused;
    return false;
  }
  if (route == Route::kReader) {
    ++totals_.accepted_readers;
    if (is_scaled_to_zero_ && queued == 0) wait_began_ = now;
  }
  ++queued;
  ++totals_.accepted;
  idle_since_.reset();
  unused_for_ = {};
  pending_.emplace(id, Pending{.route = route,
                               .deadline = now + options_.wait_timeout,
                               .may_stay_on_writer = is_cold_});
  return true;
}

void Router::Leave(ClientId id) {
  if (auto client = pending_.extract(id)) {
    Detach(client.mapped());
    --pending_by_route_[static_cast<size_t>(client.mapped().route)];
  } else if (const auto session = sessions_.extract(id)) {
    if (Backend* backend = Find(session.mapped())) --backend->clients;
    close_at_.erase(id);
    fallbacks_.erase(id);
  }
}

void Router::Connected(ClientId id) {
  Pending& client = pending_.at(id);
  INVARIANT(client.phase == Phase::kConnecting);
  client.phase = options_.is_guarded ? Phase::kConnected : Phase::kCleared;
  if (Backend* backend = Find(client.target)) {
    --backend->connecting;
    backend->retry_at.reset();
  }
}

void Router::ConnectFailed(ClientId id, Instant now) {
  Pending& client = pending_.at(id);
  INVARIANT(client.phase == Phase::kConnecting);
  if (Backend* backend = Find(client.target)) backend->retry_at = now + kRetryDelay;
  Detach(client);
}

void Router::Checked(ClientId id, bool passed) {
  Pending& client = pending_.at(id);
  INVARIANT(client.phase == Phase::kChecking);
  client.phase = passed ? Phase::kCleared : Phase::kRejected;
}

void Router::Offer(int index, uint64_t generation) {
  INVARIANT(index >= kWriterIndex);
  backends_[index] = Backend{.offer = ++offers_, .generation = generation};
  backends_changed_ = true;
  if (index != kWriterIndex) return;
  wait_began_.reset();
  RequireGeneration(generation);
}

void Router::Withdraw(int index) {
  backends_.erase(index);
  backends_changed_ = true;
}

void Router::Remove(int index) {
  Withdraw(index);
  for (const auto& [id, target] : sessions_) {
    if (target.index == index) close_at_[id] = Instant();
  }
}

void Router::SetRetired(int index, bool is_retired) {
  INVARIANT(index != kWriterIndex);
  if (const auto found = backends_.find(index); found != backends_.end())
    found->second.is_retired = is_retired;
}

void Router::RequireGeneration(uint64_t generation) {
  if (generation <= generation_) return;
  generation_ = generation;
  backends_changed_ = true;
}

void Router::NotePaused() {
  activity_ = Activity::kPaused;
  backends_.clear();
  backends_changed_ = true;
}

void Router::NoteRunning() {
  NoteObjection();
  unused_for_ = {};
}

void Router::NoteObjection() {
  activity_ = Activity::kRunning;
  idle_since_.reset();
}

Router::Backend* Router::Find(const Target& target) {
  const auto found = backends_.find(target.index);
  return found != backends_.end() && found->second.offer == target.offer ? &found->second : nullptr;
}

bool Router::TakesClients(int index, const Backend& backend) const {
  return index == kWriterIndex || (backend.generation == generation_ && !backend.is_retired);
}

std::optional<int> Router::Choose(Route route, Instant now) const {
  if (activity_ == Activity::kPausing || activity_ == Activity::kPaused) return std::nullopt;
  const bool awaits_replica =
      route == Route::kReader && now < wait_began_.value_or(now) + replica_wait_;
  std::optional<int> best;
  for (const auto& [index, backend] : backends_) {
    if (route == Route::kWriter && index != kWriterIndex) break;
    if (!TakesClients(index, backend) || (index == kWriterIndex && awaits_replica)) continue;
    if (backend.retry_at && (now < *backend.retry_at || backend.connecting > 0)) continue;
    if (!best || *best == kWriterIndex || backend.clients < backends_.at(*best).clients) {
      best = index;
    }
  }
  return best;
}

void Router::Detach(Pending& client) {
  const Phase phase = std::exchange(client.phase, Phase::kWaiting);
  Backend* backend = Find(std::exchange(client.target, {}));
  if (backend == nullptr) return;
  INVARIANT(phase != Phase::kWaiting && backend->clients > 0);
  --backend->clients;
  if (phase == Phase::kConnecting) --backend->connecting;
}

void Router::TrackReplicas(Instant now) {
  bool has_replica = false;
  bool is_reachable = false;
  for (const auto& [index, backend] : backends_) {
    if (index == kWriterIndex || !TakesClients(index, backend)) continue;
    has_replica = true;
    is_reachable = is_reachable || !backend.retry_at;
  }
  const bool was_cold = std::exchange(is_cold_, is_scaled_to_zero_ || (is_cold_ && !has_replica));
  if (was_cold && !is_cold_) fallbacks_.clear();  // they stay on the writer
  if (std::exchange(had_replica_, has_replica) && !has_replica) wait_began_.reset();
  if (!wait_began_) wait_began_ = now;
  if (now < *wait_began_ + replica_wait_) next_deadline_ = *wait_began_ + replica_wait_;
  replica_since_ = is_reachable ? std::optional(replica_since_.value_or(now)) : std::nullopt;
}

void Router::CloseFallbacks(Instant now, std::vector<Effect>& effects) {
  if (!replica_since_ || is_cold_) return;
  if (now < *replica_since_ + kFallbackGrace) {
    next_deadline_ = std::min(next_deadline_, *replica_since_ + kFallbackGrace);
    return;
  }
  for (const ClientId id : std::exchange(fallbacks_, {})) {
    INVARIANT(sessions_.at(id).index == kWriterIndex);
    Leave(id);
    effects.push_back({Effect::Kind::kClose, id});
  }
}

void Router::DrainSessions(Instant now, std::vector<Effect>& effects) {
  if (std::exchange(backends_changed_, false)) {
    std::erase_if(backends_, [&](const auto& entry) {
      return entry.first != kWriterIndex && entry.second.generation < generation_;
    });
    for (const auto& [id, target] : sessions_) {
      if (target.index == kWriterIndex || Find(target) != nullptr) continue;
      close_at_.emplace(id, now + drain_timeout_);
    }
  }
  std::erase_if(close_at_, [&](const auto& entry) {
    const auto& [id, deadline] = entry;
    if (now < deadline) {
      next_deadline_ = std::min(next_deadline_, deadline);
      return false;
    }
    INVARIANT(Find(sessions_.at(id)) == nullptr);
    sessions_.erase(id);
    fallbacks_.erase(id);
    effects.push_back({Effect::Kind::kClose, id});
    return true;
  });
}

void Router::Dispatch(ClientId id, Pending& client, Instant now, std::vector<Effect>& effects) {
  const std::optional<int> index = Choose(client.route, now);
  if (!index) {
    if (!std::exchange(client.was_held, true)) ++totals_.held;
    return;
  }
  Backend& backend = backends_.at(*index);
  ++backend.clients;
  client.target = {*index, backend.offer};
  client.connect_by = now + kConnectTimeout;
  ++backend.connecting;
  client.phase = Phase::kConnecting;
  effects.push_back({Effect::Kind::kConnect, id, *index});
}

bool Router::Advance(ClientId id, Pending& client, Instant now, std::vector<Effect>& effects) {
  if (client.phase == Phase::kRejected || now >= client.deadline) {
    if (client.phase != Phase::kRejected) ++totals_.timed_out;
    Detach(client);
    effects.push_back({Effect::Kind::kClose, id});
    return false;
  }
  if (client.phase != Phase::kWaiting && Find(client.target) == nullptr) {
    Detach(client);
    effects.push_back({Effect::Kind::kAbandon, id});
  } else if (client.phase == Phase::kConnecting && now >= client.connect_by) {
    ConnectFailed(id, now);
    effects.push_back({Effect::Kind::kAbandon, id});
  }
  if (client.phase == Phase::kCleared) {
    sessions_.emplace(id, client.target);
    if (client.route == Route::kReader && client.target.index == kWriterIndex &&
        (is_cold_ || !client.may_stay_on_writer))
      fallbacks_.insert(id);
    effects.push_back({Effect::Kind::kForward, id});
    return false;
  }
  // Only now: a check before the connect would miss a backtrack between the two.
  if (client.phase == Phase::kConnected) {
    client.phase = Phase::kChecking;
    effects.push_back({Effect::Kind::kCheck, id});
  }
  if (client.phase == Phase::kWaiting) Dispatch(id, client, now, effects);
  next_deadline_ = std::min(next_deadline_, client.deadline);
  if (client.phase == Phase::kConnecting) {
    next_deadline_ = std::min(next_deadline_, client.connect_by);
  }
  return true;
}

void Router::StepActivity(Instant now) {
  // This includes the clients that arrived during the stop.
  if (activity_ == Activity::kPaused && !pending_.empty()) {
    activity_ = Activity::kWaking;
    ++totals_.wakes;
  }
  const bool is_idle = activity_ == Activity::kRunning && pending_.empty() && sessions_.empty() &&
                       backends_.contains(kWriterIndex);
  if (!is_idle || pause_after_ == Duration()) {
    if (activity_ != Activity::kPausing) unused_for_ = {};
    return idle_since_.reset();
  }
  if (!idle_since_) idle_since_ = now;
  if (now >= *idle_since_ + pause_after_) {
    activity_ = Activity::kPausing;
    unused_for_ = unused_for_ + (now - *idle_since_);
  } else {
    next_deadline_ = std::min(next_deadline_, *idle_since_ + pause_after_);
  }
}

std::vector<Router::Effect> Router::Step(Instant now) {
  std::vector<Effect> effects;
  next_deadline_ = Instant::Never();
  TrackReplicas(now);
  DrainSessions(now, effects);
  CloseFallbacks(now, effects);
  for (auto at = pending_.begin(); at != pending_.end();) {
    if (Advance(at->first, at->second, now, effects)) {
      ++at;
    } else {
      --pending_by_route_[static_cast<size_t>(at->second.route)];
      at = pending_.erase(at);
    }
  }
  for (const auto& [index, backend] : backends_) {
    if (backend.retry_at && *backend.retry_at > now) {
      next_deadline_ = std::min(next_deadline_, *backend.retry_at);
    }
  }
  StepActivity(now);
  INVARIANT(next_deadline_ > now);
  return effects;
}

EndpointState Router::state() const {
  EndpointState state = totals_;
  state.activity = activity_;
  state.unused_for = unused_for_;
  state.waiting = static_cast<uint32_t>(pending_.size());
  state.clients = static_cast<uint32_t>(pending_.size() + sessions_.size());
  state.fallbacks = static_cast<uint32_t>(fallbacks_.size());
  state.draining = static_cast<uint32_t>(close_at_.size());
  for (const auto& [id, target] : sessions_) {
    if (target.index == kWriterIndex) ++state.writer_sessions;
  }
  state.readers =
      static_cast<uint32_t>(pending_by_route_[static_cast<size_t>(Route::kReader)] +
                            fallbacks_.size() + sessions_.size() - state.writer_sessions);
  for (const auto& [index, backend] : backends_) {
    if (index == kWriterIndex) {
      state.writer_generation = backend.generation;
    } else if (TakesClients(index, backend)) {
      state.replicas.push_back(index);
    } else if (backend.is_retired && backend.clients == 0) {
      state.drained.push_back(index);
    }
  }
  return state;
}

void Router::CheckInvariants() const {
  INVARIANT(pending_by_route_[0] + pending_by_route_[1] == pending_.size());
  for (const auto& [index, backend] : backends_) {
    uint32_t clients = 0;
    uint32_t connecting = 0;
    for (const auto& [id, target] : sessions_) clients += target.offer == backend.offer ? 1 : 0;
    for (const auto& [id, client] : pending_) {
      if (client.target.offer != backend.offer) continue;
      ++clients;
      if (client.phase == Phase::kConnecting) ++connecting;
    }
    INVARIANT(clients == backend.clients && connecting == backend.connecting);
  }
}

}  // namespace hexad::endpoint
