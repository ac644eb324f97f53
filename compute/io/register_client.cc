#include "compute/io/register_client.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/gather.h"
#include "compute/repair/core/voters.h"
#include "quorum/base/checksum.h"

namespace hexad::compute {
namespace {

using quorum::RegisterProposer;
using quorum::RegisterState;

constexpr uint32_t kRegistersPerPage = 5000;  // below a megabyte
constexpr Duration kVoteRound = Duration::Seconds(1);

// The answers that count, by the place in `asked`; nullptr for the others.
template <class Answer>
std::vector<const Answer*> Counting(
    const std::vector<NodeId>& asked,
    const std::vector<std::optional<absl::StatusOr<Answer>>>& answers) {
  std::vector<const Answer*> counting;
  std::vector<quorum::Voter> known;
  for (const auto& answer : answers) {
    counting.push_back(answer.has_value() && answer->ok() ? &**answer : nullptr);
    if (counting.back() != nullptr) quorum::MergeVoters(known, counting.back()->voters);
  }
  for (size_t i = 0; i < counting.size(); ++i) {
    const Answer*& answer = counting[i];
    if (answer != nullptr && !VoteCounts(known, asked[i], answer->disk, answer->voters)) {
      answer = nullptr;
    }
  }
  return counting;
}

int CountPages(const std::vector<const RegisterPage*>& pages) {
  return static_cast<int>(pages.size()) - static_cast<int>(std::ranges::count(pages, nullptr));
}

// Enough for one round: a write quorum granted, or none can.
bool Settled(const std::vector<NodeId>& asked, const Gather<RegisterVote>::Answers& votes) {
  const int copies = static_cast<int>(votes.size());
  const std::vector<const RegisterVote*> counting = Counting(asked, votes);
  int granted = 0;
  int lost = 0;
  for (size_t i = 0; i < votes.size(); ++i) {
    if (!votes[i].has_value()) continue;
    ++(counting[i] != nullptr && counting[i]->granted ? granted : lost);
  }
  return granted >= RegisterWriteQuorum(copies) || lost > copies - RegisterWriteQuorum(copies);
}

// One page of each node's registers. Waits for all nodes, or for `enough` pages that count.
Gather<RegisterPage>::Answers ReadPages(NodeCalls& calls, const std::vector<NodeId>& from,
                                        const RegistersAsk& ask,
                                        std::pair<int, Instant> enough_by) {
  const auto gather = std::make_shared<Gather<RegisterPage>>(
      from.size(), calls.port().NewEvent(), [from, enough = enough_by.first](const auto& pages) {
        return CountPages(Counting(from, pages)) >= enough;
      });
  for (size_t i = 0; i < from.size(); ++i) {
    calls.ReadRegisters(from[i], ask, enough_by.second - calls.port().Now(),
                        [gather, i](auto page) { gather->Add(i, std::move(page)); });
  }
  return gather->WaitUntil(enough_by.second);
}

}  // namespace

absl::StatusOr<std::vector<NodeId>> RegisterClient::Place(const std::string& key) const {
  const auto& founders = calls_->founders();
  const auto members = quorum::PlaceSegments(Checksum(key), founders, RegisterCopies(founders));
  if (!members.ok()) return members.status();
  std::vector<NodeId> acceptors;
  for (const quorum::Member& member : *members) acceptors.push_back(member.node);
  return acceptors;
}

void RegisterClient::Round(const std::vector<NodeId>& acceptors, const BallotAsk& ask,
                           RegisterProposer& proposer) {
  const auto gather = std::make_shared<Gather<RegisterVote>>(
      acceptors.size(), calls_->port().NewEvent(),
      [acceptors](const auto& votes) { return Settled(acceptors, votes); });
  for (size_t i = 0; i < acceptors.size(); ++i) {
    calls_->Vote(acceptors[i], ask, kVoteRound,
                 [gather, i](auto vote) { gather->Add(i, std::move(vote)); });
  }
  const auto answers = gather->WaitUntil(calls_->port().Now() + kVoteRound);
  const std::vector<const RegisterVote*> votes = Counting(acceptors, answers);
  for (int i = 0; i < static_cast<int>(votes.size()); ++i) {
    if (votes[i] == nullptr) continue;
    if (ask.value.has_value()) {
      proposer.Accepted(i, votes[i]->granted, votes[i]->state);
    } else {
      proposer.Prepared(i, votes[i]->granted, votes[i]->state);
    }
  }
}

absl::StatusOr<std::string> RegisterClient::Change(const std::string& key, Duration timeout,
                                                   const RegisterProposer::Change& change) {
  using Phase = RegisterProposer::Phase;
  const auto acceptors = Place(key);
  if (!acceptors.ok()) return acceptors.status();
  const int copies = static_cast<int>(acceptors->size());
  const int write = RegisterWriteQuorum(copies);
  BlockingPort& port = calls_->port();
  const Instant deadline = port.Now() + timeout;
  uint64_t number = 1;
  for (bool first = true; !calls_->stopped(); first = false) {
    const quorum::Ballot ballot{number, calls_->Random()};
    RegisterProposer proposer(quorum::QuorumExpr::KOf(write, quorum::MemberSet::FirstN(copies)),
                              ballot, change);
    Round(*acceptors, {key, ballot}, proposer);
    if (proposer.phase() == Phase::kAccepting) {
      Round(*acceptors, {key, ballot, proposer.proposal()}, proposer);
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
          absl::StrCat("register ", key, ": fewer than ", write, " of ", copies, " nodes answer"));
    }
  }
  return absl::UnavailableError(absl::StrCat("register ", key, ": this process stops"));
}

