// Asks the segments of a volume and counts their answers, for openings, clones and look-ups. It
// knows the nodes that are up, the questions that are open, and the quorums that have answered.
// Each user declares the answers of one segment, and its own data of one PG:
//
//   struct Member : AskedMember { std::optional<quorum::Polled> polled; };
//   struct Pg : AskedPg<Member> { quorum::PgPath history; };
//   AskedSegments<Pg> pgs_;
//
// All answers that count for a PG were given under one membership. The newest membership that was
// heard of is remembered for each PG, also while the PG is not listed (docs/internals/repair.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::backtrack {

struct AskedMember {
  bool waiting = false;  // it was asked, and has not answered
  Instant asked_at;
  bool behind = false;   // it has an older membership: Install precedes its next request
  bool filling = false;  // it joins and is not whole: nobody waits for it

  // Notes an answer to a request under `pg`. False if the member only said that it is behind.
  bool Note(const quorum::Membership& pg, const quorum::SegmentAnswer& answer);
};

// The newest membership that was heard of, for each PG.
class KnownMemberships {
 public:
  void Remember(const quorum::Membership& pg);
  // Remembers the membership that a refusal carries, and returns it; nullptr if there is none.
  const quorum::Membership* Hear(const quorum::SegmentAnswer& answer);
  // REQUIRES: the PG was remembered.
  const quorum::Membership& Of(PgId pg) const { return newest_.at(pg); }

 private:
  std::map<PgId, quorum::Membership> newest_;
};

// Finds a PG whose members were replaced. While the members that are up are no write quorum, all
// other disks are polled: one that has joined since refuses, and tells its membership.
class StrangerPolls {
 public:
  struct Pace {
    Duration grace;  // before the first poll: the members may just be connecting
    Duration retry_after;
  };
  // The nodes to poll now.
  std::vector<NodeId> Due(const quorum::Membership& pg, const std::map<NodeId, Incarnation>& up,
                          Pace pace, Instant now);
  Instant deadline() const { return at_; }

 private:
  Instant at_ = Instant::Never();
};

template <class M>
struct AskedPg {
  using Member = M;
  quorum::Membership membership;
  std::vector<Member> members;  // in the order of the membership
  StrangerPolls strangers;
};

struct AskingRules {
  // Answers count only while their segment is up. An opening sets this: it needs segments that can
  // still give the log that they listed.
  bool only_who_is_up = true;
  Duration retry_after;   // ask again what was not answered
  Duration answer_grace;  // after a read quorum, wait this for the rest
};

// Does the member count, and is its node up with the disk that the PG admitted? Another disk lacks
// what that one has promised and stored. `up`: nodes and their disks.
bool CanBeAsked(const quorum::Membership& pg, int index, const std::map<NodeId, Incarnation>& up);
// The node's member that can be asked.
std::optional<int> MemberThatIsUp(const quorum::Membership& pg, const NodeId& node,
                                  const std::map<NodeId, Incarnation>& up);
// The nodes that are up with a disk that is no member; none if the members are a write quorum.
std::vector<NodeId> StrangersToPoll(const quorum::Membership& pg,
                                    const std::map<NodeId, Incarnation>& up);
// Installs `pg` at the segment that `request` goes to.
quorum::Install InstallBefore(const quorum::SegmentRequest& request, const quorum::Membership& pg);

// "3 of 4 answers (n1 n2 n4), down or another disk: n5"
std::string DescribeAnswers(const quorum::Membership& pg, bool writing, quorum::MemberSet answered,
                            quorum::MemberSet down);

template <class Pg>
class AskedSegments {
 public:
  using Member = typename Pg::Member;
  using Has = absl::FunctionRef<bool(const Member&)>;

  explicit AskedSegments(AskingRules rules = {}) : rules_(rules) {}

  // --- the PGs
  auto begin() { return pgs_.begin(); }
  auto end() { return pgs_.end(); }
  auto begin() const { return pgs_.begin(); }
  auto end() const { return pgs_.end(); }
  Pg& operator[](size_t i) { return pgs_[i]; }
  const Pg& operator[](size_t i) const { return pgs_[i]; }
  const Pg& front() const { return pgs_.front(); }
  size_t size() const { return pgs_.size(); }
  size_t IndexOf(const Pg& pg) const { return static_cast<size_t>(&pg - pgs_.data()); }
  // Forgets all answers. The nodes that are up and the newest memberships are still known.
  void StartWith(quorum::Membership first) {
    pgs_.clear();
    Grow({std::move(first)});
  }
  bool AreFirstOf(const std::vector<quorum::Membership>& all) const {
    return pgs_.size() <= all.size() &&
           std::equal(pgs_.begin(), pgs_.end(), all.begin(),
                      [](const Pg& pg, const auto& other) { return pg.membership.pg == other.pg; });
  }
  // Adds those PGs of a volume that are not here yet, and renews those that `all` outdates. True if
  // there are any of either kind.
  bool Grow(const std::vector<quorum::Membership>& all) {
    for (const quorum::Membership& membership : all) known_.Remember(membership);
    bool changed = all.size() > pgs_.size();
    for (Pg& pg : pgs_) changed = Renew(pg) || changed;
    for (size_t i = pgs_.size(); i < all.size(); ++i) {
      Pg& pg = pgs_.emplace_back();
      pg.membership = known_.Of(all[i].pg);
      pg.members.resize(pg.membership.members.size());
    }
    if (changed) quorum_since_.reset();
    return changed;
  }

