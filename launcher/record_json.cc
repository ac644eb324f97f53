#include "launcher/record_json.h"

#include <array>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/json/cache_fields.h"
#include "process/json/fields.h"
#include "proto/release.h"

namespace hexad::launcher {
namespace {

using process::JsonValue;
using process::ListOf;

// Identities are hexadecimal text: 64 bits do not survive every JSON reader as a number.
void HexIdentity(JsonValue json, uint64_t& id) {
  std::string text = absl::StrCat(absl::Hex(id, absl::kZeroPad16));
  json.Bind(text);
  json.Require(absl::SimpleHexAtoi(text, &id), "not a hexadecimal number");
}

void FormingName(JsonValue json, Forming& forming) {
  static constexpr std::array kNames = {"fresh", "forming", "formed"};
  const auto name_of = [](Forming value) { return kNames.at(static_cast<size_t>(value)); };
  json.Require(json.IsString() && json.BindName(forming, Forming::kFormed, name_of),
               "neither fresh, forming nor formed");
}

void NodeRecordFields(JsonValue json, NodeRecord& node) {
  json.Field("id", node.id);
  json.Field("az", node.az);
  json.Field("address", node.address);
  json.Field("metrics", node.metrics);
  json.Field("incarnation", node.incarnation, HexIdentity);
  json.Defaulted("added", node.added);
}

void LegacyServerFields(JsonValue json, LegacyServer& server) {
  json.Field("volume", server.volume);
  json.Field("engine", server.engine);
  json.Field("address", server.address);
  json.Field("options", server.options);
  json.Field("retired", server.retired);
}

// A replica has no gRPC address.
template <bool kHasAddress>
void ComputeRecordFields(JsonValue json, ComputeRecord& compute) {
  json.Field("id", compute.id);
  json.Field("az", compute.az);
  if (kHasAddress) json.Field("address", compute.address);
  json.Field("metrics", compute.metrics);
  json.Field("sql", compute.sql);
}

void ListenerFields(JsonValue json, ListenerRecord& listener) {
  json.Field("process", listener.process);
  json.Field("address", listener.address);
}

void TablesListenerFields(JsonValue json, TablesListener& listener) {
  json.Field("address", listener.address);
  json.Field("loopback", listener.is_loopback);
  json.Field("keys", listener.has_keys);
}

void RosterNodeFields(JsonValue json, quorum::RosterNode& seat) {
  json.Field("id", seat.node);
  json.Field("az", seat.az);
  uint64_t incarnation = seat.incarnation.value();
  json.Field("incarnation", incarnation, HexIdentity);
  seat.incarnation = Incarnation(incarnation);
}

void HostRecordFields(JsonValue json, HostRecord& host) {
  json.Field("name", host.name);
  json.Field("az", host.az);
  json.Field("number", host.number);
  json.OmittedIf(host.renamed_from.empty(), "renamed_from", host.renamed_from);
}

void HostedServerFields(JsonValue json, HostedServer& server) {
  json.Field("volume", server.volume);
  json.Field("engine", server.engine);
  json.Field("port", server.port);
  json.Field("mount_port", server.mount_port);
}

void HostedTablesFields(JsonValue json, HostedTables& tables) {
  json.Field("port", tables.port);
  json.Field("volumes", tables.volumes);
}

void DeploymentFields(JsonValue json, Deployment& deployment) {
  json.Field("id", deployment.id, HexIdentity);
  json.Field("serial", deployment.serial);
  json.OmittedIfEmpty("lineage", deployment.lineage, ListOf(HexIdentity));
  json.Field("insecure", deployment.insecure);
  json.Field("hosts", deployment.hosts, ListOf(HostRecordFields));
  json.Require(!deployment.hosts.empty(), "no hosts");
  json.Field("servers", deployment.servers, ListOf(HostedServerFields));
  json.OmittedIf(deployment.server_names.empty(), "server_names", deployment.server_names);
  json.OmittedIf(deployment.clone_ports == servers::PortRange(), "clone_ports",
                 deployment.clone_ports, servers::PortRangeFields);
  json.OmittedIf(deployment.highest_removed_node == 0, "highest_removed_node",
                 deployment.highest_removed_node);
  json.OmittedIfEmpty("programs", deployment.programs, ListOf(servers::EngineProgramsFields));
  json.OmittedIf(deployment.dynamodb.volumes.empty(), "dynamodb", deployment.dynamodb,
                 HostedTablesFields);
}

void ClusterRecordFields(JsonValue json, ClusterRecord& record) {
  json.Field("port_block", record.port_block);
  json.Field("nodes", record.nodes, ListOf(NodeRecordFields));
  json.At("compute").Field("address", record.compute_address);
  json.At("compute").Field("metrics", record.compute_metrics);
  json.At("compute").Field("sql", record.compute_sql);
  json.At("bench").Field("metrics", record.bench_metrics);
  json.At("compute").Field("volume", record.volume);
  json.At("compute").Field("clones", record.clones);
  json.Field("forming", record.forming, FormingName);
  json.Field("cluster", record.cluster, HexIdentity);
  json.Field("faults", record.faults);
  // Younger than the format. An older "direct_log" says only that the log was an option then.
  bool ordinary_log = !json.is_reading() && !record.direct_log;
  json.Defaulted("ordinary_log", ordinary_log);
  record.direct_log = !ordinary_log;
  json.Defaulted("repair_after_ms", record.repair_after_ms);
  json.Defaulted("fill_rate", record.fill_rate);
  process::CacheSettingsField(json, record.cache);
  json.Defaulted("servers", record.legacy_servers, ListOf(LegacyServerFields));
  json.OmittedIfEmpty("standbys", record.standbys, ListOf(ComputeRecordFields<true>));
  json.OmittedIfEmpty("replicas", record.replicas, ListOf(ComputeRecordFields<false>));
  if (!record.replicas.empty()) json.Field("reader_sql", record.reader_sql);
  if (json.is_reading() || record.three_copies) json.Defaulted("three_copies", record.three_copies);
  json.OmittedIfEmpty("dynamodb", record.dynamodb, ListOf(ListenerFields));
  json.OmittedIf(record.dynamodb_listener == TablesListener(), "dynamodb_listener",
                 record.dynamodb_listener, TablesListenerFields);
  json.OmittedIfEmpty("founders", record.founders, ListOf(NodeRecordFields));
  json.OmittedIfEmpty("roster", record.roster, ListOf(RosterNodeFields));
  if (record.format == kHostsRecordFormat) {
    json.Field("deployment", record.deployment, DeploymentFields);
  }
}

// What every format has.
struct VersionedRecord {
  ClusterRecord record = {};
  std::string written_by = "of an unknown version";

