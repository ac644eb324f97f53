#include "servers/endpoint/forwarder.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "servers/endpoint/connection_set.h"

namespace hexad::endpoint {

class ForwarderLoop {
 public:
  explicit ForwarderLoop(SharedPoller poller)
      : epoll_(poller.epoll.fd()), poller_(std::move(poller)), thread_([this] { Run(); }) {}

  ~ForwarderLoop() {
    {
      const absl::MutexLock lock(&mutex_);
      INVARIANT(endpoints_.empty());
      is_stopping_ = true;
      poller_.Interrupt();
    }
    thread_.join();
  }

  uint64_t Add(EndpointOptions&& options) {
    const absl::MutexLock lock(&mutex_);
    return endpoints_.try_emplace(++last_id_, poller_, std::move(options)).first->first;
  }

  void Remove(uint64_t id) {
    std::vector<std::future<void>> guards;  // awaited after the unlock
    const absl::MutexLock lock(&mutex_);
    guards = endpoints_.at(id).TakeGuards();
    endpoints_.erase(id);
  }

  template <class Function>
  auto Read(uint64_t id, const Function& function) {
    const absl::MutexLock lock(&mutex_);
    return function(std::as_const(endpoints_.at(id)));
  }

  void Change(uint64_t id, const std::function<void(ConnectionSet&)>& function) {
    const absl::MutexLock lock(&mutex_);
    ConnectionSet& connections = endpoints_.at(id);
    function(connections);
    if (connections.Advance(Now()) < due_) poller_.Interrupt();
  }

  static Instant Now() {
    return Instant(
        std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count());
  }

 private:
  // Only endpoints with events are advanced, so that paused volumes cost a busy one nothing.
  void Handle(std::span<const epoll_event> events, Instant now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (const epoll_event& event : events) {
      const uint64_t tag = event.data.u64;
      if (tag == 0) {
        eventfd_t count = 0;
        eventfd_read(poller_.interrupt.fd(), &count);
        due_ = now;
      } else if (const auto found = poller_.owners.find(tag); found != poller_.owners.end()) {
        const SharedPoller::Owner owner = found->second;
        owner.connections->HandleEvent(tag, owner.client, event.events, now);
        due_ = std::min(due_, owner.connections->Advance(now));
      }
    }
    if (now < due_) return;
    due_ = Instant::Never();
    for (auto& [id, connections] : endpoints_) due_ = std::min(due_, connections.Advance(now));
  }

  void Run() {
    constexpr int64_t kLongestWaitMs = 3'600'000;
    std::array<epoll_event, 64> events{};
    for (int timeout_ms = -1;;) {
      const int count = epoll_wait(epoll_, events.data(), events.size(), timeout_ms);
      INVARIANT(count >= 0 || errno == EINTR);
      const absl::MutexLock lock(&mutex_);
      if (is_stopping_) return;
      const Instant now = Now();
      Handle(std::span(events).first(static_cast<size_t>(std::max(count, 0))), now);
      timeout_ms = due_ == Instant::Never()
                       ? -1
                       : static_cast<int>(std::min((due_ - now).millis() + 1, kLongestWaitMs));
    }
  }

