#include "tests/sim/registered_database.h"

#include <map>
#include <utility>

#include "compute/sqlite/sqlite_vfs.h"
#include "quorum/base/check.h"

namespace hexad::sim {
namespace {

constexpr char kVfs[] = "hexad-sim";

// Of all live processes. SQLite keeps a VFS for as long as hexad-sim runs.
struct Databases : compute::DatabaseDirectory {
  static Databases& All() {
    static Databases* const all = [] {
      auto* made = new Databases;
      INVARIANT(compute::RegisterVfs(kVfs, *made).ok());
      return made;
    }();
    return *all;
  }
  absl::StatusOr<std::shared_ptr<compute::Database>> Find(const std::string& name) override {
    const auto at = by_name.find(name);
    if (at == by_name.end()) return absl::NotFoundError(name);
    return at->second;
  }

  std::map<std::string, std::shared_ptr<compute::Database>> by_name;
};

}  // namespace

RegisteredDatabase::RegisteredDatabase(std::string name,
                                       std::shared_ptr<compute::Database> database)
    : name_(std::move(name)) {
  INVARIANT(Databases::All().by_name.emplace(name_, std::move(database)).second);
}

RegisteredDatabase::~RegisteredDatabase() { Databases::All().by_name.erase(name_); }

std::unique_ptr<SqliteSession> RegisteredDatabase::Connect(const SqlShape& shape) const {
  return std::make_unique<SqliteSession>(name_, kVfs, shape);
}

}  // namespace hexad::sim
