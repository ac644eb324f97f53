#include "cli/jobs/job_text.h"

#include <nlohmann/json.hpp>
#include <string>

#include "absl/strings/str_join.h"
#include "control/status/job_health.h"
#include "launcher/jobs/host_files.h"

namespace hexad::cli {
namespace {

using control::JobHealth;
using control::JobKind;
using control::JobReport;
using control::JobsPicture;
using control::JobStatus;
using Json = nlohmann::ordered_json;

Json TimeOrNull(CommitTime time) {
  return time == CommitTime() ? Json(nullptr) : Json(time.value());
}

Json JobJson(const JobStatus& job, const JobsPicture& jobs) {
  const JobHealth text = DescribeJob(job, jobs);
  const JobReport report = job.report.value_or(JobReport());
  const auto or_null = [](const std::string& word) { return word.empty() ? Json() : Json(word); };
  Json json = {{"kind", NameOf(job.id.kind)},
               {"volume", job.id.volume},
               {"state", text.state},
               {"healthy", text.problems.empty()},
               {"summary", text.summary},
               {"error", text.problems.empty() ? Json() : Json(text.problems.front().why)},
               {"runner", or_null(report.runner)},
               {"reported_us", TimeOrNull(report.reported_at)},
               {"lag_ms", text.is_current && report.lag() ? Json(report.lag()->millis()) : Json()},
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

void AddCopyCommands(JobsPicture& jobs) {
  for (const JobStatus& job : jobs.all) {
    if (!job.spec.ok() || !job.report || job.report->phase != control::JobPhase::kUnable) continue;
    jobs.copy_commands[job.id.text()] =
        absl::StrJoin(launcher::CopyCommands(*job.spec, {job.report->runner}), " && ");
  }
}

void PrintJobs(const JobsPicture& jobs, std::ostream& out) {
  if (!jobs.error.empty()) out << "Backups and mirrors cannot be listed: " << jobs.error << "\n";
  for (const JobStatus& job : jobs.all) out << DescribeJob(job, jobs).summary << "\n";
}

Json JobsJson(const JobsPicture& jobs) {
  if (!jobs.error.empty()) return nullptr;
  Json list = Json::array();
  for (const JobStatus& job : jobs.all) list.push_back(JobJson(job, jobs));
  return list;
}

}  // namespace hexad::cli
