// One client on a socket: bytes to frames for its session, answers to bytes once they are durable.
#pragma once

#include <array>
#include <asio.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/runners/runners.h"
#include "compute/sql/session/server.h"
#include "compute/sql/session/session.h"
#include "compute/sql/wire/login.h"

namespace hexad::compute::sql {

class Connection;

// What the connections of a server share. Thread-safe.
class Connections {
 public:
  explicit Connections(const ServerOptions& options) : options_(options) {}

  const ServerOptions& options() const { return options_; }
  // False: there are too many. From then on its number (a "process", for PostgreSQL) stands for it.
  bool Add(const std::shared_ptr<Connection>& connection);
  void Remove(uint32_t process);
  // Nothing happens unless somebody has that key: whoever asks is told nothing either way.
  void Cancel(const CancelRequest& request);
  void CloseAll();
  size_t size() const;

 private:
  const ServerOptions options_;
  mutable absl::Mutex mutex_;
  uint32_t last_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<uint32_t, std::weak_ptr<Connection>> by_process_ ABSL_GUARDED_BY(mutex_);
};

// Everything happens on its strand but for what is said to be thread-safe.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Socket socket, Runners::Seat seat, Connections& all);
  ~Connection();

  void Start();
  // Thread-safe.
  void Close();
  void Cancel(uint32_t secret);
  void set_process(uint32_t process) { process_ = process; }

 private:
  void AwaitBytes();
  void ReadRest();
  void Work();
  bool TakeFirstFrame();
  bool TakeFrame();
  // `before`: what the client is told ahead of the session's first answers.
  void Open(const StartupMessage& startup, std::string before);
  void Refuse(std::string_view sqlstate, std::string message);
  void AwaitPlace();
  void GoOnIfWaiting();
  bool Send(bool last);
  absl::Status CheckLineage(const DatabaseFile::Unconfirmed& unconfirmed);
  void OnLease(const absl::Status& leased, bool has_commit, bool last);
  void SendHeldBack(const absl::Status& told, bool last);
  void ExpectBack(int passes);
  bool Write(std::string bytes, bool last);
  void WriteRest(size_t left, bool last);
  void Post(void (Connection::*next)());

  // connection_login.cc
  void On(const StartupMessage& startup);
  bool TakeLoginFrame();
  void TakeProof(std::string_view frame);

  // connection_turn.cc
  // From BeginTurn to EndTurn it is the client that has to act.
  enum class TurnKind : uint8_t { kBytes, kTakeWritten };
  using TimePoint = std::chrono::steady_clock::time_point;
  void ProbeWhenIdle();
  void BeginTurn(TurnKind kind);
  void EndTurn();
  std::optional<TimePoint> IdleUntil() const;
  std::optional<TimePoint> SilentUntil() const;
  void AwaitTurn();
  void LookAtTurn();
  void EndSilent(const char* why);

  const Runners::Seat seat_;
  Socket socket_;
  Timer timer_;  // of the start, the wait for the place, or the turn: one at a time
  Connections& all_;
  uint32_t process_ = 0;
  uint32_t secret_ = 0;
  std::array<char, 512> first_bytes_;  // a short statement's, or the first of more
  std::string in_;
  size_t taken_ = 0;  // of in_
  std::string sending_;
  std::unique_ptr<Login> login_;  // until the session is there, if passwords are asked for
  absl::Mutex session_mutex_;     // its coming; Cancel looks from another thread
  std::unique_ptr<Session> session_;
  ExpectedWriters::Ticket expected_;  // from a commit's answer to the next bytes, or ExpectBack
  bool awaits_place_ = false;
  uint64_t place_wait_ = 0;  // counts them
  uint64_t turn_ = 0;        // counts beginnings and ends
  TurnKind turn_kind_ = TurnKind::kBytes;
  TimePoint turn_began_;
  bool turn_awaited_ = false;  // by timer_
  bool closed_ = false;
};

}  // namespace hexad::compute::sql
