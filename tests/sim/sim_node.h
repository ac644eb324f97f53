// A storage node of the simulated world: the real NodeCore and the real plans, on a memory disk
// whose fsyncs take time, in a process that crashes. It does what storage-node/host does, and
// nothing else may: group commit, answers in the core's order, plans on other threads.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "quorum/base/prng.h"
#include "storage-node/core/node_core.h"
#include "storage-node/store/memory_segment_store.h"
#include "tests/sim/event.h"
#include "tests/sim/process.h"
#include "tests/sim/refusing_store.h"

namespace hexad::sim {

// How its disk behaves now; faults change it.
struct DiskSpeed {
  Duration sync = Duration::Micros(400);
  Duration jitter = Duration::Micros(400);
  Duration read = Duration::Micros(50);
  bool lies = false;  // fsync says done and is not: no fault to survive, but one that must be seen
};

using PageOutcome = std::variant<quorum::PageRead, quorum::Refused>;
using GossipOutcome = std::variant<quorum::GossipFill, quorum::Refused>;
using ScrubOutcome = std::variant<quorum::ScrubFill, quorum::Refused>;

// What a node needs from the world around it, and tells it.
class NodeSurroundings {
 public:
  virtual ~NodeSurroundings() = default;
  virtual void OnReply(NodeIndex node, storage_node::Reply reply) = 0;
  virtual void OnPage(NodeIndex node, storage_node::CallId call, PageOutcome outcome) = 0;
  virtual void OnGossip(NodeIndex node, storage_node::CallId call, GossipOutcome outcome) = 0;
  virtual void OnAskPeer(NodeIndex node, storage_node::AskPeer ask) = 0;
  virtual void OnScrub(NodeIndex node, storage_node::CallId call, ScrubOutcome outcome) = 0;
  virtual void OnScrubPeer(NodeIndex node, storage_node::ScrubPeer ask) = 0;
  virtual void OnFill(NodeIndex node, storage_node::CallId call, quorum::FillAnswer answer) = 0;
  virtual void OnAskFill(NodeIndex node, storage_node::AskFill ask) = 0;
  virtual void OnAskSummary(NodeIndex node, const storage_node::AskSummary& ask) = 0;
  virtual void OnSummaryDone(NodeIndex node, storage_node::SummaryDone done) = 0;
  virtual void OnSendStamps(NodeIndex node, storage_node::SendStamps send) = 0;
  virtual void OnStampsDone(NodeIndex node, storage_node::StampsDone done) = 0;
  virtual void OnEvent(const Event& event) = 0;
  // The disk has a write that is not fsynced yet.
  virtual void OnWritten(NodeIndex node) = 0;
  virtual void OnPersisted(NodeIndex node, const storage_node::StoreBatch& batch) = 0;
  // A write failed: the process ends itself, and its disk is not believed again.
  virtual void OnFailStop(NodeIndex node) = 0;
};

// Gives a new core what the disk holds.
absl::Status LoadCore(const storage_node::SegmentStore& disk, storage_node::NodeCore& core);

class SimNode {
 public:
  // How a ballot or an order has ended.
  struct CallEnd {
    absl::Status status;
    bool granted = false;
    quorum::RegisterState state = {};
  };

  SimNode(Scheduler& scheduler, NodeSurroundings& around, NodeIndex index,
          storage_node::NodeOptions options);
  ~SimNode();

  NodeIndex index() const { return index_; }
  NodeIndex disk_number() const;  // as events name it
  const storage_node::NodeOptions& options() const { return options_; }
  Process& process() { return process_; }
  storage_node::MemorySegmentStore& disk() { return *disk_; }
  const storage_node::MemorySegmentStore& disk() const { return *disk_; }
  DiskSpeed& speed() { return speed_; }
  // Until it is called again, each of the node's own reads or writes fails; the disk keeps what it has.
  void RefuseOnDisk(bool reads, bool writes);
  const storage_node::NodeCore* core() const { return core_.get(); }  // null: not running

  // DATA_LOSS if the disk is not to be believed.
  absl::Status Start();
  // The process is gone, and with it what it had not written. `power`: the page cache too.
  void Stop(bool power);
  // The machine comes back with an empty disk, under the old name. REQUIRES: stopped.
  void Wipe(Incarnation incarnation);
  // The same with that disk, an empty one if it never had it; the last one is kept on a shelf.
  void Insert(Incarnation incarnation);
  const storage_node::MemorySegmentStore& shelved(Incarnation disk) const {
    return *shelf_.at(disk);
  }
  // The disk keeps its incarnation, and gets the synced contents of `copy`. REQUIRES: stopped.
  void Restore(const storage_node::MemorySegmentStore& copy) { disk_ = copy.AfterPowerCut(); }
  void JumpAhead(Duration by);

