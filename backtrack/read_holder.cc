#include "backtrack/read_holder.h"

#include <algorithm>
#include <variant>

namespace hexad::backtrack {

void ReadHolder::SetLowest(Lsn read_point, Instant now) {
  if (is_released_) return;
  lowest_ = read_point;
  if (IsUncovered()) deadline_ = std::min(deadline_, now + kDelay);
  if (lowest_.IsNone() && sent_.IsNone()) deadline_ = Instant::Never();
}

void ReadHolder::Expedite(Instant now) {
  if (IsUncovered()) deadline_ = now;
}

bool ReadHolder::Release(Instant now) {
  is_released_ = true;
  lowest_ = Lsn::None();
  deadline_ = sent_.IsNone() ? Instant::Never() : now;
  return !sent_.IsNone();
}

void ReadHolder::Renew(Instant now) {
  if (!sent_.IsNone()) deadline_ = std::min(deadline_, now + kDelay);
}

std::vector<quorum::Send> ReadHolder::Polls(const quorum::Manifest& manifest,
                                            const Connected& connected, std::vector<Lsn> fallbacks,
                                            Instant now) {
  std::vector<quorum::Send> polls;
  if (now < deadline_) return polls;
  if (std::exchange(sent_, lowest_) != lowest_) granted_.clear();
  deadline_ = sent_.IsNone() ? Instant::Never() : now + ttl_ / kRenewalsPerTtl;
  const quorum::ReadHold hold{sent_, static_cast<uint32_t>(ttl_.millis()), std::move(fallbacks),
                              name_};
  for (const quorum::Membership& pg : manifest.pgs) {
    const quorum::Envelope to{manifest.timeline, pg.pg, EpochId::Root(), pg.epoch};
    for (const auto& [node, disk] : connected) {
      if (!pg.IndexOf(node, disk).has_value()) continue;
      polls.push_back({node, quorum::Poll{.to = to, .round = id_, .brief = true, .hold = hold}});
    }
  }
  return polls;
}

bool ReadHolder::Take(const quorum::NodeAnswered& response) {
  const auto* polled = std::get_if<quorum::Polled>(&response.answer);
  if (polled == nullptr || !polled->hold.has_value()) return false;
  if (polled->hold->read_point == sent_) {
    granted_[{polled->from.pg, response.node}] = polled->hold->ttl_ms > 0;
  }
  return true;
}

bool ReadHolder::IsSettled(const quorum::Manifest& manifest, const Connected& connected) const {
  if (lowest_.IsNone()) return true;
  return !IsUncovered() && std::ranges::all_of(manifest.pgs, [&](const quorum::Membership& pg) {
    quorum::MemberSet holding;
    bool all_responded = true;
    for (const auto& [node, disk] : connected) {
      const auto member = pg.IndexOf(node, disk);
      if (!member.has_value() || !pg.Counts(*member)) continue;
      const auto granted = granted_.find({pg.pg, node});
      if (granted == granted_.end()) {
        all_responded = false;
      } else if (granted->second) {
        holding.Add(*member);
      }
    }
    return all_responded || pg.Quorums().CanWrite(holding);
  });
}

}  // namespace hexad::backtrack
