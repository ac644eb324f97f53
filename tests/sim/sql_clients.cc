#include "tests/sim/sql_clients.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"

namespace hexad::sim {

using compute::SnapshotAt;
using compute::UserError;

namespace {

constexpr Duration kSqlAgain = Duration::Millis(100);
constexpr Duration kAnswerTimeout = Duration::Seconds(6);
constexpr Duration kPlaceTimeout = Duration::Seconds(2);

}  // namespace

SqlClients::SqlClients(SimCompute& compute, const SqlLoad& load, Fabric::Tell tell, uint64_t seed)
    : compute_(compute),
      load_(load),
      tell_(std::move(tell)),
      prng_(seed),
      port_(compute.process()),
      volume_(std::make_shared<SimVolume>(compute, port_)),
      database_(absl::StrCat("process", compute.id()),
                std::make_shared<compute::Database>(volume_)) {
  port_.Run([this] { Prepare(); });
}

SqlClients::~SqlClients() {
  volume_->Close();
  port_.End();
}

// ---- clients ------------------------------------------------------------------------------------

bool SqlClients::Connect(Client& client) {
  client.session.reset();
  client.session = database_.Connect(load_.shape);
  if (!client.session->open()) return false;
  client.file = compute::FileOf(client.session->db());
  INVARIANT(client.file != nullptr);
  return true;
}

void SqlClients::Prepare() {
  LookUntilTold();
  for (int client = 0; client < load_.clients && !port_.ended(); ++client) {
    port_.Run([this] { Serve(); });
  }
}

void SqlClients::LookOnceMore() {
  port_.Run([this] { LookUntilTold(); });
}

void SqlClients::LookUntilTold() {
  Client visitor;
  while (!(Connect(visitor) && Look(visitor)) && port_.Pause(kSqlAgain)) {
  }
}

void SqlClients::Serve() {
  Client client;
  bool connected = Connect(client);
  const auto mean = static_cast<uint64_t>(load_.think.nanos());
  while (port_.Pause(Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * mean))))) {
    if (quiet_) continue;
    if (!connected || prng_.OneIn(40)) connected = Connect(client);
    if (!connected) continue;
    const uint64_t draw = prng_.Below(60);
    if (draw == 0) {
      Look(client);
    } else if (draw < 15) {
      Ask(client);
    } else {
      const uint64_t number = NextNumber();
      Transaction transaction{number, DrawTransaction(load_, number, prng_), false};
      transaction.rolls_back = prng_.Below(1000) < load_.rollbacks_per_mille;
      Do(client, transaction);
    }
  }
}

uint64_t SqlClients::NextNumber() { return compute_.id() * 1'000'000 + ++transactions_; }

// ---- transactions that write --------------------------------------------------------------------

SqlFate SqlClients::Do(Client& client, const Transaction& transaction) {
  std::string answer;
  tell_(SqlBegun{compute_.id(), transaction.number, &transaction.statements});
  SqlFate fate = SqlFate::kRefused;
  if (RunToCommit(client, transaction, answer) == SQLITE_OK) {
    const int code = client.session->Run("commit");
    if (code == SQLITE_OK) {
      fate = AwaitDurable(client);
    } else if (port_.ended()) {
      fate = SqlFate::kUnknown;  // nobody is there to say what became of it
    }
  }
  LetGo(client);
  if (fate == SqlFate::kCommitted) client.committed = transaction.number;
  tell_(SqlEnded{compute_.id(), transaction.number, fate, &answer});
  return fate;
}

// Everything up to the commit; not SQLITE_OK: there will be none.
int SqlClients::RunToCommit(Client& client, const Transaction& transaction, std::string& answer) {
  client.file->set_snapshot_kind(SnapshotAt::kNewest);
  client.file->TakeSeen();
  // Most wait for their turn, as the endpoint does for them; the others may find it taken, or have
  // read what is not the newest any more.
  const bool waits = !prng_.OneIn(5);
  if (waits && !AwaitWriterPlace(client)) return SQLITE_BUSY;
  const int begun = client.session->Run(waits || prng_.OneIn(2) ? "begin immediate" : "begin");
  if (begun != SQLITE_OK) return begun;
  if (transaction.look != nullptr && !ReadWhole(client, *transaction.look)) return SQLITE_IOERR;
  const int ran = client.session->RunAll(transaction.statements, answer);
  return ran == SQLITE_OK && transaction.rolls_back ? SQLITE_ABORT : ran;
}

