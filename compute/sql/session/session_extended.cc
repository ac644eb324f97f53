// The extended protocol: statements are prepared, bound, run and closed by messages of their own.
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/sql/session/session.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

// A client that never closes what it prepares is stopped before it fills the server's memory.
constexpr size_t kMaxPrepared = 10'000;
constexpr size_t kMaxPortals = 1'000;

}  // namespace

Session::Next Session::On(const Parse& parse) {
  const auto refuse = [&](std::string_view sqlstate, std::string message) {
    Fail(sqlstate, std::move(message));
    skips_ = true;
    return Next::kFrame;
  };
  if (!parse.statement.empty() && statements_.contains(parse.statement)) {
    return refuse("42P05", absl::StrCat("prepared statement \"", std::string(parse.statement),
                                        "\" already exists"));
  }
  if (statements_.size() >= kMaxPrepared) {
    return refuse("53000", absl::StrCat(kMaxPrepared, " statements are prepared; close some"));
  }
  // What a client is told of a statement should hold when it runs. If nobody can look now, the
  // statement itself will say so.
  if (transaction_ == Transaction::kNone) {
    ChooseSnapshot(/*writes=*/false);
    connection_->LookAtSchema();
  }
  std::string_view rest = parse.text;
  auto prepared = PrepareFirst(rest, /*lasting=*/!parse.statement.empty());
  if (prepared == nullptr) {
    skips_ = true;
    return Next::kFrame;
  }
  if (!SkipBlanks(rest).empty()) {
    return refuse(kSyntaxError, "a prepared statement cannot have several commands");
  }
  for (size_t i = 0; i < prepared->types.size() && i < parse.types.size(); ++i) {
    if (parse.types[i] != kUnspecified) prepared->types[i] = parse.types[i];
  }
  statements_[std::string(parse.statement)] = std::move(prepared);
  Answers(out_).ParseComplete();
  return Next::kFrame;
}

// The statement that was prepared is used if no other portal has it.
std::optional<std::unique_ptr<Portal>> Session::MakePortal(
    std::shared_ptr<PreparedStatement> prepared) {
  StatementPtr statement = std::move(prepared->idle);
  if (statement == nullptr && prepared->ForSqlite()) {
    ChooseSnapshot(/*writes=*/false);
    auto again = connection_->Prepare(prepared->sql(), /*lasting=*/true);
    if (again.statement == nullptr) {
      Fail(connection_->LastReport(again.result));
      return std::nullopt;
    }
    statement = std::move(again.statement);
  }
  return std::make_unique<Portal>(std::move(prepared), std::move(statement));
}

Session::Next Session::On(const Bind& bind) {
  const auto found = statements_.find(bind.statement);
  const auto skip = [&] {
    skips_ = true;
    return Next::kFrame;
  };
  if (found == statements_.end()) {
    Fail(kUnknownStatement,
         absl::StrCat("prepared statement \"", std::string(bind.statement), "\" does not exist"));
    return skip();
  }
  if (bind.portal.empty()) portals_.erase("");
  if (portals_.contains(bind.portal) || portals_.size() >= kMaxPortals) {
    Fail("42P03", absl::StrCat("cursor \"", std::string(bind.portal),
                               "\" already exists, or there are too many"));
    return skip();
  }
  auto portal = MakePortal(found->second);
  if (!portal.has_value()) return skip();
  if (auto refusal = (*portal)->Misfit(bind); refusal.has_value()) {
    Fail(*std::move(refusal));
    return skip();
  }
  if (settings_.HasZone() && (*portal)->NeedsZone(bind)) {
    Fail(ZoneRefusal());
    return skip();
  }
  if (const absl::Status bound = (*portal)->BindValues(bind); !bound.ok()) {
    Fail(ReportOfValue(bound, kBadBinary));
    return skip();
  }
  portals_[std::string(bind.portal)] = *std::move(portal);
  Answers(out_).BindComplete();
  return Next::kFrame;
}

