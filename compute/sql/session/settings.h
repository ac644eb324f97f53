// A session's parameters, as SET and SHOW know them. What drivers send at start is taken and told
// again. Heeded are the timeouts and whether transactions only read; what would change a value's
// meaning and is not done here is refused (setting_values.h).
//
// What a transaction has set is taken back if it is rolled back, and what it has set for itself
// alone (SET LOCAL) in any case.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/sql/values/wire.h"
#include "quorum/base/instant.h"

namespace hexad::compute::sql {

class Settings {
 public:
  enum class Scope : uint8_t { kSession, kTransaction };

  explicit Settings(bool read_only);

  // What the client asked for when it connected: "application_name", "options=-c x=y" ...
  // INVALID_ARGUMENT, UNIMPLEMENTED: a value that cannot be.
  absl::Status Start(const StartupMessage& startup);
  // The volume takes no writes as the session begins: a client that looks for the writer
  // (target_session_attrs) passes on. A client that stays may write once the volume can.
  void SayNoWriter() { values_["in_hot_standby"] = at_start_["in_hot_standby"] = "on"; }
  // Those that a client is told at start, and whenever they change.
  void TellAll(Answers& answers) const;

  // "SET x TO y", "SET LOCAL x = y", "SET TRANSACTION READ ONLY", "RESET x", "RESET ALL". Tells the
  // client if it is one of those. INVALID_ARGUMENT: it reads otherwise, or is a parameter that only
  // the server sets. NOT_FOUND: there is none of that name. UNIMPLEMENTED: as SettingValue.
  absl::Status Change(std::string_view statement, Answers& answers);
  absl::Status Set(const std::string& name, const std::string& value, Scope scope,
                   Answers& answers);
  // "ISOLATION LEVEL SERIALIZABLE, READ ONLY", of this transaction or of those to come.
  absl::Status SetModes(std::span<const std::string_view> modes, Scope scope, Answers& answers);

  // The transaction ends, or a statement that was in none.
  void EndTransaction(bool committed, Answers& answers);
  void Savepoint(std::string name);
  void Release(std::string_view savepoint);
  void RollBackTo(std::string_view savepoint, Answers& answers);

  // Of "SHOW x"; NOT_FOUND if there is none.
  struct Shown {
    std::string name;
    std::string value;
  };
  absl::StatusOr<Shown> Show(std::string_view statement) const;

  // Of the transaction, or of the next one if there is none.
  bool ReadOnly() const { return read_only_; }
  // The time zone is not UTC, which only the startup message can choose.
  bool HasZone() const { return has_zone_; }
  // Zero: for ever.
  Duration IdleInTransaction() const;
  Duration ForPlace() const;
  Duration ForStatement() const { return for_statement_; }

 private:
  struct Earlier {
    std::string name;
    std::optional<std::string> before;  // nothing: there was no such parameter
    Scope scope;
  };
  struct Mark {
    std::string savepoint;
    size_t changes;  // so many were made before it
  };

  void ResetAll(Answers& answers);
  void Put(const std::string& name, std::optional<std::string> value, Scope scope,
           Answers& answers);
  void Remember(const std::string& name, Scope scope);
  void Assign(const std::string& name, std::optional<std::string> value, Answers& answers);
  void TakeBack(size_t changes, Answers& answers);
  std::vector<Mark>::iterator Find(std::string_view savepoint);
  Duration TimeOf(const char* name) const;

  std::map<std::string, std::string> values_;    // by the name in small letters
  std::map<std::string, std::string> at_start_;  // what RESET brings back
  std::vector<Earlier> changes_;                 // of the transaction
  std::vector<Mark> savepoints_;
  // Of values_, at hand: every statement asks.
  Duration for_statement_;
  bool read_only_;
  bool has_zone_ = false;
};

}  // namespace hexad::compute::sql
