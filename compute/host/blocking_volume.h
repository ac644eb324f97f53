// The calls of an engine (compute/engine.h) on a volume whose core somebody else drives: a process's
// VolumeHost, or the simulator. A call visits the core once, and waits if it is not answered at
// once; in a process that is a thread, in the simulator the world goes on meanwhile
// (compute/io/blocking_port.h).
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "compute/core/gapless.h"
#include "compute/core/paged_volume.h"
#include "compute/core/reads/direct_reads.h"
#include "compute/engine.h"
#include "compute/io/blocking_port.h"

namespace hexad::compute {

// As thread-safe as Visit and Look. Held by shared_ptr.
class BlockingVolume : public Volume,
                       public Gapless,
                       public DirectReads,
                       public std::enable_shared_from_this<BlockingVolume> {
 public:
  absl::StatusOr<Lsn> Commit(Mtr mtr) override { return Order(std::move(mtr), std::nullopt); }
  absl::StatusOr<Lsn> CommitAfter(Lsn newest, Mtr mtr) override {
    return Order(std::move(mtr), newest);
  }
  absl::StatusOr<std::optional<Lsn>> TryCommit(const Mtr& mtr) override;
  void CommitAsync(Mtr mtr, OrderedCallback ordered) override;
  void OnDurable(Lsn lsn, DurableCallback done) override;
  absl::Status WaitDurable(Lsn lsn, Duration timeout) override;
  void LineStands() override;
  void FenceAtAGap() override;
  std::shared_ptr<const ReadView> PinReadPoint() override;
  absl::StatusOr<std::shared_ptr<const ReadView>> PinReadPointAt(Lsn read_point) override;
  absl::StatusOr<PageSnapshot> ReadPage(PageNo page, Lsn read_point) override;
  absl::StatusOr<PageSnapshot> ReadNewest(PageNo page) override;
  void ReadPages(const std::vector<PageNo>& pages, Lsn read_point, PagesCallback done) override;
  FinishRead StartDirectRead(const DirectRequest& request, Lsn read_point) override;
  void ReadToReplace(const std::vector<PageNo>& pages, PagesCallback done) override;
  void Discard(const std::vector<PageNo>& pages) override;
  void Uncache(const std::vector<PageNo>& pages) override;
  bool IsCached(PageNo page) const override;
  absl::Status SetRetention(const quorum::Retention& retention) override;
  absl::Status SetReplication(const quorum::ReplicationState& state) override;
  absl::StatusOr<std::vector<PageDigest>> ReadDigests(const std::vector<PageNo>& pages,
                                                      Lsn read_point) override;
  Lsn vdl() const override;
  bool IsDurable(Lsn lsn) const override;
  Lsn newest() const override;
  uint64_t pages_with_pg() const override;
  std::optional<quorum::VolumeSpace> FreeSpace() const override;
  std::optional<CommitReceipt> ReceiptOf(Lsn commit) const override;
  std::vector<CommitReceipt> ReceiptsAfter(Lsn commit, size_t most) const override;

 protected:
  using Visitor = absl::FunctionRef<void(PagedVolume&, Instant now, PagedVolume::Effects&)>;

  explicit BlockingVolume(std::shared_ptr<BlockingPort> port) : port_(std::move(port)) {}

  // Lets the visitor in, and carries the effects out. False: the process is dead, and nothing was
  // visited.
  virtual bool Visit(Visitor visitor) = 0;
  virtual bool Look(absl::FunctionRef<void(const PagedVolume&)> looker) const = 0;
  virtual CommitTime WallClock() const = 0;
  // The pages of `read.from_file`, if that needs no wait.
  virtual bool ReadCacheFile(const DirectRead& /*read*/, std::span<char> /*buffer*/) {
    return false;
  }
  BlockingPort& port() const { return *port_; }

 private:
  class View;
  template <class T>
  struct Answer;

  absl::StatusOr<Lsn> Order(Mtr mtr, std::optional<Lsn> after);
  absl::StatusOr<PageSnapshot> ReadAt(PageNo page, Lsn read_point);
  bool FinishDirectRead(const DirectRead& read, std::span<char> buffer, const RetryRead& retry);
  absl::Status ChangeManifest(const VolumeInput& change, const char* what,
                              absl::FunctionRef<bool(const quorum::Manifest&)> is_done);
  void RefreshSnapshot();
  void AwaitHold();

  const std::shared_ptr<BlockingPort> port_;
};

}  // namespace hexad::compute
