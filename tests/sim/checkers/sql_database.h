// I5 SQL database: the database is, page by page, the one that stock SQLite makes of exactly the
// transactions in its ledger, without any of Hexad. Each answer that a client was given is that
// database's answer, and SQLite's own check finds it whole. Only the change counters and the bytes
// that SQLite leaves uninitialized may differ.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/sqlite_session.h"

namespace hexad::sim {

class SqlDatabaseChecker : public Checker {
 public:
  explicit SqlDatabaseChecker(const SqlShape& shape) : plain_("plain", "memdb", shape) {}

  std::string name() const override { return "I5 SQL database"; }
  void See(const Event& event) override;

 private:
  struct Answer {
    std::string query;
    std::string told;
  };
  void Apply(uint64_t number);
  void Ask(uint64_t newest, const Answer& answer);
  void OnSeen(const SqlDatabaseSeen& seen);
  void ComparePages(const SqlDatabaseSeen& seen);

  SqliteSession plain_;
  std::vector<uint64_t> applied_;
  std::map<uint64_t, std::vector<std::string>> statements_;  // not applied yet
  std::map<uint64_t, std::string> told_;                     // their answers, if committed
  std::map<uint64_t, std::vector<Answer>> asked_;            // when that was the newest
};

}  // namespace hexad::sim
