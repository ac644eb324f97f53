#include "control/recovery/plan_json.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::array<std::string_view, 3> kStateNames = {"survives", "empty", "lost"};
constexpr std::array<std::string_view, 4> kFateNames = {"whole", "may_lack", "cut", "gone"};

// Ids have 64 bits, which many readers of JSON would round.
template <class Id>
std::string IdText(Id id) {
  return absl::StrCat(absl::Hex(id.value(), absl::kZeroPad16));
}

// The readers below throw, as the JSON library does; ParsePlan catches.
template <class Id>
Id IdFrom(const Json& json) {
  return Id(std::stoull(json.get<std::string>(), nullptr, 16));
}

template <class Enum, size_t kCount>
Enum EnumFrom(const Json& json, const std::array<std::string_view, kCount>& names) {
  const auto found = std::ranges::find(names, json.get<std::string>());
  if (found == names.end()) throw std::invalid_argument("unknown word " + json.dump());
  return static_cast<Enum>(found - names.begin());
}

Json NodeJson(const PlannedNode& node) {
  Json json{{"id", node.node.value()},
            {"az", node.az.value()},
            {"state", kStateNames[static_cast<size_t>(node.state)]},
            {"disk", IdText(node.disk)},
            {"founder", node.founder},
            {"vacant", node.vacant},
            {"quarantined", node.quarantined}};
  if (node.kept_at.has_value()) json["kept_at"] = *node.kept_at;
  return json;
}

PlannedNode NodeFrom(const Json& json) {
  PlannedNode node{NodeId(json.at("id").get<std::string>()), AzId(json.at("az").get<std::string>()),
                   EnumFrom<DiskState>(json.at("state"), kStateNames),
                   IdFrom<Incarnation>(json.at("disk")), json.at("founder").get<bool>()};
  if (json.contains("kept_at")) node.kept_at = json.at("kept_at").get<std::string>();
  node.vacant = json.value("vacant", false);
  node.quarantined = json.value("quarantined", false);
  return node;
}

Json PgJson(const PlannedPg& pg) {
  Json places = Json::array();
  for (const auto& [node, keeps] : pg.places) {
    places.push_back({{"node", node.value()}, {"keeps", keeps}});
  }
  return {{"id", IdText(pg.pg)},
          {"disks_left", pg.Keepers().size()},
          {"proven", pg.proven},
          {"membership_epoch", pg.epoch.value()},
          {"write", pg.write},
          {"page_size", pg.shape.page_size},
          {"first_page", pg.shape.first_page.value()},
          {"page_count", pg.shape.page_count},
          {"places", places}};
}

PlannedPg PgFrom(const Json& json, const Plan& plan) {
  const auto number = [&](const char* key) { return json.at(key).get<uint32_t>(); };
  PlannedPg pg{IdFrom<PgId>(json.at("id")),
               MembershipEpoch(number("membership_epoch")),
               number("write"),
               {number("page_size"), PageNo(number("first_page")), number("page_count")},
               {},
               json.at("proven").get<bool>()};
  for (const Json& place : json.at("places")) {
    const NodeId node(place.at("node").get<std::string>());
    if (std::ranges::count(plan.nodes, node, &PlannedNode::node) == 0) {
      throw std::invalid_argument("unknown node " + node.value());
    }
    pg.places.push_back({node, place.at("keeps").get<bool>()});
  }
  return pg;
}

Json VolumeJson(const PlannedVolume& volume) {
  Json pgs = Json::array();
  for (const PgId pg : volume.pgs) pgs.push_back(IdText(pg));
  return {{"name", volume.name},
          {"timeline", IdText(volume.timeline)},
          {"fate", kFateNames[static_cast<size_t>(volume.fate)]},
          {"pgs", pgs},
          {"whole_to", volume.commit.lsn.value()},
          {"whole_to_time_us", volume.commit.time.value()},
          {"vdl_heard", volume.heard.value()},
          {"writer_vdl", volume.writer_vdl.value()},
          {"unchecked_below", volume.unchecked_below.value()},
          {"name_given_back", volume.name_given_back},
          {"why_gone", volume.why_gone},
          {"new_timeline", IdText(volume.clone)}};
}