  // An input from outside, at once.
  void Give(storage_node::NodeInput input);
  // The number for a ballot or an order, whose end `then` hears unless the process stops.
  storage_node::CallId Expect(std::function<void(const CallEnd&)> then);

 private:
  void Step(const storage_node::NodeInput& input);
  void ArmTick();
  void StartWrite();
  void EndWrite(const absl::Status& status);
  // The disk as the node's own operations find it now.
  const storage_node::SegmentStore& Readable() const;
  storage_node::SegmentStore& Writable();

  void Carry(storage_node::Persist persist);
  void Carry(storage_node::Reply reply);
  void Carry(storage_node::ServeRead serve);
  void Carry(storage_node::ServeScrub serve);
  void Carry(storage_node::ScrubOwn own);
  void Carry(storage_node::ScrubPeer ask);
  void Carry(storage_node::Repair repair);
  void Carry(storage_node::ServeGossip serve);
  void Carry(storage_node::ServeFetch serve);
  void Carry(storage_node::ServeFind serve);
  void Carry(storage_node::AskPeer ask);
  void Carry(storage_node::Coalesce coalesce);
  void Carry(storage_node::CallRefused refused);
  void Carry(const storage_node::FormDone& done);
  void Carry(const storage_node::RegisterDone& done);
  void Carry(const storage_node::OrderDone& done) { EndCall(done.call, {done.status}); }
  void Carry(storage_node::AskFill ask) { around_.OnAskFill(index_, std::move(ask)); }
  void Carry(storage_node::ServeFill serve);
  void Carry(storage_node::CheckFill check);
  void Carry(const storage_node::AskSummary& ask) { around_.OnAskSummary(index_, ask); }
  void Carry(storage_node::SummaryDone done) { around_.OnSummaryDone(index_, std::move(done)); }
  void Carry(storage_node::SendStamps send) { around_.OnSendStamps(index_, std::move(send)); }
  void Carry(storage_node::StampsDone done) { around_.OnStampsDone(index_, std::move(done)); }
  void Carry(const storage_node::DiskQuarantined& found) {
    around_.OnEvent(RollbackFound{disk_number(), found.rollback.served});
  }
  void Carry(const storage_node::HoldLapsed&) {}  // a real node only logs it
  void Carry(const storage_node::LogUnavailable&) { around_.OnEvent(HoldsWaived{disk_number()}); }
  void Carry(const storage_node::EraseDisk&) { around_.OnEvent(DiskDiscarded{disk_number()}); }
  void Carry(const storage_node::DropSegmentsDone& done) {
    if (expected_.contains(done.call)) EndCall(done.call, {done.status});
  }

  void EndCall(storage_node::CallId call, const CallEnd& end);
  void FinishRead(const storage_node::ServeRead& serve);
  void WriteOnCoalescing();
  void EndCoalescing(const absl::Status& status);
  Duration Jittered(Duration least) const;

  Scheduler& scheduler_;
  NodeSurroundings& around_;
  const NodeIndex index_;
  storage_node::NodeOptions options_;
  mutable Prng prng_;
  Process process_;
  DiskSpeed speed_;
  std::unique_ptr<storage_node::MemorySegmentStore> disk_;
  std::map<Incarnation, std::unique_ptr<storage_node::MemorySegmentStore>> shelf_;
  RefusingStore refusing_;
  bool refuses_reads_ = false;
  bool refuses_writes_ = false;
  std::unique_ptr<storage_node::NodeCore> core_;
  uint64_t steps_ = 0;
  std::map<storage_node::CallId, std::function<void(const CallEnd&)>> expected_;
  uint64_t next_call_ = uint64_t{1} << 62;     // beyond those of the fabric
  std::deque<storage_node::Persist> waiting_;  // not yet given to the disk
  std::vector<storage_node::Persist> writing_;
  Duration write_time_;       // of the write whose end the core is being told; otherwise zero
  std::set<Ticket> refills_;  // among those two
  Instant tick_at_ = Instant::Never();
  // The coalescing under way: its writes, one after the other, so that a crash may fall between.
  struct Coalescing;
  std::unique_ptr<Coalescing> coalescing_;
  Instant coalesce_not_before_;
};

}  // namespace hexad::sim
