#include "storage-node/host/node_driver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "quorum/base/check.h"
#include "storage-node/host/work_threads.h"

namespace hexad::storage_node {
namespace {

// Up to this size the loop thread writes itself. Measured with bench/floor: above it the network's
// work during the fsync is worth more than the hand-over costs.
constexpr size_t kInlineBytes = 64 * 1024;
// Received and not yet on the disk: above this, streams are held back.
constexpr size_t kMaxQueuedBytes = 8 << 20;
// Bulk data may queue ahead of a commit until it takes about as long as the fsync: at 100 MB/s.
constexpr size_t kBulkBytesPerMicro = 100;
constexpr Duration kCommitsLinger = Duration::Seconds(1);
// Larger writes, such as a fill's, take long on any disk: they would make it look slow.
constexpr size_t kTimedBytes = 256 * 1024;

size_t BytesOf(const StoreBatch& batch) {
  size_t bytes = 0;
  for (const StoreOp& op : batch.ops) {
    if (const auto* put = std::get_if<PutBoxcar>(&op)) bytes += put->bytes.size();
    if (const auto* version = std::get_if<PutVersion>(&op)) bytes += version->bytes.size();
    if (const auto* meta = std::get_if<PutMeta>(&op)) bytes += meta->value.size();
  }
  return bytes;
}

bool HoldsLog(const StoreBatch& batch) {
  return std::ranges::any_of(
      batch.ops, [](const StoreOp& op) { return std::holds_alternative<PutBoxcar>(op); });
}

}  // namespace

NodeDriver::NodeDriver(NodeCore& core, SegmentStore& store, NodeMetrics& metrics, Outside& outside)
    : core_(core), store_(store), metrics_(metrics), outside_(outside) {
  writer_ = std::thread([this] { RunWriter(); });
}

Instant NodeDriver::Now() {
  return Instant(std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1));
}

// ---- stepping -----------------------------------------------------------------------------------

void NodeDriver::StepLocked(const NodeInput& input, Later& later, Duration write_time) {
  const Instant now = Now();
  core_.Step(input, now, effects_);
  for (NodeEffect& effect : effects_) {
    if (auto* persist = std::get_if<Persist>(&effect)) {
      if (std::holds_alternative<RequestReceived>(input)) log_came_at_ = now;
      queued_.bytes += BytesOf(persist->batch);
      queued_.persists.push_back(std::move(*persist));
    } else if (auto* reply = std::get_if<Reply>(&effect)) {
      if (auto* ack = std::get_if<quorum::Ack>(&reply->answer)) ack->write_time = write_time;
      outside_.QueueReply(std::move(*reply));
    } else {
      later.push_back(std::move(effect));
    }
  }
  effects_.clear();
}

void NodeDriver::Finish(Later later, bool read_on) {
  if (!later.empty()) outside_.CarryOut(std::move(later));
  if (read_on) outside_.ReadOn();
}

bool NodeDriver::YieldsToCommits(ConnId stream, size_t bytes) {
  if (bytes <= kInlineBytes) {
    if (stream != bulk_stream_) commits_until_ = Now() + kCommitsLinger;
    return false;
  }
  bulk_stream_ = stream;
  const auto allowed = static_cast<size_t>(small_write_.micros()) * kBulkBytesPerMicro;
  return Now() < commits_until_ && queued_.bytes + writing_bytes_ > allowed;
}

bool NodeDriver::Congested() const {
  return core_.overloaded() || queued_.bytes + writing_bytes_ > kMaxQueuedBytes;
}

bool NodeDriver::MayReadOn() {
  return held_back_ && written_ >= read_on_after_ && !Congested() &&
         std::exchange(held_back_, false);
}

void NodeDriver::Step(const NodeInput& input) {
  Later later;
  bool read_on = false;
  {
    absl::MutexLock lock(&mutex_);
    StepLocked(input, later);
    read_on = MayReadOn();
    if (!queued_.persists.empty()) writer_wakes_.Signal();
  }
  Finish(std::move(later), read_on);
  outside_.SendReplies();
}

