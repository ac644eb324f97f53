// Six NodeCores behind the port NodeCalls. Every call is answered before it returns, and a wait for
// an answer that never comes only moves the clock.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "compute/io/node_calls.h"
#include "quorum/base/check.h"
#include "storage-node/core/node_core.h"

namespace hexad::compute {

class NodesInMemory final : public NodeCalls, public BlockingPort {
 public:
  using Disk = std::shared_ptr<storage_node::NodeCore>;
  static NodeId Name(int n) { return NodeId("n" + std::to_string(n)); }

  NodesInMemory() {
    for (int n = 1; n <= 6; ++n) {
      azs_[Name(n)] = AzId(std::string(1, static_cast<char>('a' + (n - 1) / 2)));
      Swap(n, nullptr);
      founders_.push_back({Name(n), azs_[Name(n)], Incarnation(last_disk_)});
    }
    for (const auto& [node, az] : azs_) {
      Ask<storage_node::FormDone>(node, storage_node::FormAsked{{}, cluster(), founders_});
    }
  }

  // Puts another disk into the node, or a fresh one. Returns the disk that it had.
  Disk Swap(int n, Disk disk) {
    if (disk == nullptr) {
      disk = std::make_shared<storage_node::NodeCore>(
          storage_node::NodeOptions{Name(n), azs_.at(Name(n)), Incarnation(++last_disk_)});
      INVARIANT(disk->LogsToLoad().ok());
    }
    return std::exchange(disks_[Name(n)], std::move(disk));
  }
  void Create(int n, const quorum::SegmentRequest& request) {
    const auto reply =
        Ask<storage_node::Reply>(Name(n), storage_node::RequestReceived{{}, request});
    INVARIANT(std::holds_alternative<quorum::Created>(reply.answer));
  }

  // These two edit the cluster file.
  void Add(int n, const std::string& az) {
    azs_[Name(n)] = AzId(az);
    Swap(n, nullptr);
  }
  void Remove(int n) { azs_.erase(Name(n)); }
  // These nodes hang, and all others answer.
  void Hang(const std::set<int>& nodes) {
    hanging_.clear();
    for (const int n : nodes) hanging_.insert(Name(n));
  }

  std::function<void(const NodeId&, const BallotAsk&)> before_vote;
  std::function<void(const NodeId&)> before_read;
  std::function<void(const NodeId&, const DiskOrder&)> before_order;
  std::function<void(quorum::DiskReport&)> edit_report;
  std::string unreachable_key;                // no vote on it is answered
  std::optional<quorum::FillPart> fill_part;  // the response to every Fill

  Instant Now() const override { return now_; }
  std::shared_ptr<Event> NewEvent() override { return std::make_shared<Flag>(now_); }
  ClusterId cluster() const override { return ClusterId(9); }
  const std::vector<quorum::RosterNode>& founders() const override { return founders_; }
  std::map<NodeId, AzId> Nodes() override { return azs_; }
  BlockingPort& port() override { return *this; }
  CommitTime WallClock() override { return CommitTime(now_.nanos() / 1000); }
  // Of two ballots with one number the older one wins: the worst case for a proposer that slept.
  uint64_t Random() override { return --random_; }

  void Report(const NodeId& node, Duration, Done<quorum::DiskReport> done) override {
    if (hanging_.contains(node)) return;
    quorum::DiskReport report = disks_.at(node)->Report(now_, true);
    if (edit_report) edit_report(report);
    done(std::move(report));
  }
  void ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration,
                  Done<quorum::CopiesPage> done) override {
    if (!hanging_.contains(node)) done(disks_.at(node)->Copies(ask, now_));
  }

