#include "control/status/job_health.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "compute/place_text.h"
#include "control/processes.h"
#include "process/messages/explain.h"
#include "process/messages/host_commands.h"
#include "process/messages/quantities.h"

namespace hexad::control {
namespace {

using process::Command;
using process::Problem;
using quorum::VolumeRole;

constexpr Duration kStalledLag = Duration::Seconds(30);  // besides a backup's interval
constexpr Duration kVerificationOverdue = Duration::Seconds(int64_t{3} * 24 * 3600);

Duration Since(CommitTime then, CommitTime now) {
  return Duration::Micros(std::max<int64_t>(now.value() - then.value(), 0));
}

std::string SpanText(Duration span) {
  if (span >= Duration::Seconds(10)) return process::Roughly(span.millis());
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

  JobHealth Describe() && {
    const JobReport* report = job_.CurrentReport(jobs_.read_at);
    const bool has_lost_runner = report != nullptr && report->runner == kLocalRunner &&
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
    if (report.runner == kLocalRunner) return Command({"logs", kRunner});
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
                        left > Duration() ? absl::StrCat(" in ", process::Roughly(left.millis()),
                                                         ", or sooner under heavy writes")
                                          : " there, unless the volume was idle");
  }

  void DescribeDown() {
    Problem story{name_ + " does not run", "no runner reports it, or there is no write quorum",
                  "on each host: systemctl enable --now hexad-runner"};
    if (jobs_.runner == ProcessState::kUp) {
      story.next = Command({"logs", kRunner});
    } else if (jobs_.runner.has_value()) {
      const bool is_paused = jobs_.runner == ProcessState::kPaused;
      story.why = is_paused ? "the runner is paused" : "the runner is down";
      story.next = Command({is_paused ? "resume" : "restart", kRunner});
    }
    story.why = WithConsequence(story.why);
    Fail("down", std::move(story));
    if (job_.report.has_value()) {
      parts_.push_back(absl::StrCat(
          "last report ", SpanText(Since(job_.report->reported_at, jobs_.read_at)), " ago"));
    }
  }

  void DescribeCurrent(const JobReport& report) {
    text_.is_current = true;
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
    if (report.runner != kLocalRunner) parts_.push_back("on " + report.runner);
  }

  void DescribeUnable(const JobReport& report) {
    if (report.runner == kLocalRunner) {
      return Fail("unable", {name_ + " does not run", OneLine(report.error), StopCommand()});
    }
    const auto commands = jobs_.copy_commands.find(job_.id.text());
    Fail("unable",
         {name_ + " does not run",
          WithConsequence(absl::StrCat(report.runner, ": ", OneLine(report.error))),
          commands == jobs_.copy_commands.end() ? LogCommand(report)
                                                : "likewise for each host: " + commands->second});
  }

  void AddLag(const JobReport& report, const char* copying) {
    if (const auto lag = report.lag()) parts_.push_back(SpanText(*lag) + " behind");
    if (!report.copy.has_value()) return;
    parts_.push_back(absl::StrCat(copying, " (", process::Bytes(report.copy->done_bytes), " of ",
                                  process::Bytes(report.copy->total_bytes), ")"));
  }

  void DescribeBackup(const JobReport& report) {
    const BackupReport& backup = report.backup;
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
      if (backup.gaps != 0) parts_.push_back(process::Count(backup.gaps, "gap"));
      if (backup.gaps == 0 && backup.defect.empty()) parts_.emplace_back("no gaps");
    }
    if (!backup.defect.empty()) {
      parts_.emplace_back("at risk");
      text_.problems.push_back({name_ + " may not restore", OneLine(backup.defect),
                                Command({"backup", "list", job_.id.volume})});
    }
    if (backup.gaps != 0) {
      text_.notes.push_back({absl::StrCat(name_, " has ", process::Count(backup.gaps, "gap")),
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
    const std::string ago = process::Roughly(age.millis()) + " ago";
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
    const std::vector<TableRegion>& regions = job_.spec->replication()->regions;
    const auto label = [](std::string* out, const TableRegion& one) { *out += one.label; };
    parts_.push_back("from " + absl::StrJoin(regions.begin() + 1, regions.end(), " and ", label));
    AddLag(report, "copying");
  }

  void DescribeMirror(const JobReport& report) {
    const MirrorReport& mirror = report.mirror;
    if (!mirror.role.has_value()) return;
    const std::vector<Peer>& peers = job_.spec->mirror()->peers;
    const std::string labels = absl::StrJoin(
        peers, " and ", [](std::string* out, const Peer& peer) { *out += peer.label; });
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
  JobHealth text_;
  std::vector<std::string> parts_;
};

}  // namespace

JobHealth DescribeJob(const JobStatus& job, const JobsPicture& jobs) {
  return JobDescriber(job, jobs).Describe();
}

}  // namespace hexad::control
