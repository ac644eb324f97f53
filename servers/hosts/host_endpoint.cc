#include "servers/hosts/host_endpoint.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/checks/pause_check.h"
#include "servers/hosts/standby_mount.h"
#include "servers/replicas/host_login.h"
#include "servers/server_filter.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

// Other hosts learn of a stop within two of their polls.
constexpr process::Millis kPeerNoticeTimeout{3'000};

constexpr process::Millis kFirstReadTimeout{10'000};  // for the clients of a clone that wakes

process::Millis PeerPollInterval(bool is_changing, bool has_clients) {
  if (is_changing) return process::Millis(50);
  return process::Millis(has_clients ? 500 : 1'000);
}

absl::Status CheckHostServerMayPause(const CandidateOptions& options,
                                     const control::Connections& nodes, const std::string& engine,
                                     const OwnServer& own, Duration unused_for) {
  if (own.pids.size() < 2) return absl::UnavailableError("its process is unknown");
  ASSIGN_OR_RETURN(PrimaryAccess login, WithHostLogin({.port = own.port}, options.secrets_dir));
  login.login_help = "a restart gives it the cluster's password again: " +
                     process::Command({"restart", options.volume});
  return CheckMayPause(nodes, {.engine = engine,
                               .volume = options.volume,
                               .pid = own.pids[1],
                               .unused_for = unused_for,
                               .is_on_host = true,
                               .logins = {login}});
}

}  // namespace

HostEndpoint::HostEndpoint(CandidateOptions options, control::Connections nodes, LogRelay::Sink log)
    : options_(std::move(options)),
      nodes_(std::move(nodes)),
      pool_log_(options_.state_dir + "/pool.log", log),
      readers_(options_, std::move(log)),
      used_at_(MonotonicMillis()) {}

absl::Status HostEndpoint::problem() const {
  absl::Status problem = listen_error_;
  problem.Update(route_error_);
  problem.Update(reader_error_);
  problem.Update(pools_.state().problem);
  return problem;
}

std::optional<endpoint::EndpointState> HostEndpoint::state() const {
  if (!endpoint_) return std::nullopt;
  endpoint::EndpointState state = endpoint_->state();
  state.wakes = wakes_;
  return state;
}

void HostEndpoint::Close() {
  pools_ = {};
  pool_log_.Finish();
  endpoint_.reset();
  watch_.reset();
  router_ = {};
  upstream_.reset();
  last_peer_.clear();
  stop_began_.reset();
  drain_began_.reset();
  may_run_ = true;
  delays_stop_ = false;
  report_ = {};
  listen_error_ = route_error_ = reader_error_ = objection_ = absl::OkStatus();
}

absl::Status HostEndpoint::Listen(const control::ServerSpec& spec, endpoint::Route route,
                                  int port) {
  if (!endpoint_) return absl::OkStatus();
  if (port == 0) {
    endpoint_->StopListening(route);
    return absl::OkStatus();
  }
  const auto listens = endpoint_->Listen(route, absl::StrCat(PublicListenHost(options_), ":", port),
                                         std::bind_front(&Listeners::Open, &listeners_));
  if (listens.ok()) return absl::OkStatus();
  std::string next = "free that port";
  if (port == spec.port) {
    next += ", or choose another one: " +
            process::Command({spec.engine, options_.volume, "--port", "PORT"});
  }
  return process::Failed(absl::StatusCode::kUnavailable,
                         {std::string(listens.status().message()), "", next});
}

absl::Status HostEndpoint::Open(const control::ServerSpec& spec) {
  pools_.CloseSurplus(spec);
  has_pool_ = spec.endpoint.pool;
  if (!forwarder_) {
    ASSIGN_OR_RETURN(auto forwarder, endpoint::Forwarder::Start());
    forwarder_ = std::move(forwarder);
  }
  if (!endpoint_) {
    endpoint_.emplace(*forwarder_,
                      endpoint::EndpointOptions{.is_postgres = spec.engine == "postgres"});
  }
  if (!watch_) watch_.emplace(nodes_, options_.volume);
  const control::EndpointSpec& settings = spec.endpoint;
  const int port = has_pool_ ? settings.pooled_port : spec.port;
  report_.port = 0;
  RETURN_IF_ERROR(Listen(spec, endpoint::Route::kWriter, port));
  report_.port = port;
  const int reader_port = has_pool_ ? settings.pooled_reader_port : settings.reader_port;
  reader_error_ = Listen(spec, endpoint::Route::kReader, settings.replicas > 0 ? reader_port : 0);
  if (!has_pool_) return absl::OkStatus();
  const std::string user = ServerUser(*FindEngine("postgres"));
  RETURN_IF_ERROR(EnsureServerAccount(user));
  return pools_.Open(spec, {.host = PublicListenHost(options_),
                            .serving = {.volume = options_.volume,
                                        .user = user,
                                        .temporary = {},
                                        .recipe_dir = {},
                                        .secrets_dir = options_.secrets_dir},
                            .directory = options_.state_dir,
                            .log = options_.state_dir + "/pool.log",
                            .listen = std::bind_front(&Listeners::Open, &listeners_)});
}

void HostEndpoint::Step(const control::ServerSpec& spec, const OwnServer& own,
                        process::Millis now) {
  if (spec.stopped || !spec.endpoint.exists()) {
    if (endpoint_ || !listen_error_.ok()) Close();
    readers_.StopReplica();
    if (spec.generation > 0 || now - used_at_ > kFirstReadTimeout) listeners_.KeepOnly({});
    return;
  }
  if (!own.is_exiting) listen_error_ = Open(spec);
  // A port that nobody accepts from must refuse its clients, so that they try another host.
  listeners_.KeepOnly(listen_error_.ok() && reader_error_.ok() ? spec.PublicPorts()
                                                               : std::set<int>());
  if (!endpoint_ || !watch_) return;
  if (has_pool_) pool_log_.Relay();
  auto peers = watch_->latest();
  if (peers) std::erase_if(*peers, [&](const auto& one) { return one.name == options_.advertise; });
  const std::vector<ServerReport> heard = peers.value_or(std::vector<ServerReport>());
  const bool is_pausing = StepPause(spec, own);
  const endpoint::EndpointState state = endpoint_->state();

  HostRouter::Input input{.spec = spec, .peers = peers, .has_waiting_client = state.waiting > 0};
  if (StepStop(own, heard, now) && own.is_ready && !is_pausing) {
    input.own = Upstream{.port = own.port, .epoch = own.epoch};
  }
  const HostRouter::Decision decision = router_.Step(input, now);
  const bool has_readers = peers && StepReaders(spec, own, heard);
  endpoint_->SetPauseAfter(
      Duration::Millis(input.own && !has_readers ? spec.endpoint.pause_after_ms : 0));
  CloseLostSessions(heard, decision.upstream.has_value(), now);
  Route(decision.upstream, own, now);
  // Clients that arrived during the stop still wait, and so wake the server.
  if (state.activity == endpoint::Activity::kPausing && !own.has_volume) endpoint_->NoteRunning();
  may_run_ = own.has_volume ? !is_pausing : decision.may_start;
  pools_.Step(endpoint_->state(), now);
  Report(decision, spec.endpoint.pause_after_ms > 0);
  if (may_run_ || own.has_volume || replica() || state.clients > 0 || !report_.has_served ||
      !problem().ok() || ActiveCandidateOf(heard) != nullptr) {
    used_at_ = now;
  }
  watch_->SetInterval(PeerPollInterval(delays_stop_ || (decision.wants_server && state.waiting > 0),
                                       state.clients > 0));
}

bool HostEndpoint::StepPause(const control::ServerSpec& spec, const OwnServer& own) {
  if (!endpoint_) return false;
  const bool is_idle = endpoint_->state().activity == endpoint::Activity::kPausing;
  if (!is_idle) has_passed_check_ = false;
  if (!pause_check_.valid()) {
    if (is_idle && own.is_ready && !has_passed_check_) {
      checked_epoch_ = own.epoch;
      pause_check_ = std::async(std::launch::async, CheckHostServerMayPause, options_, nodes_,
                                spec.engine, own, endpoint_->state().unused_for);
    }
  } else if (pause_check_.wait_for(process::Millis(0)) == std::future_status::ready) {
    objection_ = pause_check_.get();
    has_passed_check_ = is_idle && objection_.ok() && own.epoch == checked_epoch_;
    if (is_idle && absl::IsFailedPrecondition(objection_)) {
      endpoint_->NoteObjection();
    } else if (is_idle && !has_passed_check_) {
      endpoint_->NoteRunning();
    }
  }
  if (!own.is_ready || spec.endpoint.pause_after_ms == 0) objection_ = absl::OkStatus();
  return has_passed_check_;
}

bool HostEndpoint::StepReaders(const control::ServerSpec& spec, const OwnServer& own,
                               std::vector<ServerReport> hosts) {
  if (!endpoint_) return false;
  hosts.push_back(own.report);
  if (own.is_exiting) {
    readers_.StopReplica();
  } else {
    readers_.StepScaling(spec.endpoint, hosts);
    readers_.StepReplica(spec, own.spec_asked_at, hosts, *forwarder_);
  }
  endpoint_->SetReplicaWait(Duration::Seconds(spec.endpoint.replicas > 0 ? 3 : 0));
  endpoint_->SetDrainTimeout(Duration::Millis(has_pool_ ? DrainTimeout(true).count() : 0));
  reader_error_.Update(readers_.Offer(spec, hosts, *endpoint_));
  return std::ranges::any_of(
      hosts, [](const ServerReport& one) { return one.replica && one.replica->is_used; });
}

void HostEndpoint::StopAccepting() {
  pools_ = {};
  report_.port = 0;
  if (!endpoint_) return;
  endpoint_->StopListening(endpoint::Route::kWriter);
  endpoint_->StopListening(endpoint::Route::kReader);
}

bool HostEndpoint::SuspendIfUnused(process::Millis now) {
  if (!endpoint_ || now - used_at_ < kPeerNoticeTimeout || pools_.state().is_running) return false;
  used_at_ = now;
  StopAccepting();
  return endpoint_->state().clients == 0;
}

bool HostEndpoint::StepStop(const OwnServer& own, const std::vector<ServerReport>& peers,
                            process::Millis now) {
  if (!endpoint_ || !own.must_stop || !own.is_ready) {
    stop_began_.reset();
    drain_began_.reset();
    delays_stop_ = false;
    return true;
  }
  if (!stop_began_) stop_began_ = now;
  delays_stop_ = true;
  // A client that waited here would be lost when this process exits.
  const auto sends_us_clients = [&](const ServerReport& peer) {
    return peer.endpoint && peer.endpoint->upstream_epoch == own.epoch;
  };
  if (!drain_began_ && own.is_exiting && now - *stop_began_ < kPeerNoticeTimeout &&
      std::ranges::any_of(peers, sends_us_clients)) {
    return true;
  }
  if (!drain_began_) {
    drain_began_ = now;  // the next step counts the sessions, after the withdrawal
    return false;
  }
  delays_stop_ =
      endpoint_->state().writer_sessions > 0 && now - *drain_began_ < DrainTimeout(has_pool_);
  if (own.is_exiting && !delays_stop_) {  // so that its clients try another host
    StopAccepting();
    listeners_.KeepOnly({});
  }
  return false;
}

// A lost host closes nothing. Its clients must reconnect, because only that wakes another server.
void HostEndpoint::CloseLostSessions(const std::vector<ServerReport>& peers, bool has_server,
                                     process::Millis now) {
  constexpr process::Millis kGrace{2'000};  // with the silence before it, longer than a lease
  if (!endpoint_ || last_peer_.empty()) return;
  if (std::ranges::count(peers, last_peer_, &ServerReport::name) > 0) {
    last_peer_heard_ = now;
  } else if (has_server || now - last_peer_heard_ >= kGrace) {
    endpoint_->Remove(endpoint::kWriterIndex);
    last_peer_.clear();
  }
}

void HostEndpoint::Route(const std::optional<Upstream>& upstream, const OwnServer& own,
                         process::Millis now) {
  if (!endpoint_ || upstream == upstream_ || now < route_retry_at_) return;
  endpoint_->Withdraw(endpoint::kWriterIndex);
  route_error_ = absl::OkStatus();
  if (std::exchange(upstream_, std::nullopt)) report_.waited = 0;
  if (!upstream) return;
  last_peer_ = upstream->host;
  last_peer_heard_ = now;
  endpoint::Backend backend{.generation = upstream->epoch};
  if (upstream->host.empty()) {
    backend.address = absl::StrCat("127.0.0.1:", upstream->port);
    backend.pids = own.pids;
    backend.source = "127.0.0.2";  // MariaDB and Redis take 127.0.0.1 for a local client
  } else {
    backend.address = ServerReport{.name = upstream->host}.Address(upstream->port);
  }
  route_error_ = endpoint_->Offer(backend);
  if (route_error_.ok()) {
    upstream_ = upstream;
  } else {
    route_retry_at_ =
        MonotonicMillis() + process::Millis(1'000);  // resolving a name blocks the loop
  }
}

void HostEndpoint::Report(const HostRouter::Decision& decision, bool may_pause) {
  if (!endpoint_) return;
  const endpoint::EndpointState state = endpoint_->state();
  report_.upstream_epoch = upstream_ ? upstream_->epoch : 0;
  report_.has_served = router_.has_served();
  const bool wakes = decision.wants_server && !report_.wants_server && report_.has_served;
  if (wakes && may_pause) ++wakes_;
  report_.wants_server = decision.wants_server;
  report_.replicas = static_cast<uint32_t>(state.replicas.size());
  report_.scaling = readers_.scaling();
  report_.wants_replica = report_.scaling && state.replicas.empty() && state.readers > 0;
  report_.clients = state.clients;
  report_.waiting = has_pool_ ? pools_.state().waiting : state.waiting;
  if (!upstream_) report_.waited = std::max(report_.waited, report_.waiting);
}

}  // namespace hexad::servers
