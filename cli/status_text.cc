#include <algorithm>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/jobs/job_text.h"
#include "cli/past.h"
#include "cli/replicas/replica_text.h"
#include "cli/status/page_reads.h"
#include "cli/status_view.h"
#include "cli/syntax/wrap.h"
#include "cli/table.h"
#include "cli/target.h"
#include "control/status/placement.h"
#include "control/status/problems.h"
#include "control/status/repair_text.h"
#include "launcher/faults.h"
#include "process/messages/explain.h"
#include "proto/version_text.h"

namespace hexad::cli {
namespace {

using control::NodeState;

Colour ColourOf(const control::NodePicture& node) {
  switch (node.state) {
    case NodeState::kUp:
      if (node.directory_deleted) return Colour::kBad;
      if (node.disk_full || node.space.headroom().until_low == 0) return Colour::kWarning;
      return node.filling || node.slow ? Colour::kWarning : Colour::kGood;
    case NodeState::kPaused:
    case NodeState::kSilent:
      return Colour::kWarning;
    case NodeState::kDown:
    case NodeState::kAmnesiac:
    case NodeState::kQuarantined:
    case NodeState::kMisaddressed:
      return Colour::kBad;
  }
  return Colour::kNone;
}

// People want to know why a running process counts as down.
std::string ConditionOf(const control::NodePicture& node) {
  if (node.state == NodeState::kSilent) return "silent";
  if (node.state != NodeState::kUp) return control::NameOf(node.state);
  if (node.directory_deleted) return "directory deleted";
  if (node.disk_full) return "disk full";
  if (node.filling) return absl::StrCat("filling ", node.filling->percent, " %");
  return node.slow ? absl::StrCat("slow ", control::SlowInWords(node).part) : "up";
}

std::string Shown(const control::NodePicture& node) {
  std::string shown = ConditionOf(node);
  const quorum::SpaceState space = node.space.headroom().state();
  if (space != quorum::SpaceState::kOk && !node.disk_full)
    absl::StrAppend(&shown, ", space ", quorum::NameOf(space));
  if (node.held_for_ms != 0) absl::StrAppend(&shown, ", held for ", Roughly(node.held_for_ms));
  if (node.drained) absl::StrAppend(&shown, node.pgs == 0 ? ", drained" : ", draining");
  if (!node.seat.empty() && node.seat != node.id)
    absl::StrAppend(&shown, ", has ", node.seat, "'s vote");
  return shown;
}

// A node's segments over all volumes: the highest SCL, what it lacks, and its slowest last ack.
struct NodeTotals {
  uint64_t scl = 0;
  uint64_t lag_records = 0;
  uint64_t last_ack_us = 0;
};

NodeTotals TotalsOf(const control::ClusterStatus& cluster, const std::string& node) {
  NodeTotals totals;
  for (const control::VolumePicture& volume : cluster.volumes) {
    for (const control::PgPicture& pg : volume.pgs) {
      for (const control::SegmentPicture& segment : pg.segments) {
        if (segment.node != node || !segment.whole) continue;
        totals.scl = std::max(totals.scl, segment.scl);
        totals.lag_records += segment.lag_records.value_or(0);
        totals.last_ack_us = std::max(totals.last_ack_us, segment.last_ack_us);
      }
    }
  }
  return totals;
}

void PrintNodes(const control::ClusterStatus& cluster, bool colour, std::ostream& out) {
  Table table({{"NODE"},
               {"AZ"},
               {"STATE"},
               {"PID", Align::kRight},
               {"ADDRESS"},
               {"SCL", Align::kRight},
               {"LAG", Align::kRight},
               {"DISK", Align::kRight},
               {"FREE", Align::kRight},
               {"LAST ACK", Align::kRight}});
  for (const control::NodePicture& node : cluster.nodes) {
    const NodeTotals totals = TotalsOf(cluster, node.id);
    const bool answers = node.state == NodeState::kUp || node.state == NodeState::kAmnesiac;
    const auto known = [&](bool is_known, const std::string& text) {
      return is_known ? text : std::string("-");
    };
    const bool has_log = answers && (!node.filling || node.pgs_to_fill < node.pgs);
    table.AddRow({node.id,
                  node.az,
                  {Shown(node), ColourOf(node)},
                  known(node.pid != 0, absl::StrCat(node.pid)),
                  node.address,
                  known(has_log, Thousands(totals.scl)),
                  known(has_log, Thousands(totals.lag_records)),
                  known(answers, Bytes(node.disk_bytes)),
                  known(node.space.reserve_bytes != 0, Bytes(node.space.free_bytes)),
                  known(answers && totals.last_ack_us != 0, Micros(totals.last_ack_us))});
  }
  table.Print(out, colour);
}

std::string ServerStandbys(const control::Placement& placement) {
  std::vector<std::string> hosts;
  for (const control::Standby& standby : placement.standbys) {
    if (standby.ready && !standby.is_cut_off) hosts.push_back(standby.name);
  }
  return hosts.empty() ? ", no standby" : ", standby on " + absl::StrJoin(hosts, ", ");
}

std::string WriterOf(const control::VolumePicture& volume, const control::Placement& placement) {
  if (!volume.may_be_primary()) return absl::StrCat(NameOf(*volume.role), ", takes no writes");
  if (!volume.server.empty()) {
    const control::ServerStatus& status = volume.server_status;
    if (status.state == control::ServerState::kDown && status.stopped)
      return volume.server + " is stopped";
    if (status.state == control::ServerState::kPaused) {
      return absl::StrCat(volume.server, " at ", volume.server_address, " is paused");
    }
    if (status.state != control::ServerState::kUp)
      return absl::StrCat(volume.server, " is ", NameOf(status.state));
    return absl::StrCat(
        volume.server, " at ", volume.server_address,
        status.pid == 0 ? ServerStandbys(placement) : absl::StrCat(", pid ", status.pid));
  }
  if (volume.writer.empty()) return "no writer";
  if (volume.mount.has_value() && volume.writer_pid == 0) {
    return absl::StrCat("mounted at ", volume.mounted_at, " on ", volume.mount->host);
  }
  if (!volume.mounted_at.empty()) {
    return absl::StrCat("mounted at ", volume.mounted_at, ", pid ", volume.writer_pid);
  }
  const std::string pid = volume.writer_pid == 0 ? "" : absl::StrCat(", pid ", volume.writer_pid);
  if (volume.may_be_writable()) {
    return absl::StrCat("writer ", volume.writer, pid);
  }
  return absl::StrCat(volume.writer, pid, ", ", std::string(NameOf(*volume.mode)),
                      volume.reason.empty() ? "" : ": " + volume.reason);
}

std::string Verdict(bool ok, bool colour) {
  return ok ? "ok" : Paint("LOST", Colour::kBad, colour);
}

// "ok": a write would succeed now.
std::string WriteVerdict(const control::VolumePicture& volume, const control::VolumeSlack& slack,
                         const control::ClusterStatus& cluster, bool colour) {
  if (control::AcceptsOnlyDeletions(volume, cluster)) {
    return Paint("for deletions only", Colour::kWarning, colour);
  }
  if (control::TakesWrites(volume, cluster) || !slack.can_write) {
    return Verdict(slack.can_write, colour);
  }
  return Paint("without a writer", Colour::kWarning, colour);
}

// Does a quorum of the PG count on a disk of this node that cannot serve?
bool LacksCopy(const control::PgPicture& pg, const control::NodePicture& node) {
  for (size_t i = 0; i < pg.segments.size(); ++i) {
    if (pg.segments[i].node != node.id || !pg.membership.Counts(static_cast<int>(i))) continue;
    const control::CopyState health = pg.segments[i].health;
    if (health != control::CopyState::kHealthy && health != control::CopyState::kFull) return true;
  }
  return false;
}

void PrintRepairs(const control::ClusterStatus& cluster, bool colour, std::ostream& out) {
  if (const std::string repair = control::RepairText(cluster); !repair.empty()) {
    out << "  " << Paint("Repair:", Colour::kWarning, colour) << " " << repair << "\n";
  }
  if (const std::string spreading = control::SpreadingText(cluster); !spreading.empty()) {
    out << "  Balance: " << spreading << "\n";
  }
  for (const control::NodePicture& node : cluster.nodes) {
    if (!node.slow) continue;
    const control::SlowText slow = control::SlowInWords(node);
    out << "  " << Paint("Slow:", Colour::kWarning, colour) << " " << slow.what << ": "
        << slow.figure << ".\n";
  }
}

void PrintHealth(const control::Problems& problems, bool colour, std::ostream& out) {
  constexpr size_t kShown = 12;
  for (size_t i = 0; i < std::min(problems.size(), kShown); ++i) {
    out << "  " << Paint("Health:", Colour::kWarning, colour) << " " << problems[i].what
        << ".  Next: " << problems[i].next << "\n";
  }
  if (problems.size() > kShown) out << "  and " << problems.size() - kShown << " more\n";
}

void PrintVolume(const control::VolumePicture& volume, const control::ClusterStatus& cluster,
                 bool colour, std::ostream& out) {
  const control::VolumeSlack slack = control::SlackOf(volume, cluster);
  const control::Placement placement = control::PlacementOf(volume, cluster);
  out << "Volume " << volume.name << "   epoch " << volume.epoch << "   VDL "
      << Thousands(volume.vdl) << "   VCL " << Thousands(volume.vcl) << "   "
      << Count(volume.pgs.size(), "PG") << "   " << WriterOf(volume, placement);
  if (!volume.server.empty() && !placement.zone.empty()) out << "   zone " << placement.zone;
  if (!volume.sql.empty()) out << "   sql " << volume.sql;
  if (volume.tables) {
    out << "\n  DynamoDB " << volume.tables->url << "   " << volume.tables->summary;
    if (!volume.tables->listen.empty()) out << "   listens at " << volume.tables->listen;
  }
  out << "\n";
  out << "  Write quorum " << slack.write_need << "/" << slack.of << " "
      << WriteVerdict(volume, slack, cluster, colour) << " (" << slack.up << " up"
      << (slack.full == 0 ? "" : absl::StrCat(", ", slack.full, " of them with a full disk"))
      << ")   Read quorum " << slack.read_need << "/" << slack.of << " "
      << Verdict(slack.can_read, colour) << "   copies below " << slack.of << ": ";
  std::vector<std::string> missing;
  for (const control::NodePicture& node : cluster.nodes) {
    const auto lacks = [&](const control::PgPicture& pg) { return LacksCopy(pg, node); };
    if (std::ranges::any_of(volume.pgs, lacks)) missing.push_back(node.id);
  }
  out << (missing.empty() ? "none" : absl::StrCat("on ", absl::StrJoin(missing, ", "))) << "\n";
  out << "  Can lose now: " << CanLoseInWords(slack, control::AcceptsOnlyDeletions(volume, cluster))
      << ".\n";
  if (slack.write.azs > 0 && !placement.zone.empty()) {
    out << "  But " << placement.ZoneLossText() << ".\n";
  }
  PrintPast(volume, out);
  if (volume.reads.has_value()) out << PageReadsText(*volume.reads);
}

void PrintComputes(const control::ClusterStatus& cluster, bool colour, std::ostream& out) {
  if (cluster.computes.empty()) return;
  Table table({{"COMPUTE"},
               {"AZ"},
               {"ROLE"},
               {"PID", Align::kRight},
               {cluster.on_hosts ? "ADDRESS" : "SQL"}});
  for (const control::ComputePicture& compute : cluster.computes) {
    table.AddRow({compute.record.id,
                  compute.record.az,
                  {NameOf(compute.state), compute.responds() ? Colour::kGood : Colour::kBad},
                  compute.pid == 0 ? std::string("-") : absl::StrCat(compute.pid),
                  cluster.on_hosts ? compute.record.address : compute.record.sql});
  }
  table.Print(out, colour);
  if (!cluster.connect.empty()) out << "Connect:  psql '" << cluster.connect << "'\n";
}

// A cut of a whole AZ is many links: said in a few lines, the rest counted.
void PrintFaults(const launcher::FaultsInForce& faults, bool colour, std::ostream& out) {
  constexpr size_t kShown = 12;
  std::vector<std::string> lines = launcher::InWords(faults);
  std::rotate(lines.begin(), lines.end() - std::ssize(faults.disks), lines.end());  // disks first
  for (size_t i = 0; i < std::min(lines.size(), kShown); ++i) {
    out << (i == 0 ? Paint("Faults:    ", Colour::kWarning, colour) : "           ") << lines[i]
        << "\n";
  }
  if (lines.size() > kShown) out << "           and " << lines.size() - kShown << " more\n";
}

std::string Suggestions(const control::ClusterStatus& cluster) {
  std::vector<std::string> lines;
  const auto suggest = [&](const std::vector<std::string>& words) {
    lines.push_back(process::Command(words));
  };
  const auto down = std::ranges::find_if(cluster.nodes, [](const control::NodePicture& node) {
    return node.state == NodeState::kDown;
  });
  const auto paused =
      std::ranges::find(cluster.nodes, NodeState::kPaused, &control::NodePicture::state);
  const bool healthy = control::IsHealthy(cluster);
  if (!cluster.faults.none()) suggest({"heal"});
  if (!healthy) suggest({"doctor"});
  if (paused != cluster.nodes.end()) suggest({"resume", paused->id});
  if (down != cluster.nodes.end()) suggest({"restart", down->id});
  if (cluster.compute == launcher::ProcessState::kPaused) suggest({"resume", cluster.writer});
  for (const control::ComputePicture& compute : cluster.computes) {
    if (compute.record.id == cluster.writer) continue;
    if (compute.state == control::ComputeState::kDown) suggest({"restart", compute.record.id});
    if (compute.state == control::ComputeState::kPaused) suggest({"resume", compute.record.id});
  }
  const bool compute_down = cluster.compute == launcher::ProcessState::kDown;
  if (compute_down) suggest({"up"});
  if (healthy && cluster.on_hosts) {
    suggest({"console"});
  } else if (healthy && !cluster.nodes.empty()) {
    suggest({"kill", "az:" + cluster.nodes.back().az});
  }
  if (!compute_down && !cluster.on_hosts) {
    suggest({"sql", "-c", "select 1"});
    suggest({"bench", "write", "--seconds", "5"});
  }
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.vdl != 0) {
      suggest({"verify", volume.name});
      break;
    }
  }
  return absl::StrJoin(lines, "    ");
}

