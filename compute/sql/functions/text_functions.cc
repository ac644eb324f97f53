// Functions of PostgreSQL's that clients use and SQLite lacks. Positions and lengths count
// characters, as there.
#include <openssl/evp.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/values/function_values.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

bool AnyNull(int count, Values values) {
  return std::any_of(values, values + count, [](sqlite3_value* value) { return IsNull(value); });
}
bool BeginsCharacter(char c) { return (c & 0xc0) != 0x80; }
int64_t CharactersOf(std::string_view text) { return std::ranges::count_if(text, BeginsCharacter); }
// The first `count` characters.
std::string_view First(std::string_view text, int64_t count) {
  size_t at = 0;
  while (at < text.size() && (!BeginsCharacter(text[at]) || count-- > 0)) ++at;
  return text.substr(0, at);
}

void Concat(sqlite3_context* context, int count, Values values) {
  std::string text;
  for (int i = 0; i < count; ++i) {
    if (IsTooLong(context, text.size() + TextOf(values[i]).size())) return;
    text += TextOf(values[i]);
  }
  GiveText(context, text);
}
void ConcatWith(sqlite3_context* context, int count, Values values) {
  if (count == 0 || IsNull(values[0])) return;
  std::string text;
  bool first = true;
  for (int i = 1; i < count; ++i) {
    if (IsNull(values[i])) continue;
    const size_t more = TextOf(values[0]).size() + TextOf(values[i]).size();
    if (IsTooLong(context, text.size() + more)) return;
    if (!first) text += TextOf(values[0]);
    text += TextOf(values[i]);
    first = false;
  }
  GiveText(context, text);
}

void Pad(sqlite3_context* context, int count, Values values, bool left) {
  if (AnyNull(count, values)) return;
  const std::string_view text = TextOf(values[0]);
  const int64_t wanted = std::max<int64_t>(sqlite3_value_int64(values[1]), 0);
  const std::string fill(count > 2 ? TextOf(values[2]) : std::string_view(" "));
  const int64_t missing = wanted - CharactersOf(text);
  if (missing <= 0 || CharactersOf(fill) == 0) return GiveText(context, First(text, wanted));
  const int64_t whole = missing / CharactersOf(fill);
  // A character may have many bytes: of what is no UTF-8, as many as there are.
  const bool large = whole > kMaxValueBytes / static_cast<int64_t>(fill.size());
  if (large) return GiveError(context, "requested length too large");
  std::string padding;
  for (int64_t i = 0; i < whole; ++i) padding += fill;
  padding += First(fill, missing - whole * CharactersOf(fill));
  GiveText(context, left ? absl::StrCat(padding, std::string(text))
                         : absl::StrCat(std::string(text), padding));
}
void PadLeft(sqlite3_context* context, int count, Values values) {
  Pad(context, count, values, true);
}
void PadRight(sqlite3_context* context, int count, Values values) {
  Pad(context, count, values, false);
}

// A negative count leaves out as many at the other end.
void Left(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const std::string_view text = TextOf(values[0]);
  const int64_t n = sqlite3_value_int64(values[1]);
  GiveText(context, First(text, n >= 0 ? n : std::max<int64_t>(CharactersOf(text) + n, 0)));
}
void Right(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const std::string_view text = TextOf(values[0]);
  const int64_t n = sqlite3_value_int64(values[1]);
  const int64_t left_out = n >= 0 ? std::max<int64_t>(CharactersOf(text) - n, 0) : -n;
  GiveText(context, text.substr(First(text, left_out).size()));
}

void Repeat(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const std::string_view text = TextOf(values[0]);
  const int64_t times = std::max<int64_t>(sqlite3_value_int64(values[1]), 0);
  const bool large = !text.empty() && times > kMaxValueBytes / static_cast<int64_t>(text.size());
  if (large) return GiveError(context, "requested length too large");
  std::string repeated;
  for (int64_t i = 0; i < times && !text.empty(); ++i) repeated += text;
  GiveText(context, repeated);
}

