#include "control/jobs/job_codec.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"

namespace hexad::control {
namespace {

constexpr size_t kMaxJobTextBytes = 1'500;
constexpr size_t kMaxJobPathBytes = 4'096;
// About 250 years: as nanoseconds it fits an int64_t, and so does the difference of two times.
constexpr int64_t kMaxJobMicros = int64_t{8'000'000'000} * 1'000'000;

template <class T, class Codec>
absl::StatusOr<T> DecodeJobJson(const std::string& what, std::string_view value, T defaults,
                                Codec codec) {
  if (value.size() > quorum::kMaxRegisterValueBytes) {
    return absl::DataLossError(what + " is damaged: its size is invalid");
  }
  auto read = process::ReadJson(value, std::move(defaults), codec);
  if (read.ok()) return read;
  if (absl::IsDataLoss(read.status())) return absl::DataLossError(what + " is damaged");
  return absl::DataLossError(absl::StrCat(what, " is damaged: ", read.status().message()));
}

void JobPeriod(process::JsonValue json, Duration& period) {
  int64_t micros = period.micros();
  process::Unsigned(kMaxJobMicros)(json, micros);
  period = Duration::Micros(micros);
}

// A writer's clock may say anything.
void ReportedTime(process::JsonValue json, CommitTime& time) {
  time = CommitTime(std::clamp<int64_t>(time.value(), 0, kMaxJobMicros));
  process::Unsigned(kMaxJobMicros)(json, time);
}

void ReportedPeriod(process::JsonValue json, Duration& period) {
  period = std::clamp(period, Duration(), Duration::Micros(kMaxJobMicros));
  JobPeriod(json, period);
}

// The text reaches a terminal.
std::string Printable(std::string text) {
  if (text.size() > kMaxJobTextBytes) {
    size_t cut = kMaxJobTextBytes - 3;
    while (cut > 0 && (text[cut] & 0xC0) == 0x80) --cut;  // not inside a UTF-8 character
    text = text.substr(0, cut) + "...";
  }
  std::ranges::replace_if(
      text, [](unsigned char c) { return absl::ascii_iscntrl(c) && c != '\n'; }, ' ');
  return text;
}

void JobText(process::JsonValue json, std::string& text) {
  if (!json.is_reading()) text = Printable(text);
  json.Bind(text);
  text = Printable(text);
}

void JobPath(process::JsonValue json, std::string& path) {
  json.Bind(path);
  json.RequireValid(path.size() <= kMaxJobPathBytes &&
                    std::ranges::none_of(path, absl::ascii_iscntrl));
}

// It becomes part of a file's or an object's name.
void JobName(process::JsonValue json, std::string& name) {
  json.Bind(name);
  json.RequireValid(quorum::CheckVolumeName(name).ok());
}

// --- specs

void WorkFields(process::JsonValue json, BackupSpec& spec) {
  backup::ArchiveLocation& at = spec.location;
  json.Field("series", spec.series, JobName);
  const process::JsonValue url = json.Field("url", at.url, JobPath);
  const process::JsonValue key_file = json.Field("key_file", at.key_file, JobPath);
  json.Field("endpoint", at.endpoint, JobPath);
  json.Field("region", at.region, JobPath);
  json.Field("ca_bundle", at.ca_bundle, JobPath);
  json.Field("credentials_file", at.credentials_file, JobPath);
  json.Field("profile", at.profile, JobPath);
  const BackupSpec usual;
  json.OmittedIf(at.config_file.empty(), "config_file", at.config_file, JobPath);
  json.OmittedIf(at.sts_endpoint.empty(), "sts_endpoint", at.sts_endpoint, JobPath);
  json.OmittedIf(!at.instance_role, "instance_role", at.instance_role);
  json.OmittedIf(at.may_delete, "may_delete", at.may_delete);
  json.OmittedIf(at.parallel == usual.location.parallel, "parallel", at.parallel,
                 process::Unsigned(backup::ArchiveLocation::kMaxParallel));
  json.Require(at.parallel > 0, "its parallel is invalid");
  json.OmittedIf(spec.refreshes, "refreshes", spec.refreshes);
  json.OmittedIf(spec.verification == usual.verification, "verification", spec.verification,
                 process::NamesUpTo(Verification::kOff));
  const process::JsonValue every = json.Field("every_us", spec.every, JobPeriod);
  const process::JsonValue keep = json.Field("keep_us", spec.keep, JobPeriod);
  url.RequireValid(at.is_s3() || at.url.starts_with('/'));
  key_file.RequireValid(at.key_file.starts_with('/'));
  every.RequireValid(spec.every > Duration());
  keep.RequireValid(spec.keep >= Duration::Seconds(1));
}

void WorkFields(process::JsonValue json, MirrorSpec& spec) {
  std::set<std::string> labels;
  const auto peer_fields = [&labels](process::JsonValue element, Peer& peer) {
    const process::JsonValue label = element.Field("label", peer.label, JobName);
    const process::JsonValue path = element.Field("path", peer.path, JobPath);
    element.Field("tls_dir", peer.tls_dir, JobPath);
    label.RequireValid(labels.insert(peer.label).second);
    path.RequireValid(peer.path.starts_with('/'));
  };
  const process::JsonValue peers = json.At("peers");
  peers.Require(peers.IsArray(1, MirrorSpec::kMaxPeers), "its peer list is invalid");
  process::ListOf(peer_fields)(peers, spec.peers);
}

void TableRegionFields(process::JsonValue json, TableRegion& region) {
  json.Field("label", region.label, JobName);
  json.Field("path", region.path, JobPath);
  json.Field("addresses", region.addresses, process::ListOf(JobPath));
  json.Field("has_keys", region.has_keys);
  json.Require(!region.addresses.empty(), "a region has no address");
}

void WorkFields(process::JsonValue json, ReplicationSpec& spec) {
  const process::JsonValue regions = json.At("regions");
  regions.Require(regions.IsArray(2, MirrorSpec::kMaxPeers), "its list of regions is invalid");
  process::ListOf(TableRegionFields)(regions, spec.regions);
}

void JobSpecFields(process::JsonValue json, JobSpec& spec) {
  const process::JsonValue timeline = json.Field("timeline", spec.timeline, process::Unsigned());
  const process::JsonValue revision = json.Field("revision", spec.revision, process::Unsigned());
  json.Field("home", spec.home, JobPath);
  timeline.RequireValid(spec.timeline != TimelineId());
  revision.RequireValid(spec.revision != 0);
  std::visit([json](auto& work) { WorkFields(json, work); }, spec.work);
}

// --- reports

void LogPositionFields(process::JsonValue json, quorum::LogPosition& position) {
  json.Field("timeline", position.timeline, process::Unsigned());
  json.Field("lsn", position.lsn, process::Unsigned());
  json.Field("time_us", position.time, ReportedTime);
  json.Field("read_to", position.read_to, process::Unsigned());
}

void JobCopyFields(process::JsonValue json, JobCopy& copy) {
  json.Field("done_bytes", copy.done_bytes, process::Unsigned());
  json.Field("total_bytes", copy.total_bytes, process::Unsigned());
  json.Field("copied_pages", copy.copied_pages, process::Unsigned());
}

void BackupReportFields(process::JsonValue json, BackupReport& part) {
  json.Field("series", part.series, JobText);
  json.Field("has_base", part.has_base);
  json.Field("image_bytes", part.image_bytes, process::Unsigned());
  json.Field("restorable_from_us", part.restorable_from, ReportedTime);
  json.Field("gaps", part.gaps, process::Unsigned());
  json.OmittedIf(part.defect.empty(), "defect", part.defect, JobText);
  json.OmittedIf(part.verifies, "verifies", part.verifies);
  json.Field("verified_at_us", part.verified_at, ReportedTime);
  json.Field("problem", part.problem, JobText);
  json.Field("upkeep_error", part.upkeep_error, JobText);
}

void MirrorReportFields(process::JsonValue json, MirrorReport& part) {
  json.Field("term", part.term, process::Unsigned());
  json.Field("source", part.source, JobText);
  json.Field("copied_pages", part.copied_pages, process::Unsigned());
  json.Field("peer_error", part.peer_error, JobText);
  json.Optional("role", part.role, process::NamesUpTo(quorum::VolumeRole::kRestoring));
}

void JobReportFields(process::JsonValue json, JobReport& report) {
  json.Field("revision", report.revision, process::Unsigned());
  json.Field("runner", report.runner, JobText);
  json.Field("reported_at_us", report.reported_at, ReportedTime);
  json.Field("phase", report.phase, process::NamesUpTo(JobPhase::kStopped));
  json.Field("error", report.error, JobText);
  json.Field("errors", report.errors, process::Unsigned());
  json.Field("current_at_us", report.current_at, ReportedTime);
  json.Field("retention_us", report.retention, ReportedPeriod);
  json.Field("waiting_for", report.waiting_for, JobText);
  json.Optional("position", report.position, LogPositionFields);
  json.Optional("copy", report.copy, JobCopyFields);
  json.OmittedIf(report.backup == BackupReport(), "backup", report.backup, BackupReportFields);
  json.OmittedIf(report.mirror == MirrorReport(), "mirror", report.mirror, MirrorReportFields);
}

void RestoredVolumeFields(process::JsonValue json, RestoredVolume& restored) {
  json.Field("timeline", restored.timeline, process::Unsigned());
  json.Field("series", restored.series, JobName);
  json.Field("source_timeline", restored.source_timeline, process::Unsigned());
}

void SettingsFields(process::JsonValue json, ServerSpec& server) {
  json.Field("engine", server.engine, JobName);
  json.Field("port", server.port, process::Unsigned(UINT16_MAX));
  json.Field("options", server.options);
}

void InitSqlFields(process::JsonValue json, std::vector<std::string>& scripts) {
  json.OmittedIf(scripts.empty(), "init_sql", scripts);
}

}  // namespace

std::string EncodeJobSpec(const JobSpec& spec) { return process::WriteJson(spec, JobSpecFields); }

absl::StatusOr<JobSpec> DecodeJobSpec(const JobId& id, std::string_view value) {
  JobSpec spec{.volume = id.volume};
  if (id.kind == JobKind::kMirror) spec.work = MirrorSpec();
  if (id.kind == JobKind::kReplication) spec.work = ReplicationSpec();
  return DecodeJobJson("the spec of the " + id.text(), value, spec, JobSpecFields);
}

std::string EncodeJobReport(const JobReport& report) {
  return process::WriteJson(report, JobReportFields);
}

absl::StatusOr<JobReport> DecodeJobReport(std::string_view value) {
  return DecodeJobJson("a job's report", value, JobReport(), JobReportFields);
}

std::string EncodeRestoredVolume(const RestoredVolume& restored) {
  return process::WriteJson(restored, RestoredVolumeFields);
}

absl::StatusOr<RestoredVolume> DecodeRestoredVolume(std::string_view value) {
  return DecodeJobJson("the record of a restore", value, RestoredVolume(), RestoredVolumeFields);
}

std::string EncodeSettings(const ServerSpec& server, std::vector<std::string> init_sql) {
  return process::WriteJson(server, [&init_sql](process::JsonValue json, ServerSpec& spec) {
    SettingsFields(json, spec);
    InitSqlFields(json, init_sql);
  });
}

absl::StatusOr<std::vector<std::string>> DecodeInitSql(std::string_view settings) {
  return DecodeJobJson("the image's server description", settings, std::vector<std::string>(),
                       InitSqlFields);
}

absl::StatusOr<std::optional<ServerSpec>> DecodeSettings(std::string_view settings) {
  if (settings.empty()) return std::nullopt;
  return DecodeJobJson("the image's server description", settings, ServerSpec{.generation = 1},
                       SettingsFields);
}

}  // namespace hexad::control