std::string CanLoseAndWrite(const quorum::Slack& write, bool only_deletions) {
  if (write.nodes < 0) return "writes have stopped";
  if (write.nodes == 0) {
    return absl::StrCat("no node: one more lost node stops ",
                        only_deletions ? "deletions" : "writes");
  }
  std::string words = "any " + Count(write.nodes, "node");
  if (write.azs > 0)
    absl::StrAppend(&words, " or ", InWords(write.azs), write.azs == 1 ? " AZ" : " AZs");
  return words + (only_deletions ? " and still delete" : " and still write");
}

}  // namespace

std::string CanLoseInWords(const control::VolumeSlack& slack, bool only_deletions) {
  if (!slack.leased) return CanLoseInWords(slack.write, slack.read, only_deletions);
  if (slack.write.nodes < 0) return "the database is down until the write quorum returns";
  if (slack.write.nodes == 0) return "no node: one more lost node stops the database";
  return CanLoseAndWrite(slack.write, only_deletions) + "; beyond that, the database stops";
}

std::string CanLoseInWords(const quorum::Slack& write, const quorum::Slack& read,
                           bool only_deletions) {
  const auto nodes = [](int n) { return absl::StrCat(InWords(n), n == 1 ? " node" : " nodes"); };
  std::string words = CanLoseAndWrite(write, only_deletions) + "; ";
  if (read.nodes < 0) return absl::StrCat(words, "reads have stopped");
  if (read.az_plus_nodes > 0) {
    absl::StrAppend(&words, "one AZ and ", nodes(read.az_plus_nodes));
  } else if (read.nodes > 0) {
    absl::StrAppend(&words, "any ", read.nodes, read.nodes == 1 ? " node" : " nodes",
                    read.azs > 0 ? " or one AZ" : "");
  } else {
    absl::StrAppend(&words, "no node");
  }
  return absl::StrCat(words, " and still read");
}

