#include "storage-node/core/stamps/stamp_guard.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/core/stamps/rejection.h"

namespace hexad::storage_node {
namespace {

constexpr Duration kStampWriteDelay = Duration::Millis(50);  // to share another write's flush
constexpr Duration kStampRetry = Duration::Seconds(1);
// Finds a machine that was resumed from a snapshot of its memory, and so never restarted.
constexpr Duration kStampRefresh = Duration::Seconds(10);
constexpr size_t kMaxStampPeers = 1024;
constexpr size_t kPeersInWriteQuorum = 3;

}  // namespace

StampGuard::StampGuard(NodeId node, Incarnation disk, const StampOptions& options)
    : node_(std::move(node)), disk_(disk), run_(options.run), period_(options.period) {
  for (const NodeId& peer : options.peers) {
    if (peer != node_) peers_.try_emplace(peer);
  }
}

absl::Status StampGuard::Load(std::string_view key, std::string_view value) {
  INVARIANT(IsStampKey(key));
  if (key == kQuarantineKey) has_quarantine_key_ = true;
  if (key != kStampsKey || run_ == 0) return absl::OkStatus();
  auto record = DecodeStampRecord(value);
  if (!record.ok()) return record.status();
  record_ = *std::move(record);
  published_ = stored_ = record_.own;
  return absl::OkStatus();
}

void StampGuard::FinishLoading(ClusterId cluster) {
  if (run_ == 0) return;
  if (cluster != record_.cluster) StartOver(cluster);
  if (cluster != ClusterId() && !peers_.empty()) state_ = State::kChecking;
  if (record_.rollback.has_value()) state_ = State::kQuarantined;
}

// Whoever forms a cluster accepts its disks as they are.
void StampGuard::StartOver(ClusterId cluster) {
  record_ = {.cluster = cluster};
  writing_.reset();
  stored_.clear();
  published_.clear();
  salvaged_ = false;
  unstamped_writes_ = true;
  pace_ = Pace::kIssueNow;
  state_ = State::kServing;
}

// --- exchanges -----------------------------------------------------------------------------------

quorum::StampExchange StampGuard::MessageFor(const NodeId& peer) const {
  quorum::StampExchange message{record_.cluster, {node_, disk_, published_}, {}};
  for (const quorum::DiskStamps& known : record_.peers) {
    if (known.node == peer) message.receiver.push_back(known);
  }
  return message;
}

// Returns false if the sender is no peer in this cluster.
bool StampGuard::Receive(const quorum::StampExchange& message, Instant now, Effects& out) {
  const NodeId& sender = message.sender.node;
  if (message.cluster == ClusterId() || message.cluster != record_.cluster || sender == node_) {
    return false;
  }
  if (peers_.size() < kMaxStampPeers) peers_[sender].reached = true;
  if (record_.Remember(message.sender)) WriteBy(now + kStampWriteDelay);
  for (const quorum::DiskStamps& shown : message.receiver) {
    if (shown.node != node_ || shown.disk != disk_ || shown.history.empty()) continue;
    if (record_.rollback.has_value() || IncludesStamp(record_.own, shown.history.back())) continue;
    // The witness knows the runs before the copy was made, and none after the restore.
    const quorum::Stamp last = record_.served;
    const bool served = last.run == run_ || (last.run != 0 && !IncludesStamp(shown.history, last));
    record_.rollback = quorum::Rollback{sender, served};
    state_ = State::kQuarantined;
    WriteBy(now);
    out.emplace_back(DiskQuarantined{*record_.rollback});
  }
  return true;
}

void StampGuard::On(const StampsReceived& received, Instant now, Effects& out) {
  Receive(received.message, now, out);
  out.emplace_back(StampsDone{received.call, MessageFor(received.message.sender.node)});
}

void StampGuard::On(const StampsAnswered& answered, Instant now, Effects& out) {
  Peer& peer = peers_.at(answered.peer);
  INVARIANT(peer.in_flight);
  peer.in_flight = false;
  peer.tried = true;
  const bool exchanged = answered.message.has_value() &&
                         answered.message->sender.node == answered.peer &&
                         Receive(*answered.message, now, out);
  peer.send_at = std::min(peer.send_at, now + (exchanged ? kStampRefresh : kStampRetry));
}

// --- requests ------------------------------------------------------------------------------------

// The order is not stored: after a crash, the repairer must check again that it is safe.
void StampGuard::On(const DiscardAsked& asked, Instant /*now*/, Effects& out) {
  if (asked.order.cluster != record_.cluster || asked.order.disk != disk_ ||
      !record_.rollback.has_value() || salvaged_) {
    out.emplace_back(OrderDone{
        asked.call,
        absl::FailedPreconditionError(absl::StrCat(
            node_.value(), " keeps its data: the order names no quarantined disk here"))});
    return;
  }
  out.emplace_back(OrderDone{asked.call, absl::OkStatus()});
  if (std::exchange(state_, State::kDiscarded) == State::kDiscarded) return;
  out.emplace_back(EraseDisk{disk_, *record_.rollback});
}

void StampGuard::On(const StopAnnounced& /*stop*/, Instant now, Effects& /*out*/) {
  pace_ = Pace::kIssueNow;
  if (write_at_ != Instant::Never()) WriteBy(now);
}

absl::Status StampGuard::CheckServing() const {
  if (state_ == State::kServing) return absl::OkStatus();
  if (state_ == State::kChecking) {
    return absl::UnavailableError(absl::StrCat(node_.value(), " is still starting"));
  }
  INVARIANT(record_.rollback.has_value());
  return absl::FailedPreconditionError(absl::StrCat(
      node_.value(), " is quarantined: its data directory is an old copy (",
      record_.rollback->witness.value(), " has seen a later state); run hexad doctor"));
}

bool StampGuard::Admit(const NodeInput& input, Effects& out) {
  if (state_ == State::kServing) {
    if (record_.served.run == run_ || record_.own.empty()) return true;
    if (std::holds_alternative<RequestReceived>(input) ||
        std::holds_alternative<RegisterAsked>(input)) {
      record_.served = {run_, record_.own.back().counter};
      WriteBy(Instant());
    }
    return true;
  }
  if (std::holds_alternative<Tick>(input)) return false;
  if (std::holds_alternative<Persisted>(input) || std::holds_alternative<NotPersisted>(input)) {
    return true;
  }
  // A discarded disk must not even join a new cluster: its process is about to erase it.
  if (state_ != State::kQuarantined) {
    held_.push_back(input);
    return false;
  }
  const auto* reform = std::get_if<ReformAsked>(&input);
  if (reform != nullptr && reform->order.from == record_.cluster) salvaged_ = true;
  auto rejection = RejectionOf(input, CheckServing());
  if (!rejection.has_value()) return true;
  out.push_back(*std::move(rejection));
  return false;
}

// --- timers --------------------------------------------------------------------------------------

std::vector<NodeInput> StampGuard::Advance(ClusterId cluster, Instant now, Effects& out) {
  if (run_ == 0 || cluster == ClusterId() || state_ == State::kDiscarded) return {};
  if (cluster != record_.cluster) StartOver(cluster);
  if (state_ == State::kChecking) {
    check_ends_ = std::min(check_ends_, now + kStampCheckTimeout);
    const bool all_tried =
        std::ranges::all_of(peers_, [](const auto& p) { return p.second.tried; });
    if (all_tried || now >= check_ends_) state_ = State::kServing;
  }
  // Not during the check: a stamp from an old copy would later condemn the current directory.
  if (state_ == State::kServing && MayHaveQuorum()) IssueStamps(now);
  if (write_failed_ && !writing_.has_value()) WriteBy(now + kStampRetry);
  for (auto& [id, peer] : peers_) {
    if (peer.in_flight || now < peer.send_at) continue;
    peer.in_flight = true;
    peer.send_at = Instant::Never();
    out.emplace_back(SendStamps{id, MessageFor(id)});
  }
  if (state_ == State::kChecking) return {};
  return std::exchange(held_, {});
}

// A minority of old copies that is started by mistake commits nothing. It must not exchange new
// stamps either: they would condemn the current directories when those are put back.
bool StampGuard::MayHaveQuorum() const {
  if (peers_.empty()) return false;
  if (wrote_log_) return true;
  const auto reached =
      std::ranges::count_if(peers_, [](const auto& p) { return p.second.reached; });
  return static_cast<size_t>(reached) >= std::min(kPeersInWriteQuorum, (peers_.size() + 1) / 2);
}

void StampGuard::IssueStamps(Instant now) {
  const bool period_ended = now >= period_ends_;
  if (period_ended) {
    period_ends_ = Instant::Never();
    Publish(now);
  }
  if (unstamped_writes_ && (period_ended || pace_ == Pace::kIssueNow)) {
    unstamped_writes_ = false;
    record_.AddStamp(run_);
    WriteBy(pace_ == Pace::kIssueNow ? now : now + kStampWriteDelay);
  }
  if (pace_ == Pace::kIssueNow) pace_ = Pace::kSendOnceStored;
  if (pace_ == Pace::kSendOnceStored && stored_ == record_.own) {
    pace_ = Pace::kPeriodic;
    Publish(now);
  }
  if (period_ends_ == Instant::Never() && (unstamped_writes_ || published_ != record_.own)) {
    period_ends_ = now + period_;
  }
}

void StampGuard::Publish(Instant now) {
  if (published_ == stored_) return;
  published_ = stored_;
  for (auto& [id, peer] : peers_) peer.send_at = now;
}

Instant StampGuard::NextDeadline() const {
  if (record_.cluster == ClusterId() || state_ == State::kDiscarded) return Instant::Never();
  Instant next = writing_.has_value() ? Instant::Never() : write_at_;
  if (state_ == State::kChecking) next = std::min(next, check_ends_);
  if (state_ == State::kServing && MayHaveQuorum()) next = std::min(next, period_ends_);
  for (const auto& [id, peer] : peers_) {
    if (!peer.in_flight) next = std::min(next, peer.send_at);
  }
  return next;
}

bool StampGuard::IsSettled() const {
  if (state_ == State::kDiscarded) return true;
  return !writing_.has_value() && write_at_ == Instant::Never() &&
         std::ranges::none_of(peers_, [](const auto& p) { return p.second.in_flight; });
}

// --- storage -------------------------------------------------------------------------------------

void StampGuard::WriteBy(Instant deadline) { write_at_ = std::min(write_at_, deadline); }

void StampGuard::OnWrite(Ticket ticket, StoreBatch& batch) {
  const bool shared = !batch.ops.empty();
  if (shared) unstamped_writes_ = true;
  wrote_log_ = wrote_log_ || std::ranges::any_of(batch.ops, [](const StoreOp& op) {
                 return std::holds_alternative<PutBoxcar>(op);
               });
  if (write_at_ == Instant::Never() || writing_.has_value() || (shared && write_failed_)) return;
  write_at_ = Instant::Never();
  writing_ = Write{ticket, record_.own};
  batch.ops.emplace_back(PutMeta{std::string(kStampsKey), Encode(record_)});
  if (record_.rollback.has_value()) {
    has_quarantine_key_ = true;
    batch.ops.emplace_back(PutMeta{std::string(kQuarantineKey), ""});
  } else if (has_quarantine_key_) {
    batch.ops.emplace_back(DropMeta{std::string(kQuarantineKey)});
  }
}

void StampGuard::OnWritten(Ticket ticket, bool stored) {
  if (!writing_.has_value() || writing_->ticket != ticket) return;
  if (stored) stored_ = std::move(writing_->own);
  writing_.reset();
  write_failed_ = !stored;
}

}  // namespace hexad::storage_node
