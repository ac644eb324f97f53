#include "compute/dynamodb/api/partiql/statement.h"

#include <set>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/partiql/key_terms.h"
#include "compute/dynamodb/api/partiql/terms.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

class StatementParser {
 public:
  explicit StatementParser(Json request)
      : tokens_(request["Statement"].text()), terms_(tokens_, request["Parameters"]) {}

  absl::StatusOr<Statement> Whole() {
    RETURN_IF_ERROR(AnyStatement());
    tokens_.Take(";");
    if (!tokens_.current().empty()) return tokens_.Expected("the end");
    RETURN_IF_ERROR(terms_.CheckAllUsed());
    return std::move(statement_);
  }

 private:
  using Kind = ItemAction::Kind;

  absl::Status AnyStatement() {
    if (tokens_.Take("SELECT")) return Select(Kind::kGet);
    if (tokens_.Take("INSERT")) return Insert();
    if (tokens_.Take("UPDATE")) return UpdateStatement();
    if (tokens_.Take("DELETE")) return Delete();
    if (!tokens_.Take("EXISTS"))
      return tokens_.Expected("SELECT, INSERT, UPDATE, DELETE or EXISTS");
    RETURN_IF_ERROR(tokens_.Need("("));
    RETURN_IF_ERROR(tokens_.Need("SELECT"));
    RETURN_IF_ERROR(Select(Kind::kCheck));
    return tokens_.Need(")");
  }

  absl::Status Target(Kind kind, std::string_view after_word) {
    if (!after_word.empty()) RETURN_IF_ERROR(tokens_.Need(after_word));
    action_.kind = kind;
    ASSIGN_OR_RETURN(action_.table, tokens_.Name());
    return absl::OkStatus();
  }

  absl::Status Where() {
    if (!tokens_.Take("WHERE")) return absl::OkStatus();
    ASSIGN_OR_RETURN(action_.clauses.condition, terms_.Condition());
    return absl::OkStatus();
  }

  absl::Status Select(Kind kind) {
    action_.clauses.flattens = true;
    for (bool more = !tokens_.Take("*"); more; more = tokens_.Take(",")) {
      ASSIGN_OR_RETURN(action_.clauses.projection.emplace_back(), terms_.DocumentPath());
    }
    RETURN_IF_ERROR(SortPaths(action_.clauses.projection));
    std::set<std::string> names;
    for (const Path& path : action_.clauses.projection) {
      if (!names.insert(FlatNameOf(path)).second)
        return Invalid("Two results would be called ", Quote(FlatNameOf(path)),
                       "; select a parent instead");
    }
    RETURN_IF_ERROR(Target(kind, "FROM"));
    if (tokens_.Take(".")) {
      ASSIGN_OR_RETURN(statement_.index, tokens_.Name());
    }
    RETURN_IF_ERROR(Where());
    return tokens_.Take("ORDER") ? OrderBy() : absl::OkStatus();
  }

  absl::Status OrderBy() {
    RETURN_IF_ERROR(tokens_.Need("BY"));
    do {
      ASSIGN_OR_RETURN(std::string attribute, tokens_.Name());
      statement_.order.push_back(
          {std::move(attribute), !tokens_.Take("ASC") && tokens_.Take("DESC")});
    } while (tokens_.Take(","));
    return absl::OkStatus();
  }

  absl::Status Insert() {
    RETURN_IF_ERROR(Target(Kind::kPut, "INTO"));
    RETURN_IF_ERROR(tokens_.Need("VALUE"));
    ASSIGN_OR_RETURN(action_.item, terms_.Literal());
    action_.replaces = false;
    return action_.item.type == Type::kMap ? CheckItemLimits(action_.item)
                                           : Invalid("INSERT takes one item, such as {'id': 1}");
  }

