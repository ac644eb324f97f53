#include "compute/sql/session/connection.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

// Of the runner's queue: one for the answer, one for the request, and two for the client.
constexpr int kPassesToComeBack = 4;
constexpr size_t kReadBytes = 64 << 10;
constexpr size_t kWriteBytes = 64 << 10;
constexpr size_t kIdleBytes = 4 << 10;  // a buffer larger than this is given back
constexpr std::chrono::seconds kStartTimeout{60};
constexpr Duration kLeaseTimeout = Duration::Seconds(5);

uint32_t RandomSecret() {
  std::random_device device;
  return device();
}

// Of a session that cannot begin.
std::string_view StateOfRefusal(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return kUnknownDatabase;
    case absl::StatusCode::kInvalidArgument:
      return kBadValue;
    case absl::StatusCode::kUnimplemented:
      return kFeatureNotSupported;
    case absl::StatusCode::kResourceExhausted:
      return kTooManyConnections;
    default:
      return kCannotConnectNow;
  }
}

}  // namespace

bool Connections::Add(const std::shared_ptr<Connection>& connection) {
  const absl::MutexLock lock(&mutex_);
  if (by_process_.size() >= options_.max_connections) return false;
  do {
    ++last_;
  } while (last_ == 0 || by_process_.contains(last_));
  by_process_[last_] = connection;
  connection->set_process(last_);
  return true;
}

void Connections::Remove(uint32_t process) {
  const absl::MutexLock lock(&mutex_);
  by_process_.erase(process);
}

void Connections::Cancel(const CancelRequest& request) {
  std::shared_ptr<Connection> connection;
  {
    const absl::MutexLock lock(&mutex_);
    const auto found = by_process_.find(request.process);
    if (found != by_process_.end()) connection = found->second.lock();
  }
  if (connection != nullptr) connection->Cancel(request.secret);
}

void Connections::CloseAll() {
  std::vector<std::shared_ptr<Connection>> all;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& [process, connection] : by_process_) all.push_back(connection.lock());
  }
  for (const auto& connection : all) {
    if (connection != nullptr) connection->Close();
  }
}

size_t Connections::size() const {
  const absl::MutexLock lock(&mutex_);
  return by_process_.size();
}

Connection::Connection(Socket socket, Runners::Seat seat, Connections& all)
    : seat_(std::move(seat)),
      socket_(std::move(socket)),
      timer_(socket_.get_executor()),
      all_(all),
      secret_(RandomSecret()) {}

Connection::~Connection() { all_.Remove(process_); }

void Connection::Start() {
  asio::error_code ignored;  // a client that is gone already is found out by the first read
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.non_blocking(true, ignored);
  ProbeWhenIdle();
  if (!all_.Add(shared_from_this())) {
    Refuse(kTooManyConnections, "sorry, too many clients already");
    return;
  }
  timer_.expires_after(kStartTimeout);
  timer_.async_wait([weak = weak_from_this()](const asio::error_code& error) {
    const auto self = weak.lock();
    if (self != nullptr && !error && self->session_ == nullptr) self->Close();
  });
  AwaitBytes();
}

void Connection::Close() {
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    self->closed_ = true;
    asio::error_code ignored;  // it is closed either way
    self->socket_.close(ignored);
    self->timer_.cancel();
  });
}

void Connection::Cancel(uint32_t secret) {
  if (secret != secret_) return;
  {
    const absl::MutexLock lock(&session_mutex_);
    if (session_ != nullptr) session_->Cancel();
  }
  Post(&Connection::GoOnIfWaiting);
}

void Connection::Post(void (Connection::*next)()) {
  asio::post(socket_.get_executor(), [self = shared_from_this(), next] {
    if (!self->closed_) ((*self).*next)();
  });
}

// No large buffer is held for a client that says nothing. To read, and not only to wait for bytes,
// spares asio a system call of its own for each wait.
void Connection::AwaitBytes() {
  if (taken_ == in_.size()) {
    in_.clear();
    if (in_.capacity() > kIdleBytes) in_.shrink_to_fit();
  } else {
    in_.erase(0, taken_);
  }
  taken_ = 0;
  BeginTurn(TurnKind::kBytes);
  socket_.async_read_some(asio::buffer(first_bytes_),
                          [self = shared_from_this()](const asio::error_code& error, size_t count) {
                            if (self->closed_) return;
                            if (error) return self->Close();
                            self->EndTurn();
                            self->expected_.reset();
                            self->in_.append(self->first_bytes_.data(), count);
                            if (count == self->first_bytes_.size()) return self->ReadRest();
                            self->Work();
                          });
}

