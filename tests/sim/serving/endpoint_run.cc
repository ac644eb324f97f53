// --endpoint: Router among servers that crash, pause and backtrack. It checks I30:
//   - Each client is forwarded once, or closed. It times out only during a long outage.
//   - No client reaches or stays on a replica from before a backtrack.
//   - Through a guarded route, no replica receives a byte from a primary of another history.
//   - A server pauses only after it had no client for the whole period.
#include <functional>
#include <map>
#include <optional>

#include "quorum/base/prng.h"
#include "servers/core/router.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"

namespace hexad::sim {
namespace {

using endpoint::Activity;
using endpoint::ClientId;
using endpoint::kWaitTimeout;
using endpoint::kWriterIndex;
using endpoint::Route;
using endpoint::Router;

constexpr Duration kIdle = Duration::Seconds(2);
constexpr int kReplicas = 3;

class EndpointWorld {
 public:
  EndpointWorld(uint64_t seed, StandaloneRun& run, CaseCounts& counts)
      : random_(seed),
        check_(run),
        counts_(counts),
        is_guarded_(random_.OneIn(2)),
        has_outages_(random_.OneIn(4)),
        router_({.is_guarded = is_guarded_, .max_waiting = 4}) {}

  void Run() {
    router_.SetPauseAfter(kIdle);
    StartServers();
    for (int64_t ms = 0, n = 0; n < 150; ++n) {
      ms += static_cast<int64_t>(random_.Below(random_.OneIn(20) ? 200'000 : 1'500));
      After(Duration::Millis(ms), [this] { random_.OneIn(6) ? Disturb() : Arrive(); });
    }
    while (!events_.empty() || router_.NextDeadline() != Instant::Never()) {
      if (!events_.empty() && events_.begin()->first <= router_.NextDeadline()) {
        const auto event = events_.extract(events_.begin());
        now_ = event.key();
        event.mapped()();
      } else {
        now_ = router_.NextDeadline();
      }
      Step();
      if (check_.failed()) return;
    }
    check_.Expect(clients_.empty(), "a client is never served or closed");
    check_.Expect(router_.activity() == Activity::kPaused, "an idle server does not pause");
    counts_["wakes"] += router_.state().wakes;
    counts_["refused"] += router_.state().refused;
  }

 private:
  struct Client {
    Route route;
    Instant arrived;
    uint64_t base;  // the history of the replica that it stands for, on a guarded route
    uint64_t attempt = 0;
    int backend = kWriterIndex;
    std::optional<uint64_t> peer = {};  // the history of the server that accepted it
    bool is_forwarded = false;
    bool was_rejected = false;
  };

  Duration UpTo(uint64_t ms) { return Duration::Millis(static_cast<int64_t>(random_.Below(ms))); }
  void After(Duration delay, std::function<void()> event) {
    events_.emplace(now_ + delay, std::move(event));
  }
  // Dropped if the client has left, or its attempt was abandoned.
  void Later(ClientId id, uint64_t ms, const std::function<void(Client&)>& event) {
    After(UpTo(ms), [this, id, event, attempt = clients_.at(id).attempt] {
      const auto found = clients_.find(id);
      if (found != clients_.end() && found->second.attempt == attempt) event(found->second);
    });
  }

  void StartServers() {
    const bool is_slow = has_outages_ && random_.OneIn(5);
    for (int index = 0; index <= kReplicas; ++index) {
      After(UpTo(is_slow ? 200'000 : 1'000), [this, index, run = run_] {
        if (run != run_) return;
        servers_[index] = history_;
        router_.Offer(index, history_);
      });
    }
  }

  void Disturb() {
    if (activity_ != Activity::kRunning) return;
    if (random_.OneIn(3)) {  // a replica lags
      const int index = 1 + static_cast<int>(random_.Below(kReplicas));
      servers_.erase(index);
      return router_.Withdraw(index);
    }
    // The router hears late that the primary is gone, and nothing from the frozen replicas.
    servers_.erase(kWriterIndex);
    After(UpTo(300), [this] {
      if (!servers_.contains(kWriterIndex)) router_.Withdraw(kWriterIndex);
    });
    if (random_.OneIn(2)) router_.RequireGeneration(++history_);
    check_.Note(now_, "the primary restarts on history ", history_);
    ++run_;
    StartServers();
  }

  void Arrive() {
    const ClientId id = ++last_client_;
    check_.Note(now_, "client ", id, " arrives");
    const Route route = is_guarded_ || random_.OneIn(2) ? Route::kWriter : Route::kReader;
    if (!router_.Arrive(id, route, true, now_)) return;
    if (activity_ == Activity::kPausing) ++counts_["during_stop"];
    clients_.emplace(id, Client{.route = route, .arrived = now_, .base = history_});
    if (random_.OneIn(10)) After(UpTo(500), [this, id] { Leave(id); });
  }

  void Leave(ClientId id) {
    if (clients_.erase(id) > 0) router_.Leave(id);
  }

