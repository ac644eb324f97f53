#include "control/jobs/job_codec.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "control/json/fields.h"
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
  auto read = ReadJson(value, std::move(defaults), codec);
  if (read.ok()) return read;
  if (absl::IsDataLoss(read.status())) return absl::DataLossError(what + " is damaged");
  return absl::DataLossError(absl::StrCat(what, " is damaged: ", read.status().message()));
}

void JobPeriod(JsonValue json, Duration& period) {
  int64_t micros = period.micros();
  Unsigned(kMaxJobMicros)(json, micros);
  period = Duration::Micros(micros);
}

// A writer's clock may say anything.
void ReportedTime(JsonValue json, CommitTime& time) {
  time = CommitTime(std::clamp<int64_t>(time.value(), 0, kMaxJobMicros));
  Unsigned(kMaxJobMicros)(json, time);
}

void ReportedPeriod(JsonValue json, Duration& period) {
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

void JobText(JsonValue json, std::string& text) {
  if (!json.is_reading()) text = Printable(text);
  json.Bind(text);
  text = Printable(text);
}

void JobPath(JsonValue json, std::string& path) {
  json.Bind(path);
  json.RequireValid(path.size() <= kMaxJobPathBytes &&
                    std::ranges::none_of(path, absl::ascii_iscntrl));
}

// It becomes part of a file's or an object's name.
void JobName(JsonValue json, std::string& name) {
  json.Bind(name);
  json.RequireValid(quorum::CheckVolumeName(name).ok());
}

// --- specs

void WorkFields(JsonValue json, BackupSpec& spec) {
  backup::ArchiveLocation& at = spec.location;
  json.Field("series", spec.series, JobName);
  const JsonValue url = json.Field("url", at.url, JobPath);
  const JsonValue key_file = json.Field("key_file", at.key_file, JobPath);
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
                 Unsigned(backup::ArchiveLocation::kMaxParallel));
  json.Require(at.parallel > 0, "its parallel is invalid");
  json.OmittedIf(spec.refreshes, "refreshes", spec.refreshes);
  json.OmittedIf(spec.verification == usual.verification, "verification", spec.verification,
                 NamesUpTo(Verification::kOff));
  const JsonValue every = json.Field("every_us", spec.every, JobPeriod);
  const JsonValue keep = json.Field("keep_us", spec.keep, JobPeriod);
  url.RequireValid(at.is_s3() || at.url.starts_with('/'));
  key_file.RequireValid(at.key_file.starts_with('/'));
  every.RequireValid(spec.every > Duration());
  keep.RequireValid(spec.keep >= Duration::Seconds(1));
}

void WorkFields(JsonValue json, MirrorSpec& spec) {
  std::set<std::string> labels;
  const auto peer_fields = [&labels](JsonValue element, Peer& peer) {
    const JsonValue label = element.Field("label", peer.label, JobName);
    const JsonValue path = element.Field("path", peer.path, JobPath);
    element.Field("tls_dir", peer.tls_dir, JobPath);
    label.RequireValid(labels.insert(peer.label).second);
    path.RequireValid(peer.path.starts_with('/'));
  };
  const JsonValue peers = json.At("peers");
  peers.Require(peers.IsArray(1, MirrorSpec::kMaxPeers), "its peer list is invalid");
  ListOf(peer_fields)(peers, spec.peers);
}

void TableRegionFields(JsonValue json, TableRegion& region) {
  json.Field("label", region.label, JobName);
  json.Field("path", region.path, JobPath);
  json.Field("addresses", region.addresses, ListOf(JobPath));
  json.Field("has_keys", region.has_keys);
  json.Require(!region.addresses.empty(), "a region has no address");
}

void WorkFields(JsonValue json, ReplicationSpec& spec) {
  const JsonValue regions = json.At("regions");
  regions.Require(regions.IsArray(2, MirrorSpec::kMaxPeers), "its list of regions is invalid");
  ListOf(TableRegionFields)(regions, spec.regions);
}

void JobSpecFields(JsonValue json, JobSpec& spec) {
  const JsonValue timeline = json.Field("timeline", spec.timeline, Unsigned());
  const JsonValue revision = json.Field("revision", spec.revision, Unsigned());
  json.Field("home", spec.home, JobPath);
  timeline.RequireValid(spec.timeline != TimelineId());
  revision.RequireValid(spec.revision != 0);
  std::visit([json](auto& work) { WorkFields(json, work); }, spec.work);
}

// --- reports