absl::StatusOr<std::string> RegisterClient::Read(const std::string& key, Duration timeout) {
  const auto acceptors = Place(key);
  if (!acceptors.ok()) return acceptors.status();
  const int copies = static_cast<int>(acceptors->size());
  const int write = RegisterWriteQuorum(copies);
  // The key itself is the first that begins with it.
  const auto answers =
      ReadPages(*calls_, *acceptors, {key, "", 1}, {write, calls_->port().Now() + timeout});
  const std::vector<const RegisterPage*> pages = Counting(*acceptors, answers);
  if (CountPages(pages) < RegisterReadQuorum(copies)) {
    return absl::UnavailableError(absl::StrCat("register ", key, ": ", CountPages(pages), " of ",
                                               copies, " nodes answer, but ",
                                               RegisterReadQuorum(copies), " must"));
  }
  RegisterState best;
  int holders = 0;
  for (const RegisterPage* page : pages) {
    if (page == nullptr) continue;
    const RegisterState state =
        page->entries.contains(key) ? page->entries.at(key) : RegisterState{};
    if (state.accepted > best.accepted) {
      best = state;
      holders = 0;
    }
    holders += state.accepted == best.accepted ? 1 : 0;
  }
  // Seen at fewer than a write quorum it may not be decided: somebody's change is under way, or
  // died half-way. Deciding it is what any next proposer would do. With three nodes left that
  // cannot be done, and the value, which no one can change meanwhile, is the answer.
  if (holders < write && CountPages(pages) >= write) {
    return Change(key, timeout, [](const std::string& current) { return current; });
  }
  return best.value;
}

RegisterClient::Listing RegisterClient::List(std::vector<NodeId> from, const std::string& prefix,
                                             Duration timeout) {
  const Instant deadline = calls_->port().Now() + timeout;
  RegistersAsk ask{prefix, "", kRegistersPerPage};
  Listing listing;
  std::map<NodeId, Incarnation> disks;
  while (!from.empty()) {
    const auto answers = ReadPages(*calls_, from, ask, {static_cast<int>(from.size()), deadline});
    const std::vector<const RegisterPage*> pages = Counting(from, answers);
    std::vector<NodeId> unread;
    // All go on behind the lowest end of a page: what some show twice changes nothing.
    ask.after.clear();
    for (size_t i = 0; i < pages.size(); ++i) {
      const RegisterPage* page = pages[i];
      if (page == nullptr || disks.emplace(from[i], page->disk).first->second != page->disk) {
        listing.told.erase(from[i]);
        continue;
      }
      listing.told.emplace(from[i], page->voters);
      for (const auto& [key, state] : page->entries) {
        if (!key.starts_with(prefix)) continue;
        RegisterState& known = listing.registers[key];
        if (state.accepted > known.accepted) known = state;
      }
      if (!page->more || page->entries.empty()) continue;
      unread.push_back(from[i]);
      const std::string& last = page->entries.rbegin()->first;
      if (ask.after.empty() || last < ask.after) ask.after = last;
    }
    from = std::move(unread);
  }
  return listing;
}

absl::StatusOr<std::map<std::string, std::string>> RegisterClient::ReadAll(
    const std::string& prefix, Duration timeout) {
  const auto& founders = calls_->founders();
  std::vector<NodeId> all;
  all.reserve(founders.size());
  for (const quorum::RosterNode& founder : founders) all.push_back(founder.node);
  const Listing listing = List(all, prefix, timeout);
  std::set<NodeId> told;
  for (const auto& [node, voters] : listing.told) told.insert(node);
  if (FewestAcceptors(founders, told) < RegisterReadQuorum(RegisterCopies(founders))) {
    return absl::UnavailableError(absl::StrCat(all.size() - told.size(), " of ", all.size(),
                                               " nodes do not answer: a name may be missed"));
  }
  std::map<std::string, std::string> values;
  for (const auto& [key, state] : listing.registers) {
    if (!state.value.empty()) values[key] = state.value;
  }
  return values;
}

}  // namespace hexad::compute
