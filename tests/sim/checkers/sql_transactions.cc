#include "tests/sim/checkers/sql_transactions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace hexad::sim {

void SqlTransactionsChecker::See(const Event& event) {
  ++moment_;
  if (const auto* begun = std::get_if<SqlBegun>(&event)) {
    transactions_[begun->number].begun = moment_;
  } else if (const auto* ended = std::get_if<SqlEnded>(&event)) {
    OnEnded(*ended);
  } else if (const auto* answered = std::get_if<SqlAnswered>(&event)) {
    OnAnswered(*answered);
  } else if (const auto* seen = std::get_if<SqlDatabaseSeen>(&event)) {
    OnSeen(*seen);
  }
}

void SqlTransactionsChecker::OnEnded(const SqlEnded& ended) {
  Transaction& transaction = transactions_[ended.number];
  transaction.ended = moment_;
  transaction.refused = ended.fate == SqlFate::kRefused;
  Expect(!transaction.refused || !transaction.found, "transaction ", ended.number,
         " is in the database, and its client was told that it is not");
  if (ended.fate == SqlFate::kCommitted && !transaction.found) owed_[ended.number] = moment_;
}

void SqlTransactionsChecker::OnAnswered(const SqlAnswered& answered) {
  Expect(answered.sees_own, "a client of process ", answered.process,
         " does not see what it has committed or read; the newest that it sees is ",
         answered.newest);
  if (!transactions_[answered.newest].found) owed_.emplace(answered.newest, moment_);
}

void SqlTransactionsChecker::Find(uint64_t number) {
  Transaction& transaction = transactions_[number];
  Expect(transaction.begun > 0, "nobody has begun transaction ", number, ", and it is there");
  Expect(!transaction.found, "transaction ", number, " is there twice");
  Expect(!transaction.refused, "transaction ", number,
         " was refused or rolled back, and is in the database");
  Expect(transaction.ended > last_begun_, "transaction ", number,
         " comes after one that began when it had ended");
  transaction.found = true;
  last_begun_ = std::max(last_begun_, transaction.begun);
  owed_.erase(number);
  ledger_.push_back(number);
}

void SqlTransactionsChecker::OnSeen(const SqlDatabaseSeen& seen) {
  const std::vector<uint64_t>& now = *seen.ledger;
  const size_t both = std::min(now.size(), ledger_.size());
  const auto differs = std::mismatch(ledger_.begin(), ledger_.begin() + both, now.begin());
  if (differs.first != ledger_.begin() + both) {
    return Fail(absl::StrCat("transaction ", *differs.first, " was in the database, and process ",
                             seen.process, " finds ", *differs.second, " there"));
  }
  for (size_t i = both; i < now.size(); ++i) Find(now[i]);
  // One that was told late saw less: exactly what stands before it.
  if (now.size() < ledger_.size()) {
    Expect(ledger_[now.size()] == seen.number, "transaction ", ledger_[now.size()],
           " was in the database, and process ", seen.process, " does not find it");
  }
  const uint64_t begun = transactions_[seen.number].begun;
  for (const auto& [number, since] : owed_) {
    Expect(since > begun, "transaction ", number,
           " was committed or shown to a client, and process ", seen.process, " does not find it");
  }
}

}  // namespace hexad::sim
