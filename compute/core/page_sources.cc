#include "compute/core/page_sources.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "quorum/base/check.h"

namespace hexad::compute {

void PageSources::AddPg(const quorum::Membership& membership) {
  const int members = static_cast<int>(membership.members.size());
  index_of_[membership.pg] = pgs_.size();
  pgs_.push_back(Pg{membership, quorum::SegmentSelector(members, prng_.Next())});
  pgs_.back().home = PageHome(membership, zone_);
  Connect(pgs_.back());
  for (int i = 0; i < members; ++i) HeardScl(pgs_.back(), i, Lsn::None());
}

void PageSources::HeardScl(Pg& pg, int member, Lsn scl) const {
  pg.selector.SetScl(member, assumes_complete_ ? Lsn::Max() : scl);
}

void PageSources::Served(Pg& pg, int member, std::optional<Duration> latency, Instant now) {
  pg.selector.ObserveSuccess(member);
  if (latency.has_value()) {
    pg.selector.Observe(member, *latency);
    if (!zone_is_given_) LocateReader(pg.membership.members[member].az, *latency);
  }
  pg.home.OnAnswer(member, pg.selector, now);
}

void PageSources::Failed(Pg& pg, int member, Instant now) {
  pg.selector.ObserveFailure(member);
  pg.home.OnFailure(member, now);
}

// The fastest response shows the distance, whatever the load. Another zone must beat it by a third,
// so a reader that is equally near to all of them stays with one.
void PageSources::LocateReader(const AzId& zone, Duration latency) {
  if (zone != zone_) {
    if (fastest_in_zone_.has_value() && latency >= *fastest_in_zone_ * 2 / 3) return;
    zone_ = zone;
    for (Pg& pg : pgs_) pg.home = PageHome(pg.membership, zone_);
  }
  fastest_in_zone_ = std::min(latency, fastest_in_zone_.value_or(latency));
}

void PageSources::Connect(Pg& pg) const {
  const std::vector<quorum::Member>& members = pg.membership.members;
  pg.askable = quorum::MemberSet();
  for (int i = 0; i < static_cast<int>(members.size()); ++i) {
    const NodeId& node = members[i].node;
    const auto up = up_.find(node);
    const bool is_its_disk = up == up_.end()
                                 ? std::ranges::count(members, node, &quorum::Member::node) == 1
                                 : pg.membership.IndexOf(node, up->second) == i;
    if (is_its_disk && pg.membership.Counts(i)) pg.askable.Add(i);
    pg.selector.SetUp(i, up != up_.end() && pg.askable.Has(i));
  }
}

void PageSources::Begin(Claim claim, const quorum::Manifest& manifest, const Scls& scls) {
  claim_ = std::move(claim);
  manifest_ = manifest;
  pgs_.clear();
  index_of_.clear();
  for (const quorum::Membership& membership : manifest.pgs) AddPg(membership);
  for (size_t pg = 0; pg < std::min(scls.size(), pgs_.size()); ++pg) {
    INVARIANT(scls[pg].size() <= pgs_[pg].membership.members.size());
    for (size_t i = 0; i < scls[pg].size(); ++i) {
      if (scls[pg][i].has_value()) HeardScl(pgs_[pg], static_cast<int>(i), *scls[pg][i]);
    }
  }
}

void PageSources::Grown(const quorum::Manifest& manifest) {
  INVARIANT(manifest.pgs.size() >= pgs_.size());
  for (size_t i = pgs_.size(); i < manifest.pgs.size(); ++i) AddPg(manifest.pgs[i]);
  manifest_ = manifest;
}

void PageSources::Adopt(const quorum::Membership& membership, bool has_writer) {
  Pg* pg = Find(membership.pg);
  if (pg == nullptr || membership.epoch <= pg->membership.epoch) return;
  std::vector<std::optional<int>> before;
  before.reserve(membership.members.size());
  for (const quorum::Member& member : membership.members) {
    before.push_back(pg->membership.IndexOf(member.node, member.incarnation));
  }
  pg->membership = membership;
  pg->selector.Renumber(before);
  pg->home = PageHome(membership, zone_);
  Connect(*pg);
  if (has_writer) return;
  for (int i = 0; i < static_cast<int>(before.size()); ++i) {
    if (pg->selector.scl(i).IsNone()) pg->selector.SetScl(i, Lsn::Max());
  }
}

void PageSources::NodeUp(const NodeId& node, Incarnation disk) {
  up_[node] = disk;
  for (Pg& pg : pgs_) Connect(pg);
}

void PageSources::NodeDown(const NodeId& node) {
  up_.erase(node);
  for (Pg& pg : pgs_) Connect(pg);
}

void PageSources::Heard(const NodeId& node, const quorum::SegmentAnswer& answer) {
  const auto learn = [&](const quorum::Envelope& from, Lsn scl) {
    Pg* pg = from.epoch == claim_.epoch ? Find(from.pg) : nullptr;
    const auto up = up_.find(node);
    if (pg == nullptr || up == up_.end()) return;
    const auto member = pg->membership.IndexOf(node, up->second);
    if (member.has_value()) pg->selector.SetScl(*member, scl);
  };
  if (const auto* ack = std::get_if<quorum::Ack>(&answer)) learn(ack->from, ack->scl);
  if (const auto* begun = std::get_if<quorum::Begun>(&answer)) learn(begun->from, begun->scl);
}

std::optional<quorum::ReadPage> PageSources::QuestionFor(PageNo page, Lsn read_point,
                                                         Lsn complete_to) const {
  const size_t index = pgs_.empty() ? 0 : manifest_.PgIndexOf(page);
  if (index >= pgs_.size() || read_point.IsNone()) return std::nullopt;
  const quorum::Membership& membership = pgs_[index].membership;
  quorum::ReadPage read;
  read.to = {manifest_.timeline, membership.pg, claim_.epoch, membership.epoch};
  read.page = page;
  read.read_point = read_point;
  read.complete_to = complete_to;
  read.sealed = claim_.sealed;
  read.written_in = claim_.history.EpochOf(read_point);
  read.takes_any_form = true;
  return read;
}

PageSources::Pg* PageSources::Find(PgId pg) {
  const auto at = index_of_.find(pg);
  return at == index_of_.end() ? nullptr : &pgs_[at->second];
}

}  // namespace hexad::compute
