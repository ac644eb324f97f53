#include "tests/sim/replication/sql_reader.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::sim {
namespace {

compute::ReplicaHooks AdmitAll() {
  return {.admit = [](const compute::Volume&) { return absl::OkStatus(); }, .refusal = "a replica"};
}

}  // namespace

SqlReader::SqlReader(ProcessId id, std::shared_ptr<compute::Volume> replica, const SqlLoad& load,
                     Fabric::Tell tell)
    : id_(id),
      load_(load),
      tell_(std::move(tell)),
      database_(absl::StrCat("replica", id),
                std::make_shared<compute::Database>(std::move(replica), AdmitAll())) {}

bool SqlReader::Run(const std::string& sql, std::string& result) {
  const int code = session_->Run(sql, result) & 0xff;
  INVARIANT(code != SQLITE_CORRUPT);
  return code == SQLITE_OK;
}

bool SqlReader::Query(Actor& actor) {
  Prng& prng = actor.prng();
  if (session_ == nullptr || !session_->open() || prng.OneIn(40)) {
    session_ = database_.Connect(load_.shape);
  }
  if (!session_->open()) return false;
  const std::string query = DrawQuery(load_, prng);
  std::string newest;
  std::string earlier;
  std::string result;
  const bool ok = Run("begin", result) &&
                  Run("select number from ledger order by place desc limit 1", newest) &&
                  actor.SleepUpTo(load_.think * 2) &&
                  Run(absl::StrCat("select 1 from ledger where number = ", seen_), earlier) &&
                  Run(query, result);
  if (ok && prng.OneIn(20)) {
    const int code = session_->Run(LedgerStatement(0)) & 0xff;
    INVARIANT(code == SQLITE_READONLY);
  }
  if (session_->in_transaction()) session_->Run("rollback");
  if (!ok || !actor.alive()) return false;
  const bool sees_earlier = seen_ == 0 || earlier == "1\n";
  INVARIANT(absl::SimpleAtoi(newest.substr(0, newest.find('\n')), &seen_));
  tell_(SqlAnswered{id_, seen_, &query, &result, sees_earlier});
  return true;
}

}  // namespace hexad::sim
