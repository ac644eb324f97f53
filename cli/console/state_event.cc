#include "cli/console/state_event.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/console/json_values.h"
#include "cli/console/volumes/service_rows.h"
#include "cli/console/volumes/tolerance.h"
#include "control/status/placement.h"
#include "control/status/problems.h"
#include "control/status/repair_text.h"
#include "launcher/link_plan.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;
using control::ClusterStatus;
using control::VolumePicture;

// "h1 serving, h2 standby". Empty for a local server.
std::string ServerHostsText(const VolumePicture& volume) {
  std::string text;
  for (const control::SupervisorPicture& one : volume.server_status.supervisors) {
    if (!one.phase.empty()) text += (text.empty() ? "" : ", ") + one.candidate + " " + one.phase;
  }
  return text;
}

Json VolumeJson(const VolumePicture* volume, const ClusterStatus& cluster, const std::string& name,
                const Course& course) {
  Json json = {{"name", name}, {"epoch", nullptr}, {"vdl", nullptr}};
  if (volume != nullptr) {
    json["epoch"] = NullIfZero(volume->epoch);
    json["vdl"] = volume->vdl;
    json["zone"] = NullIfEmpty(control::PlacementOf(*volume, cluster).zone);
  }
  json["gone"] = volume == nullptr && control::CheckVolumesKnown(cluster).ok();
  json["writer"] = course.writer.state_name();
  json["writer_name"] = volume == nullptr ? Json(nullptr) : NullIfEmpty(volume->writer);
  json["mode"] = volume != nullptr && volume->mode ? Json(NameOf(*volume->mode)) : Json(nullptr);
  json["rows"] = NullIfNone(course.rows);
  json["endpoint"] = NullIfEmpty(course.endpoint);
  json["files"] = course.holds_files;
  json["engine"] = volume == nullptr ? Json(nullptr) : NullIfEmpty(volume->server);
  json["hosts"] = volume == nullptr ? Json(nullptr) : NullIfEmpty(ServerHostsText(*volume));
  json["unreported"] = course.writer.runs() && !course.writer.reports();
  return json;
}

// Of a node's segments of all PGs.
struct Copy {
  bool known = false;
  uint64_t scl = 0;
  std::optional<uint64_t> lag = 0;
  uint64_t last_ack_us = 0;
  control::CopyState health = control::CopyState::kHealthy;
  std::optional<control::RefillPicture> refill = {};  // that began last
};

Copy CopyOn(const std::string& node, const VolumePicture& volume) {
  Copy copy{.scl = volume.vdl};
  for (const control::PgPicture& pg : volume.pgs) {
    const auto segment = std::ranges::find_if(pg.segments, [&](const auto& candidate) {
      return candidate.node == node && candidate.whole;
    });
    if (segment == pg.segments.end()) continue;
    copy.known = true;
    copy.health = std::max(copy.health, segment->health);
    copy.last_ack_us = std::max(copy.last_ack_us, segment->last_ack_us);
    if (segment->lag_records != 0) copy.scl = std::min(copy.scl, segment->scl);
    if (copy.lag.has_value() && segment->lag_records.has_value()) {
      *copy.lag += *segment->lag_records;
    } else {
      copy.lag = std::nullopt;
    }
    if (!segment->refill.has_value()) continue;
    if (!copy.refill.has_value() || copy.refill->began_ms < segment->refill->began_ms) {
      copy.refill = segment->refill;
    }
  }
  return copy;
}

Json RefillJson(const Copy& copy) {
  if (!copy.refill.has_value() || copy.refill->ended_ms != 0) return nullptr;
  return {{"records", copy.refill->records}, {"left", copy.refill->left}};
}

