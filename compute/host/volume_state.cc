#include "compute/host/volume_state.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "compute/host/refills.h"
#include "quorum/log/path_codec.h"

namespace hexad::compute {
namespace {

void Tell(const VolumeStatus& status, const quorum::PgDescription& pg, uint32_t write,
          v1::PgState* out) {
  out->set_pg(pg.pg.value());
  out->set_membership_epoch(pg.membership_epoch.value());
  out->set_pgcl(pg.pgcl.value());
  out->set_write(write);
  for (const auto& member : pg.members) {
    v1::SegmentState* segment = out->add_segments();
    segment->set_node(member.node.value());
    segment->set_az(member.az.value());
    segment->set_incarnation(member.incarnation.value());
    segment->set_scl(member.scl.value());
    segment->set_lag_lsns(member.lag_lsns);
    segment->set_trouble(member.trouble);
    segment->set_state(std::string(StateOf(member)));
    segment->set_last_ack_us(static_cast<uint64_t>(std::max<int64_t>(member.last_ack.micros(), 0)));
    const std::optional<uint64_t> lacking = LackingRecords(status, pg, member);
    segment->set_heard(lacking.has_value());
    segment->set_lag_records(lacking.value_or(0));
  }
}

void Tell(const ReadStatistics& reads, v1::PageReadCounts* out) {
  out->set_from_memory(reads.from_memory);
  out->set_from_file(reads.from_file.pages);
  out->set_file_us(reads.from_file.micros);
  out->set_from_nodes(reads.from_nodes.pages);
  out->set_nodes_us(reads.from_nodes.micros);
  out->set_file_errors(reads.file_errors);
  if (!reads.file.has_value()) return;
  out->set_has_file(true);
  out->set_file_bytes(reads.file->bytes);
  out->set_file_limit_bytes(reads.file->limit_bytes);
  out->set_file_problem(reads.file->problem);
}

template <class Wire>
void TellSteps(const quorum::Path& path, size_t shared, Wire* out) {
  const std::vector<quorum::PathStep> steps = path.steps();
  for (size_t i = shared; i < steps.size(); ++i) {
    const quorum::PathStep& step = steps[i];
    v1::HistoryStep* wire = out->add_steps();
    wire->set_epoch_number(step.epoch.number);
    wire->set_epoch_claimant(step.epoch.claimant);
    wire->set_first_lsn(step.first_lsn.value());
    wire->set_last_lsn(step.last_lsn.value());
    wire->set_timeline(step.timeline.value());
    wire->set_backtracked(step.backtracked);
  }
}

}  // namespace

void TellSteps(const VolumeStatus& status, v1::History* out) {
  if (!status.history.has_value()) return;
  quorum::ToldPaths told;
  told.Add(status.history->path);
  TellSteps(status.history->path, 0, out);
  for (const quorum::Branch& branch : status.history->branches) {
    if (quorum::ContainsBranch(status.history->path, branch)) continue;
    const auto shared = told.Add(branch.path);
    v1::HistoryBranch* wire = out->add_branches();
    wire->set_parent(static_cast<uint32_t>(shared.parent));
    wire->set_shared(static_cast<uint32_t>(shared.steps));
    TellSteps(branch.path, shared.steps, wire);
    wire->set_end(branch.end.at.value());
    wire->set_left_by(branch.left_by.number);
  }
}

void Tell(const quorum::CommitPoint& commit, v1::Commit* out) {
  out->set_lsn(commit.lsn.value());
  out->set_time_us(commit.time.value());
}

void Tell(const VolumeStatus& status, v1::VolumeState* out) {
  out->set_name(status.name);
  out->set_timeline(status.manifest.timeline.value());
  out->set_epoch_number(status.epoch.number);
  out->set_epoch_claimant(status.epoch.claimant);
  out->set_vdl(status.vdl.value());
  out->set_vcl(status.vcl.value());
  out->set_last_issued(status.last_issued.value());
  out->set_page_size(status.manifest.page_size);
  out->set_pages_per_pg(status.manifest.pages_per_pg);
  out->set_mode(std::string(NameOf(status.mode)));
  out->set_mode_reason(status.reason);
  out->set_pages_seen(status.pages_seen);
  Tell(status.reads, out->mutable_reads());
  if (status.history.has_value()) {
    v1::History* history = out->mutable_history();
    history->set_retained_from(
        std::max(status.manifest.retained_from, status.manifest.replication.complete_from).value());
    history->set_retention_window_ms(status.manifest.retention.window_ms);
    history->set_retention_log_bytes(status.manifest.retention.log_bytes);
    history->set_log_limit_bytes(status.log_limit_bytes);
    history->set_is_log_limited(status.ShortenedWindow().has_value());
  }
  for (size_t i = 0; i < status.pgs.size(); ++i) {
    const uint32_t write = i < status.manifest.pgs.size() ? status.manifest.pgs[i].write : 0;
    Tell(status, status.pgs[i], write, out->add_pgs());
  }
}

}  // namespace hexad::compute
