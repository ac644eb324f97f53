#include "control/recovery/plan_json.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "process/json/fields.h"

namespace hexad::control {
namespace {

constexpr std::array<std::string_view, 3> kStateNames = {"survives", "empty", "lost"};
constexpr std::array<std::string_view, 4> kFateNames = {"whole", "may_lack", "cut", "gone"};

// Ids have 64 bits, which many readers of JSON would round.
constexpr auto kHexId = []<class Id>(process::JsonValue json, Id& id) {
  std::string text = absl::StrCat(absl::Hex(id.value(), absl::kZeroPad16));
  json.Bind(text);
  id = Id(std::stoull(text, nullptr, 16));
};

auto WordOf(std::span<const std::string_view> names) {
  return [names]<class Enum>(process::JsonValue json, Enum& value) {
    const auto name_of = [names](Enum one) { return names[static_cast<size_t>(one)]; };
    const bool is_known = json.BindName(value, static_cast<Enum>(names.size() - 1), name_of);
    json.Require(is_known, "unknown word " + json.Dump());
  };
}

void PlannedNodeFields(process::JsonValue json, PlannedNode& node) {
  json.Field("id", node.node);
  json.Field("az", node.az);
  json.Field("state", node.state, WordOf(kStateNames));
  json.Field("disk", node.disk, kHexId);
  json.Field("founder", node.founder);
  json.Optional("kept_at", node.kept_at);
  json.Defaulted("vacant", node.vacant);
  json.Defaulted("quarantined", node.quarantined);
}

void PlannedPgFields(process::JsonValue json, PlannedPg& pg, const Plan& plan) {
  json.Field("id", pg.pg, kHexId);
  json.WriteOnly("disks_left", uint64_t{pg.Keepers().size()});
  json.Field("membership_epoch", pg.epoch);
  json.Field("write", pg.write);
  json.Field("page_size", pg.shape.page_size);
  json.Field("first_page", pg.shape.first_page);
  json.Field("page_count", pg.shape.page_count);
  json.Field("proven", pg.proven);
  json.Field("places", pg.places,
             process::ListOf([&plan](process::JsonValue element, PlannedPg::Place& place) {
               element.Field("node", place.node);
               element.Require(plan.FindNode(place.node) != nullptr,
                               "unknown node " + place.node.value());
               element.Field("keeps", place.keeps);
             }));
}

void PlannedVolumeFields(process::JsonValue json, PlannedVolume& volume, const Plan& plan) {
  json.Field("name", volume.name);
  json.Field("timeline", volume.timeline, kHexId);
  json.Field("fate", volume.fate, WordOf(kFateNames));
  json.Field("whole_to", volume.commit.lsn);
  json.Field("whole_to_time_us", volume.commit.time);
  json.Field("vdl_heard", volume.heard);
  json.Field("writer_vdl", volume.writer_vdl);
  json.Field("unchecked_below", volume.unchecked_below);
  json.Field("name_given_back", volume.name_given_back);
  json.Field("why_gone", volume.why_gone);
  json.Field("new_timeline", volume.clone, kHexId);
  json.Field("pgs", volume.pgs, process::ListOf(kHexId));
  const auto planned = [&](PgId pg) { return plan.FindPg(pg) != nullptr; };
  json.Require(volume.fate == Fate::kGone ||
                   (!volume.pgs.empty() && std::ranges::all_of(volume.pgs, planned)),
               "volume " + volume.name + " lacks a PG");
}

void PlannedRegisterFields(process::JsonValue json, std::pair<std::string, std::string>& entry) {
  const std::string quoted_key = json.Field("key", entry.first).Dump();
  std::string base64 = absl::Base64Escape(entry.second);
  json.Field("value", base64);
  json.Require(absl::Base64Unescape(base64, &entry.second),
               "the value of " + quoted_key + " is no base64");
}

// PGs refer to the nodes that were read before them, and volumes to the PGs.
void PlanFields(process::JsonValue json, Plan& plan) {
  const auto list_in_plan = [&plan](auto fields) {
    return process::ListOf(
        [&plan, fields](process::JsonValue element, auto& part) { fields(element, part, plan); });
  };
  json.Field("old_clusters", plan.from, process::ListOf(kHexId));
  json.Field("new_cluster", plan.to, kHexId);
  json.Field("quorum_lost", plan.quorum_lost);
  json.WriteOnly("unsafe", plan.IsUnsafe());
  json.Field("registers_proven", plan.registers_proven);
  json.Field("nodes", plan.nodes, process::ListOf(PlannedNodeFields));
  json.Field("pgs", plan.pgs, list_in_plan(PlannedPgFields));
  json.Field("volumes", plan.volumes, list_in_plan(PlannedVolumeFields));
  std::vector<std::pair<std::string, std::string>> entries(plan.registers.begin(),
                                                           plan.registers.end());
  json.Field("registers", entries, process::ListOf(PlannedRegisterFields));
  for (const auto& [key, value] : entries) plan.registers[key] = value;
}

}  // namespace

nlohmann::ordered_json PlanJson(const Plan& plan) {
  nlohmann::ordered_json json;
  Plan copy = plan;
  PlanFields(process::JsonValue(&json), copy);
  return json;
}

absl::StatusOr<Plan> ParsePlan(const std::string& text) {
  auto plan = process::ReadJson(text, Plan(), PlanFields);
  return plan.ok() ? std::move(plan) : absl::DataLossError(plan.status().message());
}

}  // namespace hexad::control
