// hexad sql [VOLUME] [--at LSN|TIME|-30s] [-c "..."]: SQL on a volume, now or as it was. With -c
// the statements of one query, so of one transaction; else psql, for people and for what is piped.
#include <libpq-fe.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <iostream>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/interrupt.h"
#include "cli/past.h"
#include "cli/sql_rows.h"
#include "cli/syntax/value_options.h"
#include "cli/table.h"
#include "cli/verbs/verbs.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "launcher/machine/ports.h"
#include "launcher/plan_cluster.h"
#include "launcher/replicas/sql_replicas.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;
using Json = nlohmann::ordered_json;

struct SqlOptions {
  std::string volume;
  std::string at;
  std::string command;
  bool replica = false;
};

struct FreeConnection {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
struct FreeResult {
  void operator()(PGresult* result) const { PQclear(result); }
};
using ConnectionPtr = std::unique_ptr<PGconn, FreeConnection>;
using ResultPtr = std::unique_ptr<PGresult, FreeResult>;

void PrintRows(PGresult* result, bool colour) {
  std::vector<Column> columns;
  for (int i = 0; i < PQnfields(result); ++i) {
    columns.push_back(
        {PQfname(result, i), IsNumber(PQftype(result, i)) ? Align::kRight : Align::kLeft});
  }
  Table table(std::move(columns));
  for (int row = 0; row < PQntuples(result); ++row) {
    std::vector<Cell> cells;
    for (int i = 0; i < PQnfields(result); ++i) cells.emplace_back(PQgetvalue(result, row, i));
    table.AddRow(std::move(cells));
  }
  table.Print(std::cout, colour);
  std::cout << "(" << Count(static_cast<size_t>(PQntuples(result)), "row") << ")\n";
}

// An error raised by libpq itself has no fields, only a text of several lines.
absl::Status ConnectionFailed(const PGresult* result) {
  const std::string text = PQresultErrorMessage(result);
  return Failed(
      absl::StatusCode::kUnavailable,
      {"the connection to the SQL endpoint failed; the transaction may or may not have committed",
       text.substr(0, text.find('\n')), process::Command({"status"})});
}

absl::Status Refused(PGresult* result) {
  if (PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY) == nullptr) {
    return ConnectionFailed(result);
  }
  const auto field = [&](int which) {
    const char* text = PQresultErrorField(result, which);
    return std::string(absl::StripAsciiWhitespace(text == nullptr ? "" : text));
  };
  const std::string state = field(PG_DIAG_SQLSTATE);  // of the server's errors, not of libpq's
  return Failed(absl::StatusCode::kAborted,
                {absl::StrCat(field(PG_DIAG_MESSAGE_PRIMARY),
                              state.empty() ? "" : absl::StrCat(" (SQLSTATE ", state, ")")),
                 field(PG_DIAG_MESSAGE_DETAIL), field(PG_DIAG_MESSAGE_HINT)});
}

std::string ErrorOf(const PGconn* connection) {
  return std::string(absl::StripAsciiWhitespace(PQerrorMessage(connection)));
}

// What a script says besides an error, in order. With --json it is one object at the end.
class Answers {
 public:
  explicit Answers(const Session& session) : session_(session) {}

  void Rows(PGresult* result) {
    if (session_.json) results_.push_back(RowsOf(result));
    if (!session_.json) PrintRows(result, session_.colour);
  }
  void Command(const char* tag) {
    if (session_.json) commands_.push_back(tag);
    session_.Say(tag);
  }
  void Copied(PGconn* connection) {
    Json lines = Json::array();
    for (char* line = nullptr; PQgetCopyData(connection, &line, /*async=*/0) > 0; PQfreemem(line)) {
      if (!session_.json) std::cout << line;
      if (session_.json) lines.push_back(std::string(absl::StripSuffix(line, "\n")));
    }
    if (session_.json) results_.push_back(std::move(lines));
  }
  void Notice(const char* text) {
    if (session_.json) notices_.push_back(text);
    if (!session_.json) std::cerr << "notice: " << text << "\n";
  }
  void End() const {
    if (!session_.json) return;
    Json all{{"results", results_}};
    if (!commands_.empty()) all["commands"] = commands_;
    if (!notices_.empty()) all["notices"] = notices_;
    session_.Print(all);
  }

 private:
  const Session& session_;
  Json results_ = Json::array();
  Json commands_ = Json::array();
  Json notices_ = Json::array();
};

void TakeNotice(void* answers, const PGresult* result) {
  const char* text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  static_cast<Answers*>(answers)->Notice(text == nullptr ? "" : text);
}

// Standard input is what is copied.
void GiveCopied(PGconn* connection) {
  std::array<char, 64 << 10> piece;
  while (std::cin.read(piece.data(), piece.size()) || std::cin.gcount() > 0) {
    const auto size = static_cast<int>(std::cin.gcount());
    if (PQputCopyData(connection, piece.data(), size) != 1) break;  // the next result says why
  }
  PQputCopyEnd(connection, nullptr);
}

void Cancel(PGconn* connection) {
  PGcancel* const cancel = PQgetCancel(connection);
  char error[256];
  PQcancel(cancel, error, sizeof error);  // if it fails the server sees the connection's end
  PQfreeCancel(cancel);
}