void Position(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const std::string_view text = TextOf(values[0]);
  const size_t at = text.find(TextOf(values[1]));
  const bool found = at != std::string_view::npos;
  sqlite3_result_int64(context, found ? CharactersOf(text.substr(0, at)) + 1 : 0);
}

// position(a IN b)
void PositionOf(sqlite3_context* context, int count, Values values) {
  std::array swapped = {values[1], values[0]};
  Position(context, count, swapped.data());
}

// substr(x, 2, 3): places may lie before the text. SQLite's counts those from its end.
void Part(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const bool bytes = sqlite3_value_type(values[0]) == SQLITE_BLOB;
  const std::string_view text = TextOf(values[0]);
  const int64_t first =
      std::clamp<int64_t>(sqlite3_value_int64(values[1]), -kMaxValueBytes, kMaxValueBytes);
  const int64_t length = count > 2 ? sqlite3_value_int64(values[2]) : 2 * kMaxValueBytes;
  if (length < 0) return GiveError(context, "negative substring length not allowed");
  const int64_t end = first + std::min(length, 2 * kMaxValueBytes);
  if (bytes) {
    const auto size = static_cast<int64_t>(text.size());
    const int64_t from = std::clamp<int64_t>(first - 1, 0, size);
    const int64_t to = std::clamp<int64_t>(end - 1, from, size);
    return sqlite3_result_blob64(context, text.data() + from, static_cast<uint64_t>(to - from),
                                 SQLITE_TRANSIENT);
  }
  const std::string_view rest = text.substr(First(text, first - 1).size());
  GiveText(context, First(rest, std::max<int64_t>(end - std::max<int64_t>(first, 1), 0)));
}

// substring(x FROM 2 FOR 3); substring(x FROM 'pattern') is what matches it, or its first group.
void Substring(sqlite3_context* context, int count, Values values) {
  if (count > 2 || sqlite3_value_type(values[1]) != SQLITE_TEXT)
    return Part(context, count, values);
  if (IsNull(values[0])) return;
  const std::string_view text = TextOf(values[0]);
  const std::string_view written = TextOf(values[1]);
  const re2::RE2 pattern(re2::StringPiece(written.data(), written.size()), re2::RE2::Quiet);
  if (!pattern.ok()) {
    return GiveError(context, absl::StrCat("invalid regular expression: ", pattern.error()));
  }
  std::array<re2::StringPiece, 2> groups;
  const int wanted = std::min(pattern.NumberOfCapturingGroups(), 1) + 1;
  const bool found = pattern.Match(re2::StringPiece(text.data(), text.size()), 0, text.size(),
                                   re2::RE2::UNANCHORED, groups.data(), wanted);
  const re2::StringPiece& part = groups[static_cast<size_t>(wanted) - 1];
  if (found && part.data() != nullptr) GiveText(context, {part.data(), part.size()});
}

void Md5(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const std::string_view text = TextOf(values[0]);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_md5(), nullptr) != 1) {
    return GiveError(context, "this system's OpenSSL has no MD5");
  }
  GiveText(context, absl::BytesToHexString(std::string(digest.begin(), digest.begin() + size)));
}

void SplitPart(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  std::string_view text = TextOf(values[0]);
  const std::string_view by = TextOf(values[1]);
  int64_t n = sqlite3_value_int64(values[2]);
  if (n == 0) return GiveError(context, "field position must not be zero");
  if (n < 0) {  // from the end
    int64_t parts = 1;
    for (size_t at = text.find(by); !by.empty() && at != std::string_view::npos; ++parts) {
      at = text.find(by, at + by.size());
    }
    n += parts + 1;
    if (n < 1) return GiveText(context, "");
  }
  for (int64_t i = 1; !by.empty() && i < n; ++i) {
    const size_t at = text.find(by);
    if (at == std::string_view::npos) return GiveText(context, "");
    text.remove_prefix(at + by.size());
  }
  if (by.empty() && n > 1) return GiveText(context, "");
  GiveText(context, by.empty() ? text : text.substr(0, text.find(by)));
}

