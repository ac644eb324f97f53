#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/branches/policy_text.h"
#include "cli/history/snapshot_text.h"
#include "cli/jobs/job_text.h"
#include "cli/replicas/replica_text.h"
#include "cli/status/page_reads.h"
#include "cli/status_view.h"
#include "cli/target.h"
#include "control/status/repair_text.h"
#include "proto/version_text.h"

namespace hexad::cli {
namespace {

using Json = nlohmann::ordered_json;

// 64-bit identities as text: not every JSON reader keeps them whole as numbers.
std::string Hex(uint64_t value) { return absl::StrCat(absl::Hex(value, absl::kZeroPad16)); }

Json TextOrNull(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }

Json ToJson(const std::optional<control::RefillPicture>& refill) {
  if (!refill) return nullptr;
  return {{"records", refill->records},
          {"left", refill->left},
          {"began_ms", refill->began_ms},
          {"ended_ms", refill->ended_ms == 0 ? Json(nullptr) : Json(refill->ended_ms)}};
}

Json NumberOrNull(const std::optional<uint64_t>& number) {
  return number ? Json(*number) : Json(nullptr);
}

Json ToJson(const control::FillPicture& fill) {
  return {{"percent", fill.percent},
          {"bytes_per_s", fill.bytes_per_s},
          {"left_s", NumberOrNull(fill.left_s)},
          {"trouble", TextOrNull(fill.trouble)}};
}

Json ToJson(const std::vector<control::ReplacingPicture>& changes) {
  Json list = Json::array();
  for (const control::ReplacingPicture& change : changes) {
    list.push_back(
        {{"leaving", change.leaving}, {"joining", change.joining}, {"both", change.both}});
    list.back().update(ToJson(change.fill));
  }
  return list;
}

Json SpaceJson(const control::NodePicture& node) {
  if (node.space.reserve_bytes == 0) return nullptr;
  return {{"state", node.disk_full ? "disk full" : quorum::NameOf(node.space.headroom().state())},
          {"free_bytes", node.space.free_bytes},
          {"reserve_bytes", node.space.reserve_bytes}};
}

Json SpaceJson(const control::ClusterStatus& cluster, uint64_t timeline) {
  const auto found = cluster.usage.find(timeline);
  if (found == cluster.usage.end()) return nullptr;
  const control::SpaceUsage& usage = found->second;
  const auto swept = [&](uint64_t bytes) { return usage.swept ? Json(bytes) : Json(nullptr); };
  return {{"total_bytes", usage.total_bytes},
          {"live_bytes", swept(usage.live_bytes)},
          {"history_bytes", swept(usage.history_bytes)},
          {"clone_bytes", swept(usage.clone_bytes)},
          {"held_bytes", swept(usage.held_bytes)},
          {"log_bytes", swept(usage.log_bytes)},
          {"garbage_bytes", swept(usage.garbage_bytes)},
          {"drop_frees_bytes", usage.FreedByDrop()}};
}

Json ToJson(const control::NodePicture& node) {
  Json filling = nullptr;
  if (node.filling) {
    filling = ToJson(*node.filling);
    filling["pgs"] = node.pgs_to_fill;
  }
  Json slow = nullptr;
  if (node.slow) {
    slow = {{"what", control::SlowInWords(node).part},
            {"us", node.slow->us},
            {"peers_us", node.slow->peers_us}};
  }
  Json rollback = nullptr;
  if (node.rollback) {
    rollback = {{"witness", node.rollback->witness.value()}, {"served", node.rollback->served}};
  }
  return {{"id", node.id},
          {"az", node.az},
          {"address", node.address},
          {"metrics", node.metrics},
          {"pid", node.pid == 0 ? Json(nullptr) : Json(node.pid)},
          {"state", control::NameOf(node.state)},
          {"disk_bytes", node.disk_bytes == 0 ? Json(nullptr) : Json(node.disk_bytes)},
          {"incarnation", node.incarnation == 0 ? Json(nullptr) : Json(Hex(node.incarnation))},
          {"space", SpaceJson(node)},
          {"pgs", node.pgs},
          {"filling", filling},
          {"slow", slow},
          {"abstains", node.abstains},
          {"silent_ms", node.silent_ms == 0 ? Json(nullptr) : Json(node.silent_ms)},
          {"replaced_in_ms", NumberOrNull(node.replaced_in_ms)},
          {"held_for_ms", node.held_for_ms == 0 ? Json(nullptr) : Json(node.held_for_ms)},
          {"drained", node.drained},
          {"seat", TextOrNull(node.seat)},
          {"responds_as", TextOrNull(node.responds_as)},
          {"directory_deleted", node.directory_deleted},
          {"rollback", rollback}};
}

Json ToJson(const std::vector<control::RepairWait>& waits) {
  Json list = Json::array();
  for (const control::RepairWait& wait : waits) {
    list.push_back({{"pg", wait.pg == 0 ? Json(nullptr) : Json(Hex(wait.pg))},
                    {"node", TextOrNull(wait.node)},
                    {"why", wait.why}});
  }
  return list;
}

Json ToJson(const compute::SpreadStatus& spread) {
  using State = compute::SpreadStatus::State;
  const char* state = "waiting";
  if (spread.state == State::kOff) state = "off";
  if (spread.state == State::kReady || spread.state == State::kMoving) state = "running";
  if (spread.state == State::kStopped) state = "stopped";
  return {{"state", state},
          {"segments_to_move", spread.moves_left},
          {"waits_for", TextOrNull(spread.node.value())}};
}

// A volume's name for its PGs, as people count them: main/0, main/1.
Json ToJson(const control::PgPicture& pg) {
  Json segments = Json::array();
  for (const control::SegmentPicture& segment : pg.segments) {
    segments.push_back(
        {{"node", segment.node},
         {"scl", segment.scl},
         {"lag_records", NumberOrNull(segment.lag_records)},
         {"state", control::NameOf(segment.state)},
         {"health", control::NameOf(segment.health)},
         {"last_ack_us", segment.last_ack_us == 0 ? Json(nullptr) : Json(segment.last_ack_us)},
         {"refill", ToJson(segment.refill)}});
  }
  return {{"id", Hex(pg.membership.pg.value())},
          {"membership_epoch", pg.membership.epoch.value()},
          {"pgcl", pg.pgcl},
          {"segments", segments},
          {"replacing", ToJson(pg.replacing)}};
}

Json ServerJson(const control::VolumePicture& volume) {
  const control::ServerStatus& status = volume.server_status;
  Json supervisors = Json::array();
  for (const control::SupervisorPicture& one : status.supervisors) {
    supervisors.push_back({{"candidate", one.candidate},
                           {"pid", one.pid == 0 ? Json(nullptr) : Json(one.pid)},
                           {"active", one.active}});
    if (!one.phase.empty()) supervisors.back()["phase"] = one.phase;
  }
  return {{"engine", volume.server},
          {"address", volume.server_address},
          {"state", NameOf(status.state)},
          {"stopped", status.stopped},
          {"pid", status.pid == 0 ? Json(nullptr) : Json(status.pid)},
          {"supervisors", supervisors},
          {"endpoint", EndpointJson(status)}};
}

Json ServerProblemsJson(const control::ServerStatus& status) {
  Json problems = Json::array();
  for (const process::Problem& problem : status.problems) {
    problems.push_back({{"what", problem.what}, {"why", problem.why}, {"next", problem.next}});
  }
  return problems;
}

Json TablesJson(const control::TablesPicture& tables) {
  Json json = Json::parse(tables.description);
  if (!json.is_object()) return nullptr;
  json.erase("hot_keys");  // a status is often shared, and keys are users' data
  json["url"] = tables.url;
  json["listen"] = tables.listen.empty() ? Json(nullptr) : Json(tables.listen);
  return json;
}

Json ToJson(const control::VolumePicture& volume, const control::ClusterStatus& cluster) {
  const control::VolumeSlack slack = control::SlackOf(volume, cluster);
  const bool writable = control::TakesWrites(volume, cluster);
  Json pgs = Json::array();
  for (const control::PgPicture& pg : volume.pgs) pgs.push_back(ToJson(pg));
  Json leases = Json::array();
  for (const control::LeasePicture& lease : volume.leases) {
    leases.push_back({{"read_point", lease.read_point}, {"ends_in_ms", lease.ends_in_ms}});
  }
  return {
      {"name", volume.name},
      {"timeline", Hex(volume.timeline)},
      {"epoch", volume.epoch},
      {"vdl", volume.vdl},
      {"vcl", volume.vcl},
      {"page_size", volume.page_size},
      {"pgs", pgs},
      {"write_quorum",
       {{"need", slack.write_need}, {"of", slack.of}, {"up", slack.up}, {"ok", writable}}},
      {"read_quorum", {{"need", slack.read_need}, {"of", slack.of}, {"ok", slack.can_read}}},
      {"vanished", volume.vanished},
      {"clone_of", TextOrNull(volume.parent)},
      {"forked_at", volume.parent.empty() ? Json(nullptr) : Json(volume.forked_at)},
      {"policy", PolicyJson(volume.policy)},
      {"own_bytes", volume.own_bytes},
      {"shared_bytes", volume.shared_bytes},
      {"space", SpaceJson(cluster, volume.timeline)},
      {"held_by", volume.held_by},
      {"reads", volume.reads.has_value() ? PageReadsJson(*volume.reads) : Json(nullptr)},
      {"can_go_back_to", volume.retained_from == 0 ? Json(nullptr) : Json(volume.retained_from)},
      {"can_go_back_to_time",
       volume.retained_time_us == 0 ? Json(nullptr) : Json(TimeText(volume.retained_time_us))},
      {"log_limit_bytes", volume.retained_log_limit},
      {"log_limited", volume.is_log_limited},
      {"snapshots", SnapshotsJson(volume.snapshots)},
      {"leases", leases},
      {"sql", TextOrNull(volume.sql)},
      {"dynamodb", volume.tables ? TablesJson(*volume.tables) : Json(nullptr)},
      {"role", volume.role ? Json(NameOf(*volume.role)) : Json(nullptr)},
      {"writer", TextOrNull(volume.writer)},
      {"writer_pid", volume.writer_pid == 0 ? Json(nullptr) : Json(volume.writer_pid)},
      {"writer_metrics", TextOrNull(volume.writer_metrics)},
      {"mounted_at", TextOrNull(volume.mounted_at)},
      {"reader_address", TextOrNull(volume.reader_address)},
      {"replicas", ReplicasJson(volume)},
      {"replica_scaling", ScalingJson(volume)},
      {"server_problems", ServerProblemsJson(volume.server_status)},
      {"server", volume.server.empty() ? Json(nullptr) : ServerJson(volume)}};
}

Json ToJson(const control::FaultsInForce& faults) {
  Json links = Json::array();
  for (const auto& [direction, rule] : faults.links.rules) {
    links.push_back({{"from", direction.first},
                     {"to", direction.second},
                     {"cut", rule.cut},
                     {"delay_us", rule.delay_us},
                     {"jitter_us", rule.jitter_us},
                     {"bytes_per_s", rule.bytes_per_s}});
  }
  Json disks = Json::array();
  for (const control::DiskFault& disk : faults.disks) {
    disks.push_back({{"node", disk.node},
                     {"fsync_delay_us", disk.sync_delay_us},
                     {"full", disk.full},
                     {"failing", disk.failing}});
  }
  return {{"links", links}, {"disks", disks}};
}

Json ToJson(const std::vector<control::UnhealthyCopy>& copies) {
  Json list = Json::array();
  for (const control::UnhealthyCopy& copy : copies) {
    Json rebuild = nullptr;
    if (copy.rebuild) {
      rebuild = {{"percent", copy.rebuild->percent},
                 {"trouble", TextOrNull(copy.rebuild->trouble)}};
    }
    list.push_back({{"volume", TextOrNull(copy.volume)},
                    {"timeline", Hex(copy.timeline)},
                    {"node", copy.node},
                    {"state", control::NameOf(copy.state)},
                    {"pgs", copy.pgs},
                    {"permanent", copy.permanent},
                    {"rebuild", rebuild}});
  }
  return list;
}

Json ToJson(const std::vector<compute::StrayTimeline>& timelines) {
  Json list = Json::array();
  for (const compute::StrayTimeline& stray : timelines) {
    Json nodes = Json::array();
    for (const auto& [node, pgs] : stray.copies) nodes.push_back(node.value());
    list.push_back({{"timeline", Hex(stray.timeline.value())},
                    {"name", TextOrNull(stray.name)},
                    {"nodes", nodes}});
  }
  return list;
}

}  // namespace

Json ToJson(const quorum::Slack& slack) {
  return {{"nodes", slack.nodes}, {"azs", slack.azs}, {"az_plus_nodes", slack.az_plus_nodes}};
}

Json StatusJson(const control::ClusterStatus& cluster) {
  Json nodes = Json::array();
  for (const control::NodePicture& node : cluster.nodes) nodes.push_back(ToJson(node));
  Json volumes = Json::array();
  for (const control::VolumePicture& volume : cluster.volumes) {
    volumes.push_back(ToJson(volume, cluster));
  }
  Json computes = Json::array();
  for (const control::ComputePicture& compute : cluster.computes) {
    computes.push_back({{"id", compute.record.id},
                        {"az", compute.record.az},
                        {"role", NameOf(compute.state)},
                        {"pid", compute.pid == 0 ? Json(nullptr) : Json(compute.pid)},
                        {"sql", TextOrNull(compute.record.sql)}});
  }
  const control::ClusterSlack slack = control::SlackOf(cluster);
  return {{"nodes", nodes},
          {"volumes", volumes},
          {"can_lose", {{"write", ToJson(slack.write)}, {"read", ToJson(slack.read)}}},
          {"unhealthy_copies", ToJson(cluster.unhealthy)},
          {"orphans", ToJson(cluster.health.orphans)},
          {"dropped_volumes", DroppedVolumesJson(cluster)},
          {"pending_drops", ToJson(cluster.health.dropped)},
          {"repair_waits", ToJson(cluster.waits)},
          {"version", proto::ThisRelease().version},
          {"commit", proto::ThisCommit()},
          {"servers_error", TextOrNull(cluster.servers_error)},
          {"dynamodb_problems", ServerProblemsJson({.problems = cluster.dynamodb_problems})},
          {"spreading", cluster.spread ? ToJson(*cluster.spread) : Json(nullptr)},
          {"computes", computes},
          {"connect", TextOrNull(cluster.connect)},
          {"jobs", JobsJson(cluster.jobs)},
          {"runner_pid", cluster.jobs.runner_pid == 0 ? Json() : Json(cluster.jobs.runner_pid)},
          {"test_cluster", cluster.test_cluster},
          {"faults", ToJson(cluster.faults)}};
}

}  // namespace hexad::cli
