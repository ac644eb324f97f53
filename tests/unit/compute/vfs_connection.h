// Connections of SQLite to databases that a test has given names.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "compute/sqlite/sqlite_vfs.h"

namespace hexad::unit::vfs {

using Rows = std::vector<std::string>;

class Databases : public compute::DatabaseDirectory {
 public:
  absl::StatusOr<std::shared_ptr<compute::Database>> Find(const std::string& name) override {
    const auto at = by_name.find(name);
    if (at == by_name.end()) return absl::NotFoundError(name);
    return at->second;
  }
  std::map<std::string, std::shared_ptr<compute::Database>> by_name;
};

inline Databases& Registered() {
  static Databases* const databases = [] {
    auto* made = new Databases;
    EXPECT_TRUE(compute::RegisterVfs("hexad-test", *made).ok());
    return made;
  }();
  return *databases;
}

class Connection {
 public:
  explicit Connection(const std::string& name) {
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    EXPECT_EQ(sqlite3_open_v2(name.c_str(), &db_, flags, "hexad-test"), SQLITE_OK);
    sqlite3_extended_result_codes(db_, 1);
  }
  ~Connection() { EXPECT_EQ(sqlite3_close(db_), SQLITE_OK); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  int Run(const std::string& sql) {
    rows_.clear();
    return sqlite3_exec(db_, sql.c_str(), Take, &rows_, nullptr);
  }
  Rows Ask(const std::string& sql) {
    EXPECT_EQ(Run(sql), SQLITE_OK) << sql << ": " << sqlite3_errmsg(db_);
    return rows_;
  }
  compute::DatabaseFile& file() { return *compute::FileOf(db_); }
  sqlite3* raw() const { return db_; }

 private:
  static int Take(void* rows, int columns, char** values, char**) {
    std::string row;
    for (int i = 0; i < columns; ++i) {
      row += (i == 0 ? "" : "|") + std::string(values[i] == nullptr ? "null" : values[i]);
    }
    static_cast<Rows*>(rows)->push_back(row);
    return 0;
  }
  sqlite3* db_ = nullptr;
  Rows rows_;
};

}  // namespace hexad::unit::vfs
