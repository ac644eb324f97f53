#include "compute/host/volume_host.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/cache/cache_file.h"
#include "compute/host/volume_turn.h"
#include "compute/io/clocks.h"
#include "compute/io/page_calls.h"
#include "compute/io/scan_calls.h"

namespace hexad::compute {
namespace {

std::string ReaderName(std::string name) {
  if (name.empty()) name = absl::StrCat(program_invocation_short_name, " pid ", getpid());
  std::array<char, 256> host{};
  if (gethostname(host.data(), host.size() - 1) == 0) absl::StrAppend(&name, " on ", host.data());
  return name;
}

VolumeCoreOptions CoreOptions(const VolumeEntry& entry, const OpenOptions& options) {
  VolumeCoreOptions core;
  core.named = entry.NamedManifest();
  core.claim = options.claim;
  core.writer = options.writer;
  core.commit_timeout = options.commit_timeout;
  core.seed = RandomNumber();
  core.lease_length = options.lease.length;
  if (options.read_only) core.reader_name = ReaderName(options.reader_name);
  core.is_replica = options.follow;
  core.zone = options.zone;
  core.only_at = options.only_at;
  core.freshness = options.freshness;
  return core;
}

std::unique_ptr<replica::Replica> ReplicaFor(const OpenOptions& options) {
  if (!options.follow) return nullptr;
  return std::make_unique<replica::Replica>(replica::ReplicaOptions{
      .zone = options.zone, .wait_timeout = options.commit_timeout, .seed = RandomNumber()});
}

}  // namespace

VolumeHost::VolumeHost(std::shared_ptr<const ClusterNodes> nodes, VolumeEntry entry,
                       OpenOptions options)
    : BlockingVolume(nodes->port),
      nodes_(std::move(nodes)),
      entry_(std::move(entry)),
      options_(std::move(options)),
      scan_calls_(std::make_shared<ScanCalls>(nodes_)),
      lease_(options_.read_only || options_.lease.length == Duration()
                 ? nullptr
                 : std::make_shared<LeaseHost>(nodes_, entry_.name, options_.lease, links_)),
      replica_(ReplicaFor(options_)),
      volume_(CoreOptions(entry_, options_), options_.cache_bytes, replica_.get()) {
  volume_.set_max_pages(entry_.policy.MaxPages(entry_.page_size));
}

VolumeHost::~VolumeHost() = default;

std::weak_ptr<VolumeHost> VolumeHost::Weak() {
  return std::static_pointer_cast<VolumeHost>(weak_from_this().lock());
}

void VolumeHost::StartPageCalls() {
  auto calls = std::make_shared<PageCalls>(
      page_size(), [weak = Weak()](const std::vector<PageAnswer>& answers) {
        const auto host = weak.lock();
        if (host == nullptr) return;
        Turn turn(*host);
        for (const PageAnswer& answer : answers) {
          host->volume_.Answered(answer.read, answer.answered, turn.now(), turn.out());
        }
      });
  const absl::MutexLock lock(&mutex_);  // Statistics may be called meanwhile
  page_calls_ = std::move(calls);
}

void VolumeHost::StartCacheFile() {
  CacheFile::Listener listener;
  listener.reported = [weak = Weak()](CacheReport report) {
    const auto host = weak.lock();
    if (host == nullptr) return;
    const Turn turn(*host);
    host->volume_.pages().file_index()->Update(std::move(report));
  };
  listener.read = [weak = Weak()](const std::vector<CacheReadResult>& results) {
    const auto host = weak.lock();
    if (host == nullptr) return;
    Turn turn(*host);
    host->volume_.FileAnswered(results, turn.now(), turn.out());
  };
  cache_file_ = std::make_shared<CacheFile>(options_.cache_file, page_size(), std::move(listener));
  const absl::MutexLock lock(&mutex_);
  constexpr size_t kIndexBytesPerPage = 16;  // so the index takes at most as much as the pages
  constexpr uint32_t kMaxWarmUpBytes = 2 << 20;
  CacheTuning tuning{.max_pages = options_.cache_bytes / kIndexBytesPerPage};
  tuning.queue_bytes =
      std::clamp(options_.cache_bytes / 8, tuning.queue_bytes / 4, tuning.queue_bytes);
  tuning.warm_up_pages = std::min(tuning.warm_up_pages, kMaxWarmUpBytes / page_size());
  volume_.pages().UseCacheFile(tuning);
}

bool VolumeHost::Visit(Visitor visitor) {
  Turn turn(*this);
  visitor(volume_, turn.now(), turn.out());
  return true;
}

bool VolumeHost::Look(absl::FunctionRef<void(const PagedVolume&)> looker) const {
  const absl::MutexLock lock(&mutex_);
  looker(volume_);
  return true;
}

CommitTime VolumeHost::WallClock() const { return WallClockNow(); }

bool VolumeHost::ReadCacheFile(const DirectRead& read, std::span<char> buffer) {
  return cache_file_->ReadNow(read.from_file, read.read_point, buffer);
}

bool VolumeHost::ListenToAcks(const AckListener& listener) {
  const absl::MutexLock lock(&mutex_);
  ack_listener_ = listener ? std::make_shared<const AckListener>(listener) : nullptr;
  return true;
}

void VolumeHost::OnLinkUp(StorageLink& link, Incarnation incarnation) {
  Turn turn(*this);
  if (volume_.closed() || volume_.core().phase() == VolumeCore::Phase::kFenced) return;
  link.Accept();
  turn.Step(quorum::NodeUp{link.node(), incarnation});
  turn.ShareWithLease(quorum::NodeUp{link.node(), incarnation});
}

void VolumeHost::OnLinkDown(StorageLink& link) {
  Turn turn(*this);
  turn.Step(quorum::NodeDown{link.node()});
  turn.ShareWithLease(quorum::NodeDown{link.node()});
}

void VolumeHost::OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) {
  Turn turn(*this);
  for (auto& answer : answers) {
    if (std::holds_alternative<quorum::Polled>(answer)) {
      turn.ShareWithLease(quorum::NodeAnswered{link.node(), answer});
    }
    turn.Step(quorum::NodeAnswered{link.node(), std::move(answer)});
  }
}

Instant VolumeHost::EmptyCommitDeadline() const {
  return std::max(volume_.core().EmptyCommitDeadline(), empty_commit_retry_at_);
}

void VolumeHost::OnDeadline(Instant armed) {
  Turn turn(*this);
  armed_.erase(armed);
  turn.Step(VolumeTick{});
  if (volume_.closed() || turn.now() < EmptyCommitDeadline()) return;
  empty_commit_retry_at_ = turn.now() + options_.commit_timeout;
  // Nobody waits for it. If it fails, the deadline comes again.
  volume_.Commit(
      Mtr::WithoutChanges(entry_.page_size), {WallClockNow(), std::nullopt}, turn.now(),
      [](const absl::StatusOr<Lsn>& /*outcome*/) {}, turn.out());
}

}  // namespace hexad::compute
