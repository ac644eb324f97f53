#include "compute/host/volume_turn.h"

#include <algorithm>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>
#include <variant>

#include "compute/cache/cache_file.h"
#include "compute/io/clocks.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/io/page_calls.h"
#include "compute/repair/node_list.h"

namespace hexad::compute {

VolumeHost::Turn::Turn(VolumeHost& host) : host_(host) {
  host.mutex_.Lock();
  now_ = MonotonicNow();
}

VolumeHost::Turn::~Turn() {
  for (auto& effect : out_.volume) {
    std::visit([this](auto& e) ABSL_NO_THREAD_SAFETY_ANALYSIS { On(e); }, effect);
  }
  NoteNewEpoch();
  ArmTimer();
  CacheIndex* const index = host_.volume_.pages().file_index();
  std::optional<CacheBatch> evicted = index == nullptr ? std::nullopt : index->TakeBatch();
  host_.mutex_.Unlock();
  for (StorageLink* link : flush_) link->Flush();
  if (!out_.asks.empty()) host_.page_calls_->Ask(*host_.nodes_, std::move(out_.asks));
  if (evicted.has_value()) host_.cache_file_->Append(*std::move(evicted));
  if (!out_.file_reads.empty()) host_.cache_file_->Read(out_.file_reads);
  for (const auto& tell : out_.told) tell();
  host_.callbacks_.Drain();
}

void VolumeHost::Turn::NoteNewEpoch() {
  const VolumeCore& core = host_.volume_.core();
  if (core.epoch() == host_.begun_.first) return;
  if (core.phase() != VolumeCore::Phase::kWriting || core.sealed()) return;
  host_.begun_ = {core.epoch(), WallClockNow()};
}

void VolumeHost::Turn::ShareWithLease(LeaseHolder::Input input) {
  if (host_.lease_ == nullptr || !host_.lease_->shares_links()) return;
  out_.told.emplace_back([held = host_.lease_, input = std::move(input)] { held->Step(input); });
}

// The lane keeps epochs in order.
void VolumeHost::Turn::UpdateLease() {
  if (host_.lease_ == nullptr) return;
  const LeaseEpoch epoch = LeaseEpochOf(host_.volume_.core());
  host_.callbacks_.Push([held = host_.lease_, epoch] { held->Step(epoch); });
}

void VolumeHost::Turn::ArmTimer() {
  if (host_.volume_.closed()) return;
  const Instant next = std::min(host_.volume_.NextDeadline(now_), host_.EmptyCommitDeadline());
  std::set<Instant>& armed = host_.armed_;
  if (next == Instant::Never() || (!armed.empty() && *armed.begin() <= next)) return;
  armed.insert(next);
  host_.nodes_->timer->At(next, [weak = host_.Weak(), next] {
    if (const auto host = weak.lock()) host->OnDeadline(next);
  });
}

void VolumeHost::Turn::On(quorum::Send& send) {
  StorageLink* to = host_.links_->To(send.node);
  if (to == nullptr) return;  // the same as a node that is down
  CountBoxcar(send.request);
  to->Enqueue(std::move(send.request));
  if (std::ranges::find(flush_, to) == flush_.end()) flush_.push_back(to);
}

// A boxcar goes to six nodes, and again to those that are slow to answer: it counts the first time.
void VolumeHost::Turn::CountBoxcar(const quorum::SegmentRequest& request) {
  const auto* append = std::get_if<quorum::Append>(&request);
  if (append == nullptr || append->boxcar.empty()) return;
  const quorum::BoxcarHeader header = quorum::HeaderOf(append->boxcar.view());
  Lsn& counted = host_.counted_up_to_[header.pg];
  if (header.last_lsn <= counted) return;
  counted = header.last_lsn;
  host_.statistics_.boxcar_bytes.Add(append->boxcar.size());
}

void VolumeHost::Turn::On(const quorum::AckTimed& acked) {
  if (host_.ack_listener_ != nullptr) {
    host_.callbacks_.Push([listener = host_.ack_listener_, acked] { (*listener)(acked); });
  }
  VolumeStatistics& statistics = host_.statistics_;
  if (acked.rank < 1 || acked.rank > static_cast<int>(statistics.ack_us.size())) return;
  const auto micros = static_cast<uint64_t>(std::max<int64_t>(acked.after.micros(), 0));
  statistics.ack_us[static_cast<size_t>(acked.rank - 1)].Add(micros);
  if (acked.rank == 4) ++statistics.fourth_ack[acked.node.value()];
}

void VolumeHost::Turn::On(CommitsEnded& ended) {
  if (ended.waiters.empty()) return;
  for (const CommitQueue::Waiter& waiter : ended.waiters) {
    if (!ended.status.ok() || waiter.since == now_) continue;
    host_.statistics_.commit_us.Add(static_cast<uint64_t>((now_ - waiter.since).micros()));
  }
  host_.callbacks_.Push([waiters = std::move(ended.waiters), status = ended.status] {
    for (const CommitQueue::Waiter& waiter : waiters) waiter.done(status);
  });
}

void VolumeHost::Turn::On(const OpenEnded& ended) {
  host_.open_status_ = ended.status;
  // After UpdateLease, so that the lease knows its epoch when Open returns.
  host_.callbacks_.Push([event = host_.open_event_] { event->Set(); });
}

void VolumeHost::Turn::On(const BacktrackEnded& ended) {
  const auto wait = std::exchange(host_.backtrack_wait_, nullptr);
  if (wait == nullptr) return;
  wait->ended = ended;
  out_.told.push_back([wait] { wait->event->Set(); });
}

void VolumeHost::Turn::On(const Located& located) {
  const auto wait = std::exchange(host_.locate_wait_, nullptr);
  if (wait == nullptr) return;
  wait->around = located.around;
  out_.told.push_back([wait] { wait->event->Set(); });
}

void VolumeHost::Turn::On(const BecameFenced&) {
  out_.told.push_back([links = host_.links_] { links->Stop([] {}); });
  if (host_.lease_ == nullptr) return;
  const absl::Status reason = MakeUserError(UserError::kFenced, host_.volume_.core().reason());
  out_.told.emplace_back([held = host_.lease_, reason] { held->End(reason, nullptr); });
}

void VolumeHost::Turn::On(const quorum::MembershipChanged& changed) {
  for (const quorum::Member& member : changed.membership.members) host_.links_->To(member.node);
  UpdateLease();
}

// Listing blocks, so it gets a thread. The timer delivers the result: the host joins that thread, which
// therefore must not own the host or take its mutex.
void VolumeHost::Turn::On(const quorum::NodesWanted&) {
  const size_t copies = host_.entry_.first_pg.copies();
  host_.node_lister_ = std::jthread(
      [nodes = host_.nodes_, weak = host_.Weak(), copies](const std::stop_token& stop) {
        const auto calls = std::make_shared<GrpcNodeCalls>(nodes);
        const std::stop_callback cancel(stop, [&calls] { calls->Stop(); });
        nodes->timer->At(MonotonicNow(), [weak, listed = ListNodes(calls, copies)] {
          const auto host = weak.lock();
          if (host == nullptr) return;
          Turn turn(*host);
          turn.Step(listed);
        });
      });
}

}  // namespace hexad::compute
