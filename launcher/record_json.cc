#include "launcher/record_json.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace hexad::launcher {
namespace {

using nlohmann::json;

// Identities are hexadecimal text: 64 bits do not survive every JSON reader as a number.
std::string Hex(uint64_t value) { return absl::StrCat(absl::Hex(value, absl::kZeroPad16)); }

uint64_t FromHex(const json& text) {
  uint64_t value = 0;
  if (!absl::SimpleHexAtoi(text.get<std::string>(), &value)) {
    throw json::other_error::create(501, "not a hexadecimal number", &text);
  }
  return value;
}

const char* NameOf(Forming forming) {
  switch (forming) {
    case Forming::kFresh:
      return "fresh";
    case Forming::kForming:
      return "forming";
    case Forming::kFormed:
      return "formed";
  }
  return "fresh";
}

Forming FormingOf(const json& name) {
  for (const Forming forming : {Forming::kFresh, Forming::kForming, Forming::kFormed}) {
    if (name == NameOf(forming)) return forming;
  }
  throw json::other_error::create(501, "neither fresh, forming nor formed", &name);
}

json ToJson(const NodeRecord& node) {
  return {{"id", node.id},
          {"az", node.az},
          {"address", node.address},
          {"metrics", node.metrics},
          {"incarnation", Hex(node.incarnation)},
          {"added", node.added}};
}

NodeRecord NodeFromJson(const json& from) {
  return {.id = from.at("id"),
          .az = from.at("az"),
          .address = from.at("address"),
          .metrics = from.at("metrics"),
          .incarnation = FromHex(from.at("incarnation")),
          .added = from.value("added", 0)};
}

json ToJson(const LegacyServer& server) {
  return {{"volume", server.volume},
          {"engine", server.engine},
          {"address", server.address},
          {"options", server.options},
          {"retired", server.retired}};
}

LegacyServer ServerFromJson(const json& from) {
  return {.volume = from.at("volume"),
          .engine = from.at("engine"),
          .address = from.at("address"),
          .options = from.at("options").get<std::vector<std::string>>(),
          .retired = from.at("retired")};
}

json ToJson(const Deployment& deployment) {
  json out = {{"id", Hex(deployment.id)},
              {"serial", deployment.serial},
              {"insecure", deployment.insecure},
              {"hosts", json::array()},
              {"servers", json::array()}};
  for (const HostRecord& host : deployment.hosts) {
    out["hosts"].push_back({{"name", host.name}, {"az", host.az}, {"number", host.number}});
  }
  for (const HostedServer& server : deployment.servers) {
    out["servers"].push_back({{"volume", server.volume},
                              {"engine", server.engine},
                              {"port", server.port},
                              {"mount_port", server.mount_port}});
  }
  return out;
}

Deployment DeploymentFromJson(const json& from) {
  Deployment deployment;
  deployment.id = FromHex(from.at("id"));
  deployment.serial = from.at("serial");
  deployment.insecure = from.at("insecure");
  for (const json& host : from.at("hosts")) {
    deployment.hosts.push_back({host.at("name"), host.at("az"), host.at("number")});
  }
  if (deployment.hosts.empty()) throw json::other_error::create(501, "no hosts", &from);
  for (const json& server : from.at("servers")) {
    deployment.servers.push_back(
        {server.at("volume"), server.at("engine"), server.at("port"), server.at("mount_port")});
  }
  return deployment;
}

ClusterRecord RecordFromJson(const json& from) {
  ClusterRecord record;
  record.format = from.at("format");
  record.port_block = from.at("port_block");
  for (const json& node : from.at("nodes")) record.nodes.push_back(NodeFromJson(node));
  record.compute_address = from.at("compute").at("address");
  record.compute_metrics = from.at("compute").at("metrics");
  record.compute_sql = from.at("compute").at("sql");
  record.bench_metrics = from.at("bench").at("metrics");
  record.volume = from.at("compute").at("volume");
  record.clones = from.at("compute").at("clones").get<std::vector<std::string>>();
  record.forming = FormingOf(from.at("forming"));
  record.cluster = FromHex(from.at("cluster"));
  record.faults = from.at("faults");
  // Younger than the format. An older "direct_log" says only that the log was an option then.
  record.direct_log = !from.value("ordinary_log", false);
  record.repair_after_ms = from.value("repair_after_ms", int64_t{0});
  record.fill_rate = from.value("fill_rate", uint32_t{0});
  for (const json& server : from.value("servers", json::array())) {
    record.legacy_servers.push_back(ServerFromJson(server));
  }
  for (const json& standby : from.value("standbys", json::array())) {
    record.standbys.push_back({standby.at("id"), standby.at("az"), standby.at("address"),
                               standby.at("metrics"), standby.at("sql")});
  }
  for (const json& replica : from.value("replicas", json::array())) {
    record.replicas.push_back(
        {replica.at("id"), replica.at("az"), "", replica.at("metrics"), replica.at("sql")});
  }
  if (!record.replicas.empty()) record.reader_sql = from.at("reader_sql");
  for (const json& node : from.value("founders", json::array())) {
    record.founders.push_back(NodeFromJson(node));
  }
  for (const json& seat : from.value("roster", json::array())) {
    record.roster.push_back({NodeId(seat.at("id").get<std::string>()),
                             AzId(seat.at("az").get<std::string>()),
                             Incarnation(FromHex(seat.at("incarnation")))});
  }
  if (record.format == kHostsRecordFormat) {
    record.deployment = DeploymentFromJson(from.at("deployment"));
  }
  return record;
}

}  // namespace

