#include "compute/sql/catalogue/volume_functions.h"

#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "compute/place_text.h"
#include "compute/sql/values/function_values.h"

namespace hexad::compute::sql {
namespace {

struct Context {
  sqlite3* db;
  DatabaseFile& file;
  MakeClone clone;

  Volume& volume() const { return file.database().volume(); }
};

using Answer = absl::StatusOr<std::variant<std::monostate, int64_t, std::string>>;

absl::StatusOr<backtrack::ForkTarget> PlaceOf(const Context& context, sqlite3_value* value) {
  // As a time, it would be ambiguous after a backtrack whose time was not recorded.
  const Lsn newest = context.volume().vdl();
  if (absl::EqualsIgnoreCase(std::string(TextOf(value)), "now") && !newest.IsNone()) return newest;
  return PlaceFromText(std::string(TextOf(value)), absl::ToUnixMicros(absl::Now()));
}

std::string CommitText(const quorum::CommitPoint& commit) {
  const std::string lsn = absl::StrCat("LSN ", commit.lsn.value());
  if (commit.time.value() == 0) return lsn;
  return absl::StrCat(lsn, " (", TimeText(commit.time.value()), ")");
}

// How far the volume can go back, in the command line's words.
std::string RangeText(Volume& volume) {
  const VolumeStatus status = volume.Status();
  if (status.vdl.IsNone()) return "nothing was committed to it yet";
  quorum::CommitPoint oldest{status.manifest.retained_from, {}};
  quorum::CommitPoint newest{status.vdl, {}};
  if (const auto found = volume.Locate(oldest.lsn); found.ok()) {
    oldest = found->before.value_or(found->after.value_or(oldest));
  }
  if (const auto found = volume.Locate(newest.lsn); found.ok()) {
    newest = found->before.value_or(newest);
  }
  return absl::StrCat("it can go back to ", CommitText(oldest), " and later; its newest commit is ",
                      CommitText(newest));
}

absl::StatusOr<backtrack::ForkTarget> PastPlaceOf(const Context& context, sqlite3_value* value) {
  const auto place = PlaceOf(context, value);
  if (!place.ok()) return place;
  const auto* const time = std::get_if<CommitTime>(&*place);
  if (time == nullptr || time->value() <= absl::ToUnixMicros(absl::Now())) return place;
  return absl::OutOfRangeError(
      absl::StrCat(std::string(TextOf(value)), " is yet to come; ", RangeText(context.volume())));
}

absl::Status CheckAlone(const Context& context, const char* function) {
  if (sqlite3_get_autocommit(context.db) != 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(function, "() cannot run inside a transaction block"));
}

Answer Backtrack(const Context& context, int, sqlite3_value** arguments) {
  if (absl::Status alone = CheckAlone(context, "hexad_backtrack"); !alone.ok()) return alone;
  const auto place = PastPlaceOf(context, arguments[0]);
  if (!place.ok()) return place.status();
  const auto done = context.file.database().Backtrack(*place);
  if (!done.ok()) return done.status();
  context.file.VolumeChanged();
  std::string said = absl::StrCat("now at ", CommitText(done->forked_at));
  if (done->newest_left.has_value()) {
    absl::StrAppend(&said, "; return with hexad_backtrack('", done->newest_left->value(), "')");
  }
  return said;
}

Answer Clone(const Context& context, int count, sqlite3_value** arguments) {
  if (absl::Status alone = CheckAlone(context, "hexad_clone"); !alone.ok()) return alone;
  if (context.clone == nullptr) return absl::UnavailableError("this server makes no clones");
  CloneSpec spec;
  spec.parent = context.volume().Status().name;
  spec.name = TextOf(arguments[0]);
  spec.at_least = context.volume().vdl();
  if (count > 1) {
    const auto place = PastPlaceOf(context, arguments[1]);
    if (!place.ok()) return place.status();
    std::visit([&spec](const auto& at) { spec.at = at; }, *place);
  } else if (context.file.database().is_past()) {
    return absl::InvalidArgumentError(
        "this database is a volume as of the past: say where the clone shall begin");
  }
  const auto cloned = context.clone(spec);
  if (!cloned.ok()) return cloned.status();
  return absl::StrCat("database ", spec.name, " is ", spec.parent, " as of ",
                      CommitText(cloned->forked_at));
}

Answer LsnAt(const Context& context, int, sqlite3_value** arguments) {
  const auto place = PlaceOf(context, arguments[0]);
  if (!place.ok()) return place.status();
  const auto around = context.volume().Locate(*place);
  if (!around.ok()) return around.status();
  if (!around->before.has_value()) return std::monostate();
  return static_cast<int64_t>(around->before->lsn.value());
}

struct Token {
  uint64_t timeline = 0;
  Lsn lsn;
};

std::optional<Token> TokenFrom(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, '-');
  uint64_t timeline = 0;
  uint64_t lsn = 0;
  const bool whole = parts.size() == 2 && absl::SimpleHexAtoi(parts[0], &timeline) &&
                     absl::SimpleAtoi(parts[1], &lsn) && lsn > 0;
  if (!whole) return std::nullopt;
  return Token{timeline, Lsn(lsn)};
}

// An LSN is issued once in a timeline, by one epoch: so it is in the visible history if and only if
// that commit is. Above the VDL only this writer's own epoch may still decide.
Answer CommitStatus(const Context& context, int, sqlite3_value** arguments) {
  const auto token = TokenFrom(std::string(TextOf(arguments[0])));
  if (!token.has_value()) return absl::InvalidArgumentError("this is no token of a commit");
  const VolumeStatus status = context.volume().Status();
  if (token->timeline != status.manifest.timeline.value()) {
    return absl::InvalidArgumentError("this is a token of another volume's commit");
  }
  if (!status.history.has_value()) return absl::UnavailableError("the volume is being opened");
  const TimelineId timeline(token->timeline);
  const Lsn lsn = token->lsn;
  if (status.history->path.Visible(timeline, lsn)) {
    return std::string(lsn <= status.vdl ? "committed" : "unknown");
  }
  for (const quorum::Branch& branch : status.history->branches) {
    if (branch.path.Visible(timeline, lsn) && lsn <= branch.end.at) return std::string("undone");
  }
  return std::string("not committed");
}

void Give(sqlite3_context* call, const Context& context, const Answer& answer) {
  if (!answer.ok()) {
    // SQLite's codes have no room for what it is: LastReport finds it here.
    context.file.set_trouble(answer.status());
    sqlite3_result_error(call, std::string(answer.status().message()).c_str(), -1);
    sqlite3_result_error_code(call, SQLITE_IOERR);
  } else if (const auto* number = std::get_if<int64_t>(&*answer)) {
    sqlite3_result_int64(call, *number);
  } else if (const auto* text = std::get_if<std::string>(&*answer)) {
    GiveText(call, *text);
  }
}

template <Answer (*function)(const Context&, int, sqlite3_value**)>
void Run(sqlite3_context* call, int count, sqlite3_value** arguments) {
  const auto& context = *static_cast<const Context*>(sqlite3_user_data(call));
  Give(call, context, function(context, count, arguments));
}

constexpr std::array kFunctions = {
    SqlFunction{"hexad_backtrack", 1, Run<Backtrack>},
    SqlFunction{"hexad_clone", 1, Run<Clone>},
    SqlFunction{"hexad_clone", 2, Run<Clone>},
    SqlFunction{"hexad_lsn_at", 1, Run<LsnAt>},
    SqlFunction{"hexad_commit_status", 1, Run<CommitStatus>},
};

void Free(void* context) { delete static_cast<Context*>(context); }

}  // namespace

void AddVolumeFunctions(sqlite3* db, DatabaseFile& file, MakeClone clone) {
  for (const SqlFunction& function : kFunctions) {
    const int added = sqlite3_create_function_v2(
        db, function.name, function.arguments, SQLITE_UTF8 | SQLITE_DIRECTONLY,
        new Context{db, file, clone}, function.run, nullptr, nullptr, Free);
    INVARIANT(added == SQLITE_OK);
  }
}

std::string CommitToken(const Volume& volume, Lsn commit) {
  return absl::StrCat(absl::Hex(volume.Status().manifest.timeline.value()), "-", commit.value());
}

}  // namespace hexad::compute::sql
