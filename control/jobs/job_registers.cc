#include "control/jobs/job_registers.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "compute/io/register_client.h"
#include "control/jobs/job_codec.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/sets/membership.h"

namespace hexad::control {
namespace {

constexpr Duration kJobRegisterTimeout = Duration::Seconds(3);
constexpr char kJobPrefix[] = "job/";
constexpr char kRestoredPrefix[] = "restored/";

std::string ReportKey(const JobId& id) { return JobSpecKey(id) + "/report"; }

std::optional<JobId> JobOfKey(const std::string& key) {
  const std::vector<std::string> parts = absl::StrSplit(key, '/');
  if (parts.size() < 3 || !quorum::CheckVolumeName(parts[2]).ok()) return std::nullopt;
  for (const JobKind kind : {JobKind::kBackup, JobKind::kMirror, JobKind::kReplication}) {
    JobId id{kind, parts[2]};
    if (key == JobSpecKey(id) || key == ReportKey(id)) return id;
  }
  return std::nullopt;
}

absl::Status NoSuchJob(const JobId& id) {
  return absl::NotFoundError(absl::StrCat("volume ", id.volume, " has no ", NameOf(id.kind)));
}

// A damaged report counts as none, so a runner replaces it.
std::optional<JobReport> ReportIn(const std::string& value) {
  if (value.empty()) return std::nullopt;
  auto report = DecodeJobReport(value);
  return report.ok() ? std::optional(*std::move(report)) : std::nullopt;
}

}  // namespace

std::string JobSpecKey(const JobId& id) {
  return absl::StrCat(kJobPrefix, NameOf(id.kind), "/", id.volume);
}

absl::StatusOr<std::vector<JobStatus>> JobRegisters::ListFrom(const std::string& prefix,
                                                              Duration timeout) const {
  ASSIGN_OR_RETURN(const auto values, compute::RegisterClient(nodes_).ReadAll(prefix, timeout));
  std::map<JobId, JobStatus> by_id;
  for (const auto& [key, value] : values) {
    const std::optional<JobId> id = JobOfKey(key);
    if (!id.has_value()) continue;
    JobStatus& job = by_id.try_emplace(*id, JobStatus{*id, NoSuchJob(*id)}).first->second;
    if (key == JobSpecKey(*id)) {
      job.spec = DecodeJobSpec(*id, value);
    } else {
      job.report = ReportIn(value);
    }
  }
  std::vector<JobStatus> jobs;
  jobs.reserve(by_id.size());
  for (auto& [id, job] : by_id) jobs.push_back(std::move(job));
  return jobs;
}

absl::StatusOr<std::vector<JobStatus>> JobRegisters::List(Duration timeout) const {
  return ListFrom(kJobPrefix, timeout);
}

absl::StatusOr<JobStatus> JobRegisters::Look(const JobId& id) const {
  ASSIGN_OR_RETURN(const auto jobs, ListFrom(JobSpecKey(id), kJobRegisterTimeout));
  const auto found = std::ranges::find(jobs, id, &JobStatus::id);
  return found != jobs.end() ? *found : JobStatus{id, NoSuchJob(id)};
}

absl::StatusOr<JobSpec> JobRegisters::Read(const JobId& id) const {
  ASSIGN_OR_RETURN(const auto value,
                   compute::RegisterClient(nodes_).Peek(JobSpecKey(id), kJobRegisterTimeout));
  if (value.empty()) return NoSuchJob(id);
  return DecodeJobSpec(id, value);
}

absl::StatusOr<JobSpec> JobRegisters::Write(JobSpec spec) const {
  RETURN_IF_ERROR(quorum::CheckVolumeName(spec.volume));
  spec.revision = nodes_->Random() | 1;
  std::string value = EncodeJobSpec(spec);
  const auto decoded = DecodeJobSpec(spec.id(), value);
  if (!decoded.ok() || *decoded != spec) {
    const std::string why(decoded.ok() ? "a path is not UTF-8" : decoded.status().message());
    return absl::InvalidArgumentError(
        absl::StrCat("cannot register the ", spec.id().text(), " (", why, ")"));
  }
  const auto written = compute::RegisterClient(nodes_).Change(
      JobSpecKey(spec.id()), kJobRegisterTimeout, [&value](const std::string&) { return value; });
  if (!written.ok()) return written.status();
  return spec;
}

absl::Status JobRegisters::Remove(const JobId& id, std::optional<TimelineId> timeline) const {
  const auto clear = [&](const std::string& current) -> absl::StatusOr<std::string> {
    const auto spec = DecodeJobSpec(id, current);
    if (timeline && spec.ok() && spec->timeline != *timeline) return NoSuchJob(id);
    return "";
  };
  return compute::RegisterClient(nodes_)
      .Change(JobSpecKey(id), kJobRegisterTimeout, clear)
      .status();
}

absl::Status JobRegisters::NoteRestored(const std::string& volume,
                                        const RestoredVolume& restored) const {
  const auto write = [&](const std::string&) { return EncodeRestoredVolume(restored); };
  return compute::RegisterClient(nodes_)
      .Change(kRestoredPrefix + volume, kJobRegisterTimeout, write)
      .status();
}

// A damaged record counts as none: a restore then asks for the series.
absl::StatusOr<RestoredVolume> JobRegisters::ReadRestored(const std::string& volume,
                                                          TimelineId timeline) const {
  const std::string key = kRestoredPrefix + volume;
  // Unlike Peek, this never starts a ballot.
  ASSIGN_OR_RETURN(const auto values,
                   compute::RegisterClient(nodes_).ReadAll(key, kJobRegisterTimeout));
  const auto found = values.find(key);
  if (found == values.end()) return RestoredVolume();
  RestoredVolume restored = DecodeRestoredVolume(found->second).value_or(RestoredVolume());
  return restored.timeline == timeline ? restored : RestoredVolume();
}

absl::StatusOr<std::string> JobRegisters::ReplaceSeries(const JobSpec& spec,
                                                        const std::string& series) const {
  INVARIANT(spec.backup() != nullptr);
  const JobId id = spec.id();
  const auto replace = [&](const std::string& current) -> absl::StatusOr<std::string> {
    auto known = DecodeJobSpec(id, current);
    if (!known.ok() || known->revision != spec.revision) {
      return absl::AbortedError(absl::StrCat("the ", id.text(), " was changed or stopped"));
    }
    std::string& registered = std::get<BackupSpec>(known->work).series;
    if (registered == spec.backup()->series) registered = series;
    return EncodeJobSpec(*known);
  };
  const auto value =
      compute::RegisterClient(nodes_).Change(JobSpecKey(id), kJobRegisterTimeout, replace);
  ASSIGN_OR_RETURN(const auto replaced, value.ok() ? DecodeJobSpec(id, *value) : value.status());
  return replaced.backup()->series;
}

absl::Status JobRegisters::Report(const JobId& id, const std::optional<JobReport>& report,
                                  const MayReplace& may) const {
  const std::string value = report.has_value() ? EncodeJobReport(*report) : "";
  const auto replace = [&](const std::string& current) -> absl::StatusOr<std::string> {
    if (current == value || may(ReportIn(current))) return value;
    return absl::AbortedError("another runner has the " + id.text());
  };
  return compute::RegisterClient(nodes_)
      .Change(ReportKey(id), kJobRegisterTimeout, replace)
      .status();
}

}  // namespace hexad::control
