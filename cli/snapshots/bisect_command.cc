// hexad bisect VOLUME --sql QUERY | -- COMMAND: the last state in which a check passes.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/snapshots/state_check.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "control/snapshots.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct BisectOptions {
  std::string volume;
  std::string good;
  std::string bad = "now";
  double timeout_s = 300;
  CheckSpec check;
};

// The commits and snapshots of a volume, or of all shards of a group.
class SearchedPast {
 public:
  static absl::StatusOr<SearchedPast> Of(const launcher::Launcher& launcher, const VolumeSet& set) {
    SearchedPast past;
    for (const compute::VolumeEntry& volume : set.volumes) {
      ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), volume.name));
      RETURN_IF_ERROR(view.ConfirmNewest().status());
      past.oldest_us_ = std::max(past.oldest_us_, OldestCommit(view).time_us());
      past.views_.push_back(std::move(view));
    }
    past.timeline_ = set.volumes[0].timeline;
    if (past.oldest_us_ == 0)
      return absl::FailedPreconditionError("volume " + set.name + " has no commits");
    ASSIGN_OR_RETURN(past.snapshots_,
                     control::SnapshotsOf(launcher.cluster(), set.volumes[0].id()));
    return past;
  }

  int64_t oldest_us() const { return oldest_us_; }

  std::vector<Moment> OlderSnapshots() const {
    std::vector<Moment> older;
    for (const compute::SnapshotInfo& snapshot : snapshots_) {
      const int64_t time_us = snapshot.time_ms * 1'000;
      if (time_us >= oldest_us_) break;
      if (!older.empty() && older.back().time_us == time_us) continue;
      if (!older.empty()) older.back().next_us = time_us;
      older.push_back({time_us, oldest_us_, snapshot.name});
    }
    return older;
  }

  absl::StatusOr<Moment> At(int64_t time_us, const std::string& text = "") {
    v1::Target target;
    target.set_time_us(time_us);
    Moment moment{0, INT64_MAX, ""};
    std::vector<uint64_t> lsns;
    for (control::VolumeView& view : views_) {
      ASSIGN_OR_RETURN(const v1::LocateAnswer found, LocateTarget(view, target, text));
      moment.time_us = std::max(moment.time_us, found.before().time_us());
      moment.next_us = std::min(moment.next_us, found.has_after() ? found.after().time_us() : 0);
      moment.log_position += lsns.emplace_back(found.before().lsn());
    }
    moment.when = absl::StrJoin(lsns, "/");
    return moment;
  }

  // What --good or --bad says.
  absl::StatusOr<Moment> Parse(const std::string& text) {
    const std::vector<Moment> older = OlderSnapshots();
    const auto old = std::ranges::find(older, text, &Moment::when);
    if (old != older.end()) return *old;
    const auto snapshot = std::ranges::find(snapshots_, text, &compute::SnapshotInfo::name);
    if (snapshot != snapshots_.end()) {
      const int64_t time_us = snapshot->time_ms * 1'000;
      if (snapshot->timeline != timeline_) return Moment{time_us, time_us + 1, text};
      return At(std::max(time_us, oldest_us_));
    }
    control::VolumeView& view = views_.front();
    ASSIGN_OR_RETURN(const v1::Target target, ParseTargetAt(view, text, NowMicros()));
    RETURN_IF_ERROR(CheckTarget(view, target, text, PastOf::kBranches));
    ASSIGN_OR_RETURN(const v1::LocateAnswer found, LocateTarget(view, target, text));
    return At(target.has_lsn() ? found.before().time_us() : target.time_us(), text);
  }

 private:
  std::vector<control::VolumeView> views_;
  std::vector<compute::SnapshotInfo> snapshots_;
  TimelineId timeline_;
  int64_t oldest_us_ = 0;
};

std::string MomentText(const Moment& moment) {
  return absl::StrCat(control::IsSnapshotName(moment.when) ? "snapshot " : "LSN ", moment.when,
                      " (", TimeText(moment.time_us), ")");
}

nlohmann::ordered_json MomentJson(const Moment& moment) {
  return {{"at", moment.when}, {"time", TimeText(moment.time_us)}};
}