void PrintPast(const control::VolumePicture& volume, std::ostream& out) {
  if (volume.retained_from != 0) {
    v1::Commit oldest;
    oldest.set_lsn(volume.retained_from);
    oldest.set_time_us(volume.retained_time_us);
    out << (volume.may_be_primary() ? "  Can backtrack to " : "  Can be read back to ")
        << CommitText(oldest) << ".";
    const int64_t age_ms = (NowMicros() - volume.retained_time_us) / 1000;
    if (volume.is_log_limited && age_ms < volume.retention_window_ms) {
      out << "  The log limit of " << SizeText(volume.retained_log_limit)
          << " has shortened that to " << Roughly(age_ms) << ", from "
          << Roughly(volume.retention_window_ms) << ".";
    } else if (volume.retention_window_ms != 0 && volume.retained_from < volume.vdl) {
      const int64_t left_ms = volume.retention_window_ms - age_ms;
      if (left_ms > 0) {
        out << "  History starts to expire in " << Roughly(left_ms) << ", or at "
            << SizeText(volume.retained_log_limit) << " of log.";
      }
    }
  }
  if (!volume.leases.empty()) {
    uint64_t lowest = volume.leases.front().read_point;
    uint64_t last_ms = 0;
    for (const control::LeasePicture& lease : volume.leases) {
      lowest = std::min(lowest, lease.read_point);
      last_ms = std::max(last_ms, lease.ends_in_ms);
    }
    out << "  " << Count(volume.leases.size(), "lease") << " may read from LSN "
        << Thousands(lowest) << " on, which delays garbage collection for another "
        << Seconds(static_cast<double>(last_ms) / 1000) << " at most.";
  }
  if (volume.retained_from != 0 || !volume.leases.empty()) out << "\n";
  if (!volume.snapshots.empty()) {
    out << "  " << Count(volume.snapshots.size(), "snapshot") << ", back to "
        << SnapshotText(volume.snapshots.front()) << ".\n";
  }
  if (volume.policy.max_bytes != 0)
    out << "  Its size is limited to " << SizeText(volume.policy.max_bytes) << ".\n";
  if (!volume.held_by.empty()) {
    out << "  Old versions are held by " << absl::StrJoin(volume.held_by, ", ") << ".\n";
  }
}