void LogPositionFields(JsonValue json, quorum::LogPosition& position) {
  json.Field("timeline", position.timeline, Unsigned());
  json.Field("lsn", position.lsn, Unsigned());
  json.Field("time_us", position.time, ReportedTime);
  json.Field("read_to", position.read_to, Unsigned());
}

void JobCopyFields(JsonValue json, JobCopy& copy) {
  json.Field("done_bytes", copy.done_bytes, Unsigned());
  json.Field("total_bytes", copy.total_bytes, Unsigned());
  json.Field("copied_pages", copy.copied_pages, Unsigned());
}

void BackupReportFields(JsonValue json, BackupReport& part) {
  json.Field("series", part.series, JobText);
  json.Field("has_base", part.has_base);
  json.Field("image_bytes", part.image_bytes, Unsigned());
  json.Field("restorable_from_us", part.restorable_from, ReportedTime);
  json.Field("gaps", part.gaps, Unsigned());
  json.OmittedIf(part.defect.empty(), "defect", part.defect, JobText);
  json.OmittedIf(part.verifies, "verifies", part.verifies);
  json.Field("verified_at_us", part.verified_at, ReportedTime);
  json.Field("problem", part.problem, JobText);
  json.Field("upkeep_error", part.upkeep_error, JobText);
}

void MirrorReportFields(JsonValue json, MirrorReport& part) {
  json.Field("term", part.term, Unsigned());
  json.Field("source", part.source, JobText);
  json.Field("copied_pages", part.copied_pages, Unsigned());
  json.Field("peer_error", part.peer_error, JobText);
  json.Optional("role", part.role, NamesUpTo(quorum::VolumeRole::kRestoring));
}

void JobReportFields(JsonValue json, JobReport& report) {
  json.Field("revision", report.revision, Unsigned());
  json.Field("runner", report.runner, JobText);
  json.Field("reported_at_us", report.reported_at, ReportedTime);
  json.Field("phase", report.phase, NamesUpTo(JobPhase::kStopped));
  json.Field("error", report.error, JobText);
  json.Field("errors", report.errors, Unsigned());
  json.Field("current_at_us", report.current_at, ReportedTime);
  json.Field("retention_us", report.retention, ReportedPeriod);
  json.Field("waiting_for", report.waiting_for, JobText);
  json.Optional("position", report.position, LogPositionFields);
  json.Optional("copy", report.copy, JobCopyFields);
  json.OmittedIf(report.backup == BackupReport(), "backup", report.backup, BackupReportFields);
  json.OmittedIf(report.mirror == MirrorReport(), "mirror", report.mirror, MirrorReportFields);
}

void RestoredVolumeFields(JsonValue json, RestoredVolume& restored) {
  json.Field("timeline", restored.timeline, Unsigned());
  json.Field("series", restored.series, JobName);
  json.Field("source_timeline", restored.source_timeline, Unsigned());
}

void SettingsFields(JsonValue json, ServerSpec& server) {
  json.Field("engine", server.engine, JobName);
  json.Field("port", server.port, Unsigned(UINT16_MAX));
  json.Field("options", server.options);
}

void InitSqlFields(JsonValue json, std::vector<std::string>& scripts) {
  json.OmittedIf(scripts.empty(), "init_sql", scripts);
}

}  // namespace

std::string EncodeJobSpec(const JobSpec& spec) { return WriteJson(spec, JobSpecFields); }

absl::StatusOr<JobSpec> DecodeJobSpec(const JobId& id, std::string_view value) {
  JobSpec spec{.volume = id.volume};
  if (id.kind == JobKind::kMirror) spec.work = MirrorSpec();
  if (id.kind == JobKind::kReplication) spec.work = ReplicationSpec();
  return DecodeJobJson("the spec of the " + id.text(), value, spec, JobSpecFields);
}

std::string EncodeJobReport(const JobReport& report) { return WriteJson(report, JobReportFields); }

absl::StatusOr<JobReport> DecodeJobReport(std::string_view value) {
  return DecodeJobJson("a job's report", value, JobReport(), JobReportFields);
}

std::string EncodeRestoredVolume(const RestoredVolume& restored) {
  return WriteJson(restored, RestoredVolumeFields);
}

absl::StatusOr<RestoredVolume> DecodeRestoredVolume(std::string_view value) {
  return DecodeJobJson("the record of a restore", value, RestoredVolume(), RestoredVolumeFields);
}

std::string EncodeSettings(const ServerSpec& server, std::vector<std::string> init_sql) {
  return WriteJson(server, [&init_sql](JsonValue json, ServerSpec& spec) {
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
