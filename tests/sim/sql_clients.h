// The SQL side of a simulated compute process: stock SQLite on the real VFS (compute/sqlite) over the
// process' volume, and clients that ask it. As the SQL endpoint does, it tells a client nothing
// that is not durable yet.
//
// The first one who comes makes the tables if there are none, and looks at the whole database; the
// others follow.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "compute/sqlite/sqlite_vfs.h"
#include "quorum/base/prng.h"
#include "tests/sim/event.h"
#include "tests/sim/fabric.h"
#include "tests/sim/fiber_port.h"
#include "tests/sim/registered_database.h"
#include "tests/sim/sim_volume.h"
#include "tests/sim/sqlite_session.h"

namespace hexad::sim {

class SqlClients {
 public:
  // REQUIRES: the process lives as long as this. Its end is their end: each is told what a client
  // can know whose connection is lost.
  SqlClients(SimCompute& compute, const SqlLoad& load, Fabric::Tell tell, uint64_t seed);
  ~SqlClients();
  SqlClients(const SqlClients&) = delete;
  SqlClients& operator=(const SqlClients&) = delete;

  // They ask for nothing more; what they have asked for goes on.
  void Quiesce() { quiet_ = true; }
  // Somebody who has just come looks at the whole database, again and again until it is told.
  void LookOnceMore();
  uint64_t looks() const { return looks_; }

 private:
  // A connection, and what its client was told last.
  struct Client {
    std::unique_ptr<SqliteSession> session;
    compute::DatabaseFile* file = nullptr;
    uint64_t committed = 0;  // its last transaction that it was told is committed; 0: none
  };
  // The whole database, as a transaction found it.
  struct Whole {
    std::vector<uint64_t> ledger;
    std::string integrity;
    std::string image;
  };
  struct Transaction {
    uint64_t number = 0;
    std::vector<std::string> statements;
    bool rolls_back = false;
    Whole* look = nullptr;  // to be looked at first
  };

  bool Connect(Client& client);
  void Prepare();
  void LookUntilTold();
  void Serve();
  void Ask(Client& client);
  bool Look(Client& client);
  SqlFate Do(Client& client, const Transaction& transaction);
  bool ReadWhole(Client& client, Whole& whole);
  int RunToCommit(Client& client, const Transaction& transaction, std::string& answer);
  bool AwaitWriterPlace(Client& client);
  SqlFate AwaitDurable(Client& client);
  void LetGo(Client& client);
  uint64_t NextNumber();

  SimCompute& compute_;
  const SqlLoad load_;
  const Fabric::Tell tell_;
  Prng prng_;
  FiberPort port_;
  const std::shared_ptr<SimVolume> volume_;
  const RegisteredDatabase database_;
  uint64_t transactions_ = 0;
  uint64_t looks_ = 0;
  bool quiet_ = false;
};

}  // namespace hexad::sim
