#include "cli/jobs/job_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/format.h"
#include "cli/repair_text.h"
#include "cli/table.h"
#include "compute/place_text.h"
#include "launcher/jobs/host_files.h"
#include "launcher/machine/runner_name.h"
#include "process/messages/explain.h"
#include "process/messages/host_commands.h"

namespace hexad::cli {
namespace {

using control::JobKind;
using control::JobPhase;
using control::JobReport;
using control::JobsPicture;
using control::JobStatus;
using control::ProcessState;
using process::Command;
using process::Problem;
using quorum::VolumeRole;

constexpr Duration kStalledLag = Duration::Seconds(30);  // besides a backup's interval
constexpr Duration kVerificationOverdue = Duration::Seconds(int64_t{3} * 24 * 3600);

Duration Since(CommitTime then, CommitTime now) {
  return Duration::Micros(std::max<int64_t>(now.value() - then.value(), 0));
}

std::string SpanText(Duration span) {
  if (span >= Duration::Seconds(10)) return Roughly(span.millis());
  return absl::StrFormat("%.1f s", static_cast<double>(span.millis()) / 1000);
}

std::string OneLine(const std::string& error) {
  const Problem story = process::ProblemOf(absl::UnknownError(error));
  return absl::StrReplaceAll(story.why.empty() ? story.what : story.what + ": " + story.why,
                             {{"\n", " "}});
}

class JobDescriber {
 public:
  JobDescriber(const JobStatus& job, const JobsPicture& jobs)
      : job_(job), jobs_(jobs), name_("the " + job.id.text()) {}

  JobText Describe() && {
    const JobReport* report = job_.CurrentReport(jobs_.read_at);
    const bool has_lost_runner = report != nullptr && report->runner == control::kLocalRunner &&
                                 jobs_.runner.value_or(ProcessState::kUp) != ProcessState::kUp;
    if (!job_.spec.ok()) {
      Fail("damaged", {name_ + " cannot run", std::string(job_.spec.status().message()),
                       StopCommand() + ", then start it again"});
    } else if (report == nullptr || has_lost_runner || report->phase == JobPhase::kStopped) {
      DescribeDown();
    } else {
      DescribeCurrent(*report);
    }
    text_.summary = absl::StrCat(job_.id.text(), ": ", absl::StrJoin(parts_, ", "));
    text_.summary[0] = absl::ascii_toupper(text_.summary[0]);
    return std::move(text_);
  }

 private:
  bool is_backup() const { return job_.id.kind == JobKind::kBackup; }
  std::string StopCommand() const { return Command(job_.id.StopWords()); }

  std::string LogCommand(const JobReport& report) const {
    if (report.runner == control::kLocalRunner) return Command({"logs", launcher::kRunner});
    return process::LogCommandOn(report.runner, "hexad-runner");
  }

  void Fail(const std::string& state, Problem story) {
    text_.state = state;
    parts_.push_back(state);
    text_.problems.push_back(std::move(story));
  }

  // The nodes keep the log for the volume's retention at most.
  std::string WithConsequence(const std::string& why) const {
    const std::optional<JobReport>& last = job_.report;
    if (!last || last->current_at == CommitTime() || last->retention == Duration()) return why;
    const Duration left = last->retention - Since(last->current_at, jobs_.read_at);
    const char* effect = is_backup() ? "a gap begins" : "pages must be compared and copied";
    return absl::StrCat(why, "; commits after ", compute::TimeText(last->current_at.value()),
                        " may be missing, and ", effect,
                        left > Duration() ? absl::StrCat(" in ", Roughly(left.millis()),
                                                         ", or sooner under heavy writes")
                                          : " there, unless the volume was idle");
  }

  void DescribeDown() {
    Problem story{name_ + " does not run", "no runner reports it, or there is no write quorum",
                  "on each host: systemctl enable --now hexad-runner"};
    if (jobs_.runner == ProcessState::kUp) {
      story.next = Command({"logs", launcher::kRunner});
    } else if (jobs_.runner.has_value()) {
      const bool is_paused = jobs_.runner == ProcessState::kPaused;
      story.why = is_paused ? "the runner is paused" : "the runner is down";
      story.next = Command({is_paused ? "resume" : "restart", launcher::kRunner});
    }
    story.why = WithConsequence(story.why);
    Fail("down", std::move(story));
    if (job_.report.has_value()) {
      parts_.push_back(absl::StrCat(
          "last report ", SpanText(Since(job_.report->reported_at, jobs_.read_at)), " ago"));
    }
  }

