#include "control/jobs/job_codec.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <stdexcept>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/register.h"

namespace hexad::control {
namespace {

using Json = nlohmann::json;

constexpr size_t kMaxJobTextBytes = 1'500;
constexpr size_t kMaxJobPathBytes = 4'096;
// About 250 years: as nanoseconds it fits an int64_t, and so does the difference of two times.
constexpr uint64_t kMaxJobMicros = uint64_t{8'000'000'000} * 1'000'000;

std::string DumpJobJson(const Json& json) {
  return json.dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

void Expect(bool holds, const char* field) {
  if (!holds) throw std::invalid_argument(absl::StrCat("its ", field, " is invalid"));
}

template <class Decode>
auto DecodeJobJson(const std::string& what, std::string_view value, Decode decode)
    -> absl::StatusOr<decltype(decode(Json()))> {
  try {
    Expect(value.size() <= quorum::kMaxRegisterValueBytes, "size");
    return decode(Json::parse(value));
  } catch (const Json::exception&) {
    return absl::DataLossError(what + " is damaged");
  } catch (const std::invalid_argument& error) {
    return absl::DataLossError(absl::StrCat(what, " is damaged: ", error.what()));
  }
}

uint64_t NumberAt(const Json& from, const char* field, uint64_t most = UINT64_MAX) {
  const Json& number = from.at(field);
  Expect(number.is_number_unsigned() && number.get<uint64_t>() <= most, field);
  return number.get<uint64_t>();
}

CommitTime TimeAt(const Json& from, const char* field) {
  return CommitTime(static_cast<int64_t>(NumberAt(from, field, kMaxJobMicros)));
}

Duration DurationAt(const Json& from, const char* field) {
  return Duration::Micros(TimeAt(from, field).value());
}

// A writer's clock may say anything.
uint64_t StoredMicros(int64_t micros) {
  return std::min(static_cast<uint64_t>(std::max<int64_t>(micros, 0)), kMaxJobMicros);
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

std::string TextAt(const Json& from, const char* field) {
  return Printable(from.at(field).get<std::string>());
}

std::string PathAt(const Json& from, const char* field) {
  auto path = from.at(field).get<std::string>();
  Expect(path.size() <= kMaxJobPathBytes && std::ranges::none_of(path, absl::ascii_iscntrl), field);
  return path;
}

// It becomes part of a file's or an object's name.
std::string NameAt(const Json& from, const char* field) {
  auto name = from.at(field).get<std::string>();
  Expect(quorum::CheckVolumeName(name).ok(), field);
  return name;
}

template <class Enum>
Enum EnumAt(const Json& from, const char* field, Enum last) {
  const auto name = from.at(field).get<std::string>();
  int number = 0;
  while (name != NameOf(static_cast<Enum>(number))) {
    Expect(++number <= static_cast<int>(last), field);
  }
  return static_cast<Enum>(number);
}

// --- specs

Json WorkToJson(const BackupSpec& spec) {
  const backup::ArchiveLocation& at = spec.location;
  return {{"series", spec.series},
          {"url", at.url},
          {"key_file", at.key_file},
          {"endpoint", at.endpoint},
          {"region", at.region},
          {"ca_bundle", at.ca_bundle},
          {"credentials_file", at.credentials_file},
          {"profile", at.profile},
          {"every_us", spec.every.micros()},
          {"keep_us", spec.keep.micros()}};
}

Json WorkToJson(const MirrorSpec& spec) {
  Json peers = Json::array();
  for (const Peer& peer : spec.peers) {
    peers.push_back({{"label", peer.label}, {"path", peer.path}, {"tls_dir", peer.tls_dir}});
  }
  return {{"peers", std::move(peers)}};
}

BackupSpec BackupSpecFrom(const Json& from) {
  BackupSpec spec{.series = NameAt(from, "series"),
                  .location = {.url = PathAt(from, "url"),
                               .key_file = PathAt(from, "key_file"),
                               .endpoint = PathAt(from, "endpoint"),
                               .region = PathAt(from, "region"),
                               .ca_bundle = PathAt(from, "ca_bundle"),
                               .credentials_file = PathAt(from, "credentials_file"),
                               .profile = PathAt(from, "profile")},
                  .every = DurationAt(from, "every_us"),
                  .keep = DurationAt(from, "keep_us")};
  Expect(spec.location.is_s3() || spec.location.url.starts_with('/'), "url");
  Expect(spec.location.key_file.starts_with('/'), "key_file");
  Expect(spec.every > Duration(), "every_us");
  Expect(spec.keep >= Duration::Seconds(1), "keep_us");
  return spec;
}

MirrorSpec MirrorSpecFrom(const Json& from) {
  const Json& peers = from.at("peers");
  Expect(peers.is_array() && !peers.empty() && peers.size() <= MirrorSpec::kMaxPeers, "peer list");
  MirrorSpec spec;
  std::set<std::string> labels;
  for (const Json& peer : peers) {
    spec.peers.push_back({NameAt(peer, "label"), PathAt(peer, "path"), PathAt(peer, "tls_dir")});
    Expect(labels.insert(spec.peers.back().label).second, "label");
    Expect(spec.peers.back().path.starts_with('/'), "path");
  }
  return spec;
}

// --- reports

Json PartToJson(const BackupReport& part) {
  return {{"series", Printable(part.series)},
          {"has_base", part.has_base},
          {"image_bytes", part.image_bytes},
          {"restorable_from_us", StoredMicros(part.restorable_from.value())},
          {"gaps", part.gaps},
          {"verified_at_us", StoredMicros(part.verified_at.value())},
          {"problem", Printable(part.problem)},
          {"upkeep_error", Printable(part.upkeep_error)}};
}

Json PartToJson(const MirrorReport& part) {
  Json json = {{"term", part.term},
               {"source", Printable(part.source)},
               {"copied_pages", part.copied_pages},
               {"peer_error", Printable(part.peer_error)}};
  if (part.role.has_value()) json["role"] = NameOf(*part.role);
  return json;
}

BackupReport BackupReportFrom(const Json& from) {
  return {.series = TextAt(from, "series"),
          .has_base = from.at("has_base").get<bool>(),
          .image_bytes = NumberAt(from, "image_bytes"),
          .restorable_from = TimeAt(from, "restorable_from_us"),
          .gaps = NumberAt(from, "gaps"),
          .verified_at = TimeAt(from, "verified_at_us"),
          .problem = TextAt(from, "problem"),
          .upkeep_error = TextAt(from, "upkeep_error")};
}

MirrorReport MirrorReportFrom(const Json& from) {
  MirrorReport part{.term = NumberAt(from, "term"),
                    .source = TextAt(from, "source"),
                    .copied_pages = NumberAt(from, "copied_pages"),
                    .peer_error = TextAt(from, "peer_error")};
  if (from.contains("role")) part.role = EnumAt(from, "role", quorum::VolumeRole::kRestoring);
  return part;
}

JobReport JobReportFrom(const Json& from) {
  JobReport report{.revision = NumberAt(from, "revision"),
                   .runner = TextAt(from, "runner"),
                   .reported_at = TimeAt(from, "reported_at_us"),
                   .phase = EnumAt(from, "phase", JobPhase::kStopped),
                   .error = TextAt(from, "error"),
                   .errors = NumberAt(from, "errors"),
                   .current_at = TimeAt(from, "current_at_us"),
                   .retention = DurationAt(from, "retention_us"),
                   .waiting_for = TextAt(from, "waiting_for")};
  if (from.contains("position")) {
    const Json& at = from.at("position");
    report.position = {TimelineId(NumberAt(at, "timeline")), Lsn(NumberAt(at, "lsn")),
                       TimeAt(at, "time_us"), Lsn(NumberAt(at, "read_to"))};
  }
  if (from.contains("copy")) {
    const Json& copy = from.at("copy");
    report.copy = {NumberAt(copy, "done_bytes"), NumberAt(copy, "total_bytes"),
                   NumberAt(copy, "copied_pages")};
  }
  if (from.contains("backup")) report.backup = BackupReportFrom(from.at("backup"));
  if (from.contains("mirror")) report.mirror = MirrorReportFrom(from.at("mirror"));
  return report;
}

}  // namespace

std::string EncodeJobSpec(const JobSpec& spec) {
  Json json = std::visit([](const auto& work) { return WorkToJson(work); }, spec.work);
  json["timeline"] = spec.timeline.value();
  json["revision"] = spec.revision;
  json["home"] = spec.home;
  return DumpJobJson(json);
}

absl::StatusOr<JobSpec> DecodeJobSpec(const JobId& id, std::string_view value) {
  return DecodeJobJson("the spec of the " + id.text(), value, [&id](const Json& from) {
    JobSpec spec{.volume = id.volume,
                 .timeline = TimelineId(NumberAt(from, "timeline")),
                 .revision = NumberAt(from, "revision"),
                 .home = PathAt(from, "home")};
    Expect(spec.timeline != TimelineId(), "timeline");
    Expect(spec.revision != 0, "revision");
    if (id.kind == JobKind::kBackup) {
      spec.work = BackupSpecFrom(from);
    } else {
      spec.work = MirrorSpecFrom(from);
    }
    return spec;
  });
}

std::string EncodeJobReport(const JobReport& report) {
  Json json = {{"revision", report.revision},
               {"runner", Printable(report.runner)},
               {"reported_at_us", StoredMicros(report.reported_at.value())},
               {"phase", NameOf(report.phase)},
               {"error", Printable(report.error)},
               {"errors", report.errors},
               {"current_at_us", StoredMicros(report.current_at.value())},
               {"retention_us", StoredMicros(report.retention.micros())},
               {"waiting_for", Printable(report.waiting_for)}};
  if (const auto& at = report.position) {
    json["position"] = {{"timeline", at->timeline.value()},
                        {"lsn", at->lsn.value()},
                        {"time_us", StoredMicros(at->time.value())},
                        {"read_to", at->read_to.value()}};
  }
  if (const auto& copy = report.copy) {
    json["copy"] = {{"done_bytes", copy->done_bytes},
                    {"total_bytes", copy->total_bytes},
                    {"copied_pages", copy->copied_pages}};
  }
  if (report.backup != BackupReport()) json["backup"] = PartToJson(report.backup);
  if (report.mirror != MirrorReport()) json["mirror"] = PartToJson(report.mirror);
  return DumpJobJson(json);
}

absl::StatusOr<JobReport> DecodeJobReport(std::string_view value) {
  return DecodeJobJson("a job's report", value, JobReportFrom);
}

std::string EncodeSettings(const ServerSpec& server) {
  return DumpJobJson(
      {{"engine", server.engine}, {"port", server.port}, {"options", server.options}});
}

absl::StatusOr<std::optional<ServerSpec>> DecodeSettings(std::string_view settings) {
  if (settings.empty()) return std::nullopt;
  return DecodeJobJson("the image's server description", settings, [](const Json& from) {
    return std::optional(ServerSpec{.generation = 1,
                                    .engine = NameAt(from, "engine"),
                                    .port = static_cast<int>(NumberAt(from, "port", UINT16_MAX)),
                                    .options = from.at("options").get<std::vector<std::string>>()});
  });
}

}  // namespace hexad::control