PlannedVolume VolumeFrom(const Json& json, const Plan& plan) {
  const auto lsn = [&](const char* key) { return Lsn(json.at(key).get<uint64_t>()); };
  PlannedVolume volume{
      .name = json.at("name").get<std::string>(),
      .timeline = IdFrom<TimelineId>(json.at("timeline")),
      .fate = EnumFrom<Fate>(json.at("fate"), kFateNames),
      .commit = {lsn("whole_to"), CommitTime(json.at("whole_to_time_us").get<int64_t>())},
      .heard = lsn("vdl_heard"),
      .writer_vdl = lsn("writer_vdl"),
      .unchecked_below = lsn("unchecked_below"),
      .name_given_back = json.at("name_given_back").get<bool>(),
      .why_gone = json.at("why_gone").get<std::string>(),
      .clone = IdFrom<TimelineId>(json.at("new_timeline"))};
  for (const Json& pg : json.at("pgs")) volume.pgs.push_back(IdFrom<PgId>(pg));
  const auto planned = [&](PgId pg) { return plan.FindPg(pg) != nullptr; };
  if (volume.fate != Fate::kGone &&
      (volume.pgs.empty() || !std::ranges::all_of(volume.pgs, planned))) {
    throw std::invalid_argument("volume " + volume.name + " lacks a PG");
  }
  return volume;
}

Plan PlanFrom(const Json& json) {
  Plan plan;
  for (const Json& id : json.at("old_clusters")) plan.from.push_back(IdFrom<ClusterId>(id));
  plan.to = IdFrom<ClusterId>(json.at("new_cluster"));
  plan.quorum_lost = json.at("quorum_lost").get<bool>();
  plan.registers_proven = json.at("registers_proven").get<bool>();
  for (const Json& node : json.at("nodes")) plan.nodes.push_back(NodeFrom(node));
  for (const Json& pg : json.at("pgs")) plan.pgs.push_back(PgFrom(pg, plan));
  for (const Json& volume : json.at("volumes")) plan.volumes.push_back(VolumeFrom(volume, plan));
  for (const Json& entry : json.at("registers")) {
    std::string& value = plan.registers[entry.at("key").get<std::string>()];
    if (!absl::Base64Unescape(entry.at("value").get<std::string>(), &value)) {
      throw std::invalid_argument("the value of " + entry.at("key").dump() + " is no base64");
    }
  }
  return plan;
}

}  // namespace

Json PlanJson(const Plan& plan) {
  Json json{{"quorum_lost", plan.quorum_lost},
            {"unsafe", plan.IsUnsafe()},
            {"registers_proven", plan.registers_proven},
            {"new_cluster", IdText(plan.to)}};
  for (const char* list : {"old_clusters", "nodes", "pgs", "volumes", "registers"}) {
    json[list] = Json::array();
  }
  for (const ClusterId id : plan.from) json["old_clusters"].push_back(IdText(id));
  for (const PlannedNode& node : plan.nodes) json["nodes"].push_back(NodeJson(node));
  for (const PlannedPg& pg : plan.pgs) json["pgs"].push_back(PgJson(pg));
  for (const PlannedVolume& volume : plan.volumes) json["volumes"].push_back(VolumeJson(volume));
  for (const auto& [key, value] : plan.registers) {
    json["registers"].push_back({{"key", key}, {"value", absl::Base64Escape(value)}});
  }
  return json;
}

absl::StatusOr<Plan> ParsePlan(const std::string& text) {
  try {
    return PlanFrom(Json::parse(text));
  } catch (const std::exception& error) {
    return absl::DataLossError(error.what());
  }
}

}  // namespace hexad::control