bool NodeDriver::StepDrained(std::span<const NodeInput> inputs) {
  Later later;
  bool congested = false;
  {
    absl::MutexLock lock(&mutex_);
    const size_t before = queued_.bytes;
    for (const NodeInput& input : inputs) StepLocked(input, later);
    const size_t added = queued_.bytes - before;
    const auto* frame = added == 0 ? nullptr : std::get_if<RequestReceived>(&inputs.front());
    const bool yields = frame != nullptr && YieldsToCommits(frame->conn, added);
    if (yields) read_on_after_ = queued_.persists.back().ticket;
    congested = yields || Congested();
    held_back_ |= congested;
  }
  Finish(std::move(later), /*read_on=*/false);
  return !congested;
}

// ---- the disk -----------------------------------------------------------------------------------

void NodeDriver::PersistDrained(bool reads_about) {
  outside_.SendReplies();  // refusals, and whatever else waits for no write
  bool write_here = false;
  {
    absl::MutexLock lock(&mutex_);
    // While the writer writes, it will also take what came meanwhile.
    const bool idle = !queued_.persists.empty() && !writing_;
    write_here = idle && !reads_about && queued_.bytes <= kInlineBytes && Now() >= disk_slow_until_;
    if (idle && !write_here) writer_wakes_.Signal();
  }
  if (write_here) WriteGroup();
  outside_.ReadNext();
}

bool NodeDriver::AwaitWrites() {
  while (writing_ || (queued_.persists.empty() && !stopping_)) {
    if (ask_disk_at_ == Instant::Never()) {
      writer_wakes_.Wait(&mutex_);
      continue;
    }
    const Duration left = ask_disk_at_ - Now();
    if (left <= Duration() && !writing_) return false;
    const std::chrono::microseconds wait(std::max<int64_t>(left.micros(), 1000));
    writer_wakes_.WaitUntil(&mutex_, std::chrono::steady_clock::now() + wait);
  }
  return true;
}

void NodeDriver::RunWriter() {
  DescribeThread("hexad-writer", 0);
  for (;;) {
    bool write = false;
    {
      absl::MutexLock lock(&mutex_);
      write = AwaitWrites();
      if (write && queued_.persists.empty()) return;
      if (!write) writing_ = true;
    }
    if (write) {
      WriteGroup();
    } else {
      AskDisk();
    }
  }
}

// Nobody may have anything to write, or they all wait for this disk to be well again.
void NodeDriver::AskDisk() {
  const absl::Status takes = store_.Write({}, Durability::kSynced);
  if (!takes.ok() && !IsPassing(takes)) outside_.FailStop(takes);
  TellRefusal(takes);
  absl::MutexLock lock(&mutex_);
  ask_disk_at_ = takes.ok() ? Instant::Never() : Now() + kAskDiskEvery;
  writing_ = false;
}

bool NodeDriver::takes_log() const {
  absl::MutexLock lock(&mutex_);
  return ask_disk_at_ == Instant::Never();
}

void NodeDriver::WriteGroup() {
  Group group;
  {
    absl::MutexLock lock(&mutex_);
    if (writing_ || queued_.persists.empty()) return;  // somebody else was faster
    writing_ = true;
    group = std::exchange(queued_, {});
    writing_bytes_ = group.bytes;
    if (group.bytes <= kTimedBytes) recent_.Began(Now());
  }
  const Instant began = Now();
  const std::vector<absl::Status> stored = WriteToDisk(group);
  Later later;
  bool read_on = false;
  {
    absl::MutexLock lock(&mutex_);
    const Duration took = Now() - began;
    NoteWrite(took);
    if (group.bytes <= kInlineBytes) small_write_ = took;
    written_ = group.persists.back().ticket;
    if (group.bytes <= kTimedBytes) recent_.Ended(Now());
    for (size_t i = 0; i < stored.size(); ++i) {
      const auto& [ticket, batch] = group.persists[i];
      NoteVerdict(batch, stored[i].ok());
      if (stored[i].ok()) {
        StepLocked(Persisted{ticket}, later, took);
      } else {
        StepLocked(NotPersisted{ticket}, later);
      }
    }
    writing_ = false;
    writing_bytes_ = 0;
    read_on = MayReadOn();
    // If the loop thread wrote this one, what its steps or other threads added needs somebody, and
    // so does a disk that refuses.
    const bool refuses = ask_disk_at_ != Instant::Never();
    if (!queued_.persists.empty() || stopping_ || refuses) writer_wakes_.Signal();
  }
  outside_.SendReplies();  // the acks first
  Finish(std::move(later), read_on);
}

