#include "compute/sql/session/settings.h"

#include <algorithm>
#include <array>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/functions.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/session/setting_values.h"
#include "compute/sql/session/time_setting.h"
#include "compute/sql/values/setting_names.h"
#include "quorum/base/check.h"

namespace hexad::compute::sql {
namespace {

// Spelled as clients know them: drivers compare the names.
constexpr std::array<std::string_view, 13> kTold = {"server_version",
                                                    "server_encoding",
                                                    "client_encoding",
                                                    "application_name",
                                                    "is_superuser",
                                                    "session_authorization",
                                                    "DateStyle",
                                                    "IntervalStyle",
                                                    "TimeZone",
                                                    "integer_datetimes",
                                                    "standard_conforming_strings",
                                                    "in_hot_standby",
                                                    "default_transaction_read_only"};
constexpr std::array<std::string_view, 5> kServers = {"server_version", "server_encoding",
                                                      "integer_datetimes", "in_hot_standby",
                                                      "server_version_num"};
// A session cannot hold more names than a driver sets: they cost memory for as long as it lives.
constexpr size_t kMostNames = 256;

std::string Lower(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }

// How many tokens the name is that `tokens` begin with: applications have some of their own, a.b.
size_t LengthOfName(std::span<const std::string_view> tokens) {
  return tokens.size() > 2 && tokens[1] == "." ? 3 : 1;
}

std::string NameIn(std::span<const std::string_view> tokens) {
  const std::string first = Lower(Unquoted(tokens[0]));
  if (first == "time") return "timezone";  // TIME ZONE
  if (first == "names") return "client_encoding";
  return LengthOfName(tokens) == 1 ? first : absl::StrCat(first, ".", Lower(Unquoted(tokens[2])));
}

// A list is shown as PostgreSQL shows it: a, b.
std::string ValueIn(std::span<const std::string_view> tokens) {
  std::string value;
  for (const std::string_view token : tokens) value += token == "," ? ", " : Unquoted(token);
  return value;
}

// There are none: who believes that it has fewer rights now must not have them all.
absl::Status SetRole(std::string_view role, bool resets) {
  const bool own = resets || SameWord(role, "NONE") || SameWord(role, "DEFAULT");
  return own ? absl::OkStatus() : absl::UnimplementedError("SET ROLE is not supported");
}

}  // namespace

Settings::Settings(bool read_only) : read_only_(read_only) {
  const std::string yes_if_read_only = read_only ? "on" : "off";
  values_ = {{"server_version", std::string(kServerVersion)},
             {"server_version_num", "150000"},
             {"server_encoding", "UTF8"},
             {"client_encoding", "UTF8"},
             {"application_name", ""},
             {"is_superuser", "on"},
             {"session_authorization", "hexad"},
             {"datestyle", "ISO, MDY"},
             {"intervalstyle", "postgres"},
             {"timezone", "UTC"},
             {"integer_datetimes", "on"},
             {"standard_conforming_strings", "on"},
             {"in_hot_standby", yes_if_read_only},
             {kReadOnlyByDefault, yes_if_read_only},
             {kReadOnly, yes_if_read_only},
             {"transaction_isolation", "serializable"},
             {"default_transaction_isolation", "serializable"},
             {"search_path", "public"},
             {"max_identifier_length", "63"},
             {"extra_float_digits", "1"},
             {"bytea_output", "hex"},
             {kStatementTimeout, "0"},
             {kLockTimeout, "60s"},
             {kIdleInTransaction, "0"},
             {"synchronous_commit", "on"}};
  at_start_ = values_;
}

absl::Status Settings::Start(const StartupMessage& startup) {
  auto asked = SettingsInOptions(startup.Find("options"));
  for (const auto& [name, value] : startup.parameters) {
    const bool of_the_connection = name == "user" || name == "database" || name == "options" ||
                                   name == "replication" || name.starts_with("_pq_");
    if (!of_the_connection) asked.emplace_back(name, value);
  }
  std::string ignored;  // all of them are told in a moment
  Answers answers(ignored);
  for (const auto& [name, value] : asked) {
    const bool servers = std::ranges::count(kServers, Lower(name)) > 0;
    if (Lower(name) == "timezone") Assign("timezone", StartupZone(value), answers);
    if (servers || Lower(name) == "timezone") continue;
    const bool quoted = Lower(name) == "client_encoding";  // by asyncpg
    const absl::Status set =
        Set(Lower(name), quoted ? Unquoted(value) : value, Scope::kSession, answers);
    if (absl::IsNotFound(set)) return absl::InvalidArgumentError(set.message());
    if (!set.ok()) return set;
  }
  Assign("session_authorization", startup.Find("user"), answers);
  EndTransaction(/*committed=*/true, answers);
  at_start_ = values_;
  return absl::OkStatus();
}

void Settings::TellAll(Answers& answers) const {
  for (const std::string_view name : kTold) answers.ParameterStatus(name, values_.at(Lower(name)));
}

// --- SET and SHOW --------------------------------------------------------------------------------

absl::Status Settings::Change(std::string_view statement, Answers& answers) {
  const auto all = TokensOf(statement);
  std::span<const std::string_view> tokens = std::span(all).subspan(1);
  const bool resets = SameWord(all[0], "RESET");
  const auto begins = [&](std::string_view word) {
    return !tokens.empty() && SameWord(tokens[0], word);
  };
  const Scope scope = begins("LOCAL") ? Scope::kTransaction : Scope::kSession;
  if (begins("SESSION") || begins("LOCAL")) tokens = tokens.subspan(1);
  if (tokens.empty()) return absl::InvalidArgumentError("SET what?");
  if (resets && begins("ALL")) {
    ResetAll(answers);
    return absl::OkStatus();
  }
  if (begins("TRANSACTION")) return SetModes(tokens.subspan(1), Scope::kTransaction, answers);
  if (begins("CHARACTERISTICS") && tokens.size() > 3) {  // AS TRANSACTION
    return SetModes(tokens.subspan(3), Scope::kSession, answers);
  }
  if (begins("ROLE") || begins("AUTHORIZATION")) return SetRole(tokens.back(), resets);
  const std::string name = NameIn(tokens);
  const size_t value_at = begins("NAMES") ? 1 : LengthOfName(tokens) + 1;  // after = or TO
  if (!resets && tokens.size() <= value_at) {
    return absl::InvalidArgumentError(absl::StrCat("SET ", name, " to what?"));
  }
  std::string value = resets ? "DEFAULT" : ValueIn(tokens.subspan(value_at));
  const bool to_default =
      SameWord(value, "DEFAULT") || (name == "timezone" && SameWord(value, "LOCAL"));
  if (to_default) value = at_start_.contains(name) ? at_start_.at(name) : "";
  return Set(name, value, scope, answers);
}

absl::Status Settings::Set(const std::string& name, const std::string& value, Scope scope,
                           Answers& answers) {
  if (std::ranges::count(kServers, name) > 0) {
    return absl::InvalidArgumentError(absl::StrCat("parameter \"", name, "\" cannot be changed"));
  }
  if (!values_.contains(name) && !IsSettingName(name)) {
    return absl::NotFoundError(absl::StrCat("unrecognized configuration parameter \"", name, "\""));
  }
  if (values_.size() >= kMostNames && !values_.contains(name)) {
    return absl::ResourceExhaustedError("a session has no more than 256 parameters");
  }
  const bool startup_zone = name == "timezone" && value == at_start_.at(name);
  auto checked = startup_zone ? absl::StatusOr<std::string>(value) : SettingValue(name, value);
  if (!checked.ok()) return checked.status();
  const bool of_transaction = name.starts_with("transaction_");
  Put(name, *std::move(checked), of_transaction ? Scope::kTransaction : scope, answers);
  return absl::OkStatus();
}

// Every transaction is serializable, whatever level it asks for, and SHOW says so.
absl::Status Settings::SetModes(std::span<const std::string_view> modes, Scope scope,
                                Answers& answers) {
  const auto is = [&](size_t i, std::string_view word) {
    return i < modes.size() && SameWord(modes[i], word);
  };
  const bool session = scope == Scope::kSession;
  for (size_t i = 0; i < modes.size(); ++i) {
    const bool level = is(i, "ISOLATION") && is(i + 1, "LEVEL") && i + 2 < modes.size();
    if (is(i, "READ") && (is(i + 1, "ONLY") || is(i + 1, "WRITE"))) {
      const bool only = is(++i, "ONLY");
      Put(session ? kReadOnlyByDefault : kReadOnly, only ? "on" : "off", scope, answers);
    } else if (level) {
      const bool two_words = is(i + 2, "READ") || is(i + 2, "REPEATABLE");
      std::string named = Lower(modes[i += 2]);
      if (two_words && i + 1 < modes.size()) absl::StrAppend(&named, " ", Lower(modes[++i]));
      if (!IsIsolationLevel(named)) {
        return absl::InvalidArgumentError(absl::StrCat("there is no isolation level ", named));
      }
    } else if (is(i, "SNAPSHOT")) {
      return absl::UnimplementedError("SET TRANSACTION SNAPSHOT is not supported");
    } else if (!is(i, ",") && !is(i, "NOT") && !is(i, "DEFERRABLE")) {
      return absl::InvalidArgumentError(
          absl::StrCat("a transaction has no mode ", std::string(modes[i])));
    }
  }
  return absl::OkStatus();
}

void Settings::ResetAll(Answers& answers) {
  std::vector<std::string> names;
  for (const auto& [name, value] : values_) names.push_back(name);
  for (const std::string& name : names) {
    const auto before = at_start_.find(name);
    const bool same = before != at_start_.end() && before->second == values_.at(name);
    if (same || name == kReadOnly) continue;
    const bool there = before != at_start_.end();
    Put(name, there ? std::optional(before->second) : std::nullopt, Scope::kSession, answers);
  }
}

absl::StatusOr<Settings::Shown> Settings::Show(std::string_view statement) const {
  const auto all = TokensOf(statement);
  const std::span<const std::string_view> tokens = std::span(all).subspan(1);
  if (tokens.empty()) return absl::NotFoundError("SHOW what?");
  std::string name = NameIn(tokens);
  if (name == "transaction") name = "transaction_isolation";
  const auto found = values_.find(name);
  if (found == values_.end()) {
    return absl::NotFoundError(absl::StrCat("unrecognized configuration parameter \"", name, "\""));
  }
  const auto told = std::ranges::find_if(kTold, [&](auto one) { return Lower(one) == name; });
  return Shown{told == kTold.end() ? name : std::string(*told), found->second};
}

Duration Settings::IdleInTransaction() const { return TimeOf(kIdleInTransaction); }
Duration Settings::ForPlace() const { return TimeOf(kLockTimeout); }

Duration Settings::TimeOf(const char* name) const {
  const auto time = ParseTime(values_.at(name));
  INVARIANT(time.ok());
  return *time;
}

// --- what a transaction takes back ---------------------------------------------------------------

// At most twice for each name since the last savepoint, however often it is set.
void Settings::Remember(const std::string& name, Scope scope) {
  const auto since = savepoints_.empty() ? 0 : static_cast<ptrdiff_t>(savepoints_.back().changes);
  const auto same = [&](const Earlier& earlier) { return earlier.name == name; };
  const auto now = values_.find(name);
  Earlier change{name, now == values_.end() ? std::nullopt : std::optional(now->second), scope};
  const auto first = std::find_if(changes_.begin() + since, changes_.end(), same);
  if (first != changes_.end() && scope == Scope::kTransaction) {
    const auto last = std::find_if(changes_.rbegin(), changes_.rend(), same);
    if (last->scope == Scope::kTransaction) return;
  } else if (first != changes_.end()) {
    change.before = std::move(first->before);
    changes_.erase(std::remove_if(first, changes_.end(), same), changes_.end());
  }
  changes_.push_back(std::move(change));
}

void Settings::Put(const std::string& name, std::optional<std::string> value, Scope scope,
                   Answers& answers) {
  Remember(name, scope);
  Assign(name, std::move(value), answers);
}

void Settings::Assign(const std::string& name, std::optional<std::string> value, Answers& answers) {
  if (!value.has_value()) {
    values_.erase(name);
    return;
  }
  std::string& is = values_[name];
  const bool changes = is != *value;
  is = *std::move(value);
  if (name == kStatementTimeout) for_statement_ = TimeOf(kStatementTimeout);
  if (name == "timezone") has_zone_ = is != "UTC";
  if (name == kReadOnly) read_only_ = is == "on";
  for (const std::string_view told : kTold) {
    if (changes && Lower(told) == name) answers.ParameterStatus(told, is);
  }
}

void Settings::TakeBack(size_t changes, Answers& answers) {
  for (; changes_.size() > changes; changes_.pop_back()) {
    Assign(changes_.back().name, std::move(changes_.back().before), answers);
  }
}

// What was set for the transaction alone, and not for the session afterwards, is as it was.
void Settings::EndTransaction(bool committed, Answers& answers) {
  savepoints_.clear();
  if (changes_.empty()) return;
  std::set<std::string> kept;
  for (auto change = changes_.rbegin(); committed && change != changes_.rend(); ++change) {
    if (change->scope == Scope::kSession) kept.insert(change->name);
    if (!kept.contains(change->name)) Assign(change->name, std::move(change->before), answers);
  }
  committed ? changes_.clear() : TakeBack(0, answers);
  Assign(kReadOnly, values_.at(kReadOnlyByDefault), answers);
}

void Settings::Savepoint(std::string name) {
  savepoints_.push_back({std::move(name), changes_.size()});
}

std::vector<Settings::Mark>::iterator Settings::Find(std::string_view savepoint) {
  auto found = savepoints_.end();
  while (found != savepoints_.begin()) {
    if (SameWord((--found)->savepoint, savepoint)) return found;
  }
  return savepoints_.end();
}

void Settings::Release(std::string_view savepoint) {
  savepoints_.erase(Find(savepoint), savepoints_.end());
}

void Settings::RollBackTo(std::string_view savepoint, Answers& answers) {
  const auto found = Find(savepoint);
  if (found == savepoints_.end()) return;
  TakeBack(found->changes, answers);
  savepoints_.erase(found + 1, savepoints_.end());
}

}  // namespace hexad::compute::sql