// False: it has columns of SQLite's.
bool Session::DescribesItself(const Portal& portal) {
  Answers answers(out_);
  if (portal.words().kind == StatementKind::kShow) {
    const auto shown = settings_.Show(portal.words().text);
    const std::string name = shown.ok() ? shown->name : "setting";
    answers.RowDescription(std::vector<Column>{{name, kText, -1, Format::kText}});
    return true;
  }
  const bool rows = portal.has_columns() && !portal.copies_out();
  if (!rows) answers.NoData();
  return !rows;
}

// Where nothing else tells the type of an expression, its first value does: a read is begun here.
void Session::DescribePortal(Portal& portal) {
  if (DescribesItself(portal)) return;
  StartClock();
  if (!portal.writes() && !portal.begun() && !failed_ && !Step(portal)) {
    skips_ = true;
    return;
  }
  Saw();
  tells_ = true;
  Answers answers(out_);
  portal.Describe(answers);
}

Session::Next Session::On(const Describe& describe) {
  const std::string name(describe.name);
  if (describe.portal) {
    const auto found = portals_.find(describe.name);
    if (found != portals_.end()) {
      DescribePortal(*found->second);
    } else {
      Fail(kUnknownPortal, absl::StrCat("portal \"", name, "\" does not exist"));
      skips_ = true;
    }
    return Next::kFrame;
  }
  const auto found = statements_.find(describe.name);
  if (found == statements_.end()) {
    Fail(kUnknownStatement, absl::StrCat("prepared statement \"", name, "\" does not exist"));
    skips_ = true;
    return Next::kFrame;
  }
  // What a client was told, its values are.
  std::vector<uint32_t>& types = found->second->types;
  for (uint32_t& type : types) type = type == kUnspecified ? uint32_t{kText} : type;
  Answers(out_).ParameterDescription(types);
  auto portal = MakePortal(found->second);
  if (!portal.has_value()) {
    skips_ = true;
    return Next::kFrame;
  }
  if (!DescribesItself(**portal)) {
    Saw();
    tells_ = true;
    Answers answers(out_);
    DescribeColumns(*found->second, (*portal)->statement(), answers);
  }
  return Next::kFrame;
}

Session::Next Session::On(const Execute& execute) {
  const auto found = portals_.find(execute.portal);
  if (found == portals_.end()) {
    Fail(kUnknownPortal,
         absl::StrCat("portal \"", std::string(execute.portal), "\" does not exist"));
    skips_ = true;
    return Next::kFrame;
  }
  running_ = found->second.get();
  run_to_ = execute.max_rows == 0 ? 0 : running_->rows() + execute.max_rows;
  // Alone it needs no transaction around it.
  if (following_ != 'S' && running_->prepared().NeedsTransaction()) EnterImplicit();
  return GoOnWithPortal();
}

Session::Next Session::GoOnWithPortal() {
  switch (Run(*running_, run_to_, /*describe=*/false)) {
    case RunEnd::kPlace:
      return Next::kPlace;
    case RunEnd::kFull:
    case RunEnd::kCopyIn:
      return Next::kSend;
    case RunEnd::kFailed:
      skips_ = true;
      break;
    case RunEnd::kDone:
      break;
  }
  running_ = nullptr;
  return Next::kFrame;
}

Session::Next Session::On(const Close& close) {
  if (close.portal) {
    if (const auto found = portals_.find(close.name); found != portals_.end()) {
      portals_.erase(found);
    }
  } else if (const auto found = statements_.find(close.name); found != statements_.end()) {
    statements_.erase(found);
  }
  Answers(out_).CloseComplete();
  return Next::kFrame;
}

Session::Next Session::On(const Sync&) {
  skips_ = false;
  stop_at_.reset();
  if (transaction_ != Transaction::kExplicit) portals_.clear();
  LeaveImplicit();
  return ReadyForQuery();
}

Session::Next Session::On(const Password&) {
  return End(kProtocolViolation, "a password that nobody asked for");
}

Session::Next Session::On(const FunctionCall& call) {
  Fail({.sqlstate = kFeatureNotSupported,
        .message =
            absl::StrCat("a call of function ", call.function, " by its OID is not supported"),
        .hint = "select the function by its name"});
  return ReadyForQuery();
}

}  // namespace hexad::compute::sql
