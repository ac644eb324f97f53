#include "compute/io/register_client.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/io/gather.h"
#include "compute/repair/core/voters.h"
#include "process/status_macros.h"

namespace hexad::compute {
namespace {

using quorum::RegisterProposer;
using quorum::RegisterState;

constexpr uint32_t kRegistersPerPage = 5000;  // below a megabyte
constexpr Duration kVoteRound = Duration::Seconds(1);

// The responses to one round of calls.
template <class Answer>
struct SeatTally {
  struct Counted {
    NodeId node;
    Answer answer;
  };
  std::map<NodeId, Counted> counted;  // by seat
  std::vector<quorum::Voter> known;
  std::set<NodeId> pending;       // nodes
  std::vector<std::string> full;  // nodes whose disks take no ballot

  SeatTally(const std::vector<NodeId>& asked, typename Gather<Answer>::Answers answers) {
    for (const auto& answer : answers) {
      if (answer.has_value() && answer->ok()) quorum::MergeVoters(known, (*answer)->voters);
    }
    for (size_t i = 0; i < asked.size(); ++i) {
      if (!answers[i].has_value()) pending.insert(asked[i]);
      if (answers[i].has_value() && absl::IsResourceExhausted(answers[i]->status()))
        full.push_back(asked[i].value());
      if (!answers[i].has_value() || !answers[i]->ok()) continue;
      Answer& answer = **answers[i];
      const NodeId seat = answer.seat == NodeId() ? asked[i] : answer.seat;
      if (!VoteCounts(known, seat, answer.disk, answer.voters)) continue;
      counted.emplace(seat, Counted{asked[i], std::move(answer)});
    }
  }

  NodeId Holder(const NodeId& seat) const {
    const quorum::Voter* voter = FindVoter(known, seat);
    return voter == nullptr ? seat : voter->holder();
  }