  void Vote(const NodeId& node, const BallotAsk& ask, Duration, Done<RegisterVote> done) override {
    if (before_vote) before_vote(node, ask);
    if (hanging_.contains(node) || ask.key == unreachable_key) return;
    const auto vote = Ask<storage_node::RegisterDone>(
        node, storage_node::RegisterAsked{{}, cluster(), ask.key, ask.ballot, ask.value});
    if (!vote.status.ok()) return done(vote.status);
    const quorum::DiskReport disk = disks_.at(node)->Report(now_, false);
    done(RegisterVote{vote.granted, vote.state, disk.incarnation, disk.voters, disk.seat});
  }
  void ReadRegisters(const NodeId& node, const RegistersAsk& ask, Duration,
                     Done<RegisterPage> done) override {
    if (before_read) before_read(node);
    if (hanging_.contains(node)) return;
    const storage_node::NodeCore& core = *disks_.at(node);
    if (const absl::Status votes = core.CheckVoter(cluster()); !votes.ok()) return done(votes);
    const size_t most = std::min<size_t>(ask.most, 3);  // so that listings have several pages
    const auto found = core.Registers(ask.prefix, ask.after, most);
    done(RegisterPage{{found.begin(), found.end()},
                      found.size() == most,
                      core.Report(now_, false).incarnation,
                      core.voters(),
                      core.seat(),
                      core.floors()});
  }
  void Fill(const NodeId&, const quorum::FillAsk&, Duration,
            Done<quorum::FillAnswer> done) override {
    if (fill_part.has_value()) return done(*fill_part);
    done(absl::UnimplementedError("these nodes have no store to read"));
  }
  void Order(const NodeId& node, const DiskOrder& order, Duration,
             std::function<void(absl::Status)> done) override {
    if (before_order) before_order(node, order);
    if (hanging_.contains(node)) return;
    if (const auto* join = std::get_if<JoinCluster>(&order)) {
      const storage_node::FormAsked asked{{}, join->cluster, join->founders, true};
      done(Ask<storage_node::FormDone>(node, asked).status);
    } else if (const auto* drop = std::get_if<quorum::DropCopies>(&order)) {
      const storage_node::DropSegmentsAsked asked{{}, drop->cluster, drop->timeline, drop->pgs};
      done(Ask<storage_node::DropSegmentsDone>(node, asked).status);
    } else if (const auto* rebuild = std::get_if<quorum::RebuildCopies>(&order)) {
      const storage_node::OrderAsked<quorum::RebuildCopies> asked{{}, *rebuild};
      done(Ask<storage_node::OrderDone>(node, asked).status);
    } else if (const auto* expire = std::get_if<quorum::ExpireHistory>(&order)) {
      done(Ask<storage_node::OrderDone>(node, storage_node::ExpireAsked{{}, *expire}).status);
    } else if (const auto* floor = std::get_if<quorum::RaiseFloor>(&order)) {
      done(Ask<storage_node::OrderDone>(node, storage_node::FloorAsked{{}, *floor}).status);
    } else {
      const storage_node::InstallAsked asked{{}, std::get<quorum::InstallMembership>(order)};
      done(Ask<storage_node::OrderDone>(node, asked).status);
    }
  }

 private:
  class Flag final : public Event {
   public:
    explicit Flag(Instant& now) : now_(now) {}
    void Set() override { set_ = true; }
    bool WaitUntil(Instant deadline) override {
      if (!set_) now_ = std::max(now_, deadline);
      return set_;
    }

   private:
    Instant& now_;
    bool set_ = false;
  };

  // Every batch is durable at once.
  template <class End>
  End Ask(const NodeId& node, const storage_node::NodeInput& input) {
    std::vector<End> ends;
    for (std::deque<storage_node::NodeInput> inputs = {input}; !inputs.empty();
         inputs.pop_front()) {
      storage_node::NodeCore::Effects effects;
      disks_.at(node)->Step(inputs.front(), now_, effects);
      for (const auto& effect : effects) {
        if (const auto* end = std::get_if<End>(&effect)) ends.push_back(*end);
        if (const auto* persist = std::get_if<storage_node::Persist>(&effect)) {
          inputs.emplace_back(storage_node::Persisted{persist->ticket});
        }
      }
    }
    INVARIANT(ends.size() == 1);
    return ends.front();
  }

  std::map<NodeId, AzId> azs_;
  std::vector<quorum::RosterNode> founders_;
  std::map<NodeId, Disk> disks_;
  std::set<NodeId> hanging_;
  Instant now_;
  uint64_t last_disk_ = 0;
  uint64_t random_ = 0;
};

}  // namespace hexad::compute