void NodeDriver::NoteWrite(Duration took) {
  if (took > kSlowWrite) disk_slow_until_ = Now() + kSlowLinger;
}

// A promise may find room where a boxcar does not: it does not say that the disk takes log.
void NodeDriver::NoteVerdict(const StoreBatch& batch, bool stored) {
  const bool refuses = ask_disk_at_ != Instant::Never();
  if (!stored && !refuses) ask_disk_at_ = Now() + kAskDiskEvery;
  if (stored && refuses && HoldsLog(batch)) ask_disk_at_ = Instant::Never();
}

void NodeDriver::TellRefusal(const absl::Status& stored) {
  if (stored.code() == told_) return;
  told_ = stored.code();
  outside_.DiskRefuses(stored);
}

// One verdict per batch: stored, or refused for a cause that passes. Anything else is the end of this
// process.
std::vector<absl::Status> NodeDriver::WriteToDisk(const Group& group) {
  std::vector<const StoreBatch*> batches;
  batches.reserve(group.persists.size());
  for (const Persist& persist : group.persists) batches.push_back(&persist.batch);

  const auto start = std::chrono::steady_clock::now();
  const absl::Status status = store_.Write(batches, Durability::kSynced);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  metrics_.synced_write_seconds.Observe(took.count());
  metrics_.synced_write_batches.Observe(static_cast<double>(batches.size()));
  if (!status.ok() && !IsPassing(status)) outside_.FailStop(status);
  const bool of_log = std::ranges::any_of(
      group.persists, [](const Persist& persist) { return HoldsLog(persist.batch); });
  if (!status.ok() || of_log) TellRefusal(status);
  std::vector<absl::Status> verdicts(batches.size(), status);
  if (status.ok() || batches.size() == 1) return verdicts;

  // No space for all of them together. A promise may still fit where a boxcar does not: the store
  // keeps a reserve for it, so that a full node can be fenced.
  for (size_t i = 0; i < batches.size(); ++i) {
    verdicts[i] = store_.Write({batches[i]}, Durability::kSynced);
    if (!verdicts[i].ok() && !IsPassing(verdicts[i])) outside_.FailStop(verdicts[i]);
  }
  return verdicts;
}

// ---- looking ------------------------------------------------------------------------------------

Duration NodeDriver::UntilTick() const {
  absl::MutexLock lock(&mutex_);
  return core_.NextDeadline() - Now();
}

void NodeDriver::Look(const std::function<void(const NodeCore&, Instant)>& look) const {
  absl::MutexLock lock(&mutex_);
  look(core_, Now());
}

RecentWrites::Summary NodeDriver::recent_writes() const {
  absl::MutexLock lock(&mutex_);
  return recent_.Summarise(Now());
}

bool NodeDriver::takes_commits() const {
  absl::MutexLock lock(&mutex_);
  return Now() - log_came_at_ < Duration::Seconds(1);
}

size_t NodeDriver::queued_bytes() const {
  absl::MutexLock lock(&mutex_);
  return queued_.bytes + writing_bytes_;
}

void NodeDriver::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    writer_wakes_.SignalAll();
  }
  if (writer_.joinable()) writer_.join();
}

}  // namespace hexad::storage_node