  // Has a write quorum of `acceptors` given a `good` response, or can none any more?
  template <class Predicate>
  bool Settled(const std::vector<NodeId>& acceptors, Predicate good) const {
    const int copies = static_cast<int>(acceptors.size());
    int responded = 0;
    int agreed = 0;
    int awaited = 0;
    for (const NodeId& seat : acceptors) {
      if (counted.contains(seat)) {
        ++responded;
        agreed += good(counted.at(seat).answer) ? 1 : 0;
      } else if (pending.contains(Holder(seat))) {
        ++awaited;
      }
    }
    // Fewer than a read quorum may not know all holders.
    const int write = RegisterWriteQuorum(copies);
    return agreed >= write || (responded >= RegisterReadQuorum(copies) && agreed + awaited < write);
  }
};
using PageTally = SeatTally<RegisterPage>;

std::vector<NodeId> ListedNodes(NodeCalls& calls) {
  std::vector<NodeId> nodes;
  for (const auto& [node, az] : calls.Nodes()) nodes.push_back(node);
  return nodes;
}

quorum::RegisterFloors HighestFloors(const PageTally& pages) {
  quorum::RegisterFloors floors;
  for (const auto& [seat, page] : pages.counted) floors.Raise(page.answer.floors);
  return floors;
}

// One page of each node's registers. Waits for all nodes, or until there are `enough`.
PageTally ReadPages(NodeCalls& calls, const std::vector<NodeId>& from, const RegistersAsk& ask,
                    Duration timeout, const std::function<bool(const PageTally&)>& enough = {}) {
  if (from.empty()) return PageTally(from, {});
  const auto gather = std::make_shared<Gather<RegisterPage>>(
      from.size(), calls.port().NewEvent(),
      [from, enough](const auto& pages) { return enough && enough(PageTally(from, pages)); });
  for (size_t i = 0; i < from.size(); ++i) {
    calls.ReadRegisters(from[i], ask, timeout,
                        [gather, i](auto page) { gather->Add(i, std::move(page)); });
  }
  return PageTally(from, gather->WaitUntil(calls.port().Now() + timeout));
}

// Reads one register at its acceptors, wherever they are.
PageTally FindAcceptors(NodeCalls& calls, const std::vector<NodeId>& acceptors,
                        const std::string& key, Duration timeout) {
  // The key itself is the first that begins with it.
  PageTally found = ReadPages(
      calls, ListedNodes(calls), {key, "", 1}, timeout, [acceptors](const PageTally& some) {
        return some.Settled(acceptors, [](const RegisterPage&) { return true; });
      });
  std::erase_if(found.counted,
                [&](const auto& page) { return std::ranges::count(acceptors, page.first) == 0; });
  return found;
}

// Asks the disks that counted `before`. A newly admitted disk is empty, which is harmless only beside
// responses from after its admission. So a read counts it only in a round that follows one in which it
// was already admitted. The same holds for a disk that has forgotten registers.
PageTally ReadAgain(NodeCalls& calls, const PageTally& before, uint32_t forgotten,
                    const RegistersAsk& ask, Duration timeout) {
  std::vector<NodeId> from;
  from.reserve(before.counted.size());
  for (const auto& [seat, page] : before.counted) from.push_back(page.node);
  PageTally again = ReadPages(calls, from, ask, timeout);
  std::erase_if(again.counted, [&](const auto& page) {
    return !before.counted.contains(page.first) ||
           page.second.answer.floors.forgotten > forgotten ||
           LastHealing(again.known, page.first) != LastHealing(before.known, page.first);
  });
  return again;
}

// The first round ends at a write quorum. If one of those disks fails in the second, others may be up.
PageTally ReadAcceptors(NodeCalls& calls, const std::vector<NodeId>& acceptors,
                        const std::string& key, Duration timeout) {
  const Instant deadline = calls.port().Now() + timeout;
  for (;;) {
    PageTally first = FindAcceptors(calls, acceptors, key, timeout);
    const uint32_t forgotten = HighestFloors(first).forgotten;
    const bool all_forgot = std::ranges::all_of(first.counted, [forgotten](const auto& page) {
      return page.second.answer.floors.forgotten == forgotten;
    });
    if (first.known.empty() && all_forgot) return first;
    PageTally second = ReadAgain(calls, first, forgotten, {key, "", 1}, timeout / 2);
    if (second.counted.size() == first.counted.size() || calls.port().Now() >= deadline)
      return second;
  }
}

// All pages of the disks that count in `unread`.
RegisterClient::Listing ListPages(NodeCalls& calls, PageTally unread, const std::string& prefix,
                                  Duration timeout) {
  RegistersAsk ask{prefix, "", kRegistersPerPage};
  RegisterClient::Listing listing;
  listing.voters = unread.known;
  listing.floors = HighestFloors(unread);
  const auto first = unread.counted;
  while (!unread.counted.empty()) {
    unread = ReadAgain(calls, unread, listing.floors.forgotten, ask, timeout);
    quorum::MergeVoters(listing.voters, unread.known);
    // All go on behind the lowest end of a page: what some show twice changes nothing.
    ask.after.clear();
    for (const auto& [seat, counted] : unread.counted) {
      const RegisterPage& page = counted.answer;
      for (const auto& [key, state] : page.entries) {
        if (key.starts_with(prefix)) listing.registers[key].Add(seat, state, listing.floors);
      }
      if (page.more && !page.entries.empty()) {
        const std::string& last = page.entries.rbegin()->first;
        if (ask.after.empty() || last < ask.after) ask.after = last;
      } else {
        listing.told[counted.node] = first.at(seat).answer.voters;
        listing.seats[counted.node] = seat;
        listing.promised[seat] = first.at(seat).answer.floors.promised;
      }
    }
    std::erase_if(unread.counted,
                  [&](const auto& page) { return listing.told.contains(page.second.node); });
  }
  return listing;
}

// Where to send a ballot. If there are further seats, their holders should not store it.
std::vector<NodeId> BallotReceivers(NodeCalls& calls, const std::vector<NodeId>& acceptors,
                                    const std::string& key) {
  if (acceptors.size() == calls.founders().size()) return ListedNodes(calls);
  const PageTally found = FindAcceptors(calls, acceptors, key, kVoteRound);
  std::set<NodeId> holders;
  for (const NodeId& seat : acceptors) holders.insert(found.Holder(seat));
  return {holders.begin(), holders.end()};
}

// One round of a ballot. Hands the votes that count to the proposer. If a seat moves between the two
// rounds, the move's floor or its second decision outbids the ballot. Returns the nodes with full disks.
std::vector<std::string> BallotRound(NodeCalls& calls, const std::vector<NodeId>& to,
                                     const std::vector<NodeId>& acceptors, const BallotAsk& ask,
                                     RegisterProposer& proposer) {
  using Votes = SeatTally<RegisterVote>;
  const auto gather = std::make_shared<Gather<RegisterVote>>(
      to.size(), calls.port().NewEvent(), [to, acceptors](const auto& some) {
        return Votes(to, some).Settled(acceptors,
                                       [](const RegisterVote& vote) { return vote.granted; });
      });
  for (size_t i = 0; i < to.size(); ++i) {
    calls.Vote(to[i], ask, kVoteRound, [gather, i](auto vote) { gather->Add(i, std::move(vote)); });
  }
  const Votes votes(to, gather->WaitUntil(calls.port().Now() + kVoteRound));
  for (int i = 0; i < static_cast<int>(acceptors.size()); ++i) {
    if (!votes.counted.contains(acceptors[i])) continue;
    const RegisterVote& vote = votes.counted.at(acceptors[i]).answer;
    // A node adds its seat when it sends the vote, and may have been admitted since it granted it.
    const bool granted =
        vote.granted && HealingOf(ask.ballot) >= LastHealing(vote.voters, acceptors[i]);
    if (ask.value.has_value()) {
      proposer.Accepted(i, granted, vote.state);
    } else {
      proposer.Prepared(i, granted, vote.state);
    }
  }
  return votes.full;
}

absl::Status NoAcceptors(const std::string& key) {
  return absl::FailedPreconditionError(
      absl::StrCat("register ", key, ": the cluster has no valid roster"));
}

}  // namespace

absl::StatusOr<std::string> RegisterClient::Change(const std::string& key, Duration timeout,
                                                   const RegisterProposer::Change& change) {
  using Phase = RegisterProposer::Phase;
  const std::vector<NodeId> acceptors = RegisterAcceptors(calls_->founders(), key);
  if (acceptors.empty()) return NoAcceptors(key);
  const int copies = static_cast<int>(acceptors.size());
  const int write = RegisterWriteQuorum(copies);
  BlockingPort& port = calls_->port();
  const Instant deadline = port.Now() + timeout;
  uint64_t number = 1;
  for (bool first = true; !calls_->stopped(); first = false) {
    const quorum::Ballot ballot{number, calls_->Random()};
    RegisterProposer proposer(quorum::QuorumExpr::KOf(write, quorum::MemberSet::FirstN(copies)),
                              ballot, change);
    const std::vector<NodeId> to = BallotReceivers(*calls_, acceptors, key);
    auto full = BallotRound(*calls_, to, acceptors, {key, ballot}, proposer);
    if (proposer.phase() == Phase::kAccepting) {
      full = BallotRound(*calls_, to, acceptors, {key, ballot, proposer.proposal()}, proposer);
    }
    if (proposer.phase() == Phase::kDone) return proposer.outcome();
    // Most often by a ballot of long ago: the key had a value once, or a healing has set a floor.
    const bool refused = proposer.NextNumber() > number + 1 || proposer.phase() == Phase::kOutrun;
    number = proposer.NextNumber();
    if (first && refused) continue;
    const auto millis = static_cast<int64_t>(10 + calls_->Random() % 90);
    const Instant next = port.Now() + Duration::Millis(millis);
    if (next < deadline) {
      port.NewEvent()->WaitUntil(next);
    } else if (proposer.phase() == Phase::kOutrun) {
      return absl::UnavailableError(absl::StrCat("register ", key, ": outrun by another proposer"));
    } else {
      return absl::UnavailableError(
          absl::StrCat("register ", key, ": fewer than ", write, " of ", copies, " nodes answer",
                       full.empty() ? "" : "; disk full at ", absl::StrJoin(full, ", ")));
    }
  }
  return absl::UnavailableError(absl::StrCat("register ", key, ": this process stops"));
}

absl::StatusOr<std::string> RegisterClient::Decide(const std::string& key, Duration timeout) {
  return Change(key, timeout, [](const std::string& current) { return current; });
}

absl::StatusOr<std::string> RegisterClient::Read(const std::string& key, Duration timeout) {
  ASSIGN_OR_RETURN(Newest newest, FindNewest(key, timeout));
  if (!newest.may_be_discarded) return std::move(newest.value);
  return absl::AbortedError(
      absl::StrCat("register ", key, ": too few nodes respond to confirm its last change"));
}

absl::StatusOr<std::string> RegisterClient::Peek(const std::string& key, Duration timeout) {
  ASSIGN_OR_RETURN(Newest newest, FindNewest(key, timeout));
  return std::move(newest.value);
}

absl::StatusOr<RegisterClient::Newest> RegisterClient::FindNewest(const std::string& key,
                                                                  Duration timeout) {
  const std::vector<NodeId> acceptors = RegisterAcceptors(calls_->founders(), key);
  if (acceptors.empty()) return NoAcceptors(key);
  const int copies = static_cast<int>(acceptors.size());
  const int write = RegisterWriteQuorum(copies);
  const PageTally pages = ReadAcceptors(*calls_, acceptors, key, timeout);
  const int responded = static_cast<int>(pages.counted.size());
  if (responded < RegisterReadQuorum(copies)) {
    return absl::UnavailableError(absl::StrCat("register ", key, ": ", responded, " of ", copies,
                                               " nodes answer, but ", RegisterReadQuorum(copies),
                                               " must"));
  }
  const quorum::RegisterFloors floors = HighestFloors(pages);
  RegisterState best;
  int holders = 0;
  for (const auto& [seat, page] : pages.counted) {
    const auto& entries = page.answer.entries;
    const RegisterState state =
        floors.Apply(entries.contains(key) ? entries.at(key) : RegisterState{});
    if (state.accepted > best.accepted) {
      best = state;
      holders = 0;
    }
    holders += state.accepted == best.accepted ? 1 : 0;
  }
  // Seen at fewer than a write quorum it may not be decided: somebody's change is under way, or
  // died half-way. Deciding it is what any next proposer would do.
  if (holders < write && responded >= write && calls_->may_propose()) {
    ASSIGN_OR_RETURN(std::string decided, Decide(key, timeout));
    return Newest{std::move(decided)};
  }
  // Every later ballot prepares at a write quorum, so it finds a value that a read quorum holds.
  return Newest{std::move(best.value), holders < RegisterReadQuorum(copies)};
}

RegisterClient::Listing RegisterClient::List(const std::vector<NodeId>& from,
                                             const std::string& prefix, Duration timeout) {
  return ListPages(*calls_, ReadPages(*calls_, from, {prefix, "", 1}, timeout), prefix, timeout);
}

absl::StatusOr<std::map<std::string, std::string>> RegisterClient::ReadAll(
    const std::string& prefix, Duration timeout) {
  const auto& founders = calls_->founders();
  const int copies = RegisterCopies(founders);
  const auto enough = [founders, copies](const PageTally& some) {
    std::set<NodeId> seats;
    for (const auto& [seat, page] : some.counted) seats.insert(seat);
    if (FewestAcceptors(founders, seats) >= RegisterWriteQuorum(copies)) return true;
    return FewestAcceptors(founders, seats) >= RegisterReadQuorum(copies) &&
           std::ranges::none_of(founders, [&](const quorum::RosterNode& founder) {
             return some.pending.contains(some.Holder(founder.node));
           });
  };
  Listing listing;
  std::set<NodeId> told;
  for (const Instant deadline = calls_->port().Now() + timeout;;) {
    const PageTally voters =
        ReadPages(*calls_, ListedNodes(*calls_), {prefix, "", 1}, timeout, enough);
    listing = ListPages(*calls_, voters, prefix, timeout);
    told.clear();
    for (const auto& [node, seat] : listing.seats) told.insert(seat);
    if (told.size() == voters.counted.size() || calls_->port().Now() >= deadline ||
        FewestAcceptors(founders, told) >= RegisterReadQuorum(copies)) {
      break;
    }
  }
  if (FewestAcceptors(founders, told) < RegisterReadQuorum(copies)) {
    return absl::UnavailableError(absl::StrCat(founders.size() - told.size(), " of ",
                                               founders.size(),
                                               " nodes do not answer: a name may be missed"));
  }
  std::map<std::string, std::string> values;
  for (auto& [key, listed] : listing.registers) {
    if (!listed.newest.value.empty()) values[key] = std::move(listed.newest.value);
  }
  return values;
}

}  // namespace hexad::compute