  // --- their memberships
  void Remember(const quorum::Membership& membership) { known_.Remember(membership); }
  // Remembers the membership in a refusal, from any node. True if it renews a listed PG.
  bool Learn(const quorum::SegmentAnswer& answer) {
    const quorum::Membership* const told = known_.Hear(answer);
    Pg* const pg = told == nullptr ? nullptr : Find(told->pg);
    return pg != nullptr && Renew(*pg);
  }
  // If a newer membership is known, the PG takes it and forgets its answers. True if so.
  bool Renew(Pg& pg) {
    const quorum::Membership& newest = known_.Of(pg.membership.pg);
    if (newest.epoch <= pg.membership.epoch) return false;
    pg.membership = newest;
    pg.members.assign(newest.members.size(), Member{});
    quorum_since_.reset();
    return true;
  }
  // Gives a manifest the memberships that the members are numbered by. REQUIRES: AreFirstOf(its PGs).
  void Stamp(quorum::Manifest& manifest) const {
    for (size_t i = 0; i < pgs_.size(); ++i) manifest.pgs[i] = pgs_[i].membership;
  }

  // --- who can be asked
  void NodeUp(const quorum::NodeUp& up) {
    NodeDown(up.node);
    up_[up.node] = up.incarnation;
  }
  void NodeDown(const NodeId& node) {
    up_.erase(node);
    ForEachOn(node, [](Pg& pg, int member) { pg.members[member].waiting = false; });
  }
  bool IsUp(const Pg& pg, int member) const { return CanBeAsked(pg.membership, member, up_); }
  // act(pg, member) for each segment on that node.
  template <class Act>
  void ForEachOn(const NodeId& node, Act act) {
    for (Pg& pg : pgs_) {
      for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
        if (pg.membership.members[i].node == node) act(pg, i);
      }
    }
  }

  // --- who was asked
  // Everybody is asked anew: the next question has begun.
  void AskAnew() {
    quorum_since_.reset();
    for (Pg& pg : pgs_) {
      for (Member& member : pg.members) member.waiting = false;
    }
  }
  bool IsLate(const Member& member, Instant now) const {
    return now - member.asked_at >= rules_.retry_after;
  }
  // Asks every segment that is up, owes no answer and has not answered(pg, member):
  // request(pg, member), if there is one.
  template <class Effects, class Answered, class Request>
  void Ask(Instant now, Effects& out, Answered answered, Request request) {
    for (Pg& pg : pgs_) {
      for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
        Member& member = pg.members[i];
        if (member.waiting || !IsUp(pg, i) || answered(pg, member)) continue;
        std::optional<quorum::SegmentRequest> asked = request(pg, member);
        if (!asked.has_value()) continue;
        member.waiting = true;
        member.asked_at = now;
        const NodeId& node = pg.membership.members[i].node;
        if (member.behind) out.push_back(quorum::Send{node, InstallBefore(*asked, pg.membership)});
        out.push_back(quorum::Send{node, *std::move(asked)});
      }
    }
  }
  // See StrangerPolls.
  template <class Effects>
  void PollStrangers(TimelineId timeline, Instant now, Effects& out) {
    const StrangerPolls::Pace pace{rules_.answer_grace, rules_.retry_after};
    for (Pg& pg : pgs_) {
      const quorum::Envelope to{timeline, pg.membership.pg, EpochId::Root(), pg.membership.epoch};
      for (const NodeId& node : pg.strangers.Due(pg.membership, up_, pace, now)) {
        out.push_back(quorum::Send{node, quorum::Poll{.to = to, .brief = true}});
      }
    }
  }

  // --- who has answered
  // take(pg, member, answer), if the answer came from a segment that could be asked, under the PG's
  // membership.
  template <class Take>
  void Answered(const quorum::NodeAnswered& answered, Take take) {
    std::visit(
        [&](const auto& answer) {
          Pg* const pg = Find(answer.from.pg);
          if (pg == nullptr || answer.from.membership_epoch != pg->membership.epoch) return;
          const auto member = MemberThatIsUp(pg->membership, answered.node, up_);
          if (!member.has_value()) return;
          if (pg->members[*member].Note(pg->membership, answered.answer))
            take(*pg, *member, answer);
        },
        answered.answer);
  }
  Pg* Find(PgId id) {
    const auto pg =
        std::ranges::find_if(pgs_, [&](const Pg& other) { return other.membership.pg == id; });
    return pg == pgs_.end() ? nullptr : &*pg;
  }
  quorum::MemberSet Up(const Pg& pg) const {
    quorum::MemberSet up;
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      if (IsUp(pg, i)) up.Add(i);
    }
    return up;
  }
  // The members whose answers count, and for which `has` holds.
  quorum::MemberSet Those(const Pg& pg, Has has) const {
    quorum::MemberSet those;
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      if (has(pg.members[i])) those.Add(i);
    }
    return rules_.only_who_is_up ? those & Up(pg) : those;
  }
  // True if every PG has a read quorum of such members, and either all others that are up are among
  // them, or the grace for them is over.
  bool ReadQuorums(Has has, Instant now) {
    bool everyone = true;
    for (const Pg& pg : pgs_) {
      const quorum::MemberSet those = Those(pg, has);
      if (!pg.membership.Quorums().CanRead(those)) {
        quorum_since_.reset();  // lost within the grace, if it was there
        return false;
      }
      everyone = everyone && (Up(pg) - those - Those(pg, IsFilling)).empty();
    }
    if (!quorum_since_.has_value()) quorum_since_ = now;
    const bool extended = write_quorum_grace_ > rules_.answer_grace && !WriteQuorums(has);
    grace_ = extended ? write_quorum_grace_ : rules_.answer_grace;
    return everyone || now - *quorum_since_ >= grace_;
  }
  // Doubles the grace that applies while the responses are not a write quorum. Otherwise a slow
  // member would be left out of every attempt.
  void WaitLongerForWriteQuorums() {
    write_quorum_grace_ =
        std::min(std::max(write_quorum_grace_ * 2, rules_.retry_after), Duration::Seconds(5));
  }
  bool WriteQuorums(Has has) const {
    return std::ranges::all_of(
        pgs_, [&](const Pg& pg) { return pg.membership.Quorums().CanWrite(Those(pg, has)); });
  }
  // By PG and member, what it told: told(member) points to it, or is nullptr.
  template <class Told>
  auto ByMember(Told told) const {
    std::vector<std::vector<decltype(told(std::declval<const Member&>()))>> all;
    for (const Pg& pg : pgs_) {
      all.emplace_back();
      for (const Member& member : pg.members) all.back().push_back(told(member));
    }
    return all;
  }
  // The same without those that told nothing.
  template <class Told>
  auto Collect(Told told) const {
    auto all = ByMember(told);
    for (auto& of_pg : all) std::erase(of_pg, nullptr);
    return all;
  }

  // When the grace is over, or somebody has to be asked again.
  Instant NextDeadline() const {
    Instant next = Instant::Never();
    if (quorum_since_.has_value()) next = *quorum_since_ + grace_;
    for (const Pg& pg : pgs_) {
      next = std::min(next, pg.strangers.deadline());
      for (const Member& member : pg.members) {
        if (member.waiting) next = std::min(next, member.asked_at + rules_.retry_after);
      }
    }
    return next;
  }
  // How far the concerned PGs are with a question, for which each needs a read or a write quorum. It
  // names those with the fewest answers.
  std::string Describe(bool writing, Has has, absl::FunctionRef<bool(const Pg&)> concerns) const {
    constexpr size_t kMaxNamed = 3;
    std::vector<const Pg*> asked;
    for (const Pg& pg : pgs_) {
      if (concerns(pg)) asked.push_back(&pg);
    }
    std::ranges::stable_sort(asked, {}, [&](const Pg* pg) { return Those(*pg, has).size(); });
    std::string text;
    for (size_t i = 0; i < std::min(asked.size(), kMaxNamed); ++i) {
      const Pg& pg = *asked[i];
      const quorum::MemberSet answered = Those(pg, has);
      const auto all = quorum::MemberSet::FirstN(static_cast<int>(pg.members.size()));
      absl::StrAppend(&text, i == 0 ? ": PG " : "; PG ", IndexOf(pg), ": ",
                      DescribeAnswers(pg.membership, writing, answered, all - Up(pg) - answered));
    }
    if (asked.size() > kMaxNamed)
      absl::StrAppend(&text, "; and ", asked.size() - kMaxNamed, " more");
    return text;
  }

 private:
  static bool IsFilling(const Member& member) { return member.filling; }

  AskingRules rules_;
  KnownMemberships known_;
  std::map<NodeId, Incarnation> up_;  // the nodes that can be asked, and their disks
  std::vector<Pg> pgs_;
  std::optional<Instant> quorum_since_;  // of answers to this question: the grace counts from here
  Duration grace_;
  Duration write_quorum_grace_;
};

}  // namespace hexad::backtrack