void Connection::ReadRest() {
  // One for all connections of a thread: a large one each, now and then, would leave holes in the
  // heap between what idle connections keep. On the heap: every thread of the process pays for
  // thread-local storage with its stack, and that of a library's thread may have 100 KiB.
  static thread_local std::vector<char> bytes(kReadBytes);
  asio::error_code error;
  const size_t count = socket_.read_some(asio::buffer(bytes), error);
  in_.append(bytes.data(), count);
  // Whatever the error, what came before it counts; the next read meets it again.
  Work();
}

void Connection::Work() {
  while (session_ == nullptr) {
    if (!TakeFirstFrame()) return;
  }
  while (TakeFrame()) {
  }
}

bool Connection::TakeFirstFrame() {
  if (login_ != nullptr) return TakeLoginFrame();
  const std::string_view bytes = std::string_view(in_).substr(taken_);
  const auto size = FirstFrameSize(bytes);
  if (!size.ok()) {
    Refuse(kProtocolViolation, std::string(size.status().message()));
    return false;
  }
  if (!size->has_value() || **size > bytes.size()) {
    AwaitBytes();
    return false;
  }
  const auto first = ParseFirst(bytes.substr(0, **size));
  if (!first.ok()) {
    const bool other = absl::IsUnimplemented(first.status());
    Refuse(other ? kFeatureNotSupported : kProtocolViolation,
           std::string(first.status().message()));
    return false;
  }
  taken_ += **size;
  if (const auto* startup = std::get_if<StartupMessage>(&*first)) {
    On(*startup);
    return false;
  }
  if (const auto* cancel = std::get_if<CancelRequest>(&*first)) {
    all_.Cancel(*cancel);
    Close();
    return false;
  }
  return Write("N", /*last=*/false);  // no TLS, no GSSAPI: the client goes on without, or leaves
}

void Connection::Open(const StartupMessage& startup, std::string before) {
  auto session = Session::Start(kVfsName, startup, all_.options().clone, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Post(&Connection::GoOnIfWaiting);
  });
  if (!session.ok()) {
    return Refuse(StateOfRefusal(session.status()), std::string(session.status().message()));
  }
  {
    const absl::MutexLock lock(&session_mutex_);
    session_ = *std::move(session);
  }
  timer_.cancel();
  session_->Greet(process_, secret_, std::move(before));
  if (Send(/*last=*/false)) Work();
}

void Connection::Refuse(std::string_view sqlstate, std::string message) {
  std::string bytes;
  Answers(bytes).Error(
      Report{.severity = "FATAL", .sqlstate = sqlstate, .message = std::move(message)});
  Write(std::move(bytes), /*last=*/true);
}

// What the session has begun, or the next frame. False: it is waiting for something now.
bool Connection::TakeFrame() {
  Session::Next next = Session::Next::kFrame;
  if (session_->HasWork()) {
    next = session_->GoOn();
  } else {
    const std::string_view bytes = std::string_view(in_).substr(taken_);
    const auto size = FrameSize(bytes);
    if (!size.ok()) {
      Refuse(kProtocolViolation, std::string(size.status().message()));
      return false;
    }
    if (!size->has_value() || **size > bytes.size()) {
      AwaitBytes();
      return false;
    }
    const std::string_view frame = bytes.substr(0, **size);
    taken_ += frame.size();
    const char following = frame.size() < bytes.size() ? bytes[frame.size()] : '\0';
    next = session_->Take(frame, following);
  }
  switch (next) {
    case Session::Next::kFrame:
      return true;
    case Session::Next::kPlace:
      AwaitPlace();
      return false;
    case Session::Next::kSend:
      return Send(/*last=*/false);
    case Session::Next::kEnd:
      return Send(/*last=*/true);
  }
  return false;
}

// The wait for the place ends three ways: it is given, it takes too long, or it is cancelled.
void Connection::GoOnIfWaiting() {
  if (closed_ || !std::exchange(awaits_place_, false)) return;
  timer_.cancel();
  Work();
}

void Connection::AwaitPlace() {
  awaits_place_ = true;
  const Duration most = all_.options().place_timeout;
  const Duration limit = std::min(most, session_->PlaceLimit().value_or(most));
  timer_.expires_after(std::chrono::nanoseconds(limit.nanos()));
  // Holds the connection while it waits: nobody else does.
  timer_.async_wait(
      [self = shared_from_this(), wait = ++place_wait_](const asio::error_code& error) {
        if (error || !self->awaits_place_ || self->place_wait_ != wait) return;
        self->session_->GiveUpPlace();
        self->GoOnIfWaiting();
      });
}