// The repair that ended last.
Json RepairedJson(const ClusterStatus& cluster, const VolumePicture* volume) {
  Json repaired = nullptr;
  int64_t last_ms = 0;
  for (const control::NodePicture& node : cluster.nodes) {
    const auto refill = volume == nullptr ? std::nullopt : CopyOn(node.id, *volume).refill;
    if (!refill.has_value() || refill->ended_ms <= last_ms) continue;
    last_ms = refill->ended_ms;
    repaired = {{"node", node.id},
                {"records", refill->records},
                {"s", static_cast<double>(refill->ended_ms - refill->began_ms) / 1'000},
                {"t", refill->ended_ms}};
  }
  return repaired;
}

// Of the whole cluster: a disk is filled with all volumes.
Json RepairJson(const ClusterStatus& cluster) {
  std::string text = control::RepairText(cluster);
  const control::Problems problems = control::FindProblems(cluster, control::Topic::kStorage);
  constexpr size_t kShown = 2;  // the page has room for a few lines
  for (size_t i = 0; i < std::min(problems.size(), kShown); ++i) {
    absl::StrAppend(&text, text.empty() ? "" : " ", problems[i].what, ".");
  }
  if (text.empty()) return nullptr;
  std::optional<int> lowest;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.filling) lowest = std::min(lowest.value_or(100), node.filling->percent);
  }
  return {{"text", text}, {"percent", NullIfNone(lowest)}};
}

Json SlowJson(const control::NodePicture& node) {
  if (!node.slow) return nullptr;
  const control::SlowText slow = control::SlowInWords(node);
  return {{"what", slow.part}, {"text", slow.what + ": " + slow.figure}};
}

uint64_t SlownessMs(const ClusterStatus& cluster, const std::string& writer,
                    const std::string& node) {
  const launcher::FaultsInForce& faults = cluster.faults;
  uint64_t us = 0;
  for (const launcher::DiskFault& disk : faults.disks) {
    if (disk.node == node) us = std::max(us, disk.sync_delay_us);
  }
  for (const auto& way : {faults::Direction(writer, node), {node, writer}}) {
    us = std::max(us, faults.links.Of(way.first, way.second).delay_us);
  }
  return us / 1'000;
}

Json NodesJson(const ClusterStatus& cluster, const launcher::ClusterRecord& record,
               const VolumePicture* volume, const std::string& endpoint) {
  const std::string& writer = endpoint.empty() ? cluster.writer : endpoint;
  const auto cut_off = launcher::CutOffFrom(record, cluster.faults.links, writer);
  Json nodes = Json::array();
  for (const control::NodePicture& node : cluster.nodes) {
    const Copy copy = volume == nullptr ? Copy{} : CopyOn(node.id, *volume);
    Json json = {{"id", node.id},
                 {"az", node.az},
                 {"address", node.address},
                 {"state", control::NameOf(node.state)},
                 {"pid", NullIfZero(static_cast<uint64_t>(node.pid))},
                 {"slow_ms", SlownessMs(cluster, writer, node.id)},
                 {"cut", std::ranges::find(cut_off, node.id) != cut_off.end()},
                 {"scl", copy.known ? Json(copy.scl) : Json(nullptr)},
                 {"lag", copy.known ? NullIfNone(copy.lag) : Json(nullptr)},
                 {"health", copy.known ? Json(control::NameOf(copy.health)) : Json(nullptr)},
                 {"last_ack_us", NullIfZero(copy.last_ack_us)},
                 {"disk", NullIfZero(node.disk_bytes)},
                 {"refill", RefillJson(copy)},
                 {"scanned", NullIfZero(node.scanned_pages)},
                 {"filling", node.filling ? Json(node.filling->percent) : Json(nullptr)},
                 {"slow", SlowJson(node)}};
    nodes.push_back(std::move(json));
  }
  return nodes;
}

}  // namespace

Json StateOf(const ClusterStatus& cluster, const launcher::ClusterRecord& record,
             const std::string& volume, const Course& course) {
  const auto found = std::ranges::find(cluster.volumes, volume, &VolumePicture::name);
  const VolumePicture* seen = found == cluster.volumes.end() ? nullptr : &*found;
  return {{"volume", VolumeJson(seen, cluster, volume, course)},
          {"nodes", NodesJson(cluster, record, seen, course.endpoint)},
          {"fourth", course.fourth},
          {"repair", RepairJson(cluster)},
          {"hot_keys", seen == nullptr ? Json::array() : HotKeysOf(*seen)},
          {"services", seen == nullptr ? Json::array() : ServiceRows(*seen, cluster)},
          {"repaired", RepairedJson(cluster, seen)},
          {"tolerance", ToleranceOf(seen, cluster, course.writer.state)}};
}

}  // namespace hexad::console
