// What is done to texts letter by letter, or by a regular expression (RE2's, as ~ has it).
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/pg_array.h"
#include "process/baton.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

bool AnyNull(int count, Values values) { return std::any_of(values, values + count, IsNull); }

// --- regular expressions -------------------------------------------------------------------------

re2::StringPiece PieceOf(std::string_view text) { return {text.data(), text.size()}; }

struct Pattern {
  std::unique_ptr<re2::RE2> expression;
  bool everywhere = false;
};
// Nothing: the error is given.
std::optional<Pattern> PatternOf(sqlite3_context* context, sqlite3_value* written,
                                 std::string_view flags) {
  re2::RE2::Options options(re2::RE2::Quiet);
  Pattern pattern;
  for (const char flag : flags) {
    if (flag == 'g') pattern.everywhere = true;
    if (flag == 'i') options.set_case_sensitive(false);
    if (flag == 'g' || flag == 'i' || flag == 'c') continue;
    GiveError(context, absl::StrCat("the regular expression option \"", std::string(1, flag),
                                    "\" is not supported"));
    return std::nullopt;
  }
  pattern.expression = std::make_unique<re2::RE2>(PieceOf(TextOf(written)), options);
  if (pattern.expression->ok()) return pattern;
  GiveError(context, absl::StrCat("invalid regular expression: ", pattern.expression->error()));
  return std::nullopt;
}

// \1 is a group, nothing if there are fewer, and \& all that matches, which RE2 calls \0.
std::string RewriteOf(std::string_view replacement, int groups) {
  std::string rewrite;
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (replacement[i] != '\\') {
      rewrite += replacement[i];
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(next)) || next == '\\') {
      if (next == '\\' || next - '0' <= groups) rewrite += {'\\', next};
      ++i;
    } else if (next == '&') {
      rewrite += "\\0";
      ++i;
    } else {
      rewrite += "\\\\";
    }
  }
  return rewrite;
}

// A match reads on behind its end where something longer might match: then many of them read the
// text as often. Others are let run meanwhile. True: it has taken too long.
class Clock {
 public:
  bool IsOver() {
    if (++matches_ % kMatches != 0) return false;
    process::PassBaton();
    return std::chrono::steady_clock::now() > end_;
  }

 private:
  static constexpr int kMatches = 64;
  const std::chrono::steady_clock::time_point end_ =
      std::chrono::steady_clock::now() + std::chrono::seconds(10);
  int matches_ = 0;
};

// regexp_replace(text, pattern, replacement, 'gi')
void Replace(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const auto pattern = PatternOf(context, values[1], count > 3 ? TextOf(values[3]) : "");
  if (!pattern.has_value()) return;
  const std::string rewrite =
      RewriteOf(TextOf(values[2]), pattern->expression->NumberOfCapturingGroups());
  const auto references = static_cast<size_t>(std::ranges::count(rewrite, '\\'));
  const std::string_view text = TextOf(values[0]);
  std::array<re2::StringPiece, 10> found;
  const int groups = re2::RE2::MaxSubmatch(rewrite) + 1;
  std::string replaced;
  Clock clock;
  size_t at = 0;  // what is before it has been copied
  for (size_t from = 0; from <= text.size() &&
                        pattern->expression->Match(PieceOf(text), from, text.size(),
                                                   re2::RE2::UNANCHORED, found.data(), groups);) {
    const auto begin = static_cast<size_t>(found[0].data() - text.data());
    replaced += text.substr(at, begin - at);
    const size_t most = replaced.size() + rewrite.size() + references * found[0].size();
    if (IsTooLong(context, most)) return;
    if (clock.IsOver()) return GiveError(context, "the regular expression takes too long");
    pattern->expression->Rewrite(&replaced, rewrite, found.data(), groups);
    at = from = begin + found[0].size();
    if (!pattern->everywhere) break;
    if (!found[0].empty()) continue;
    do ++from;  // to the next letter
    while (from < text.size() && (text[from] & 0xc0) == 0x80);
  }
  replaced += text.substr(std::min(at, text.size()));
  if (!IsTooLong(context, replaced.size())) GiveText(context, replaced);
}

// An array of the groups, or of all that matches if there are none.
void Match(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  const auto pattern = PatternOf(context, values[1], count > 2 ? TextOf(values[2]) : "");
  if (!pattern.has_value()) return;
  const std::string_view text = TextOf(values[0]);
  const int groups = pattern->expression->NumberOfCapturingGroups();
  std::vector<re2::StringPiece> found(static_cast<size_t>(groups) + 1);
  if (!pattern->expression->Match(PieceOf(text), 0, text.size(), re2::RE2::UNANCHORED, found.data(),
                                  groups + 1)) {
    return;
  }
  std::vector<PgArrayElement> elements;
  for (size_t i = groups == 0 ? 0 : 1; i < found.size(); ++i) {
    const bool there = found[i].data() != nullptr;
    elements.push_back(there ? PgArrayElement(std::string(found[i])) : std::nullopt);
  }
  GiveText(context, TextOfArray(elements));
}

// --- letters -------------------------------------------------------------------------------------