// As in psql, Ctrl-C cancels the statement: it does not go on without anybody who would hear of it.
ResultPtr NextResult(PGconn* connection) {
  constexpr int kLookEveryMillis = 50;
  for (bool cancelled = false; PQisBusy(connection) != 0;) {
    if (!cancelled && Interrupted()) Cancel(connection), cancelled = true;
    pollfd answer{PQsocket(connection), POLLIN, 0};
    if (poll(&answer, 1, kLookEveryMillis) > 0 && PQconsumeInput(connection) != 1) break;
  }
  return ResultPtr(PQgetResult(connection));
}

// Every statement's result, in order, until one fails.
absl::Status RunScript(Answers& answers, PGconn* connection, const std::string& script) {
  if (PQsendQuery(connection, script.c_str()) != 1) {
    return Failed(absl::StatusCode::kUnavailable, {ErrorOf(connection), "", ""});
  }
  absl::Status status;
  while (const ResultPtr result = NextResult(connection)) {
    switch (PQresultStatus(result.get())) {
      case PGRES_TUPLES_OK:
        answers.Rows(result.get());
        break;
      case PGRES_COMMAND_OK:
        answers.Command(PQcmdStatus(result.get()));
        break;
      case PGRES_EMPTY_QUERY:
        break;
      case PGRES_COPY_OUT:
        answers.Copied(connection);
        break;
      case PGRES_COPY_IN:
        GiveCopied(connection);
        break;
      default:
        status.Update(Refused(result.get()));  // the first error is the cause
        break;
    }
  }
  return status;
}

// "main", or "main@812": as of the last commit at or before the target.
absl::StatusOr<std::string> DatabaseOf(launcher::Launcher& launcher, const SqlOptions& options) {
  if (options.at.empty()) return options.volume;
  auto view = control::VolumeView::Of(launcher.cluster(), options.volume);
  if (!view.ok()) return view.status();
  const auto read_point = ReadPointOf(*view, options.at);
  if (!read_point.ok()) return read_point.status();
  return absl::StrCat(options.volume, "@", *read_point);
}

std::string ConnectionString(const std::string& address, const std::string& database) {
  const auto server = launcher::ParseAddress(address).value_or(launcher::HostPort());
  return absl::StrCat("host=", server.BareHost(), " port=", server.port,
                      " user=hexad dbname=", database, " sslmode=disable connect_timeout=15");
}

// psql takes this process's place: keys, signals and the exit code are its own. A script ends at
// its first error.
absl::Status BecomePsql(const std::string& connection, bool script) {
  const char* const stop = script ? "ON_ERROR_STOP=1" : "ON_ERROR_STOP=0";
  execlp("psql", "psql", "--set", stop, connection.c_str(), static_cast<char*>(nullptr));
  return Failed(absl::StatusCode::kNotFound,
                {"psql is not installed", "this subcommand runs psql unless a statement is given",
                 absl::StrCat("apt install postgresql-client, or: ",
                              process::Command({"sql", "-c", "select 1"}))});
}

absl::Status RunSql(const Session& session, SqlOptions options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  // hexad sql "select 1": no volume has a blank in its name, and everybody types this once.
  if (options.command.empty() && options.volume.find(' ') != std::string::npos) {
    options.command = std::exchange(options.volume, "");
  }
  if (options.volume.empty()) options.volume = launcher->record().volume;
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  const auto address = options.replica ? launcher::SqlReaderAddressOf(launcher->dir())
                                       : launcher::SqlAddressOf(launcher->dir());
  if (!address.ok()) return address.status();
  RETURN_IF_ERROR(ResolveSnapshot(launcher->cluster(), options.volume, options.at));
  const auto database = DatabaseOf(*launcher, options);
  if (!database.ok()) return database.status();
  const std::string to = ConnectionString(*address, *database);
  if (options.command.empty() && !session.json) {
    return BecomePsql(to, /*script=*/isatty(STDIN_FILENO) == 0);
  }
  const ConnectionPtr connection(PQconnectdb(to.c_str()));
  if (PQstatus(connection.get()) != CONNECTION_OK) {
    absl::Status primary = control::CheckPrimary(launcher->cluster(), options.volume);
    if (!primary.ok()) return primary;
    return Failed(absl::StatusCode::kUnavailable,
                  {absl::StrCat("cannot connect to the SQL endpoint at ", *address),
                   ErrorOf(connection.get()), process::Command({"status"})});
  }
  Answers answers(session);
  PQsetNoticeReceiver(connection.get(), TakeNotice, &answers);
  const auto script = options.command.empty() ? process::ReadRest(std::cin, "the standard input")
                                              : absl::StatusOr<std::string>(options.command);
  if (!script.ok()) return script.status();
  absl::Status ended = RunScript(answers, connection.get(), *script);
  answers.End();
  return ended;
}

}  // namespace

void AddSql(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("sql", "Run SQL on the built-in endpoint, or open psql");
  auto options = std::make_shared<SqlOptions>();
  verb->add_option(
      "VOLUME", options->volume,
      "Volume name (default: the cluster's main volume), or SQL to run if it contains a space");
  AddTimeOption(*verb, options->at,
                "Read as of an LSN, a timestamp (2026-01-31T12:00:00Z) or a relative time (-30s)");
  verb->add_option("-c,--command", options->command,
                   "Run this SQL and exit instead of opening psql");
  verb->add_flag("--replica", options->replica, "Connect to a read replica instead of the writer");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunSql(session, *options); };
  });
}

}  // namespace hexad::cli
