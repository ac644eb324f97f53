// Makes a database known to SQLite's VFS, so that sessions of a simulated process can open it.
#pragma once

#include <memory>
#include <string>

#include "compute/pages/database.h"
#include "tests/sim/sqlite_session.h"

namespace hexad::sim {

class RegisteredDatabase {
 public:
  // REQUIRES: no other one has this name.
  RegisteredDatabase(std::string name, std::shared_ptr<compute::Database> database);
  ~RegisteredDatabase();
  RegisteredDatabase(const RegisteredDatabase&) = delete;
  RegisteredDatabase& operator=(const RegisteredDatabase&) = delete;

  std::unique_ptr<SqliteSession> Connect(const SqlShape& shape) const;

 private:
  const std::string name_;
};

}  // namespace hexad::sim
