// What PostgreSQL refuses because there is no such operator or function for these types, and SQLite
// makes something of: a text that equals a number, WHERE with a text, sum() of names. Where a type
// is not known for certain, as of parameters and literals, nothing is refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// Whether values of the two types can be compared, or stand in one column; also true where one of
// them is not known.
bool AreAlike(uint32_t a, uint32_t b);
// "CASE types text and integer cannot be matched"; nothing: they can be.
std::optional<Report> Unmatched(std::string_view what, const std::vector<uint32_t>& types);

// "operator does not exist: text = integer"; nothing: they can be compared.
std::optional<Report> NotCompared(uint32_t left, std::string_view sign, uint32_t right);

class TypeRules {
 public:
  // Both outlive it. `give` receives a token and the type that its position requires.
  TypeRules(const EditedStatement& statement, const StatementTypes& types,
            std::function<void(size_t, uint32_t)> give)
      : statement_(statement), types_(types), give_(std::move(give)) {}

  // Of the operator or function at token i.
  std::optional<Report> RefusalAt(size_t i) const;
  // Of whatever the statement takes for true or false.
  std::optional<Report> RefusalOfTruths() const;

 private:
  // What stands in one pair of parentheses, or in a CASE.
  struct Level {
    size_t begin;           // of what is looked at
    std::string_view asks;  // WHERE, AND: for a truth; empty: nobody does
    bool between = false;
    bool searches = false;  // CASE WHEN
  };
  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  uint32_t TypeOf(TokenRange operand) const;
  std::optional<Report> Compared(size_t sign) const;
  std::optional<Report> Computed(size_t sign) const;
  std::optional<Report> Called(size_t name) const;
  uint32_t OfElements(size_t open) const;
  std::optional<Report> Truth(const Level& level, size_t end) const;
  bool FollowTruth(Level& level, size_t i) const;

  const EditedStatement& statement_;
  const StatementTypes& types_;
  const std::function<void(size_t, uint32_t)> give_;
};

}  // namespace hexad::compute::sql