absl::Status ReportBisection(const Session& session, const BisectOptions& options,
                             const BisectionResult& result) {
  using Kind = BisectionResult::Kind;
  const auto fail = [](const process::Problem& problem) {
    return process::Failed(absl::StatusCode::kFailedPrecondition, problem);
  };
  if (result.kind == Kind::kBadEndPasses)
    return fail({"the check passes at " + options.bad, "so there is nothing to find", ""});
  if (result.kind == Kind::kGoodEndFails)
    return fail({"the check does not pass at " + options.good, "", "give another --good"});
  if (result.kind == Kind::kPassesNowhere) {
    return fail({"the check passes in none of the states that were tried",
                 "it may have a mistake, or the good states lie between these",
                 "test it, or add --good WHEN"});
  }
  if (result.kind == Kind::kFlaky) {
    return fail({"the check gave two verdicts for one state",
                 absl::StrCat("that was ", MomentText(result.good), " or ", MomentText(result.bad)),
                 "make it depend only on the data"});
  }
  if (session.json) {
    session.Add("last_good", MomentJson(result.good));
    session.Add("first_bad", MomentJson(result.bad));
    session.Add("skipped", result.skipped);
  }
  session.Say("last good:  " + MomentText(result.good));
  session.Say("first bad:  " + MomentText(result.bad));
  if (control::IsSnapshotName(result.good.when))
    session.Say("the commits between them have left the retention window");
  if (result.skipped > 0)
    session.Say(Count(result.skipped, "state") + " between them could not be checked");
  session.Say("Copy:    " +
              process::Command({"clone", options.volume, "rescue", "--at", result.good.when}));
  session.Say("Rewind:  " +
              process::Command({"backtrack", options.volume, "--to", result.good.when}));
  return absl::OkStatus();
}

absl::Status RunBisect(const Session& session, BisectOptions options, const RunSubcommand& run) {
  if (options.check.sql.empty() == options.check.command.empty()) {
    return process::WrongUsage({"bisect needs one check", "",
                                "add either --sql 'select count(*) > 0 from t' or -- COMMAND"});
  }
  options.check.timeout = process::Millis(static_cast<int64_t>(options.timeout_s * 1'000));
  Session quiet = session;
  quiet.hear = [](const std::string& /*line*/) {};  // about the clones' servers
  ASSIGN_OR_RETURN(launcher::Launcher launcher, quiet.OpenCluster());
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, options.volume));
  ASSIGN_OR_RETURN(SearchedPast past, SearchedPast::Of(launcher, set));
  ASSIGN_OR_RETURN(const Moment bad, past.Parse(options.bad));
  std::optional<Moment> good;
  if (!options.good.empty()) {
    ASSIGN_OR_RETURN(good, past.Parse(options.good));
    if (good->time_us >= bad.time_us)
      return process::WrongUsage({"--good must be an earlier state than --bad", "", ""});
  }
  ASSIGN_OR_RETURN(StateCheck check, StateCheck::Prepare(launcher, set, options.check, run));
  nlohmann::ordered_json checks = nlohmann::ordered_json::array();
  const auto check_moment = [&](const Moment& moment) -> absl::StatusOr<CheckVerdict> {
    constexpr std::array kVerdicts = {"good", "bad", "skipped"};
    ASSIGN_OR_RETURN(const CheckOutcome outcome, check.Run(moment.when));
    const char* verdict = kVerdicts.at(static_cast<size_t>(outcome.verdict));
    checks.push_back({{"at", moment.when}, {"verdict", verdict}, {"output", outcome.detail}});
    session.Say(absl::StrCat(absl::StrFormat("%-9s", verdict), MomentText(moment),
                             outcome.detail.empty() ? "" : "  ", outcome.detail));
    return outcome.verdict;
  };
  const auto locate = [&past](int64_t time_us) { return past.At(time_us); };
  ASSIGN_OR_RETURN(
      const BisectionResult result,
      Bisect({past.oldest_us(), past.OlderSnapshots(), locate, check_moment}, good, bad));
  check.Finish();
  if (session.json) session.Print({{"volume", set.name}, {"checks", checks}});
  return ReportBisection(session, options, result);
}

}  // namespace

void AddBisect(CLI::App& app, Session& session, const RunSubcommand& run) {
  const auto options = std::make_shared<BisectOptions>();
  CLI::App* verb =
      app.add_subcommand("bisect", "Find the last state in which a query or a command succeeds");
  verb->add_option("VOLUME", options->volume, "Volume name")->required();
  verb->add_option(
      "COMMAND", options->check.command,
      "The check, after --. It gets DATABASE_URL and HEXAD_VOLUME of a clone, and exits "
      "with 0 if that is good, or 125 to skip it");
  verb->add_option(
          "--sql", options->check.sql,
          "Instead of COMMAND: a query that returns true, or a number other than 0, if the "
          "state is good")
      ->type_name("QUERY");
  verb->add_option("--good", options->good,
                   "A state in which the check passes (default: step back until it does)")
      ->type_name("WHEN");
  verb->add_option("--bad", options->bad, "A state in which it fails")
      ->type_name("WHEN")
      ->capture_default_str();
  AddSecondsOption(*verb, "--timeout", options->timeout_s, {0.1, 86'400},
                   "Skip a state whose check takes longer");
  verb->callback([&session, options, run] {
    session.run = [&session, options, run] { return RunBisect(session, *options, run); };
  });
}

}  // namespace hexad::cli
