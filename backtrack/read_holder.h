// Holds the lowest read point of a read-only handle on all segments (docs/internals/forks.md). A writer
// needs no hold, because its PGMRPL includes its read points.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::backtrack {

class ReadHolder {
 public:
  // Every page read pins its read point. A pin that ends within this time costs no message.
  static constexpr Duration kDelay = Duration::Millis(100);
  static constexpr int kRenewalsPerTtl = 3;

  using Connected = std::map<NodeId, Incarnation>;

  // `id` is unique among the volume's readers.
  ReadHolder(uint64_t id, std::string name, Duration ttl)
      : id_(id), name_(std::move(name)), ttl_(ttl) {}

  // None(): nothing is pinned. A hold rises or ends only at its next renewal.
  void SetLowest(Lsn read_point, Instant now);
  // If the lowest read point is not held yet, skips the delay.
  void Expedite(Instant now);
  // Ends the hold for good. False if the segments have none; otherwise the requests are due now.
  bool Release(Instant now);
  // Call this when a node has connected or a membership has changed.
  void Renew(Instant now);
  Instant deadline() const { return deadline_; }
  // The requests that are due.
  std::vector<quorum::Send> Polls(const quorum::Manifest& manifest, const Connected& connected,
                                  std::vector<Lsn> fallbacks, Instant now);
  // False: the response is not about a hold.
  bool Take(const quorum::NodeAnswered& response);
  // In each PG, a write quorum has granted the hold, or all connected members have responded.
  bool IsSettled(const quorum::Manifest& manifest, const Connected& connected) const;

 private:
  bool IsUncovered() const { return !lowest_.IsNone() && (sent_.IsNone() || lowest_ < sent_); }

  uint64_t id_;
  std::string name_;
  Duration ttl_;
  Lsn lowest_;
  Lsn sent_;
  bool is_released_ = false;                         // then `lowest_` stays None()
  std::map<std::pair<PgId, NodeId>, bool> granted_;  // the responses about sent_
  Instant deadline_ = Instant::Never();
};

}  // namespace hexad::backtrack