// What Write answers; false if the answer has to wait for the lease or the log.
bool Connection::Send(bool last) {
  DatabaseFile::Unconfirmed unconfirmed;
  if (session_->shows_data()) {
    unconfirmed = session_->file().TakeUnconfirmed();
  } else {
    session_->file().NothingShown();
  }
  const auto lease = unconfirmed.snapshot ? session_->volume().lease() : nullptr;
  if (lease != nullptr && !(lease->IsValid() && CheckLineage(unconfirmed).ok())) {
    auto resume = [self = shared_from_this(), unconfirmed, last,
                   guard = asio::make_work_guard(socket_.get_executor())](
                      const absl::Status& leased) mutable {
      const auto executor = self->socket_.get_executor();
      asio::post(executor, [self = std::move(self), leased, unconfirmed, last] {
        if (self->closed_) return;
        self->OnLease(leased.ok() ? self->CheckLineage(unconfirmed) : leased, unconfirmed.commit,
                      last);
      });
    };
    lease->Confirm(kLeaseTimeout, std::move(resume));
    return false;
  }
  const Lsn after = session_->durable_after();
  if (session_->volume().IsDurable(after)) {
    std::string bytes = session_->out();
    session_->Sent();
    return Write(std::move(bytes), last);
  }
  // Nobody can commit before this client goes on: what it waits for is not held back for others.
  if (session_->file().HasWriterPlace()) session_->volume().LineStands();
  // The guard keeps the pool there for the answer. The connection goes with it: its end is not for
  // the thread that tells of commits.
  session_->volume().OnDurable(
      after,
      [self = shared_from_this(), last, writers = session_->file().database().expected_writers(),
       guard = asio::make_work_guard(socket_.get_executor())](const absl::Status& told) mutable {
        const auto executor = self->socket_.get_executor();
        asio::post(executor,
                   [self = std::move(self), last, told, ticket = writers->Expect()]() mutable {
                     if (self->closed_) return;
                     self->expected_ = std::move(ticket);
                     self->ExpectBack(kPassesToComeBack);
                     self->SendHeldBack(told, last);
                   });
      });
  return false;
}

absl::Status Connection::CheckLineage(const DatabaseFile::Unconfirmed& unconfirmed) {
  if (!unconfirmed.lineage.has_value()) return absl::OkStatus();
  return session_->file().database().CheckLineage(*unconfirmed.lineage);
}

void Connection::OnLease(const absl::Status& leased, bool has_commit, bool last) {
  if (leased.ok()) {
    if (Send(last)) Work();
    return;
  }
  if (has_commit) return Close();  // an error would tell the client that nothing was stored
  session_->NotDurable(leased);
  session_->file().ConfirmationFailed();
  SendHeldBack(absl::OkStatus(), last);
}

void Connection::SendHeldBack(const absl::Status& told, bool last) {
  if (!told.ok()) session_->NotDurable(told);
  std::string bytes = session_->out();
  session_->Sent();
  if (Write(std::move(bytes), last || session_->ended())) Work();
}

// Between two passes of its queue the runner reads all sockets that are ready. So the passes take
// long only if it is busy, and a client that needs longer than they do is not waiting for it.
void Connection::ExpectBack(int passes) {
  if (passes == 0) expected_.reset();
  if (expected_ == nullptr) return;
  asio::post(socket_.get_executor(),
             [self = shared_from_this(), passes] { self->ExpectBack(passes - 1); });
}

// True: all of it has left, as nearly always, and the caller goes on with Work(). To be told of
// that by the pool would cost each statement the waking of another thread.
bool Connection::Write(std::string bytes, bool last) {
  asio::error_code error;
  const size_t left = socket_.write_some(asio::buffer(bytes), error);
  if (error == asio::error::would_block) error.clear();
  if (!error && left < bytes.size()) {
    sending_ = std::move(bytes);
    WriteRest(left, last);
    return false;
  }
  if (error || last) Close();
  return !error && !last && !closed_;
}

// However little of it the client takes, it has acted.
void Connection::WriteRest(size_t left, bool last) {
  BeginTurn(TurnKind::kTakeWritten);
  asio::async_write(
      socket_, asio::buffer(sending_) + left,
      [self = shared_from_this()](const asio::error_code& error, size_t taken) -> size_t {
        if (taken > 0 && !error) self->BeginTurn(TurnKind::kTakeWritten);
        return error ? 0 : kWriteBytes;
      },
      [self = shared_from_this(), last](const asio::error_code& error, size_t) {
        self->EndTurn();
        if (self->sending_.capacity() > kIdleBytes) std::string().swap(self->sending_);
        if (error || last) return self->Close();
        if (!self->closed_) self->Work();
      });
}

}  // namespace hexad::compute::sql