  void DescribeCurrent(const JobReport& report) {
    text_.state = NameOf(report.phase);
    const std::string error = OneLine(report.error);
    const Duration every = is_backup() ? job_.spec->backup()->every : Duration();
    const bool is_copying = !is_backup() && report.copy.has_value();
    if (report.phase == JobPhase::kEnded) {
      return Fail("ended", {name_ + " has ended", error, StopCommand()});
    }
    if (report.phase == JobPhase::kUnable) return DescribeUnable(report);
    if (report.phase == JobPhase::kFailing) {
      Fail("failing", {name_ + " is failing", WithConsequence(error), LogCommand(report)});
    } else if (report.phase == JobPhase::kStarting) {
      parts_.emplace_back("starting");
    } else if (report.lag() > kStalledLag + every && !is_copying) {
      const std::string why =
          report.waiting_for.empty() ? "it does not keep up" : OneLine(report.waiting_for);
      Fail("stalled", {absl::StrCat(name_, " is ", SpanText(*report.lag()), " behind"),
                       WithConsequence(why), LogCommand(report)});
    }
    if (is_backup()) DescribeBackup(report);
    if (job_.spec->mirror() != nullptr) DescribeMirror(report);
    if (job_.spec->replication() != nullptr) DescribeReplication(report);
    if (report.runner != control::kLocalRunner) parts_.push_back("on " + report.runner);
  }

  void DescribeUnable(const JobReport& report) {
    if (report.runner == control::kLocalRunner) {
      return Fail("unable", {name_ + " does not run", OneLine(report.error), StopCommand()});
    }
    const auto commands = launcher::CopyCommands(*job_.spec, {report.runner});
    Fail("unable", {name_ + " does not run",
                    WithConsequence(absl::StrCat(report.runner, ": ", OneLine(report.error))),
                    "likewise for each host: " + absl::StrJoin(commands, " && ")});
  }

  void AddLag(const JobReport& report, const char* copying) {
    if (const auto lag = report.lag()) parts_.push_back(SpanText(*lag) + " behind");
    if (!report.copy.has_value()) return;
    parts_.push_back(absl::StrCat(copying, " (", Bytes(report.copy->done_bytes), " of ",
                                  Bytes(report.copy->total_bytes), ")"));
  }

