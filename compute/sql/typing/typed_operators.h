// Operators and casts that PostgreSQL understands by their operands' types: data - 'a' leaves out a
// key of a jsonb, tags || $1 makes an array longer, and active::text is 'true'. SQLite has numbers
// and texts for all of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// Goes over a statement from its beginning to its end. Both must outlive it.
class TypedOperators {
 public:
  TypedOperators(EditedStatement& statement, const StatementTypes& types)
      : statement_(statement), types_(types) {}

  // What begins at token i, if it is such an operator or cast. A report: there is none for these
  // types, or they cannot be told.
  std::optional<Report> Translate(size_t i);
  // For SQLite a text is greater than any number: data->>'age' > 5 would always be true. A report:
  // it stands here.
  std::optional<Report> Compare(size_t sign);
  // What ORDER BY has at token i.
  void Sort(size_t i);
  // Of a parameter or literal behind such an operator; kUnspecified: it is another one.
  uint32_t WantedBehind(size_t sign) const;

 private:
  struct Side {
    TokenRange range;
    uint32_t type = 0;
  };
  Side Before(size_t sign) const;
  Side After(size_t begin, bool sum) const;
  void JoinTexts(const Side& left, const Side& right);  // 'is ' || active
  std::optional<Report> Join(const Side& left, const Side& right, size_t sign);
  std::optional<Report> Compute(const Side& left, const Side& right, size_t sign);
  void Call(std::string_view function, const Side& left, const Side& right, size_t sign);
  bool NestsArrays(size_t name) const;
  bool IsJsonText(TokenRange side) const;
  bool IsJsonb(const TokenRange& side) const;
  std::string EndOfTextCall(TokenRange value) const;
  void Cast(size_t name);
  void Show(size_t name);

  EditedStatement& statement_;
  const StatementTypes& types_;
  std::map<size_t, Side> made_;  // what operators have made so far, by the token after it
};

}  // namespace hexad::compute::sql