  absl::Status Assignment(UpdateAction& action) {
    RETURN_IF_ERROR(tokens_.Need("="));
    const bool adds = tokens_.is_call() && tokens_.Take("SET_ADD");
    if (!adds && !(tokens_.is_call() && tokens_.Take("SET_DELETE"))) {
      ASSIGN_OR_RETURN(action.value, terms_.Sum());
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(tokens_.Need("("));
    ASSIGN_OR_RETURN(const Path changed, terms_.DocumentPath());
    RETURN_IF_ERROR(tokens_.Need(","));
    ASSIGN_OR_RETURN(Value set, terms_.Literal());
    if (changed != action.path || !IsSet(set.type))
      return Invalid("set_add and set_delete take the attribute that is assigned, and a set");
    action.kind = adds ? UpdateAction::Kind::kAdd : UpdateAction::Kind::kDelete;
    action.value = Expression::Of(std::move(set));
    return tokens_.Need(")");
  }

  absl::Status UpdateStatement() {
    RETURN_IF_ERROR(Target(Kind::kUpdate, ""));
    std::vector<UpdateAction> actions;
    for (bool sets = tokens_.Take("SET"); sets || tokens_.Take("REMOVE");
         sets = tokens_.Take("SET")) {
      do {
        actions.push_back({sets ? UpdateAction::Kind::kSet : UpdateAction::Kind::kRemove});
        ASSIGN_OR_RETURN(actions.back().path, terms_.DocumentPath());
        if (sets) RETURN_IF_ERROR(Assignment(actions.back()));
      } while (tokens_.Take(","));
    }
    if (actions.empty()) return tokens_.Expected("SET or REMOVE");
    ASSIGN_OR_RETURN(action_.clauses.update, Update::Of(std::move(actions)));
    RETURN_IF_ERROR(Where());
    return Returning();
  }

  absl::Status Delete() {
    RETURN_IF_ERROR(Target(Kind::kDelete, "FROM"));
    RETURN_IF_ERROR(Where());
    RETURN_IF_ERROR(Returning());
    return statement_.returns.empty() || statement_.returns == "ALL_OLD"
               ? absl::OkStatus()
               : Invalid("DELETE takes only RETURNING ALL OLD *");
  }

  absl::Status Returning() {
    if (!tokens_.Take("RETURNING")) return absl::OkStatus();
    const bool is_all = tokens_.Take("ALL");
    if (!is_all && !tokens_.Take("MODIFIED")) return tokens_.Expected("ALL or MODIFIED");
    const bool is_old = tokens_.Take("OLD");
    if (!is_old && !tokens_.Take("NEW")) return tokens_.Expected("OLD or NEW");
    statement_.returns = Concat(is_all ? "ALL" : "UPDATED", is_old ? "_OLD" : "_NEW");
    return tokens_.Need("*");
  }

  Tokens tokens_;
  TermParser terms_;
  Statement statement_;
  ItemAction& action_ = statement_.action;
};

}  // namespace

absl::StatusOr<Statement> Statement::Parse(Json request) {
  ASSIGN_OR_RETURN(Statement statement, StatementParser(request).Whole());
  statement.is_consistent = request["ConsistentRead"].boolean();
  statement.action.returns_item_on_failure =
      request["ReturnValuesOnConditionCheckFailure"].text() == "ALL_OLD";
  return statement;
}

// WHERE stays the condition. It includes the key, so it fails for a missing item.
absl::StatusOr<ItemAction> Statement::OnOneItem(Store& store) const {
  ItemAction one = action;
  if (one.kind == ItemAction::Kind::kPut) return one;
  ASSIGN_OR_RETURN(const Table* table, store.FindTable(one.table));
  if (!index.empty()) return Invalid("Only ExecuteStatement can read an index");
  Expression& where = one.clauses.condition;
  one.item = EqualKeysIn(where, table->key);
  for (const KeyAttribute& attribute : table->key) {
    if (one.item.Find(attribute.name) == nullptr)
      return Invalid("WHERE must name one item, so compare the key ", Quote(attribute.name),
                     " with =");
  }
  if (one.kind == ItemAction::Kind::kDelete)
    where = {Op::kOr, {{Op::kNotExists, {Expression::At({table->key.front().name})}}, where}};
  return one;
}

}  // namespace hexad::dynamodb
