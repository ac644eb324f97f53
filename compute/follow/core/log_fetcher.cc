#include "compute/follow/core/log_fetcher.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "quorum/base/check.h"
#include "quorum/base/prng.h"

namespace hexad::follow {
namespace {

// The answers under way stay below what a node buffers for one stream, 16 MiB.
constexpr size_t kLargeRequests = 4;

// Together they ask for as much as two large ones.
uint32_t SmallRequestBytes(size_t large, size_t pgs) {
  return static_cast<uint32_t>(std::clamp(2 * large / pgs, large / 256, large));
}

constexpr Duration kWaitTimeout = Duration::Seconds(3);
constexpr Duration kFetchTimeout = Duration::Seconds(10);
constexpr Duration kPauseAfterNothing = Duration::Millis(20);
constexpr Duration kReturnToZoneEvery = Duration::Seconds(10);

}  // namespace

void LogFetcher::OnNodeUp(const quorum::NodeUp& up) {
  OnNodeDown(up.node);
  pgs_.NodeUp(up);
  renew_at_ = Instant();  // it may have restarted
}

void LogFetcher::OnNodeDown(const NodeId& node) {
  pgs_.NodeDown(node);
  pgs_.ForEachOn(node, [](Pg& pg, int member) {
    if (member == pg.source) pg.request.reset();
  });
}

void LogFetcher::Start(const quorum::Manifest& manifest, const Range& range) {
  range_ = range;
  pgs_.StartWith(manifest.pgs.front());
  pgs_.Grow(manifest.pgs);
  for (Pg& pg : pgs_) {
    pg.after = range.after;
    pg.source = static_cast<int>(Mix64(options_.seed + ++last_round_) % pg.members.size());
    if (!UpInZone(pg).empty()) RotateAmong(pg, UpInZone(pg));
  }
  searching_ = false;
  renew_at_ = Instant();
}

void LogFetcher::Resume(const quorum::Manifest& manifest) {
  INVARIANT(manifest.pgs.size() == pgs_.size());
  pgs_.Grow(manifest.pgs);
  for (Pg& pg : pgs_) {
    pg.request.reset();
    pg.failures = 0;
    Rotate(pg);
  }
  EndSearch();
}

// --- answers -------------------------------------------------------------------------------------

std::vector<quorum::Boxcar> LogFetcher::Take(const quorum::NodeAnswered& answered, Instant now) {
  if (pgs_.Learn(answered.answer)) {  // the members are numbered anew
    for (Pg& pg : pgs_) {
      if (pg.request.has_value() && pg.request->sent.to.membership_epoch != pg.membership.epoch) {
        pg.request.reset();
      }
      pg.source %= static_cast<int>(pg.members.size());
    }
    EndSearch();
    renew_at_ = Instant();
    return {};
  }
  const auto* part = std::get_if<quorum::LogPart>(&answered.answer);
  const auto* refused = std::get_if<quorum::Refused>(&answered.answer);
  if (part == nullptr && refused == nullptr) return {};
  Pg* const pg = pgs_.Find(part != nullptr ? part->from.pg : refused->from.pg);
  if (pg == nullptr || !pg->request.has_value()) return {};
  if (pg->membership.members[static_cast<size_t>(pg->source)].node != answered.node) return {};
  if (refused != nullptr) {
    Fail(*pg, now);
  } else if (part->news.has_value() && part->news->round == pg->request->round) {
    return TakePart(*pg, *part, now);
  }
  return {};
}

std::vector<quorum::Boxcar> LogFetcher::TakePart(Pg& pg, const quorum::LogPart& part, Instant now) {
  std::vector<quorum::Boxcar> boxcars;
  for (const BytesRef& bytes : part.boxcars) {
    auto boxcar = quorum::DecodeBoxcar(bytes);
    if (!boxcar.ok() || boxcar->header.timeline != options_.timeline ||
        boxcar->header.pg != pg.membership.pg) {
      Fail(pg, now);
      return boxcars;
    }
    pg.after = std::max(pg.after, boxcar->header.last_lsn);
    boxcars.push_back(*std::move(boxcar));
  }
  const Instant asked_at = pg.request->asked_at;
  const quorum::ReadLog sent = std::exchange(pg.request, std::nullopt)->sent;
  pg.failures = 0;
  pg.next = part.more ? std::optional(part.news->next) : std::nullopt;
  if (part.more) return boxcars;
  const quorum::MemberSet near = UpInZone(pg);
  if (searching_) {
    pg.drained = sent.up_to == range_.up_to;
    if (pg.drained) pg.answered.Add(pg.source);
  } else if (boxcars.empty() && part.news->vdl_heard <= sent.vdl) {
    Rotate(pg);  // it may be cut off from the writer
    const Instant pause_from = options_.always_waiting ? asked_at : now;
    pg.not_before = std::max(pg.not_before, pause_from + kPauseAfterNothing);
  } else if (part.news->vdl_heard < sent.vdl) {
    RotateAmong(pg, near.Has(pg.source) ? near : pgs_.Up(pg));  // it is slower than another member
  } else if (!near.empty() && !near.Has(pg.source) && now >= pg.return_at) {
    RotateAmong(pg, near);
    pg.return_at = now + kReturnToZoneEvery;
  }
  return boxcars;
}

void LogFetcher::Fail(Pg& pg, Instant now) {
  pg.request.reset();
  pg.next.reset();
  pg.not_before = now + kPauseAfterNothing;
  ++pg.failures;
  pg.drained = searching_;
  if (!searching_) Rotate(pg);
}

// To the next member that is up, and in a search not tried yet, if there is one.
void LogFetcher::Rotate(Pg& pg) {
  const quorum::MemberSet untried = pgs_.Up(pg) - pg.tried;
  RotateAmong(pg, untried.empty() ? pgs_.Up(pg) : untried);
}

void LogFetcher::RotateAmong(Pg& pg, quorum::MemberSet candidates) {
  const int count = static_cast<int>(pg.members.size());
  for (int i = 0; i < count; ++i) {
    pg.source = (pg.source + 1) % count;
    if (candidates.Has(pg.source)) break;
  }
  pg.next.reset();
}

quorum::MemberSet LogFetcher::UpInZone(const Pg& pg) const {
  quorum::MemberSet near;
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    const AzId& zone = pg.membership.members[static_cast<size_t>(i)].az;
    if (zone == options_.zone && pgs_.IsUp(pg, i)) near.Add(i);
  }
  return near;
}