  void DescribeBackup(const JobReport& report) {
    const control::BackupReport& backup = report.backup;
    const std::string& url = job_.spec->backup()->location.url;
    AddLag(report, "storing an image");
    if (!backup.has_base && report.phase == JobPhase::kRunning) {
      parts_.emplace_back("not restorable up to now");
      text_.notes.push_back({name_ + " is storing an image",
                             "the newest commits can be restored once that is done", ""});
    }
    if (backup.restorable_from != CommitTime()) {
      // Rounded up, so that a restore to this time works.
      const int64_t second = (backup.restorable_from.value() + 999'999) / 1'000'000;
      parts_.push_back("back to " + absl::StrReplaceAll(compute::TimeText(second * 1'000'000),
                                                        {{".000000", ""}}));
      if (backup.gaps != 0) parts_.push_back(Count(backup.gaps, "gap"));
      if (backup.gaps == 0 && backup.defect.empty()) parts_.emplace_back("no gaps");
    }
    if (!backup.defect.empty()) {
      parts_.emplace_back("at risk");
      text_.problems.push_back({name_ + " may not restore", OneLine(backup.defect),
                                Command({"backup", "list", job_.id.volume})});
    }
    if (backup.gaps != 0) {
      text_.notes.push_back({absl::StrCat(name_, " has ", Count(backup.gaps, "gap")),
                             "moments in a gap cannot be restored",
                             Command({"backup", "list", url})});
    }
    if (!backup.upkeep_error.empty()) {
      // Without a listing nobody knows whether anything can be restored.
      (backup.restorable_from == CommitTime() ? text_.problems : text_.notes)
          .push_back({name_ + " is not fully maintained", OneLine(backup.upkeep_error),
                      LogCommand(report)});
    }
    if (!backup.verifies) return parts_.push_back("verification is off");
    if (backup.verified_at == CommitTime()) return parts_.push_back("not verified yet");
    const Duration age = Since(backup.verified_at, jobs_.read_at);
    const std::string ago = Roughly(age.millis()) + " ago";
    parts_.push_back((backup.problem.empty() ? "verified " : "damage found ") + ago);
    if (!backup.problem.empty()) {
      text_.problems.push_back(
          {name_ + " failed its verification",
           OneLine(backup.problem) + "; it stores a full image for later commits",
           Command({"backup", "verify", url})});
    } else if (age > kVerificationOverdue && !backup.upkeep_error.empty()) {
      text_.problems.push_back({absl::StrCat(name_, " was last verified ", ago),
                                OneLine(backup.upkeep_error), LogCommand(report)});
    }
  }

  void DescribeReplication(const JobReport& report) {
    const std::vector<control::TableRegion>& regions = job_.spec->replication()->regions;
    const auto label = [](std::string* out, const control::TableRegion& one) { *out += one.label; };
    parts_.push_back("from " + absl::StrJoin(regions.begin() + 1, regions.end(), " and ", label));
    AddLag(report, "copying");
  }

  void DescribeMirror(const JobReport& report) {
    const control::MirrorReport& mirror = report.mirror;
    if (!mirror.role.has_value()) return;
    const std::vector<control::Peer>& peers = job_.spec->mirror()->peers;
    const std::string labels = absl::StrJoin(
        peers, " and ", [](std::string* out, const control::Peer& peer) { *out += peer.label; });
    parts_.push_back(absl::StrCat(NameOf(*mirror.role), " at term ", mirror.term));
    if (mirror.role == VolumeRole::kMirror) {
      const bool follows = !mirror.source.empty() && report.phase != JobPhase::kFailing;
      if (follows) parts_.push_back("follows " + mirror.source);
      return AddLag(report, "copying");
    }
    parts_.push_back("paired with " + labels);
    if (mirror.role == VolumeRole::kDemoted) {
      text_.problems.push_back(
          {absl::StrCat("volume ", job_.id.volume, " is demoted"),
           "it takes no writes and follows nobody: a switch is unfinished, or a peer was promoted",
           "repeat an unfinished switch; otherwise: " +
               Command({"mirror", "start", job_.id.volume, "--from", peers.front().path})});
    }
    if (!mirror.peer_error.empty()) {
      text_.notes.push_back(
          {absl::StrCat("the primary of ", job_.id.volume, " cannot check a peer"),
           OneLine(mirror.peer_error), "if that peer was promoted, stop writing here"});
    }
  }

  const JobStatus& job_;
  const JobsPicture& jobs_;
  const std::string name_;
  JobText text_;
  std::vector<std::string> parts_;
};

using Json = nlohmann::ordered_json;

Json TimeOrNull(CommitTime time) {
  return time == CommitTime() ? Json(nullptr) : Json(time.value());
}

Json JobJson(const JobStatus& job, const JobsPicture& jobs) {
  const JobText text = DescribeJob(job, jobs);
  const JobReport report = job.report.value_or(JobReport());
  const bool is_current = text.state != "down" && text.state != "damaged";
  const auto or_null = [](const std::string& word) { return word.empty() ? Json() : Json(word); };
  Json json = {{"kind", NameOf(job.id.kind)},
               {"volume", job.id.volume},
               {"state", text.state},
               {"healthy", text.problems.empty()},
               {"summary", text.summary},
               {"error", text.problems.empty() ? Json() : Json(text.problems.front().why)},
               {"runner", or_null(report.runner)},
               {"reported_us", TimeOrNull(report.reported_at)},
               {"lag_ms", is_current && report.lag() ? Json(report.lag()->millis()) : Json()},
               {"lsn", report.position ? Json(report.position->lsn.value()) : Json()}};
  if (job.id.kind == JobKind::kReplication) return json;
  if (job.id.kind == JobKind::kMirror) {
    json["role"] = report.mirror.role ? Json(NameOf(*report.mirror.role)) : Json();
    json["term"] = report.mirror.role ? Json(report.mirror.term) : Json();
    json["source"] = or_null(report.mirror.source);
    return json;
  }
  const control::BackupReport& backup = report.backup;
  json["url"] = job.spec.ok() ? Json(job.spec->backup()->location.url) : Json();
  json["series"] = job.spec.ok() ? Json(job.spec->backup()->series) : Json();
  json["restorable_from_us"] = TimeOrNull(backup.restorable_from);
  json["gaps"] = backup.restorable_from == CommitTime() ? Json() : Json(backup.gaps);
  json["verified_us"] = TimeOrNull(backup.verified_at);
  return json;
}

}  // namespace

JobText DescribeJob(const JobStatus& job, const JobsPicture& jobs) {
  return JobDescriber(job, jobs).Describe();
}

void PrintJobs(const JobsPicture& jobs, bool colour, std::ostream& out) {
  if (!jobs.error.empty()) out << "Backups and mirrors cannot be listed: " << jobs.error << "\n";
  for (const JobStatus& job : jobs.all) {
    const JobText text = DescribeJob(job, jobs);
    out << text.summary << "\n";
    for (const Problem& problem : text.problems) {
      out << "  " << Paint("Problem:", Colour::kWarning, colour) << " " << problem.what << ": "
          << problem.why << ".  Next: " << problem.next << "\n";
    }
  }
}

Json JobsJson(const JobsPicture& jobs) {
  if (!jobs.error.empty()) return nullptr;
  Json list = Json::array();
  for (const JobStatus& job : jobs.all) list.push_back(JobJson(job, jobs));
  return list;
}

}  // namespace hexad::cli
