#include "tests/sim/sim_disks.h"

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"
#include "tests/sim/checkers/membership_model.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {
namespace {

// The PG whose fill record has this key.
std::optional<PgId> PgOfFill(std::string_view key) {
  if (!key.starts_with("pg/") || !key.ends_with("/fill")) return std::nullopt;
  return storage_node::ParseMetaKey(key).value().pg;
}

}  // namespace

SimDisks::SimDisks(Fabric& fabric) : fabric_(fabric) {
  for (NodeIndex node = 0; node < fabric.nodes(); ++node) node_of_.push_back(node);
}

const storage_node::MemorySegmentStore& SimDisks::disk(NodeIndex disk) const {
  return IsIn(disk) ? NodeOf(disk).disk()
                    : NodeOf(disk).shelved(Incarnation(kFirstIncarnation + disk));
}

void SimDisks::InsertNew(NodeIndex node) {
  INVARIANT(node_of_.size() < kMostDisks);
  node_of_.push_back(node);
  Insert(node, node_of_.size() - 1);
}

void SimDisks::InsertLast(NodeIndex node) { Insert(node, before_.at(node)); }

void SimDisks::Insert(NodeIndex node, NodeIndex disk) {
  before_[node] = fabric_.node(node).disk_number();
  fabric_.node(node).Insert(Incarnation(kFirstIncarnation + disk));
}

// ---- events -------------------------------------------------------------------------------------

void SimDisks::Tell(const Event& event, const Fabric::Tell& show) {
  FillNews news;
  if (const auto* persisted = std::get_if<BatchPersisted>(&event)) {
    news = NewsOf(*persisted);
  } else if (const auto* started = std::get_if<NodeStarted>(&event)) {
    news = NewsOf(*started);
  } else if (const auto* harm = std::get_if<DiskHarmed>(&event)) {
    harmed_.insert(harm->node);
  } else if (const auto* restore = std::get_if<DiskRestored>(&event)) {
    restored_.insert(restore->node);
  } else if (const auto* made = std::get_if<CloneMade>(&event)) {
    timelines_.insert(made->timeline);
  } else if (const auto* dropped = std::get_if<CloneDropped>(&event)) {
    timelines_.erase(dropped->timeline);
  }
  for (const PgId pg : news.began) show(FillBegan{news.disk, pg});
  show(event);
  for (const PgId pg : news.ended) {
    if (filling_.erase({news.disk, pg}) > 0)
      show(FillEnded{news.disk, pg, IsMember(news.disk, pg)});
  }
}

// What a disk held before its fill goes with a later write: the fill begins there once more.
void SimDisks::NoteRecord(std::string_view key, std::string_view value, FillNews& news) {
  const auto pg = PgOfFill(key);
  if (!pg.has_value()) return;
  const bool stale = storage_node::DecodeFill(value).value().stale;
  const auto [at, is_new] = filling_.try_emplace({news.disk, *pg}, stale);
  if (is_new || std::exchange(at->second, stale)) news.began.insert(*pg);
  news.ended.erase(*pg);
}

SimDisks::FillNews SimDisks::NewsOf(const BatchPersisted& persisted) {
  FillNews news{persisted.node, {}, {}};
  for (const storage_node::StoreOp& op : persisted.batch->ops) {
    if (const auto* put = std::get_if<storage_node::PutMeta>(&op)) {
      NoteRecord(put->key, put->value, news);
    } else if (const auto* drop = std::get_if<storage_node::DropMeta>(&op)) {
      if (const auto pg = PgOfFill(drop->key)) news.ended.insert(*pg);
    } else if (const auto* segment = std::get_if<storage_node::DropSegment>(&op)) {
      news.ended.insert(segment->pg);
      const auto fills = filling_.find({news.disk, segment->pg});
      if (fills != filling_.end()) fills->second = true;
    }
  }
  return news;
}

// The last writes of its last life were never told: a fill that goes on is what the disk holds now.
SimDisks::FillNews SimDisks::NewsOf(const NodeStarted& started) {
  FillNews news{started.node, {}, {}};
  for (auto& [place, stale] : filling_) {
    if (place.first != started.node) continue;
    news.ended.insert(place.second);
    stale = true;
  }
  (void)started.disk->ScanMeta(
      "pg/", [&](std::string_view key, std::string_view value) { NoteRecord(key, value, news); });
  return news;
}