void StartsWith(sqlite3_context* context, int count, Values values) {
  if (!AnyNull(count, values)) GiveBool(context, TextOf(values[0]).starts_with(TextOf(values[1])));
}
void CharLength(sqlite3_context* context, int count, Values values) {
  if (!AnyNull(count, values)) sqlite3_result_int64(context, CharactersOf(TextOf(values[0])));
}
void OctetLength(sqlite3_context* context, int count, Values values) {
  if (!AnyNull(count, values)) sqlite3_result_int64(context, sqlite3_value_bytes(values[0]));
}

bool IsNumber(sqlite3_value* value) {
  return sqlite3_value_type(value) == SQLITE_INTEGER || sqlite3_value_type(value) == SQLITE_FLOAT;
}
bool Less(sqlite3_value* a, sqlite3_value* b) {
  if (IsNumber(a) != IsNumber(b)) return IsNumber(a);
  if (!IsNumber(a)) return TextOf(a) < TextOf(b);
  const bool whole =
      sqlite3_value_type(a) == SQLITE_INTEGER && sqlite3_value_type(b) == SQLITE_INTEGER;
  return whole ? sqlite3_value_int64(a) < sqlite3_value_int64(b)
               : sqlite3_value_double(a) < sqlite3_value_double(b);
}
// SQLite's max(a, b) is null if one of them is; PostgreSQL's leaves it out.
void Extreme(sqlite3_context* context, int count, Values values, bool greatest) {
  sqlite3_value* best = nullptr;
  for (int i = 0; i < count; ++i) {
    if (IsNull(values[i])) continue;
    const bool better =
        best == nullptr || (greatest ? Less(best, values[i]) : Less(values[i], best));
    if (better) best = values[i];
  }
  if (best != nullptr) sqlite3_result_value(context, best);
}
void Greatest(sqlite3_context* context, int count, Values values) {
  Extreme(context, count, values, true);
}
void Least(sqlite3_context* context, int count, Values values) {
  Extreme(context, count, values, false);
}

void RandomUuid(sqlite3_context* context, int, Values) {
  std::array<unsigned char, 16> bytes;
  sqlite3_randomness(bytes.size(), bytes.data());
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  std::string text;
  for (size_t i = 0; i < bytes.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
    absl::StrAppend(&text, absl::Hex(bytes[i], absl::kZeroPad2));
  }
  GiveText(context, text);
}

constexpr std::array kTextOverrides = {
    SqlFunction{"concat", -1, Concat},
    SqlFunction{"concat_ws", -1, ConcatWith},
    SqlFunction{"octet_length", 1, OctetLength},
};
constexpr std::array kFunctions = {
    SqlFunction{"lpad", 2, PadLeft},
    SqlFunction{"lpad", 3, PadLeft},
    SqlFunction{"rpad", 2, PadRight},
    SqlFunction{"rpad", 3, PadRight},
    SqlFunction{"left", 2, Left},
    SqlFunction{"right", 2, Right},
    SqlFunction{"repeat", 2, Repeat},
    SqlFunction{"strpos", 2, Position},
    SqlFunction{"md5", 1, Md5},
    SqlFunction{"split_part", 3, SplitPart},
    SqlFunction{"starts_with", 2, StartsWith},
    SqlFunction{"char_length", 1, CharLength},
    SqlFunction{"character_length", 1, CharLength},
    SqlFunction{"greatest", -1, Greatest},
    SqlFunction{"least", -1, Least},
    SqlFunction{"pg_position", 2, PositionOf},
    SqlFunction{"pg_substr", 2, Part},
    SqlFunction{"pg_substr", 3, Part},
    SqlFunction{"pg_substring", 2, Substring},
    SqlFunction{"pg_substring", 3, Substring},
    SqlFunction{"gen_random_uuid", 0, RandomUuid, 0},
};

}  // namespace

void AddTextOverrides(sqlite3* db) { AddAll(db, kTextOverrides, nullptr); }
void AddTextFunctions(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