  void Connect(ClientId id) {
    if (random_.OneIn(50)) return;  // the SYN is lost
    Later(id, 400, [this, id](Client& client) {
      const auto server = servers_.find(client.backend);
      if (server == servers_.end()) return router_.ConnectFailed(id, now_);
      client.peer = server->second;
      router_.Connected(id);
    });
  }

  void Check(ClientId id) {
    Later(id, 200, [this, id](Client& polling) {
      Later(id, 800, [this, id, passed = polling.base == history_](Client& client) {
        client.was_rejected = !passed;
        router_.Checked(id, passed);
      });
    });
  }

  void Forward(ClientId id, Client& client) {
    check_.Note(now_, "client ", id, " is forwarded to server ", client.backend);
    check_.Expect(!client.is_forwarded && !client.was_rejected,
                  "a client is forwarded twice, or after its rejection");
    check_.Expect(client.peer.has_value(), "a client is forwarded without a connection");
    check_.Expect(!is_guarded_ || client.peer == client.base, "a byte crossed a backtrack");
    check_.Expect(client.route == Route::kReader || client.backend == kWriterIndex,
                  "a writer reaches a replica");
    client.is_forwarded = true;
    ++counts_["forwarded"];
    if (client.backend != kWriterIndex) ++counts_["to_replicas"];
    After(UpTo(1'500), [this, id] { Leave(id); });
  }

  void Close(ClientId id, const Client& client) {
    check_.Note(now_, "client ", id, " is closed");
    if (client.is_forwarded) {
      check_.Expect(client.route == Route::kReader, "a writer's session was closed");
    } else if (client.was_rejected) {
      ++counts_["rejected"];
    } else {
      check_.Expect(now_ - client.arrived == kWaitTimeout, "a client times out at the wrong time");
      check_.Expect(has_outages_, "a client timed out, but the server could have run");
      ++counts_["timed_out"];
    }
    clients_.erase(id);
  }

  void Execute(const Router::Effect& effect) {
    using Kind = Router::Effect::Kind;
    Client& client = clients_.at(effect.client);
    if (effect.kind == Kind::kClose) return Close(effect.client, client);
    if (effect.kind == Kind::kForward) return Forward(effect.client, client);
    if (!check_.Expect(!client.is_forwarded, "a session is connected again")) return;
    if (effect.kind == Kind::kCheck) return Check(effect.client);
    ++client.attempt;
    client.peer.reset();
    client.backend = effect.backend;
    effect.kind == Kind::kConnect ? Connect(effect.client) : void(++counts_["abandoned"]);
  }

  void Pause() {
    check_.Note(now_, "the server pauses");
    check_.Expect(clients_.empty() && now_ - last_used_ >= kIdle, "a server in use is paused");
    if (random_.OneIn(10)) return After(UpTo(50), [this] { router_.NoteRunning(); });
    ++run_;
    servers_.clear();
    After(UpTo(3'000), [this] { router_.NotePaused(); });
  }

  void Step() {
    if (had_clients_ || !clients_.empty()) last_used_ = now_;
    for (const Router::Effect& effect : router_.Step(now_)) Execute(effect);
    router_.CheckInvariants();
    had_clients_ = !clients_.empty();
    for (const auto& [id, client] : clients_) {
      if (!client.is_forwarded || client.backend == kWriterIndex) continue;
      check_.Expect(client.peer == history_, "a client can read undone rows");
    }
    const Activity before = std::exchange(activity_, router_.activity());
    if (activity_ == before) return;
    if (activity_ == Activity::kPausing) Pause();
    if (activity_ == Activity::kWaking) {
      StartServers();
      After(UpTo(100), [this] { router_.NoteRunning(); });
    }
  }

  Prng random_;
  StandaloneRun& check_;
  CaseCounts& counts_;
  const bool is_guarded_;
  const bool has_outages_;
  Router router_;
  Instant now_, last_used_;
  bool had_clients_ = false;
  std::multimap<Instant, std::function<void()>> events_;
  std::map<int, uint64_t> servers_;  // that listen, with their histories
  std::map<ClientId, Client> clients_;
  ClientId last_client_ = 0;
  uint64_t history_ = 1;
  uint64_t run_ = 0;
  Activity activity_ = Activity::kRunning;
};

Verdict RunEndpoint(uint64_t seed, const World::Narrate& narrate, CaseCounts& counts) {
  StandaloneRun run("I30 endpoint", narrate);
  EndpointWorld(seed, run, counts).Run();
  RunReplicaLeases(seed, run, counts);
  RunBranchExpiries(seed, run, counts);
  RunReplicaScaling(seed, run, counts);
  return run.verdict();
}

}  // namespace

SimOptions DrawEndpointOptions(uint64_t seed) {
  const auto run = [](const SimOptions& options, const FaultPlan&, const World::Narrate& narrate) {
    CaseCounts counts;
    return RunEndpoint(options.seed, narrate, counts);
  };
  return StandaloneOptions(seed, {"--endpoint", run});
}

void CountEndpointCases(uint64_t seed, CaseCounts& counts) { RunEndpoint(seed, nullptr, counts); }

}  // namespace hexad::sim
