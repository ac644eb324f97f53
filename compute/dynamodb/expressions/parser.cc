#include "compute/dynamodb/expressions/parser.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "compute/dynamodb/expressions/reserved_words.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxExpressionBytes = 4096;
constexpr size_t kMaxOperators = 300;
constexpr size_t kMaxNesting = 300;

bool IsWordByte(char byte) {
  return absl::ascii_isalnum(static_cast<uint8_t>(byte)) || byte == '_';
}

size_t TokenLength(std::string_view text) {
  if (text.empty()) return 0;
  if (text.starts_with("<>") || text.starts_with("<=") || text.starts_with(">=")) return 2;
  const bool is_word = IsWordByte(text[0]) || text[0] == '#' || text[0] == ':';
  size_t length = 1;
  while (length < text.size() &&
         (is_word ? IsWordByte(text[length]) : (text[length] & 0xC0) == 0x80))
    ++length;
  return length;
}

std::string_view SkipSpaces(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

bool IsCondition(const Expression& expression) { return expression.op >= Op::kEqual; }

class Parser {
 public:
  Parser(std::string_view text, Placeholders& placeholders)
      : rest_(SkipSpaces(text)), placeholders_(placeholders) {
    Next();
  }

  absl::StatusOr<Expression> WholeCondition() {
    ASSIGN_OR_RETURN(Expression condition, Junction(Op::kOr));
    if (!IsCondition(condition)) return Expected("a comparison");
    if (!token_.empty()) return Expected("AND, OR or the end");
    return condition;
  }

  absl::StatusOr<std::vector<Path>> WholeProjection() {
    std::vector<Path> paths;
    do {
      ASSIGN_OR_RETURN(paths.emplace_back(), DocumentPath());
    } while (Take(","));
    if (!token_.empty()) return Expected("a comma");
    RETURN_IF_ERROR(SortPaths(paths));
    return paths;
  }

  absl::StatusOr<Update> WholeUpdate() {
    static constexpr std::array<std::string_view, 4> kClauses = {"SET", "REMOVE", "ADD", "DELETE"};
    in_update_ = true;
    std::vector<UpdateAction> actions;
    do {
      const auto* clause =
          std::ranges::find_if(kClauses, [this](std::string_view word) { return Take(word); });
      if (clause == kClauses.end()) return Expected("SET, REMOVE, ADD or DELETE");
      const auto kind = static_cast<UpdateAction::Kind>(clause - kClauses.begin());
      if (std::ranges::count(actions, kind, &UpdateAction::kind) > 0)
        return Invalid(*clause, " appears twice; separate its actions with commas");
      do {
        ASSIGN_OR_RETURN(actions.emplace_back(), Action(kind));
      } while (Take(","));
    } while (!token_.empty());
    return Update::Of(std::move(actions));
  }

 private:
  // Returns the token that was current.
  std::string_view Next() {
    const std::string_view taken = std::exchange(token_, rest_.substr(0, TokenLength(rest_)));
    rest_ = SkipSpaces(rest_.substr(token_.size()));
    ++position_;
    return taken;
  }

  bool Take(std::string_view upper_case) {
    const auto upper = [](char byte) { return absl::ascii_toupper(static_cast<uint8_t>(byte)); };
    return std::ranges::equal(token_, upper_case, {}, upper) && !Next().empty();
  }

  absl::Status Expected(std::string_view what) const {
    return Invalid("Syntax error: expected ", what, ", found ",
                   token_.empty() ? "the end" : Quote(token_));
  }

  absl::Status Need(std::string_view token) {
    return Take(token) ? absl::OkStatus() : Expected(Quote(token));
  }

  absl::StatusOr<Expression> Call(Op op, std::vector<Expression> arguments) {
    operators_ += op >= Op::kAnd ? arguments.size() - 1 : 1;
    if (operators_ > kMaxOperators) return Invalid("It has more than 300 operators and functions");
    for (const Expression& argument : arguments) {
      const bool is_sum = argument.op == Op::kPlus || argument.op == Op::kMinus;
      if (IsCondition(argument) == (op >= Op::kNot) && !is_sum) continue;
      return Invalid("Syntax error: ", NameOf(argument.op), " cannot be an operand of ",
                     NameOf(op));
    }
    return Expression::Call(op, std::move(arguments));
  }

  absl::StatusOr<std::string> Name() {
    if (token_.starts_with('#')) {
      ASSIGN_OR_RETURN(const Expression name, placeholders_.Use(Next()));
      return name.literal->bytes;
    }
    if (token_.empty() || !absl::ascii_isalpha(static_cast<uint8_t>(token_[0])))
      return Expected("an attribute name");
    if (IsReservedWord(token_)) return Invalid(phrase::kReservedWord, token_);
    return std::string(Next());
  }

  absl::StatusOr<Path> DocumentPath() {
    Path path;
    do {
      ASSIGN_OR_RETURN(path.emplace_back(), Name());
      while (Take("[")) {
        uint32_t index = 0;
        if (!absl::SimpleAtoi(std::string(token_), &index)) return Expected("a list index");
        Next();
        path.emplace_back(size_t{index});
        RETURN_IF_ERROR(Need("]"));
      }
    } while (Take("."));
    if (path.size() > kMaxItemDepth) return Invalid("A path has at most 32 levels");
    return path;
  }

  absl::Status OperandList(std::vector<Expression>& operands) {
    RETURN_IF_ERROR(Need("("));
    do {
      ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    } while (Take(","));
    return Need(")");
  }

  absl::StatusOr<Expression> Function() {
    const std::string_view name = Next();
    const auto op = FindOp(name);
    if (!op.has_value() || !absl::ascii_islower(static_cast<uint8_t>(name[0])) ||
        in_update_ != (op == Op::kIfNotExists || op == Op::kListAppend)) {
      return Invalid(Quote(name), " is not a function for ", in_update_ ? "updates" : "conditions");
    }
    std::vector<Expression> arguments;
    RETURN_IF_ERROR(OperandList(arguments));
    return Call(*op, std::move(arguments));
  }

  absl::StatusOr<Expression> Group() {
    const size_t begin = position_;
    Next();
    ASSIGN_OR_RETURN(Expression inner, in_update_ ? Sum() : Junction(Op::kOr));
    if (last_group_ == std::pair(begin + 1, position_))
      return Invalid("It has redundant parentheses; remove one pair");
    RETURN_IF_ERROR(Need(")"));
    last_group_ = {begin, position_};
    return inner;
  }

  absl::StatusOr<Expression> Operand() {
    if (token_.starts_with(':')) return placeholders_.Use(Next());
    if (token_ != "(" && !rest_.starts_with('(')) {
      ASSIGN_OR_RETURN(Path path, DocumentPath());
      return Expression::At(std::move(path));
    }
    if (++depth_ > kMaxNesting) return Invalid("It has more than 300 levels of parentheses");
    auto nested = token_ == "(" ? Group() : Function();
    --depth_;
    return nested;
  }

  absl::StatusOr<Expression> Predicate() {
    std::vector<Expression> operands;
    ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    const Op op = FindOp(absl::AsciiStrToUpper(std::string(token_))).value_or(Op::kPath);
    if (op < Op::kEqual || op > Op::kIn) return std::move(operands.front());
    Next();
    if (op == Op::kIn) {
      RETURN_IF_ERROR(OperandList(operands));
    } else {
      ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    }
    if (op == Op::kBetween) {
      RETURN_IF_ERROR(Need("AND"));
      ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    }
    return Call(op, std::move(operands));
  }

  absl::StatusOr<Expression> Negation() {
    size_t count = 0;
    while (Take("NOT")) ++count;
    ASSIGN_OR_RETURN(Expression condition, Predicate());
    for (; count > 0; --count) {
      std::vector<Expression> operand;
      operand.push_back(std::exchange(condition, {}));
      ASSIGN_OR_RETURN(condition, Call(Op::kNot, std::move(operand)));
    }
    return condition;
  }

  absl::StatusOr<Expression> Junction(Op op) {
    std::vector<Expression> parts;
    do {
      ASSIGN_OR_RETURN(parts.emplace_back(), op == Op::kOr ? Junction(Op::kAnd) : Negation());
    } while (Take(NameOf(op)));
    if (parts.size() == 1) return std::move(parts.front());
    return Call(op, std::move(parts));
  }

  absl::StatusOr<Expression> Sum() {
    std::vector<Expression> terms;
    ASSIGN_OR_RETURN(terms.emplace_back(), Operand());
    if (token_ != "+" && token_ != "-") return std::move(terms.front());
    const Op op = Next() == "+" ? Op::kPlus : Op::kMinus;
    ASSIGN_OR_RETURN(terms.emplace_back(), Operand());
    return Call(op, std::move(terms));
  }

  absl::StatusOr<UpdateAction> Action(UpdateAction::Kind kind) {
    UpdateAction action{kind};
    ASSIGN_OR_RETURN(action.path, DocumentPath());
    if (kind == UpdateAction::Kind::kSet) {
      RETURN_IF_ERROR(Need("="));
      ASSIGN_OR_RETURN(action.value, Sum());
    } else if (kind != UpdateAction::Kind::kRemove) {
      if (!token_.starts_with(':')) return Expected("a value such as :v");
      ASSIGN_OR_RETURN(action.value, placeholders_.Use(Next()));
    }
    return action;
  }

  std::string_view token_;  // empty at the end
  std::string_view rest_;
  Placeholders& placeholders_;
  bool in_update_ = false;
  size_t position_ = 0;                   // of `token_`, in tokens
  std::pair<size_t, size_t> last_group_;  // the positions of its "(", and after its ")"
  size_t depth_ = 0;
  size_t operators_ = 0;
};

template <class Result>
Result ParseWith(Result (Parser::*rule)(), Json request, std::string_view parameter,
                 Placeholders& placeholders) {
  const std::string_view text = request[parameter].text();
  if (text.empty()) return Invalid(parameter, " is empty; leave it out");
  if (text.size() > kMaxExpressionBytes)
    return Invalid(parameter, " has ", text.size(), " bytes, and the limit is 4096");
  Parser parser(text, placeholders);
  Result result = (parser.*rule)();
  if (result.ok()) return result;
  return Invalid("Invalid ", parameter, ": ", std::string(result.status().message()));
}

}  // namespace

absl::StatusOr<Expression> ParseCondition(Json request, std::string_view parameter,
                                          Placeholders& placeholders) {
  return ParseWith(&Parser::WholeCondition, request, parameter, placeholders);
}

absl::StatusOr<Update> ParseUpdate(Json request, Placeholders& placeholders) {
  return ParseWith(&Parser::WholeUpdate, request, "UpdateExpression", placeholders);
}

absl::StatusOr<std::vector<Path>> ParseProjection(Json request, Placeholders& placeholders) {
  return ParseWith(&Parser::WholeProjection, request, "ProjectionExpression", placeholders);
}

}  // namespace hexad::dynamodb
