#include "control/status/look.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/engine.h"
#include "compute/repair/catalog.h"
#include "control/admin_client.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "control/status/ancestry.h"
#include "control/status/node_answers.h"
#include "control/status/repair_picture.h"
#include "control/status/slow_nodes.h"
#include "control/status/space_usage.h"
#include "control/status/unhealthy_copies.h"
#include "control/volume_view.h"
#include "quorum/base/types.h"

namespace hexad::control {
namespace {

// The node before it has responded.
NodePicture UnaskedNode(const Cluster& cluster, const topology::TopologyNode& node) {
  NodePicture picture{
      .id = node.id.value(), .az = node.az.value(), .address = node.address, .metrics = ""};
  const ProcessState state = cluster.StateOf(picture.id);
  if (state == ProcessState::kUp) picture.state = NodeState::kSilent;
  if (state == ProcessState::kPaused) picture.state = NodeState::kPaused;
  return picture;
}

void AddDescription(const v1::NodeDescription& said, const ClusterSpec& spec,
                    NodePicture& picture) {
  if (said.node() != picture.id) {
    picture.state = NodeState::kMisaddressed;
    picture.responds_as = said.node();
    return;
  }
  const bool formed = spec.formed;
  const bool admitted = said.cluster() == spec.id.value();
  if (formed && !admitted) picture.other_cluster = said.cluster();
  picture.state = !formed || admitted ? NodeState::kUp : NodeState::kAmnesiac;
  picture.incarnation = said.incarnation();
  picture.disk_bytes = said.disk_bytes();
  picture.resident_bytes = said.resident_bytes();
  picture.scanned_pages = said.scanned_pages();
  picture.disk_full = said.disk_full();
  picture.corrupts_writes = said.corrupts_writes();
  picture.space = {said.free_share_bytes(), said.reserve_share_bytes()};
  const v1::ScrubProgress& scrub = said.scrub();
  picture.scrub = {scrub.rounds(),    scrub.pages(),    scrub.damaged(),
                   scrub.different(), scrub.repaired(), scrub.unrepaired()};
}

struct SegmentOfNode {
  std::string node;
  uint64_t disk;
  const v1::SegmentDescription* said;
};

// For a PG whose membership no node reports, because they are all down. The members
// of a PG beyond the first are the nodes that hold it.
quorum::Membership MembershipOf(const v1::NameValue& name, uint64_t pg,
                                const std::vector<SegmentOfNode>& held, const ClusterSpec& spec) {
  quorum::Membership membership;
  membership.pg = PgId(pg);
  membership.write = name.write();
  if (!held.empty()) membership.epoch = MembershipEpoch(held.front().said->membership_epoch());
  if (pg == name.first_pg()) {
    for (const auto& member : name.members()) {
      membership.members.push_back(
          {NodeId(member.node()), AzId(member.az()), Incarnation(member.incarnation())});
    }
    return membership;
  }
  for (const SegmentOfNode& segment : held) {
    const topology::TopologyNode* node = spec.topology.Find(NodeId(segment.node));
    membership.members.push_back({node->id, node->az, Incarnation(segment.disk)});
  }
  return membership;
}

SegmentState SegmentStateOf(const std::vector<NodePicture>& nodes, const quorum::Member& member) {
  const auto node = std::ranges::find(nodes, member.node.value(), &NodePicture::id);
  if (node == nodes.end()) return NodeState::kDown;
  const uint64_t admitted = member.incarnation.value();
  const bool other_disk = admitted != 0 && admitted != node->incarnation;
  if (node->state == NodeState::kUp && other_disk) return SegmentCondition::kLost;
  return node->state;
}

// The highest SCL that a write quorum of whole segments has.
uint64_t PgclOf(const PgPicture& pg) {
  if (!pg.membership.Check().ok()) return 0;
  const quorum::QuorumSet quorums = pg.membership.Quorums();
  uint64_t pgcl = 0;
  for (const SegmentPicture& candidate : pg.segments) {
    quorum::MemberSet have;
    for (size_t i = 0; i < pg.segments.size(); ++i) {
      if (pg.segments[i].scl >= candidate.scl) have.Add(static_cast<int>(i));
    }
    if (quorums.CanWrite(have)) pgcl = std::max(pgcl, candidate.scl);
  }
  return pgcl;
}

// Between the LSNs of one epoch and those of the next lie as many as an epoch may issue beyond its
// VDL: whole multiples of that are no records.
uint64_t EstimatedLag(uint64_t scl, uint64_t highest) {
  return scl < highest ? (highest - scl) % quorum::WriterOptions().lal : 0;
}

PgPicture PgFromSegments(quorum::Membership membership, const std::vector<SegmentOfNode>& held,
                         const std::vector<NodePicture>& nodes, const RepairPicture& repairs) {
  PgPicture pg{.membership = std::move(membership)};
  for (const quorum::Member& member : pg.membership.members) {
    pg.segments.push_back({.node = member.node.value(), .state = SegmentStateOf(nodes, member)});
    pg.segments.back().whole = pg.segments.back().state != SegmentState(SegmentCondition::kLost);
  }
  repairs.AddTo(pg);
  uint64_t highest = 0;
  std::vector<SegmentPicture*> heard;
  for (const SegmentOfNode& segment : held) {
    const auto member = pg.membership.IndexOf(NodeId(segment.node), Incarnation(segment.disk));
    if (!member || !pg.segments[*member].whole) continue;
    heard.push_back(&pg.segments[*member]);
    heard.back()->scl = segment.said->scl();
    highest = std::max(highest, heard.back()->scl);
  }
  for (SegmentPicture* segment : heard) segment->lag_records = EstimatedLag(segment->scl, highest);
  pg.pgcl = PgclOf(pg);
  return pg;
}

struct Sources {
  const ClusterSpec& spec;
  const AdminClient::Descriptions& said;
  const RepairPicture& repairs;
};

VolumePicture VolumeFromSegments(const std::string& name, const v1::NameValue& value,
                                 const Sources& from, const ClusterStatus& picture) {
  const auto& [spec, said, repairs] = from;
  VolumePicture volume{.name = name,
                       .timeline = value.timeline(),
                       .page_size = value.page_size(),
                       .pages_per_pg = value.pages_per_pg(),
                       .retained_log_limit = value.has_retention() ? value.retention().log_bytes()
                                                                   : quorum::Retention().log_bytes};
  volume.policy = compute::PolicyOf(value);
  std::map<uint32_t, std::pair<uint64_t, std::vector<SegmentOfNode>>> by_first_page;
  by_first_page[0].first = value.first_pg();
  // An abandoned attempt to grow leaves segments in a PG that the volume does not use.
  const bool knows_pgs = repairs.MembershipOf(value.first_pg()) != nullptr;
  for (size_t i = 0; i < said.size(); ++i) {
    if (!said[i].ok() || picture.nodes[i].state != NodeState::kUp) continue;
    for (const v1::SegmentDescription& segment : said[i]->segments()) {
      if (segment.timeline() != value.timeline()) continue;
      if (knows_pgs && repairs.MembershipOf(segment.pg()) == nullptr) continue;
      auto& [pg, held] = by_first_page[segment.first_page()];
      pg = segment.pg();
      held.push_back({picture.nodes[i].id, said[i]->incarnation(), &segment});
      volume.epoch = std::max(volume.epoch, segment.epoch_number());
      volume.vdl = std::max<uint64_t>(volume.vdl, segment.vdl_heard());
      volume.pages_seen = std::max<uint64_t>(volume.pages_seen, segment.pages_seen());
      volume.own_bytes += segment.own_bytes();
      volume.shared_bytes += segment.shared_bytes();
      if (segment.ancestors().empty()) continue;
      volume.parent_timeline = *segment.ancestors().rbegin();
      volume.forked_at = segment.forked_at();
    }
  }
  volume.vcl = volume.vdl;
  for (const auto& [first_page, pg] : by_first_page) {
    const auto& [id, held] = pg;
    const quorum::Membership* newest = repairs.MembershipOf(id);
    volume.pgs.push_back(
        PgFromSegments(newest != nullptr ? *newest : MembershipOf(value, id, held, spec), held,
                       picture.nodes, repairs));
  }
  return volume;
}

// The inverse of compute::StateOf.
SegmentState ReportedState(const v1::SegmentState& said) {
  for (const SegmentState state :
       {SegmentState(NodeState::kUp), SegmentState(SegmentCondition::kLagging),
        SegmentState(SegmentCondition::kUntrusted)}) {
    if (said.state() == NameOf(state)) return state;
  }
  return NodeState::kDown;
}

// What a writer has never heard of a segment is known from the segment itself, if at all.
void AddSegmentView(const v1::SegmentState& said, SegmentPicture& segment) {
  if (said.heard()) {
    segment.scl = said.scl();
    segment.lag_records = said.lag_records();
  }
  segment.last_ack_us = said.last_ack_us();
  if (said.has_refill()) {
    const v1::SegmentRefill& refill = said.refill();
    segment.refill = {refill.records(), refill.left(), refill.began_ms(), refill.ended_ms()};
  }
  if (segment.is_up()) segment.state = ReportedState(said);
}

compute::ReadStatistics ReadStatisticsOf(const v1::PageReadCounts& wire) {
  compute::ReadStatistics reads{wire.from_memory(),
                                {wire.from_file(), wire.file_us()},
                                {wire.from_nodes(), wire.nodes_us()},
                                wire.file_errors()};
  if (wire.has_file())
    reads.file = {wire.file_bytes(), wire.file_limit_bytes(), wire.file_problem()};
  return reads;
}

// What the compute says replaces what the segments say.
void AddComputeView(const v1::VolumeState& said, VolumePicture& volume) {
  volume.mode = ReportedMode(said);
  volume.reason = said.mode_reason();
  volume.epoch = said.epoch_number();
  volume.vdl = said.vdl();
  volume.vcl = said.vcl();
  if (said.has_reads()) volume.reads = ReadStatisticsOf(said.reads());
  volume.retained_from = said.history().retained_from();
  volume.retained_log_limit = LogLimitOf(said.history());
  volume.has_automatic_log_limit =
      said.history().retention_log_bytes() == quorum::Retention::kAutomaticLog;
  volume.is_log_limited = said.history().is_log_limited();
  for (const v1::Lease& lease : said.leases()) {
    volume.leases.push_back({lease.read_point(), lease.ends_in_ms()});
  }
  volume.pages_seen = std::max<uint64_t>(volume.pages_seen, said.pages_seen());
  for (const v1::PgState& pg_said : said.pgs()) {
    for (PgPicture& pg : volume.pgs) {
      if (pg.membership.pg.value() != pg_said.pg()) continue;
      pg.pgcl = pg_said.pgcl();
      for (const v1::SegmentState& segment_said : pg_said.segments()) {
        const auto member = pg.membership.IndexOf(NodeId(segment_said.node()),
                                                  Incarnation(segment_said.incarnation()));
        if (member && pg.segments[*member].whole)
          AddSegmentView(segment_said, pg.segments[*member]);
      }
    }
  }
}

// Of a node's segments the fastest counts: a busy volume does not make its nodes slow.
void AddAckTimes(const v1::VolumeState& said, const ClusterStatus& picture,
                 std::vector<NodeTimes>& times) {
  for (const v1::PgState& pg : said.pgs()) {
    for (const v1::SegmentState& segment : pg.segments()) {
      const auto node = std::ranges::find(picture.nodes, segment.node(), &NodePicture::id);
      if (node == picture.nodes.end() || segment.median_ack_us() == 0) continue;
      NodeTimes& known = times[node - picture.nodes.begin()];
      if (known.median_ack_us != 0 && known.median_ack_us <= segment.median_ack_us()) continue;
      known.fastest_ack_us = segment.fastest_ack_us();
      known.median_ack_us = segment.median_ack_us();
    }
  }
}

void AddWriterErrors(const v1::VolumeState& said, std::vector<NodePicture>& nodes) {
  for (const v1::PgState& pg : said.pgs()) {
    for (const v1::SegmentState& segment : pg.segments()) {
      if (ReportedState(segment) == SegmentState(NodeState::kUp)) continue;
      const auto node = std::ranges::find(nodes, segment.node(), &NodePicture::id);
      if (node != nodes.end() && node->writer_error.empty()) node->writer_error = segment.trouble();
    }
  }
}

// A disk that is being filled writes much more than its peers, and is not compared with them.
void MarkSlowNodes(const AdminClient::Descriptions& said, std::vector<NodeTimes> times,
                   ClusterStatus& picture) {
  for (size_t i = 0; i < said.size(); ++i) {
    if (picture.nodes[i].state != NodeState::kUp || picture.nodes[i].filling) {
      times[i] = {};
      continue;
    }
    const v1::RecentWrites& writes = said[i]->recent_writes();
    times[i].writes = writes.count();
    times[i].median_write_us = writes.p50_us();
    times[i].longest_write_us = writes.max_us();
    times[i].waiting_us = writes.waiting_us();
  }
  const auto slow = FindSlowNodes(times);
  for (size_t i = 0; i < slow.size(); ++i) picture.nodes[i].slow = slow[i];
}

void AddMounts(const Cluster& cluster, const CollectOptions& options, ClusterStatus& picture,
               std::vector<NodeTimes>& times) {
  std::vector<proto::Caller> asked = picture.callers;
  std::erase_if(asked, [&](const proto::Caller& caller) {
    return caller.kind != proto::kMountCaller ||
           (!caller.connected && !options.known_writers.contains(caller.volume)) ||
           cluster.StateOf(caller.volume) == ProcessState::kPaused;
  });
  const std::vector<MountReport> mounts = DescribeMounts(cluster, asked, options.patience);
  for (VolumePicture& volume : picture.volumes) {
    const MountReport* mount = WritingMount(mounts, volume.name);
    if (mount == nullptr) continue;
    const v1::VolumeState& said = mount->description->volume();
    // A mount that is cut off does not know that it was replaced.
    if (said.timeline() != volume.timeline || said.epoch_number() < volume.epoch) continue;
    volume.mount = mount->caller;
    volume.writer = volume.name;
    volume.writer_metrics = mount->description->metrics();
    volume.mounted_at = mount->description->directory();
    AddComputeView(said, volume);
    AddAckTimes(said, picture, times);
    AddWriterErrors(said, picture.nodes);
  }
}

void AddWriters(const Cluster& cluster, const CollectOptions& options, ClusterStatus& picture,
                std::vector<NodeTimes>& times) {
  for (VolumePicture& volume : picture.volumes) {
    const auto known = options.known_writers.find(volume.name);
    if (known != options.known_writers.end()) volume.writer = known->second;
  }
  const std::vector<ComputeRecord>& computes = cluster.spec().computes;
  const auto writer = std::ranges::find(computes, picture.writer, &ComputeRecord::id);
  if (writer == computes.end() || picture.compute != ProcessState::kUp) return;
  const auto compute = cluster.client().DescribeCompute(options.patience);
  if (!compute.ok() || compute->standby()) return;
  picture.compute_answers = true;
  for (const v1::VolumeState& said : compute->volumes()) {
    const auto volume = std::ranges::find(picture.volumes, said.name(), &VolumePicture::name);
    // A compute that the bench has fenced, or that waits for it to end, knows less than the
    // segments.
    if (volume == picture.volumes.end() || !volume->writer.empty()) continue;
    volume->writer = writer->id;
    volume->writer_metrics = writer->metrics;
    AddComputeView(said, *volume);
    AddAckTimes(said, picture, times);
    AddWriterErrors(said, picture.nodes);
    if (ReportedMode(said) != compute::VolumeMode::kOpening) volume->sql = writer->sql;
  }
}

void AddComputes(const Cluster& cluster, process::Millis patience, ClusterStatus& picture) {
  picture.writer = cluster.client().Writer().id;
  picture.compute = cluster.StateOf(picture.writer);
  if (cluster.spec().computes.size() < 2) return;
  std::vector<std::string> addresses;
  for (const ComputeRecord& compute : cluster.spec().computes) {
    addresses.push_back(compute.sql);
    ComputePicture& seen = picture.computes.emplace_back(ComputePicture{compute});
    const ProcessState state = cluster.StateOf(compute.id);
    if (state == ProcessState::kDown) continue;
    seen.state = state == ProcessState::kPaused ? ComputeState::kPaused : ComputeState::kSilent;
    if (state == ProcessState::kPaused) continue;
    const auto role = cluster.client().RoleOf(compute.id, patience);
    if (role.ok()) seen.state = role->standby() ? ComputeState::kStandby : ComputeState::kWriter;
  }
  const auto is_silent = [](const ComputePicture& seen) {
    return seen.state == ComputeState::kSilent;
  };
  if (picture.on_hosts && std::ranges::all_of(picture.computes, is_silent)) {
    picture.compute = ProcessState::kDown;
  }
  if (addresses.front().empty()) return;
  picture.connect =
      absl::StrCat("postgresql://", absl::StrJoin(addresses, ","), "/", cluster.spec().sql_volume,
                   "?target_session_attrs=read-write&connect_timeout=2");
}

}  // namespace

ClusterStatus CollectStatus(const Cluster& cluster, const CollectOptions& options) {
  const ClusterSpec& spec = cluster.spec();
  ClusterStatus picture;
  picture.on_hosts = cluster.supervisor() == nullptr;
  picture.formed = spec.formed;
  picture.sql_volume = spec.sql_volume;
  for (const topology::TopologyNode& node : spec.topology.nodes) {
    picture.nodes.push_back(UnaskedNode(cluster, node));
  }
  NodeAnswers fresh;
  NodeAnswers& answers = options.kept != nullptr ? *options.kept : fresh;
  answers.Update(cluster, picture.nodes, options.patience);
  const AdminClient::Descriptions& said = answers.said;
  const RepairPicture repairs(answers);
  for (size_t i = 0; i < said.size(); ++i) {
    NodePicture& node = picture.nodes[i];
    if (said[i].ok()) AddDescription(*said[i], spec, node);
    repairs.AddTo(node);
    const bool keeps_names = node.founder && !node.abstains;
    if (!said[i].ok() || (keeps_names && !answers.names.answered[i]))
      picture.silent.push_back(node.id);
  }
  if (options.with_writers) AddComputes(cluster, options.patience, picture);
  for (const auto& [name, value] : answers.names.values) {
    if (repairs.IsUnnamed(value.timeline())) continue;
    if (value.policy().has_snapshot()) {
      picture.snapshots[value.timeline()] = *compute::PolicyOf(value).snapshot;
    } else {
      picture.volumes.push_back(VolumeFromSegments(name, value, {spec, said, repairs}, picture));
    }
  }
  AddAncestry(picture);
  AddSpaceUsage(said, picture);
  std::vector<NodeTimes> times(said.size());
  picture.callers = MergeCallers(said, spec.id);
  if (options.with_writers) {
    AddMounts(cluster, options, picture, times);
    AddWriters(cluster, options, picture, times);
  }
  picture.server_specs = answers.servers;
  picture.jobs = answers.jobs;
  MarkSlowNodes(said, std::move(times), picture);
  repairs.AddHealth(picture);
  picture.unhealthy = ListUnhealthyCopies(picture);
  picture.servers_error = answers.servers_error;
  picture.waits = repairs.Waits(picture);
  return picture;
}

}  // namespace hexad::control
