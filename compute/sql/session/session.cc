#include "compute/sql/session/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "compute/sql/catalogue/broken_constraint.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/sql_state.h"
#include "quorum/base/check.h"

namespace hexad::compute::sql {

Session::Session(OpenConnection open, std::unique_ptr<SqlConnection> connection,
                 std::function<void()> granted)
    : open_(std::move(open)),
      connection_(std::move(connection)),
      granted_(std::move(granted)),
      settings_(connection_->file().database().read_only()) {
  if (connection_->file().database().volume().Status().mode != VolumeMode::kReadWrite) {
    settings_.SayNoWriter();
  }
  TellFacts();
}

// What a statement asks of its own session.
void Session::TellFacts() {
  connection_->facts().setting = [this](const std::string& name) -> std::optional<std::string> {
    const auto shown = settings_.Show("show " + name);
    if (!shown.ok()) return std::nullopt;
    return shown->value;
  };
  connection_->facts().set = [this](const std::string& name, const std::string& value, bool local) {
    Answers answers(out_);
    const auto scope = local ? Settings::Scope::kTransaction : Settings::Scope::kSession;
    return settings_.Set(absl::AsciiStrToLower(name), value, scope, answers);
  };
}

absl::StatusOr<std::unique_ptr<Session>> Session::Start(const std::string& vfs,
                                                        const StartupMessage& startup,
                                                        MakeClone clone,
                                                        std::function<void()> granted) {
  std::string database = startup.Find("database");
  if (database.empty()) database = startup.Find("user");
  const OpenConnection open = [vfs, database, clone = std::move(clone)] {
    return SqlConnection::Open(vfs, database, clone);
  };
  auto connection = open();
  if (!connection.ok()) return connection.status();
  std::unique_ptr<Session> session(new Session(open, *std::move(connection), std::move(granted)));
  if (auto status = session->settings_.Start(startup); !status.ok()) return status;
  return session;
}

Session::~Session() {
  query_.reset();
  portals_.clear();
  statements_.clear();
  connection_->file().LeaveWriterPlace();
}

void Session::Greet(uint32_t process, uint32_t secret, std::string before) {
  connection_->facts().process = process;
  out_ = std::move(before);
  Answers answers(out_);
  answers.AuthenticationOk();
  settings_.TellAll(answers);
  answers.BackendKeyData(process, secret);
  answers.ReadyForQuery(state());
}

TransactionState Session::state() const {
  if (transaction_ != Transaction::kExplicit) return TransactionState::kIdle;
  return failed_ ? TransactionState::kFailed : TransactionState::kOpen;
}

Session::Next Session::Take(std::string_view frame, char following) {
  INVARIANT(!HasWork());
  following_ = following;
  if (ready_.exchange(false)) cancelled_ = false;
  if (!copy_in_.has_value() && std::exchange(portals_are_over_, false)) portals_.clear();
  const auto message = ParseMessage(frame);
  if (absl::IsInvalidArgument(message.status())) {
    return UnlessEnded(Refuse(frame[0], {.sqlstate = kProtocolViolation,
                                         .message = std::string(message.status().message())}));
  }
  if (!message.ok()) return End(kProtocolViolation, std::string(message.status().message()));
  const std::string_view bad = BadTextIn(*message);
  return UnlessEnded(bad.empty() ? Dispatch(*message) : Refuse(frame[0], NotUtf8(bad)));
}

// The frame's length was true, so what follows it is understood. PostgreSQL skips to Sync after
// messages of the extended protocol, and is ready after others.
Session::Next Session::Refuse(char type, Report report) {
  constexpr std::string_view kExtended = "PBDECH";
  if (copy_in_.has_value()) {
    if (type != 'f') return End(report.sqlstate, std::move(report.message));
    FailCopy(std::move(report));
    return EndCopyIn(/*failed=*/true);
  }
  const bool extended = kExtended.find(type) != std::string_view::npos;
  if (type == 'f' || (skips_ && type != 'S')) return Next::kFrame;  // nobody looks at it
  Fail(std::move(report));
  skips_ = extended;
  return extended ? Next::kFrame : ReadyForQuery();
}

Session::Next Session::Dispatch(const ClientMessage& message) {
  if (copy_in_.has_value()) return TakeForCopy(message);
  if (!skips_) return std::visit([this](const auto& of_kind) { return On(of_kind); }, message);
  if (std::holds_alternative<Terminate>(message)) return Next::kEnd;
  // Who flushes instead waits for the error before it says Sync.
  if (std::holds_alternative<Flush>(message)) return Next::kSend;
  return std::holds_alternative<Sync>(message) ? On(Sync()) : Next::kFrame;
}

Session::Next Session::GoOn() {
  Next next = Next::kFrame;
  if (query_.has_value()) {
    next = GoOnWithQuery();
  } else if (running_ != nullptr) {
    next = GoOnWithPortal();
  }
  return UnlessEnded(next);
}

// Many clients lose an error after which there is nothing but the connection's end.
Session::Next Session::UnlessEnded(Next next) {
  if (!ended_) return next;
  if (!ready_) ReadyForQuery();
  return Next::kEnd;
}

void Session::Cancel() {
  if (ready_) return;  // it came too late
  cancelled_ = true;
  const absl::MutexLock lock(&connection_mutex_);
  connection_->Interrupt();
}

void Session::GiveUpPlace() { gave_up_ = true; }

void Session::Fail(std::string_view sqlstate, std::string message) {
  Fail(Report{.sqlstate = sqlstate, .message = std::move(message)});
}

// An error ends what the transaction has done so far, and for PostgreSQL's clients the transaction
// itself: they say ROLLBACK, but nobody has to wait for that.
void Session::Fail(Report report) {
  NameNullColumn(report);
  Answers(out_).Error(report);
  Saw();
  tells_ = true;
  stop_at_.reset();
  ended_ = ended_ || report.severity == "FATAL";
  // What goes on from a savepoint keeps its cursors, but SQLite keeps a cancel for as long as one
  // is open.
  if (!savepoints_ || report.sqlstate == kQueryCanceled) StopPortals();
  if (transaction_ == Transaction::kImplicit) {
    RollBack();
  } else if (transaction_ == Transaction::kExplicit) {
    failed_ = true;
    if (!savepoints_) connection_->RollBack();
  } else {
    Answers answers(out_);
    settings_.EndTransaction(/*committed=*/false, answers);
  }
  // Nothing is written: it neither needs the place nor waits for it, even in a transaction that
  // goes on from a savepoint.
  if (connection_->file().lock() < FileLock::kReserved) connection_->file().LeaveWriterPlace();
}

Session::Next Session::End(std::string_view sqlstate, std::string message) {
  Answers(out_).Error(
      Report{.severity = "FATAL", .sqlstate = sqlstate, .message = std::move(message)});
  return Next::kEnd;
}

void Session::Saw() {
  seen_ = std::max(seen_, connection_->file().TakeSeen());
  tells_ = tells_ || transaction_ != Transaction::kExplicit;
}

Session::Next Session::ReadyForQuery() {
  ready_ = true;
  Answers(out_).ReadyForQuery(state());
  return Next::kSend;
}

// The client learns nothing of what was not durable. Whether a frame was answered to its end does
// not change by it: ReadyForQuery, if it was there, is said again.
void Session::NotDurable(const absl::Status& why) {
  const bool ready = ready_ && !HasWork();
  // A simple query is over with its error; the rest of a pipeline is skipped.
  const bool simple = query_.has_value();
  out_.clear();
  copy_in_.reset();
  query_.reset();
  running_ = nullptr;
  skips_ = skips_ || !(ready || simple);
  seen_ = Lsn::None();
  Report report = ReportOf(why);
  const Lsn committed = connection_->file().committed();
  const bool in_doubt = committed != doubted_ && !volume().IsDurable(committed);
  const UserError kind = UserErrorOf(why);
  if (in_doubt && (kind == UserError::kCommitUnknown || kind == UserError::kFenced)) {
    doubted_ = committed;
    // A commit that was on its way may be in the history of who fenced this writer. Many clients
    // lose what they are told with a connection's end, so that comes with the next statement.
    report.severity = "ERROR";
    report.sqlstate = kResolutionUnknown;
    report.hint = absl::StrCat("select hexad_commit_status('", CommitToken(volume(), committed),
                               "') tells what became of it");
  } else if (kind == UserError::kCommitUnknown) {
    // The doubt is about an earlier commit that this transaction saw. Its own changes are gone.
    report = ReportOf(MakeUserError(
        UserError::kReadOnly,
        "nothing of this transaction was stored: it saw a commit that no write quorum confirms"));
  }
  Fail(std::move(report));
  // The client knows of the doubt: the end of a transaction that was rolled back does not wait for it.
  connection_->file().TakeSeen();
  seen_ = Lsn::None();
  if (ready || simple || ended_) ReadyForQuery();
}

}  // namespace hexad::compute::sql