  const int epoll_;
  absl::Mutex mutex_;
  SharedPoller poller_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, ConnectionSet> endpoints_ ABSL_GUARDED_BY(mutex_);
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  Instant due_ ABSL_GUARDED_BY(mutex_) = Instant::Never();  // no endpoint's deadline is earlier
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

absl::StatusOr<std::unique_ptr<Forwarder>> Forwarder::Start(size_t max_waiting) {
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);  // otherwise it refuses clients earlier
  }
  SharedPoller poller{.epoll = Socket(epoll_create1(EPOLL_CLOEXEC)),
                      .interrupt = Socket(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
                      .spare = Socket(eventfd(0, EFD_CLOEXEC)),
                      .max_waiting = max_waiting};
  if (!poller.spare.is_open() || !poller.interrupt.Watch(poller.epoll.fd(), EPOLLIN, 0)) {
    return absl::ErrnoToStatus(errno, "cannot start the endpoint's event loop");
  }
  return std::make_unique<Forwarder>(std::make_unique<ForwarderLoop>(std::move(poller)));
}

Forwarder::Forwarder(std::unique_ptr<ForwarderLoop> loop) : loop_(std::move(loop)) {}
Forwarder::~Forwarder() = default;

Endpoint::Endpoint(Forwarder& forwarder, EndpointOptions options)
    : loop_(forwarder.loop()), id_(loop_.Add(std::move(options))) {}

Endpoint::~Endpoint() { loop_.Remove(id_); }

absl::StatusOr<int> Endpoint::Listen(Route route, const std::string& address,
                                     const ListenFunction& listen) {
  const auto current = loop_.Read(id_, [&](const auto& all) { return all.PortAt(route, address); });
  if (current) return *current;
  StopListening(route);
  ASSIGN_OR_RETURN(auto socket, listen(address));
  absl::StatusOr<int> port = process::LocalPort(socket.fd());
  loop_.Change(id_, [&](ConnectionSet& all) {
    if (!all.Listen(route, address, std::move(socket))) {
      port = absl::ResourceExhaustedError("cannot add " + address + " to the event loop");
    }
  });
  return port;
}

void Endpoint::StopListening(Route route) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.StopListening(route); });
}

absl::Status Endpoint::Offer(const Backend& backend) {
  if (loop_.Read(id_, [&](const auto& all) { return all.IsOffered(backend); })) {
    return absl::OkStatus();
  }
  if (backend.index < kWriterIndex) return absl::InvalidArgumentError("negative backend index");
  ASSIGN_OR_RETURN(auto addresses, ResolveHostPort(backend.address));
  absl::StatusOr<std::vector<process::SocketAddress>> sources =
      std::vector<process::SocketAddress>();
  if (!backend.source.empty()) sources = ResolveHostPort(backend.source + ":0");
  if (!sources.ok()) return sources.status();
  loop_.Change(id_, [&](ConnectionSet& all) {
    all.Offer({backend, std::move(addresses), *std::move(sources)});
  });
  return absl::OkStatus();
}

void Endpoint::Withdraw(int index) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.Withdraw(index); });
}

void Endpoint::Remove(int index) {
  loop_.Change(id_, [&](ConnectionSet& all) {
    all.Withdraw(index);
    all.MutableRouter().Remove(index);
  });
}

void Endpoint::SetRetired(int index, bool is_retired) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().SetRetired(index, is_retired); });
}

void Endpoint::SetScaledToZero(bool is_zero) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().SetScaledToZero(is_zero); });
}

void Endpoint::SetReplicaWait(Duration wait) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().SetReplicaWait(wait); });
}

void Endpoint::SetDrainTimeout(Duration timeout) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().SetDrainTimeout(timeout); });
}

void Endpoint::RequireGeneration(uint64_t generation) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().RequireGeneration(generation); });
}

void Endpoint::SetPauseAfter(Duration idle) {
  loop_.Change(id_, [&](ConnectionSet& all) { all.MutableRouter().SetPauseAfter(idle); });
}

void Endpoint::NotePaused() {
  loop_.Change(id_, [](ConnectionSet& all) {
    all.WithdrawAll();
    all.MutableRouter().NotePaused();
  });
}

void Endpoint::NoteRunning() {
  loop_.Change(id_, [](ConnectionSet& all) { all.MutableRouter().NoteRunning(); });
}

void Endpoint::NoteObjection() {
  loop_.Change(id_, [](ConnectionSet& all) { all.MutableRouter().NoteObjection(); });
}

EndpointState Endpoint::state() const {
  return loop_.Read(id_, [](const ConnectionSet& all) { return all.State(ForwarderLoop::Now()); });
}

}  // namespace hexad::endpoint
