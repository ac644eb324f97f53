#include "compute/sql/session/setting_values.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/session/time_setting.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// A session keeps its values for as long as it lives.
constexpr size_t kLongest = 64 << 10;

constexpr std::array<std::string_view, 3> kTimes = {kIdleInTransaction, kStatementTimeout,
                                                    kLockTimeout};
constexpr std::array<std::string_view, 2> kLevels = {"transaction_isolation",
                                                     "default_transaction_isolation"};
constexpr std::array<std::string_view, 5> kSwitches = {kReadOnly, kReadOnlyByDefault,
                                                       "standard_conforming_strings", "array_nulls",
                                                       "transform_null_equals"};

bool Among(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

absl::Status Invalid(const std::string& name, std::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat("invalid value for parameter \"", name, "\": ", std::string(why)));
}

bool ShowsOtherwise(std::string_view name, const std::string& value) {
  if (name == "intervalstyle") return !SameWord(value, "postgres");
  if (name == "bytea_output") return !SameWord(value, "hex");
  int digits = 0;  // below 1 a double is rounded
  if (name == "extra_float_digits") return absl::SimpleAtoi(value, &digits) && digits < 1;
  const std::string style = absl::AsciiStrToLower(value);
  const auto has = [&](const char* part) { return style.find(part) != std::string::npos; };
  return name == "datestyle" && (has("sql") || has("postgres") || has("german"));
}

// PostgreSQL would find other tables, skip foreign keys, drop privileges or return other values.
bool ActsOtherwise(std::string_view name, const std::string& value) {
  if (name == "session_replication_role") return SameWord(value, "replica");
  if (name == "role") return !value.empty() && !SameWord(value, "none");
  if (name == "quote_all_identifiers" || name == "transform_null_equals") {
    return ReadBool(value).value_or(false);
  }
  if (name == "array_nulls") return !ReadBool(value).value_or(true);
  if (name != "search_path") return name == "seed";
  // A client that lists no schema of tables, such as pg_dump, qualifies every name.
  bool others = false;
  for (const std::string_view token : TokensOf(value)) {
    const std::string schema = Unquoted(token);
    if (SameWord(schema, "public")) return false;
    others = others || (schema != "," && !schema.empty() && !schema.starts_with("pg_"));
  }
  return others;
}

// Whatever encoding it comes in, it can be shown to every client.
std::string InAscii(std::string text) {
  std::ranges::replace_if(text, [](unsigned char byte) { return !absl::ascii_isprint(byte); }, '?');
  return text;
}

absl::StatusOr<std::string> Encoding(const std::string& value) {
  for (const std::string_view utf8 : {"UTF8", "UTF-8", "UNICODE"}) {
    if (SameWord(value, utf8)) return std::string("UTF8");
  }
  if (SameWord(value, "SQL_ASCII")) return value;  // whatever it is, nothing is converted
  return absl::UnimplementedError(
      absl::StrCat("client_encoding \"", value, "\" is not supported: text is UTF8 here"));
}

absl::StatusOr<std::string> Switch(const std::string& name, const std::string& value) {
  const auto on = ReadBool(value);
  if (!on.has_value()) return Invalid(name, absl::StrCat("\"", value, "\" is not on or off"));
  // Whoever believed the first would write 'it\'s', and end the string too early.
  const bool changes_meaning = name == "transform_null_equals"
                                   ? *on
                                   : !*on && name != kReadOnly && name != kReadOnlyByDefault;
  if (changes_meaning) {
    return absl::UnimplementedError(absl::StrCat(name, " = ", value, " is not supported"));
  }
  return std::string(*on ? "on" : "off");
}

}  // namespace

bool IsUtc(std::string_view zone) {
  constexpr std::array<std::string_view, 18> kNames = {
      "UTC",       "UTC0",      "UCT",  "GMT", "GMT0", "GMT+0", "GMT-0", "GMT+00:00", "GMT-00:00",
      "Greenwich", "Universal", "Zulu", "Z",   "0",    "+00",   "+0:00", "+00:00",    "-00:00"};
  if (SameWord(zone.substr(0, 4), "Etc/")) zone.remove_prefix(4);
  return std::ranges::any_of(kNames, [&](std::string_view name) { return SameWord(name, zone); });
}

std::string StartupZone(const std::string& zone) {
  return zone.empty() || IsUtc(zone) ? "UTC" : InAscii(zone);
}

bool IsIsolationLevel(std::string_view name) {
  constexpr std::array<std::string_view, 4> kLevels = {"serializable", "repeatable read",
                                                       "read committed", "read uncommitted"};
  return std::ranges::any_of(kLevels,
                             [&](std::string_view level) { return SameWord(level, name); });
}

absl::StatusOr<std::string> SettingValue(const std::string& name, const std::string& value) {
  if (value.size() > kLongest) return Invalid(name, "it is longer than 64 KiB");
  if (name == "client_encoding") return Encoding(value);
  if (name == "application_name") return InAscii(value);
  if (name == "timezone") {
    if (IsUtc(value)) return std::string("UTC");
    return absl::UnimplementedError(absl::StrCat("time zone \"", value,
                                                 "\" is not supported: a session's times are in "
                                                 "UTC; convert them where they are shown"));
  }
  if (ShowsOtherwise(name, value) || ActsOtherwise(name, value)) {
    return absl::UnimplementedError(absl::StrCat(name, " = ", value, " is not supported"));
  }
  if (Among(kLevels, name)) {
    if (IsIsolationLevel(value)) return std::string("serializable");
    return Invalid(name, absl::StrCat("there is no isolation level ", value));
  }
  if (Among(kSwitches, name)) return Switch(name, value);
  if (!Among(kTimes, name)) return value;
  const auto time = ParseTime(value);
  return time.ok() ? absl::StatusOr<std::string>(ShowTime(*time))
                   : Invalid(name, std::string(time.status().message()));
}

std::vector<std::pair<std::string, std::string>> SettingsInOptions(std::string_view options) {
  std::vector<std::string> words = {""};
  for (size_t i = 0; i < options.size(); ++i) {
    if (options[i] == '\\' && i + 1 < options.size()) {
      words.back() += options[++i];
    } else if (!absl::ascii_isspace(static_cast<unsigned char>(options[i]))) {
      words.back() += options[i];
    } else if (words.back() != "-c") {
      words.emplace_back();
    }
  }
  std::vector<std::pair<std::string, std::string>> settings;
  for (const std::string& word : words) {
    const size_t sign = word.find('=');
    const bool sets = word.starts_with("-c") || word.starts_with("--");
    if (!sets || sign == std::string::npos) continue;
    std::string name = word.substr(2, sign - 2);
    if (word[1] == '-') name = absl::StrReplaceAll(name, {{"-", "_"}});
    settings.emplace_back(std::move(name), word.substr(sign + 1));
  }
  return settings;
}

}  // namespace hexad::compute::sql
