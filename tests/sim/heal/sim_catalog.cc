#include "tests/sim/heal/sim_catalog.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/placement.h"
#include "compute/repair/drops.h"
#include "proto/node.pb.h"

namespace hexad::sim {
namespace {

constexpr uint64_t kFirstCreatedTimeline = 0xD1000;
constexpr Duration kCatalogTimeout = Duration::Seconds(2);
constexpr Duration kClientRestart = Duration::Millis(200);
constexpr uint64_t kMessagesOfADrop = 44;

// Only the fields that the repairer reads.
std::string NameValueOf(const quorum::Manifest& volume) {
  v1::NameValue value;
  value.set_timeline(volume.timeline.value());
  value.set_first_pg(volume.pgs.front().pg.value());
  return value.SerializeAsString();
}

// As compute/io/segment_creation.cc, on simulated streams.
class SegmentCreator : public StreamOwner {
 public:
  SegmentCreator(SimDecider& client, const quorum::Manifest& volume)
      : client_(client), fabric_(*client.machine().fabric) {
    const quorum::Membership& first = volume.pgs.front();
    request_.to = {volume.timeline, first.pg, EpochId::Root(), first.epoch};
    request_.membership = first;
    request_.page_size = volume.page_size;
    request_.page_count = volume.pages_per_pg;
  }

  // Blocks. True if a write quorum has the segment.
  bool Run() {
    fabric_.Dial(client_.machine().self, client_.process(), *this);
    const bool created = quorum_->WaitUntil(client_.process().now() + kCatalogTimeout);
    fabric_.Hangup(client_.machine().self);
    return created;
  }

  void OnUp(NodeIndex node, Incarnation) override {
    if (MemberOn(node).has_value()) fabric_.Send(client_.machine().self, node, request_);
  }
  void OnDown(NodeIndex) override {}
  void OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) override {
    if (std::holds_alternative<quorum::Created>(answer)) created_.Add(*MemberOn(node));
    if (request_.membership.Quorums().CanWrite(created_)) quorum_->Set();
  }

 private:
  std::optional<int> MemberOn(NodeIndex node) const {
    return request_.membership.IndexOf(fabric_.node(node).options().node);
  }

  SimDecider& client_;
  Fabric& fabric_;
  const std::shared_ptr<compute::Event> quorum_ = client_.calls()->port().NewEvent();
  quorum::CreateSegment request_;
  quorum::MemberSet created_;
};

}  // namespace

quorum::Manifest AsNamed(quorum::Manifest volume) {
  volume.pgs.resize(1);
  volume.geometry_epoch = GeometryEpoch(1);
  return volume;
}

absl::StatusOr<bool> HasItsName(SimDecider& client, const quorum::Manifest& volume) {
  compute::RegisterClient registers(client.calls());
  const auto value = registers.Decide(compute::NameKey(volume.name), kCatalogTimeout);
  if (!value.ok()) return value.status();
  return *value == NameValueOf(volume);
}

void SimCatalog::Create(quorum::Manifest like, OnNamed done) {
  like.timeline = TimelineId(kFirstCreatedTimeline + created_++);
  like.name = absl::StrCat("volume-", created_);
  client_.Do([this, volume = std::move(like), done = std::move(done)]() mutable {
    if (!CreateFirstPg(volume)) return true;
    client_.machine().tell(CloneMade{volume.timeline, TimelineId(), &volume, Lsn::None()});
    Register(volume, done);
    return true;
  });
}

bool SimCatalog::CreateFirstPg(quorum::Manifest& volume) {
  const compute::ClusterView view = compute::Repairer(client_.calls()).Look().view;
  quorum::Membership& first = volume.pgs.front();
  first.pg = quorum::MakePgId(volume.timeline, 0);
  const auto copies = static_cast<int>(first.copies());
  auto members =
      quorum::PlaceSegments(first.pg.value(), compute::DisksForNewPg(view, copies), copies);
  if (!members.ok() || client_.calls()->stopped()) return false;
  first.members = *std::move(members);
  return SegmentCreator(client_, volume).Run();
}

void SimCatalog::Register(const quorum::Manifest& volume, OnNamed done) {
  client_.Do([this, volume, done = std::move(done)] {
    compute::RegisterClient registers(client_.calls());
    const auto name = [&](const std::string&) { return NameValueOf(volume); };
    if (!registers.Change(compute::NameKey(volume.name), kCatalogTimeout, name).ok()) return false;
    volumes_[volume.timeline] = volume;
    if (done != nullptr && !client_.calls()->stopped()) done(volume);
    return true;
  });
}

void SimCatalog::Drop(TimelineId timeline) {
  dropped_.insert(timeline);
  const auto named = volumes_.extract(timeline);
  if (named.empty()) {
    return client_.Do([this, timeline] {
      compute::RegisterClient registers(client_.calls());
      return compute::RecordDrop(registers, timeline, "orphan", kCatalogTimeout).ok();
    });
  }
  client_.Do([this, volume = named.mapped()] {
    if (prng_.OneIn(2)) CrashSoon();
    const auto has_name = HasItsName(client_, volume);
    if (!has_name.ok()) return false;
    return !*has_name || compute::DropVolume(client_.calls(), volume.timeline,
                                             {volume.name, volume.pgs.front().pg}, /*force=*/true)
                             .ok();
  });
}

void SimCatalog::AbandonDrop(TimelineId timeline) {
  client_.Do([this, timeline, name = volumes_.at(timeline).name] {
    compute::RegisterClient registers(client_.calls());
    return compute::RecordDrop(registers, timeline, name, kCatalogTimeout).ok();
  });
}

void SimCatalog::CrashSoon() {
  client_.DieAfter(prng_.Below(kMessagesOfADrop));
  client_.machine().fabric->scheduler().After(kClientRestart, [this] {
    client_.Spare();
    client_.StartAsClient();
  });
}

}  // namespace hexad::sim
