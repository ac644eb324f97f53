#include "compute/dynamodb/api/partiql/statement_operations.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/api/partiql/key_terms.h"
#include "compute/dynamodb/api/transaction_operations.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// A token is a hash of the statement, and the last key as JSON.
absl::Status ParseNextToken(const Request& request, RangeRead& read) {
  std::string form = request["Statement"].string();
  AppendCanonicalForm(request["Parameters"], form);
  read.token_prefix = KeyHash(form);
  if (!request["NextToken"]) return absl::OkStatus();
  const auto parse = [&read](Json json) -> absl::Status {
    ASSIGN_OR_RETURN(read.start, ParseItem(json["Key"]));
    return absl::OkStatus();
  };
  std::string token;
  const bool is_valid = absl::Base64Unescape(request["NextToken"].string(), &token) &&
                        token.starts_with(read.token_prefix) &&
                        Json::Parse(token.substr(read.token_prefix.size()), parse).ok();
  return is_valid ? absl::OkStatus()
                  : Invalid("NextToken is not from this statement with these Parameters");
}

absl::StatusOr<Plan> PlanSelect(const Request& request, const Statement& statement) {
  request.needs = {Needs::Kind::kRead, statement.is_consistent};
  RangeRead read{.usage = Usage(request.json, Usage::Scope::kSingle),
                 .table = statement.action.table,
                 .index = statement.index,
                 .clauses = statement.action.clauses,
                 .ranges = std::bind_front(RangesOf, statement),
                 .limit = request["Limit"].integer(INT64_MAX),
                 .is_consistent = statement.is_consistent};
  RETURN_IF_ERROR(ParseNextToken(request, read));
  return std::bind_front(RunRangeRead, std::move(read));
}

// Returns the item to show, if any. Within kMaxEditedBytes, an error with a type changes nothing.
absl::StatusOr<std::optional<Item>> RunOnOneItem(const Statement& statement, Store& store,
                                                 Usage& usage) {
  if (statement.action.kind == ItemAction::Kind::kCheck)
    return Invalid("EXISTS is only for ExecuteTransaction");
  ASSIGN_OR_RETURN(const ItemAction action, statement.OnOneItem(store));
  ASSIGN_OR_RETURN(const BoundAction bound, BoundAction::Bind(store, action));
  RETURN_IF_ERROR(bound.Admit(store));
  ASSIGN_OR_RETURN(Item item, statement.is_read()
                                  ? bound.Read(store, usage, statement.is_consistent)
                                  : bound.WriteReturning(store, usage, statement.returns));
  if (!Exists(item)) return std::nullopt;
  return action.clauses.Projected(std::move(item));
}

void WriteStatementError(JsonWriter& out, const absl::Status& error) {
  out.Object("Error")
      .Text("Code", ReasonCodeOf(error))
      .Text("Message", std::string(error.message()))
      .Merge(ErrorFields(error))
      .End();
}

absl::StatusOr<std::string> RunStatements(const std::vector<absl::StatusOr<Statement>>& statements,
                                          Usage usage, Store& store) {
  JsonWriter out;
  out.Array("Responses");
  for (const auto& statement : statements) {
    out.Object();
    absl::StatusOr<std::optional<Item>> result =
        ApiError("RequestLimitExceeded", "The batch is too large; send this statement again");
    if (!statement.ok()) {
      result = statement.status();
    } else if (!out.Text("TableName", statement->action.table).IsFull() &&
               store.pager().edited_bytes() < kMaxBatchEditedBytes) {
      result = RunOnOneItem(*statement, store, usage);
      // It may have failed halfway, and only the whole request can be undone.
      if (!result.ok() && store.pager().edited_bytes() > kMaxEditedBytes) return result.status();
    }
    if (!result.ok() && ReasonCodeOf(result.status()).empty()) return result.status();
    if (!result.ok()) WriteStatementError(out, result.status());
    if (const auto item = std::move(result).value_or(std::nullopt)) WriteItem(out, "Item", *item);
    out.End();
  }
  return usage.Finish(out.End());
}

absl::Status ChooseKind(const Request& request, const std::set<bool>& is_read) {
  if (is_read.size() > 1) return Invalid("The statements must all read or all write");
  if (!is_read.contains(false)) request.needs.kind = Needs::Kind::kRead;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Plan> PlanExecuteStatement(const Request& request) {
  ASSIGN_OR_RETURN(Statement parsed, Statement::Parse(request.json));
  if (parsed.is_read()) return PlanSelect(request, parsed);
  return [statement = std::move(parsed), unused = Usage(request.json, Usage::Scope::kSingle)](
             Store& store) -> absl::StatusOr<std::string> {
    Usage usage = unused;
    ASSIGN_OR_RETURN(const std::optional<Item> item, RunOnOneItem(statement, store, usage));
    JsonWriter out;
    out.Array("Items");
    if (item.has_value()) WriteItem(out, {}, *item);
    return usage.Finish(out.End());
  };
}

absl::StatusOr<Plan> PlanBatchExecuteStatement(const Request& request) {
  std::vector<absl::StatusOr<Statement>> statements;
  std::set<bool> is_read;
  for (const Json json : request["Statements"].elements()) {
    if (statements.emplace_back(Statement::Parse(json)).ok())
      is_read.insert(statements.back()->is_read());
  }
  RETURN_IF_ERROR(ChooseKind(request, is_read));
  return std::bind_front(RunStatements, std::move(statements),
                         Usage(request.json, Usage::Scope::kBatch));
}

absl::StatusOr<Plan> PlanExecuteTransaction(const Request& request) {
  std::vector<Statement> parsed;
  std::set<bool> is_read;
  for (const Json json : request["TransactStatements"].elements()) {
    ASSIGN_OR_RETURN(parsed.emplace_back(), Statement::Parse(json));
    if (!parsed.back().returns.empty()) return Invalid("A transaction takes no RETURNING");
    is_read.insert(parsed.back().is_read());
  }
  RETURN_IF_ERROR(ChooseKind(request, is_read));
  return [statements = std::move(parsed), empty = Transaction::Of(request, "TransactStatements")](
             Store& store) -> absl::StatusOr<std::string> {
    Transaction transaction = empty;
    for (const Statement& statement : statements) {
      ASSIGN_OR_RETURN(transaction.actions.emplace_back(), statement.OnOneItem(store));
    }
    if (statements.front().is_read()) return RunTransactGet(transaction, store);
    ASSIGN_OR_RETURN(const std::string response, RunTransactWrite(transaction, store));
    return JsonWriter().Merge(response).Array("Responses").Finish();
  };
}

}  // namespace hexad::dynamodb