void PrintStatus(const control::ClusterStatus& cluster, const StatusText& how,
                 std::ostream& screen) {
  constexpr size_t kColumns = 100;
  std::vector<std::string> azs;
  for (const control::NodePicture& node : cluster.nodes) {
    if (std::ranges::find(azs, node.az) == azs.end()) azs.push_back(node.az);
  }
  screen << "Cluster " << how.folder << "   " << Count(cluster.nodes.size(), "node") << ", "
         << Count(azs.size(), "AZ") << "   hexad " << proto::VersionText() << "\n";
  PrintNodes(cluster, how.colour, screen);
  std::ostringstream out;
  PrintHealth(control::FindProblems(cluster, control::Topic::kStorage), how.colour, out);
  PrintRepairs(cluster, how.colour, out);
  PrintComputes(cluster, how.colour, out);
  for (const control::VolumePicture& volume : cluster.volumes) {
    PrintVolume(volume, cluster, how.colour, out);
    PrintReplicas(volume, how.colour, out);
  }
  PrintDroppedVolumes(cluster, out);
  PrintJobs(cluster.jobs, out);
  for (const process::Problem& problem :
       control::FindProblems(cluster, control::Topic::kServices)) {
    if (problem.severity == process::Severity::kNote) continue;
    out << Paint("Problem:", Colour::kWarning, how.colour) << " " << problem.what
        << (problem.why.empty() ? "" : ": ") << problem.why << ".  Next: " << problem.next << "\n";
  }
  PrintFaults(cluster.faults, how.colour, out);
  for (const std::string& timed : how.timed_faults) out << "Timer:     " << timed << "\n";
  for (const std::string& line : how.users) out << "Users:     " << line << "\n";
  if (cluster.volumes.empty()) out << "The running nodes report no volumes.\n";
  if (how.suggestions) out << "Try:  " << Suggestions(cluster) << "\n";
  screen << BreakBetweenFields(out.str(), kColumns) << std::flush;
}

}  // namespace hexad::cli