std::string EncodeRecord(const ClusterRecord& record) {
  json out = {{"format", FormatOf(record)},
              {"hexad", HEXAD_VERSION},
              {"cluster", Hex(record.cluster)},
              {"forming", NameOf(record.forming)},
              {"port_block", record.port_block},
              {"nodes", json::array()},
              {"compute",
               {{"address", record.compute_address},
                {"metrics", record.compute_metrics},
                {"sql", record.compute_sql},
                {"volume", record.volume},
                {"clones", record.clones}}},
              {"bench", {{"metrics", record.bench_metrics}}},
              {"faults", record.faults},
              {"ordinary_log", !record.direct_log},
              {"repair_after_ms", record.repair_after_ms},
              {"fill_rate", record.fill_rate},
              {"servers", json::array()}};
  for (const NodeRecord& node : record.nodes) out["nodes"].push_back(ToJson(node));
  for (const LegacyServer& server : record.legacy_servers) out["servers"].push_back(ToJson(server));
  for (const ComputeRecord& standby : record.standbys) {
    out["standbys"].push_back({{"id", standby.id},
                               {"az", standby.az},
                               {"address", standby.address},
                               {"metrics", standby.metrics},
                               {"sql", standby.sql}});
  }
  for (const ComputeRecord& replica : record.replicas) {
    out["replicas"].push_back({{"id", replica.id},
                               {"az", replica.az},
                               {"metrics", replica.metrics},
                               {"sql", replica.sql}});
    out["reader_sql"] = record.reader_sql;
  }
  for (const NodeRecord& node : record.founders) out["founders"].push_back(ToJson(node));
  for (const quorum::RosterNode& seat : record.roster) {
    out["roster"].push_back({{"id", seat.node.value()},
                             {"az", seat.az.value()},
                             {"incarnation", Hex(seat.incarnation.value())}});
  }
  if (record.on_hosts()) out["deployment"] = ToJson(record.deployment);
  return out.dump(2) + "\n";
}

// nlohmann reports by exception; none leaves this file.
absl::StatusOr<ClusterRecord> DecodeRecord(const std::string& text) {
  try {
    const json from = json::parse(text);
    const int format = from.at("format");
    if (format < kOldestRecordFormat || format > kHostsRecordFormat) {
      return absl::FailedPreconditionError(absl::StrCat(
          "format ", format, ", and this hexad ", HEXAD_VERSION, " knows formats ",
          kOldestRecordFormat, " to ", kHostsRecordFormat, "; it was written by hexad ",
          from.value("hexad", std::string("of an unknown version"))));
    }
    return RecordFromJson(from);
  } catch (const json::exception& error) {
    return absl::DataLossError(error.what());
  }
}

std::string EncodeIdentity(const ProcessIdentity& identity) {
  const json out = {{"pid", identity.pid},
                    {"start_ticks", identity.start_ticks},
                    {"exe", identity.exe},
                    {"boot_id", identity.boot_id},
                    {"writes_to", identity.writes_to}};
  return out.dump() + "\n";
}

absl::StatusOr<ProcessIdentity> DecodeIdentity(const std::string& text) {
  try {
    const json from = json::parse(text);
    return ProcessIdentity{.pid = from.at("pid"),
                           .start_ticks = from.at("start_ticks"),
                           .exe = from.at("exe"),
                           .boot_id = from.at("boot_id"),
                           .writes_to = from.value("writes_to", std::string())};
  } catch (const json::exception& error) {
    return absl::DataLossError(error.what());
  }
}

}  // namespace hexad::launcher
