#include "compute/host/lease_return.h"

#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "compute/io/storage_links.h"
#include "quorum/lease.h"
#include "quorum/told_membership.h"

namespace hexad::compute {
namespace {

// Sends the return to every node: the name has only the PG's first membership. A member accepts it
// under any membership, even if it then rejects the poll that carried it.
class LeaseReturn final : public LinkListener {
 public:
  LeaseReturn(quorum::Envelope to, size_t needed, std::shared_ptr<Event> delivered)
      : to_(to), needed_(needed), delivered_(std::move(delivered)) {}

  void OnLinkUp(StorageLink& link, Incarnation /*incarnation*/) override {
    link.Accept();
    link.Enqueue(quorum::Poll{to_, /*round=*/0, /*brief=*/true, quorum::LeaseAction::kReturn});
    link.Flush();
  }
  void OnLinkDown(StorageLink& /*link*/) override {}
  void OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) override {
    const absl::MutexLock lock(&mutex_);
    for (const quorum::SegmentAnswer& answer : answers) {
      const quorum::Membership* const told = quorum::ToldMembership(answer);
      const bool member = told != nullptr && told->IndexOf(link.node()).has_value();
      if (member || std::holds_alternative<quorum::Polled>(answer)) members_.insert(link.node());
    }
    if (members_.size() >= needed_) delivered_->Set();
  }

 private:
  const quorum::Envelope to_;
  const size_t needed_;
  const std::shared_ptr<Event> delivered_;
  absl::Mutex mutex_;
  std::set<NodeId> members_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::Status SendLeaseReturn(const std::shared_ptr<const ClusterNodes>& nodes,
                             const VolumeEntry& volume, EpochId epoch, Duration timeout) {
  const quorum::Membership& pg = volume.first_pg;
  const size_t needed = pg.copies() - pg.write + 1;
  const auto delivered = nodes->port->NewEvent();
  const auto sender = std::make_shared<LeaseReturn>(
      quorum::Envelope{volume.timeline, pg.pg, epoch, pg.epoch}, needed, delivered);
  const auto links = std::make_shared<StorageLinks>(nodes);
  links->Start(sender);
  const bool in_time = delivered->WaitUntil(nodes->port->Now() + timeout);
  links->Stop([] {});
  if (in_time) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot return the lease of volume ", volume.name,
                                             ": fewer than ", needed,
                                             " of its nodes respond; it expires by itself within ",
                                             quorum::LeaseLengthOf(epoch).millis(), " ms"));
}

}  // namespace hexad::compute
