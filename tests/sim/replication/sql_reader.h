// A client of stock SQLite on a volume replica. The SQL checkers see its results as they see those of
// the writer's clients.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "tests/sim/event.h"
#include "tests/sim/fabric.h"
#include "tests/sim/registered_database.h"
#include "tests/sim/replication/actor.h"

namespace hexad::sim {

class SqlReader {
 public:
  SqlReader(ProcessId id, std::shared_ptr<compute::Volume> replica, const SqlLoad& load,
            Fabric::Tell tell);

  // Runs one transaction, which stays open while the replica applies commits. False if it failed, as
  // it may before the tables exist, or when pages cannot be read.
  bool Query(Actor& actor);

 private:
  bool Run(const std::string& sql, std::string& result);

  const ProcessId id_;
  const SqlLoad load_;
  const Fabric::Tell tell_;
  const RegisteredDatabase database_;
  std::unique_ptr<SqliteSession> session_;
  uint64_t seen_ = 0;  // the newest transaction in its last result; 0: none
};

}  // namespace hexad::sim