// --- requests ------------------------------------------------------------------------------------

void LogFetcher::Ask(const Demand& demand, Instant now, Sends& out) {
  if (now >= renew_at_) {
    RenewKeptLog(out);
    renew_at_ = now + kRenewKeptLogEvery;
  }
  deadline_ = renew_at_;
  for (Pg& pg : pgs_) {
    const bool was_drained = pg.drained;
    if (pg.request.has_value() && now >= pg.request->timeout) Fail(pg, now);
    if (!pgs_.IsUp(pg, pg.source)) {
      pg.drained = searching_;
      if (!searching_) Rotate(pg);
    }
    if (pg.drained != was_drained) deadline_ = now;  // the search may go on
    if (pgs_.IsUp(pg, pg.source) && !pg.drained) AskCaughtUp(pg, demand, now, out);
  }
  AskBehind(demand, now, out);
  for (const Pg& pg : pgs_) {
    if (pg.request.has_value()) deadline_ = std::min(deadline_, pg.request->timeout);
  }
}

// Without room it still waits for a VDL, but takes no log.
void LogFetcher::AskCaughtUp(Pg& pg, const Demand& demand, Instant now, Sends& out) {
  const bool wanted = demand.has_room || pg.frontier() < demand.missing_below;
  if (wanted && pg.request.has_value() && pg.request->sent.up_to.IsNone()) pg.request.reset();
  if (pg.request.has_value() || (wanted ? pg.next.has_value() : !demand.needs_vdl)) return;
  if (now < pg.not_before) {
    deadline_ = std::min(deadline_, pg.not_before);
    return;
  }
  quorum::ReadLog request;
  request.up_to = wanted ? range_.up_to : Lsn::None();
  request.max_bytes = SmallRequestBytes(options_.request_bytes, pgs_.size());
  request.wait = range_.up_to == Lsn::Max() && !searching_;
  request.vdl = demand.vdl;
  pg.not_before = now + options_.pace;
  Send(pg, request, now, out);
}

