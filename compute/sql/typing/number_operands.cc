#include "compute/sql/typing/number_operands.h"

#include <map>

#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// With its COLLATE or its named window. REQUIRES: an operand ends before `sign`.
size_t StartOfLeftOperand(const EditedStatement& statement, size_t sign) {
  const size_t begin = StartBefore(statement, sign);
  const bool suffix =
      begin > 1 && (statement.IsWord(begin - 1, "COLLATE") || statement.IsWord(begin - 1, "OVER"));
  return suffix ? StartBefore(statement, begin - 1) : begin;
}

// Where each ends, by its first token.
std::map<size_t, size_t> DoubtfulOperands(const EditedStatement& statement,
                                          const StatementTypes& types) {
  std::map<size_t, size_t> operands;
  const auto look = [&](size_t begin, size_t end) {
    const PgType* const known = FindPgType(types.OfSide(begin, end));
    if (known == nullptr || known->category != 'N') operands[begin] = end;
  };
  for (size_t i = 1; i + 1 < statement.size(); ++i) {
    if (!IsArithmetic(statement, i) && !statement[i].Is("%")) continue;
    const Token& next = statement[i + 1];
    const bool binary = EndsOperand(statement, i - 1);
    if (next.Is(">") || (!binary && !statement[i].Is("-"))) continue;  // ->, SELECT *
    if (binary) look(StartOfLeftOperand(statement, i), i);
    const bool operand = next.kind == TokenKind::kSign
                             ? next.Is("(")
                             : !IsReserved(statement, i + 1) || statement.IsWord(i + 1, "CASE");
    if (operand) look(i + 1, EndFrom(statement, i + 1));
  }
  return operands;
}

}  // namespace

bool HasDoubtfulOperands(const EditedStatement& statement, const StatementTypes& types) {
  return !DoubtfulOperands(statement, types).empty();
}

std::string WithNumberChecks(SqlConnection& connection, std::string_view sql,
                             const NewColumns* new_columns) {
  EditedStatement statement(sql);
  const StatementTypes types(connection, statement, new_columns);
  for (const auto& [begin, end] : DoubtfulOperands(statement, types)) {
    statement.PutBefore(begin, " pg_number(");
    statement.PutAfter(end - 1, ")");
  }
  return statement.Text();
}

}  // namespace hexad::compute::sql