bool SqlClients::AwaitWriterPlace(Client& client) {
  const auto granted = port_.NewEvent();
  if (client.file->AwaitWriterPlace([granted] { granted->Set(); })) return true;
  return granted->WaitUntil(port_.Now() + kPlaceTimeout);
}

void SqlClients::LetGo(Client& client) {
  if (client.session->in_transaction()) client.session->Run("rollback");
  client.file->LeaveWriterPlace();
}

// Nobody is told what may yet be lost.
SqlFate SqlClients::AwaitDurable(Client& client) {
  if (port_.ended()) return SqlFate::kUnknown;
  client.file->LeaveWriterPlace();
  const Lsn seen = client.file->TakeSeen();
  if (seen.IsNone()) return SqlFate::kCommitted;
  const absl::Status durable = volume_->WaitDurable(seen, kAnswerTimeout);
  if (durable.ok()) return SqlFate::kCommitted;
  return compute::UserErrorOf(durable) == UserError::kRetry ? SqlFate::kRefused : SqlFate::kUnknown;
}

// ---- reads --------------------------------------------------------------------------------------

void SqlClients::Ask(Client& client) {
  const std::string query = DrawQuery(load_, prng_);
  client.file->set_snapshot_kind(prng_.OneIn(2) ? SnapshotAt::kNewest : SnapshotAt::kDurable);
  client.file->TakeSeen();
  std::string newest;
  std::string own;
  std::string answer;
  const bool answered =
      client.session->Run("begin") == SQLITE_OK &&
      client.session->Run("select number from ledger order by place desc limit 1", newest) ==
          SQLITE_OK &&
      client.session->Run(absl::StrCat("select 1 from ledger where number = ", client.committed),
                          own) == SQLITE_OK &&
      client.session->Run(query, answer) == SQLITE_OK;
  LetGo(client);
  if (!answered || AwaitDurable(client) != SqlFate::kCommitted) return;
  SqlAnswered told{compute_.id(), 0, &query, &answer, client.committed == 0 || !own.empty()};
  INVARIANT(absl::SimpleAtoi(newest.substr(0, newest.find('\n')), &told.newest));
  tell_(told);
}

// ---- looking at everything ----------------------------------------------------------------------

// In a transaction that commits: so what it saw was the newest there was.
bool SqlClients::Look(Client& client) {
  std::string tables;
  if (client.session->Run("select count(*) from sqlite_schema", tables) != SQLITE_OK) return false;
  if (tables == "0\n") {
    const uint64_t number = NextNumber();
    if (Do(client, {number, SchemaStatements(load_, number)}) != SqlFate::kCommitted) return false;
  }
  Whole whole;
  const uint64_t number = NextNumber();
  if (Do(client, {number, {LedgerStatement(number)}, false, &whole}) != SqlFate::kCommitted) {
    return false;
  }
  tell_(SqlDatabaseSeen{compute_.id(), number, &whole.ledger, &whole.integrity, whole.image});
  ++looks_;
  return true;
}

bool SqlClients::ReadWhole(Client& client, Whole& whole) {
  std::string ledger;
  client.file->set_trouble(absl::OkStatus());
  const bool read =
      client.session->Run("select number from ledger order by place", ledger) == SQLITE_OK &&
      client.session->Run("pragma integrity_check", whole.integrity) == SQLITE_OK;
  // The check tells of a page that nobody could give in time as of damage.
  if (!read || absl::IsUnavailable(client.file->trouble())) return false;
  for (const absl::string_view line : absl::StrSplit(ledger, '\n', absl::SkipEmpty())) {
    whole.ledger.emplace_back();
    INVARIANT(absl::SimpleAtoi(line, &whole.ledger.back()));
  }
  // SQLite makes zeros of pages that it cannot read here; the file knows.
  client.file->set_trouble(absl::OkStatus());
  whole.image = client.session->Image();
  return !whole.image.empty() && client.file->trouble().ok();
}

}  // namespace hexad::sim