bool GoesOn(char c) { return (c & 0xc0) == 0x80; }
// With the bytes that belong to them. REQUIRES: the text is not empty.
std::string_view FirstOf(std::string_view text) {
  size_t end = 1;
  while (end < text.size() && GoesOn(text[end])) ++end;
  return text.substr(0, end);
}
std::string_view LastOf(std::string_view text) {
  size_t begin = text.size() - 1;
  while (begin > 0 && GoesOn(text[begin])) --begin;
  return text.substr(begin);
}

// Letters that are looked for, and where each stands first among them.
using Letters = std::map<std::string_view, size_t>;
Letters LettersOf(std::string_view text) {
  Letters letters;
  for (size_t at = 0; !text.empty(); ++at) {
    const std::string_view letter = FirstOf(text);
    letters.try_emplace(letter, at);
    text.remove_prefix(letter.size());
  }
  return letters;
}

void Reverse(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  std::string text;
  for (std::string_view rest = TextOf(values[0]); !rest.empty();) {
    const std::string_view letter = LastOf(rest);
    text += letter;
    rest.remove_suffix(letter.size());
  }
  GiveText(context, text);
}

// translate('abc', 'ab', 'x'): a is x, and b is left out.
void Translate(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  constexpr size_t kMostLetters = 1 << 20;  // each takes more room than in the text
  if (TextOf(values[2]).size() > kMostLetters) return sqlite3_result_error_toobig(context);
  const Letters from = LettersOf(TextOf(values[1]));
  std::vector<std::string_view> to;
  for (std::string_view rest = TextOf(values[2]); !rest.empty();) {
    to.push_back(FirstOf(rest));
    rest.remove_prefix(to.back().size());
  }
  std::string text;
  for (std::string_view rest = TextOf(values[0]); !rest.empty();) {
    const std::string_view letter = FirstOf(rest);
    rest.remove_prefix(letter.size());
    const auto found = from.find(letter);
    if (found == from.end()) text += letter;
    if (found != from.end() && found->second < to.size()) text += to[found->second];
  }
  if (!IsTooLong(context, text.size())) GiveText(context, text);
}

enum class Ends : uint8_t { kBoth, kLeft, kRight };
std::string_view Trimmed(std::string_view text, std::string_view letters, Ends ends) {
  const Letters out = LettersOf(letters);
  while (ends != Ends::kRight && !text.empty() && out.contains(FirstOf(text))) {
    text.remove_prefix(FirstOf(text).size());
  }
  while (ends != Ends::kLeft && !text.empty() && out.contains(LastOf(text))) {
    text.remove_suffix(LastOf(text).size());
  }
  return text;
}
// trim(BOTH 'xy' FROM text): the letters come first.
template <Ends kEnds>
void Trim(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  GiveText(context, Trimmed(TextOf(values[1]), TextOf(values[0]), kEnds));
}
void TrimBoth(sqlite3_context* context, int count, Values values) {
  if (AnyNull(count, values)) return;
  GiveText(context, Trimmed(TextOf(values[0]), count > 1 ? TextOf(values[1]) : " ", Ends::kBoth));
}

void Letter(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const int64_t code = sqlite3_value_int64(values[0]);
  const bool surrogate = code >= 0xd800 && code < 0xe000;
  if (code < 1 || code > 0x10ffff || surrogate) {
    return GiveError(context, "requested character is out of range");
  }
  const auto high = static_cast<char16_t>(0xd7c0 + (code >> 10));
  const auto low = static_cast<char16_t>(0xdc00 + (code & 0x3ff));
  const std::u16string text =
      code < 0x10000 ? std::u16string(1, static_cast<char16_t>(code)) : std::u16string{high, low};
  sqlite3_result_text16(context, text.data(), static_cast<int>(2 * text.size()), SQLITE_TRANSIENT);
}

void Code(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const std::string_view text = TextOf(values[0]);
  if (text.empty()) return sqlite3_result_int(context, 0);
  const std::string_view letter = FirstOf(text);
  int code = static_cast<unsigned char>(letter[0]);
  if (letter.size() > 1) code &= 0x7f >> letter.size();
  for (size_t i = 1; i < letter.size(); ++i) code = code << 6 | (letter[i] & 0x3f);
  sqlite3_result_int(context, code);
}

constexpr std::array kFunctions = {
    SqlFunction{"regexp_replace", 3, Replace},
    SqlFunction{"regexp_replace", 4, Replace},
    SqlFunction{"regexp_match", 2, Match},
    SqlFunction{"regexp_match", 3, Match},
    SqlFunction{"reverse", 1, Reverse},
    SqlFunction{"translate", 3, Translate},
    SqlFunction{"ascii", 1, Code},
    SqlFunction{"chr", 1, Letter},
    SqlFunction{"btrim", 1, TrimBoth},
    SqlFunction{"btrim", 2, TrimBoth},
    SqlFunction{"pg_btrim", 2, Trim<Ends::kBoth>},
    SqlFunction{"pg_ltrim", 2, Trim<Ends::kLeft>},
    SqlFunction{"pg_rtrim", 2, Trim<Ends::kRight>},
};

}  // namespace

void AddPatterns(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