void LogFetcher::AskBehind(const Demand& demand, Instant now, Sends& out) {
  std::vector<Pg*> behind;
  size_t under_way = 0;
  for (Pg& pg : pgs_) {
    if (!pg.next.has_value() || pg.drained || !pgs_.IsUp(pg, pg.source)) continue;
    if (pg.request.has_value()) {
      under_way += pg.request->sent.wait ? 0 : 1;
    } else if (demand.has_room || *pg.next < demand.missing_below) {
      behind.push_back(&pg);
    }
  }
  std::ranges::stable_sort(behind, {}, [](const Pg* pg) { return *pg->next; });
  for (Pg* const pg : behind) {
    if (under_way++ >= kLargeRequests) return;
    quorum::ReadLog request;
    request.up_to = demand.has_room ? range_.up_to : std::min(range_.up_to, demand.missing_below);
    request.max_bytes = static_cast<uint32_t>(options_.request_bytes);
    request.vdl = demand.vdl;
    Send(*pg, request, now, out);
  }
}

void LogFetcher::Send(Pg& pg, quorum::ReadLog request, Instant now, Sends& out) {
  request.to = EnvelopeOf(pg);
  request.round = ++last_round_;
  request.after = pg.after;
  const Instant timeout = now + (request.wait ? kWaitTimeout : kFetchTimeout);
  pg.request = Request{request.round, timeout, request, now};
  out.push_back({pg.membership.members[static_cast<size_t>(pg.source)].node, request});
}

// The answers also bring every member's VDL and epoch.
void LogFetcher::RenewKeptLog(Sends& out) const {
  for (const Pg& pg : pgs_) {
    for (size_t i = 0; i < pg.members.size(); ++i) {
      if (!pgs_.IsUp(pg, static_cast<int>(i))) continue;
      quorum::ReadLog request;
      request.to = EnvelopeOf(pg);
      request.keep_log = options_.keep_log;
      out.push_back({pg.membership.members[i].node, request});
    }
  }
}

quorum::Envelope LogFetcher::EnvelopeOf(const Pg& pg) const {
  return {options_.timeline, pg.membership.pg, range_.epoch, pg.membership.epoch};
}

// --- holes ---------------------------------------------------------------------------------------

bool LogFetcher::IsFetching(Lsn missing_below) const {
  return std::ranges::any_of(
      pgs_, [&](const Pg& pg) { return pg.next.has_value() && *pg.next < missing_below; });
}

LogFetcher::Search LogFetcher::SearchAfter(Lsn after, Lsn missing_below) {
  if (std::exchange(searching_, true)) {
    const auto is_past = [&](const Pg& pg) { return pg.frontier() >= missing_below; };
    if (!std::ranges::all_of(pgs_, [&](const Pg& pg) { return pg.drained || is_past(pg); })) {
      return Search::kRunning;
    }
    bool all_tried = true;
    bool conclusive = true;
    for (Pg& pg : pgs_) {
      pg.tried.Add(pg.source);
      if (is_past(pg)) pg.answered.Add(pg.source);
      all_tried = all_tried && (pgs_.Up(pg) - pg.tried).empty();
      conclusive = conclusive && pg.membership.Quorums().CanRead(pg.answered);
    }
    if (all_tried) return conclusive ? Search::kNotFound : Search::kInconclusive;
  }
  for (Pg& pg : pgs_) {
    pg.after = after;
    pg.request.reset();
    pg.not_before = Instant();
    pg.drained = false;
    Rotate(pg);
  }
  return Search::kNextRound;
}

void LogFetcher::EndSearch() {
  searching_ = false;
  for (Pg& pg : pgs_) {
    pg.drained = false;
    pg.tried = pg.answered = quorum::MemberSet();
  }
}

std::vector<quorum::Membership> LogFetcher::Memberships() const {
  std::vector<quorum::Membership> memberships;
  memberships.reserve(pgs_.size());
  for (const Pg& pg : pgs_) memberships.push_back(pg.membership);
  return memberships;
}

bool LogFetcher::HasReadQuorums() const {
  return std::ranges::all_of(
      pgs_, [&](const Pg& pg) { return pg.membership.Quorums().CanRead(pgs_.Up(pg)); });
}

bool LogFetcher::IsLost() const {
  return !HasReadQuorums() ||
         std::ranges::any_of(pgs_, [](const Pg& pg) { return pg.failures >= pg.members.size(); });
}

}  // namespace hexad::follow