bool SimDisks::IsMember(NodeIndex number, PgId pg) const {
  bool member = false;
  (void)disk(number).ScanMeta(
      storage_node::ConfigKey(pg), [&](std::string_view key, std::string_view value) {
        const quorum::Membership kept = ConfigIn(key, value).value().membership;
        for (const quorum::Member& each : kept.members) member = member || DiskOf(each) == number;
      });
  return member;
}

// ---- what is whole ------------------------------------------------------------------------------

SimDisks::Kept SimDisks::Read() const {
  Kept kept;
  // A volume has no manifest until it is opened.
  for (const TimelineId timeline : timelines_) kept.in_use.insert(quorum::MakePgId(timeline, 0));
  for (NodeIndex index = 0; index < fabric_.nodes(); ++index) {
    const SimNode& node = fabric_.node(index);
    (void)node.disk().ScanMeta("", [&](std::string_view key, std::string_view value) {
      if (const auto config = ConfigIn(key, value)) {
        const quorum::Membership& pg = config->membership;
        kept.installed[{node.disk_number(), pg.pg}] = pg.epoch;
        quorum::Membership& newest = kept.newest.try_emplace(pg.pg, pg).first->second;
        if (pg.epoch > newest.epoch) newest = pg;
      } else if (key == storage_node::kIdentityKey) {
        kept.identities[node.options().node] = storage_node::DecodeIdentity(value).value();
      } else if (key.ends_with("/manifest")) {
        const quorum::Manifest manifest = storage_node::DecodeManifest(value).value();
        if (!timelines_.contains(manifest.timeline)) return;
        for (const quorum::Membership& pg : manifest.pgs) kept.in_use.insert(pg.pg);
      }
    });
  }
  return kept;
}

std::map<PgId, quorum::Membership> SimDisks::NewestMemberships() const { return Read().newest; }

// A member that has missed a PG's creation gets its segment from the PG's next writer.
std::string SimDisks::WhatLacks(const quorum::Membership& pg, const Kept& kept) const {
  if (!pg.replacing.empty()) return "has a change";
  for (const quorum::Member& member : pg.members) {
    const NodeIndex number = DiskOf(member);
    if (!IsIn(number)) return absl::StrCat("has the lost disk n", number + 1);
    if (filling_.contains({number, pg.pg})) return absl::StrCat("is not whole at n", number + 1);
    const auto installed = kept.installed.find({number, pg.pg});
    const MembershipEpoch has =
        installed == kept.installed.end() ? MembershipEpoch(1) : installed->second;
    if (has != pg.epoch) return absl::StrCat("is not installed at n", number + 1);
  }
  return "";
}

std::string SimDisks::WhatIsNotWhole(const std::vector<quorum::RosterNode>& founders) const {
  const Kept kept = Read();
  for (const auto& [id, pg] : kept.newest) {
    const std::string lacks = kept.in_use.contains(id) ? WhatLacks(pg, kept) : "";
    if (lacks.empty()) continue;
    return absl::StrCat("membership epoch ", pg.epoch.value(), " of PG ", id.value(), " ", lacks);
  }
  const std::set<NodeIndex> waiting = HoldersWithoutVote(founders);
  return waiting.empty() ? ""
                         : absl::StrCat("the disk of n", *waiting.begin() + 1, " does not vote");
}

std::set<NodeIndex> SimDisks::HoldersWithoutVote(
    const std::vector<quorum::RosterNode>& founders) const {
  const Kept kept = Read();
  std::set<NodeIndex> waiting;
  std::vector<quorum::Voter> voters;
  for (const auto& [node, identity] : kept.identities) MergeVoters(voters, identity.voters);
  for (const quorum::RosterNode& founder : founders) {
    const quorum::Voter* newest = quorum::FindVoter(voters, founder.node);
    const NodeId& holder = newest == nullptr ? founder.node : newest->holder();
    const auto identity = kept.identities.find(holder);
    const Incarnation disk = fabric_.node(fabric_.IndexOf(holder)).options().incarnation;
    const bool votes =
        identity != kept.identities.end() && identity->second.votes &&
        identity->second.seat == (holder == founder.node ? NodeId() : founder.node) &&
        (newest == nullptr ||
         (newest->incarnation == disk && std::ranges::count(identity->second.voters, *newest) > 0));
    if (!votes) waiting.insert(fabric_.IndexOf(holder));
  }
  return waiting;
}

}  // namespace hexad::sim
