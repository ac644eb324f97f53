// The tokens of a PartiQL statement.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::dynamodb {

class Tokens {
 public:
  explicit Tokens(std::string_view text) : rest_(text) { Next(); }

  // With its quotes. Empty at the end.
  std::string_view current() const { return current_; }
  bool is_number() const;
  // A word that is followed by a parenthesis.
  bool is_call() const { return is_word() && rest_.starts_with('('); }

  // Returns the token that was current.
  std::string_view Next();
  // Keywords match in any case.
  bool Take(std::string_view upper_case);
  absl::Status Need(std::string_view upper_case);
  // A word, or a name in double quotes.
  absl::StatusOr<std::string> Name();
  // REQUIRES: it begins with a quote.
  absl::StatusOr<std::string> Unquote();
  absl::Status Expected(std::string_view what) const;

 private:
  bool is_word() const;

  std::string_view current_;
  std::string_view rest_;
};

}  // namespace hexad::dynamodb
