// What a reader knows of the segments that its pages come from: which nodes are up, how far each
// segment is whole, how fast it answers. One volume's; all of its page reads share it.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "compute/core/reads/hedge_delay.h"
#include "compute/core/reads/page_home.h"
#include "quorum/base/prng.h"
#include "quorum/base/types.h"
#include "quorum/log/path.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/segment_selector.h"

namespace hexad::compute {

class PageSources {
 public:
  struct Pg {
    quorum::Membership membership;
    quorum::SegmentSelector selector;
    // The members that count, without those whose node has, or may have, another disk.
    quorum::MemberSet askable = {};
    PageHome home = {};  // among `membership`, for the reader's zone

    // The first member to ask. Nothing if none is up and complete.
    std::optional<int> Pick(Lsn complete_to, Instant now) {
      return selector.Pick(complete_to, {}, home.Choose(selector, complete_to, now));
    }
  };
  // Per PG and member: the SCL that it told along the epoch's path.
  using Scls = std::vector<std::vector<std::optional<Lsn>>>;
  // What reads claim: an epoch, and whether it is only promised (quorum::ReadPage).
  struct Claim {
    EpochId epoch;
    bool sealed = false;
    quorum::Path history = {};  // of a sealed snapshot; otherwise empty
    bool is_snapshot = false;   // its pages are right even if a newer epoch has begun
  };

  // Without a `zone`, the reader takes the one from which it gets the fastest response.
  explicit PageSources(uint64_t seed, AzId zone = {})
      : prng_(seed), zone_(std::move(zone)), zone_is_given_(!zone_.value().empty()) {}

  // For a replica, which hears no SCLs while its read point moves: any member is tried, and refuses
  // if it is not complete. REQUIRES: before Begin.
  void AssumeComplete() { assumes_complete_ = true; }
  // The SCL that came with a page.
  void HeardScl(Pg& pg, int member, Lsn scl) const;
  // The member served a page. `latency`: unless the page was one of many, which take longer.
  void Served(Pg& pg, int member, std::optional<Duration> latency, Instant now);
  // The read failed there, or a hedge overtook it.
  static void Failed(Pg& pg, int member, Instant now);
  // From now on reads make this claim. Forgets older SCLs: they belong to an epoch.
  void Begin(Claim claim, const quorum::Manifest& manifest, const Scls& scls);
  // The volume has more PGs. REQUIRES: Begin before.
  void Grown(const quorum::Manifest& manifest);
  // The PG has a newer membership: its members are numbered anew. `has_writer`: the SCLs of new
  // members will be heard; otherwise they are tried, and refuse if they are not complete. REQUIRES:
  // no read of the PG goes on.
  void Adopt(const quorum::Membership& membership, bool has_writer);
  void NodeUp(const NodeId& node, Incarnation disk);
  void NodeDown(const NodeId& node);
  // An answer on a writer's stream may tell the segment's SCL.
  void Heard(const NodeId& node, const quorum::SegmentAnswer& answer);

  // The question for one page at a read point, whose PG's last record at or below it is
  // `complete_to` or lower. Nothing: no PG has the page, or there was no log yet.
  std::optional<quorum::ReadPage> QuestionFor(PageNo page, Lsn read_point, Lsn complete_to) const;

  // nullptr: the volume has no such PG. Valid until the next Begin or Grown.
  Pg* Find(PgId pg);
  HedgeDelay& hedge_delay() { return hedge_delay_; }
  uint32_t page_size() const { return manifest_.page_size; }
  bool is_snapshot() const { return claim_.is_snapshot; }

 private:
  void AddPg(const quorum::Membership& membership);
  void Connect(Pg& pg) const;  // by `up_`
  void LocateReader(const AzId& zone, Duration latency);

  Prng prng_;
  AzId zone_;  // of the homes; empty until one is known
  bool zone_is_given_;
  std::optional<Duration> fastest_in_zone_;  // unless the zone is given
  HedgeDelay hedge_delay_;
  bool assumes_complete_ = false;
  Claim claim_;
  quorum::Manifest manifest_;  // empty until Begin
  std::vector<Pg> pgs_;
  std::map<PgId, size_t> index_of_;
  std::map<NodeId, Incarnation> up_;  // the connected nodes, and their disks
};

}  // namespace hexad::compute
