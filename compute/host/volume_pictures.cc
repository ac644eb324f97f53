// What a volume tells of itself: how it is, what it has counted, who had a commit durably and when.
#include "compute/cache/cache_file.h"
#include "compute/host/volume_host.h"
#include "compute/io/clocks.h"
#include "compute/io/page_calls.h"

namespace hexad::compute {
namespace {

VolumeMode ModeOf(VolumeCore::Phase phase) {
  switch (phase) {
    case VolumeCore::Phase::kOpening:
      return VolumeMode::kOpening;
    case VolumeCore::Phase::kWriting:
    case VolumeCore::Phase::kDraining:
    case VolumeCore::Phase::kSucceeding:
      return VolumeMode::kReadWrite;
    case VolumeCore::Phase::kReadOnly:
      return VolumeMode::kReadOnly;
    case VolumeCore::Phase::kFenced:
      return VolumeMode::kFenced;
  }
  return VolumeMode::kFenced;
}

VolumeStatus StatusFromCatalog(const VolumeEntry& entry) {
  VolumeStatus status;
  status.name = entry.name;
  status.is_branch = entry.policy.is_branch();
  status.past_copy_ms = entry.policy.past_copy_ms;
  return status;
}

}  // namespace

VolumeStatus VolumeHost::Status() const {
  const Instant now = MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  const VolumeCore& core = volume_.core();
  VolumeStatus status = StatusFromCatalog(entry_);
  status.epoch = core.epoch();
  status.sealed = core.sealed();
  if (begun_.first.number != 0 && begun_.first == status.epoch) status.epoch_began = begun_.second;
  status.vdl = status.vcl = status.last_issued = core.vdl();
  status.unconfirmed_to = core.unconfirmed_to();
  status.manifest = core.manifest();
  status.history = core.history();
  status.reason = core.reason();
  status.pages_seen = volume_.pages_seen();
  status.log_limit_bytes = core.log_limit_bytes();
  status.pgs = core.Describe();
  status.reads = volume_.pages().read_statistics();
  if (cache_file_ != nullptr && cache_file_->IsHung())
    status.reads.file->problem = "its disk takes no writes";
  if (replica_ != nullptr) {
    status.following = {replica_->Lag(now), replica_->applied_commits(), replica_->jumps()};
    if (std::string waits = replica_->Describe(); !waits.empty()) status.reason = std::move(waits);
  }
  const auto misrouted = links_->Misrouted();
  for (quorum::PgDescription& pg : status.pgs) {
    for (auto& member : pg.members) {
      if (misrouted.contains(member.node)) member.trouble = misrouted.at(member.node);
    }
  }
  if (const quorum::VolumeWriter* writer = core.writer()) {
    status.vcl = writer->vcl();
    status.last_issued = writer->last_issued();
  }
  status.mode = ModeOf(core.phase());
  if (volume_.closed()) status.mode = VolumeMode::kReadOnly;
  if (core.phase() == VolumeCore::Phase::kOpening) status.reason = core.DescribeOpening();
  // Without a write quorum it is not writable, whatever the phase is called.
  if (status.mode == VolumeMode::kReadWrite && !core.WhyNoCommit(now).ok()) {
    status.mode = VolumeMode::kReadOnly;
    status.reason = core.ReadOnlyReason(now).value_or(core.reason());
  }
  return status;
}

// The thread that answers Prometheus has a stack of 100 KiB.
static_assert(sizeof(VolumeStatistics) < 4096);

VolumeStatistics VolumeHost::Statistics() const {
  const absl::MutexLock lock(&mutex_);
  VolumeStatistics statistics = statistics_;
  const VolumePages& pages = volume_.pages();
  statistics.mtrs = volume_.mtrs();
  statistics.records = volume_.records();
  statistics.cache_hits = pages.cache_hits();
  statistics.cache_misses = pages.cache_misses();
  statistics.cache_bytes = pages.cache() == nullptr ? 0 : pages.cache()->size_bytes();
  statistics.hedged_reads = pages.hedged_reads();
  statistics.home_reads = pages.home_reads();
  statistics.read_calls = page_calls_ == nullptr ? 0 : page_calls_->calls();
  statistics.commits_waiting = volume_.core().commits_waiting();
  const StorageLink::Counters counters = links_->counters();
  statistics.log_bytes_sent = counters.bytes_sent;
  statistics.log_bytes_received = counters.bytes_received;
  statistics.unsent_bytes = counters.unsent_bytes;
  return statistics;
}

}  // namespace hexad::compute