  bool has_known_format() const {
    return record.format >= kOldestRecordFormat && record.format <= kHostsRecordFormat;
  }
};

void VersionedRecordFields(JsonValue json, VersionedRecord& file) {
  json.Field("format", file.record.format);
  if (!json.is_reading() || !file.has_known_format()) json.Defaulted("hexad", file.written_by);
  if (file.has_known_format()) ClusterRecordFields(json, file.record);
}

void ProcessIdentityFields(JsonValue json, ProcessIdentity& identity) {
  json.Field("pid", identity.pid);
  json.Field("start_ticks", identity.start_ticks);
  json.Field("exe", identity.exe);
  json.Field("boot_id", identity.boot_id);
  json.Defaulted("writes_to", identity.writes_to);
}

}  // namespace

std::string EncodeRecord(const ClusterRecord& record) {
  VersionedRecord file{.record = record, .written_by = proto::ThisRelease().version};
  file.record.format = FormatOf(record);
  return process::WriteJson(file, VersionedRecordFields,
                            {.indent = 2, .throws_unless_utf8 = true}) +
         "\n";
}

absl::StatusOr<ClusterRecord> DecodeRecord(const std::string& text) {
  const auto file = process::ReadJson(text, VersionedRecord(), VersionedRecordFields);
  if (absl::IsInvalidArgument(file.status())) {  // worded like the other errors of this file
    return absl::DataLossError(
        absl::StrCat("[json.exception.other_error.501] ", file.status().message()));
  }
  if (!file.ok()) return file.status();
  if (file->has_known_format()) return file->record;
  return absl::FailedPreconditionError(
      absl::StrCat("format ", file->record.format, ", and this hexad ",
                   proto::ThisRelease().version, " knows formats ", kOldestRecordFormat, " to ",
                   kHostsRecordFormat, "; it was written by hexad ", file->written_by));
}

std::string EncodeIdentity(const ProcessIdentity& identity) {
  return process::WriteJson(identity, ProcessIdentityFields, {.throws_unless_utf8 = true}) + "\n";
}

absl::StatusOr<ProcessIdentity> DecodeIdentity(const std::string& text) {
  return process::ReadJson(text, ProcessIdentity(), ProcessIdentityFields);
}

}  // namespace hexad::launcher
