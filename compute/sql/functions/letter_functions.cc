// lower(), upper() and initcap(): SQLite's own know ASCII's letters only. And format(), which is
// another function for SQLite.
#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/quoting.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/letters.h"

namespace hexad::compute::sql {
namespace {

template <Letters kLetters>
void Change(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const auto changed = InLetters(TextOf(values[0]), kLetters);
  changed.has_value() ? GiveText(context, *changed) : GiveError(context, kNoLetters);
}

// %2$-10s: a part of format()'s first argument that stands for another one.
struct Place {
  size_t argument = 0;  // 0: the next one
  bool left = false;
  size_t width = 0;
  char type = 0;
  size_t end = 0;  // in the text, behind it
};

class Formatter {
 public:
  Formatter(std::string_view text, int count, sqlite3_value** values)
      : text_(text), count_(static_cast<size_t>(count)), values_(values) {}

  // False: error() says why.
  bool Run() {
    for (size_t at = 0; at < text_.size();) {
      if (text_[at] != '%') {
        result_ += text_[at++];
      } else if (text_.substr(at + 1).starts_with('%')) {
        result_ += '%';
        at += 2;
      } else {
        const Place place = PlaceAt(at + 1);
        if (!Append(place)) return false;
        at = place.end;
      }
      if (result_.size() > static_cast<size_t>(kMaxValueBytes))
        return Fail("requested length too large");
    }
    return true;
  }
  const std::string& result() const { return result_; }
  const std::string& error() const { return error_; }

 private:
  bool Fail(std::string error) {
    error_ = std::move(error);
    return false;
  }

  size_t NumberAt(size_t& at) const {
    const size_t begin = at;
    while (at < text_.size() && at < begin + 8 && text_[at] >= '0' && text_[at] <= '9') ++at;
    size_t number = 0;
    return absl::SimpleAtoi(std::string(text_.substr(begin, at - begin)), &number) ? number : 0;
  }
  Place PlaceAt(size_t at) const {
    Place place;
    size_t end = at;
    const size_t number = NumberAt(end);
    if (end > at && text_.substr(end).starts_with('$')) {
      place.argument = number;
      at = end + 1;
    }
    if (text_.substr(at).starts_with('-')) {
      place.left = true;
      ++at;
    }
    place.width = NumberAt(at);
    place.type = at < text_.size() ? text_[at] : '\0';
    place.end = at + 1;
    return place;
  }

  bool Append(const Place& place) {
    if (place.type != 's' && place.type != 'I' && place.type != 'L') {
      return Fail(absl::StrCat("unrecognized format() type specifier \"",
                               std::string(1, place.type), "\""));
    }
    if (place.argument != 0) next_ = place.argument;
    if (next_ >= count_) return Fail("too few arguments for format()");
    sqlite3_value* const value = values_[next_++];
    if (place.type == 'I' && IsNull(value)) {
      return Fail("null values cannot be formatted as an SQL identifier");
    }
    std::string text(TextOf(value));
    if (place.type == 'I') text = QuotedIfNeeded(text);
    if (place.type == 'L') text = IsNull(value) ? "NULL" : QuotedLiteral(text);
    const size_t blanks = place.width - std::min(place.width, CharactersIn(text));
    if (blanks > static_cast<size_t>(kMaxValueBytes)) return Fail("requested length too large");
    if (!place.left) result_.append(blanks, ' ');
    result_ += text;
    if (place.left) result_.append(blanks, ' ');
    return true;
  }
  static size_t CharactersIn(std::string_view text) {
    return static_cast<size_t>(
        std::ranges::count_if(text, [](char byte) { return (byte & 0xc0) != 0x80; }));
  }

  const std::string_view text_;
  const size_t count_;
  sqlite3_value** const values_;
  size_t next_ = 1;
  std::string result_;
  std::string error_;
};

void FormatArguments(sqlite3_context* context, int count, sqlite3_value** values) {
  if (count == 0 || IsNull(values[0])) return;
  Formatter formatter(TextOf(values[0]), count, values);
  formatter.Run() ? GiveText(context, formatter.result()) : GiveError(context, formatter.error());
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_lower", 1, Change<Letters::kSmall>},
    SqlFunction{"pg_upper", 1, Change<Letters::kCapital>},
    SqlFunction{"initcap", 1, Change<Letters::kInitial>},
    SqlFunction{"pg_format", -1, FormatArguments},
};

}  // namespace

void AddLetters(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
