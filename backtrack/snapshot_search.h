// Decides the read point of a snapshot from its polls (polled_volume.h). The opening sends them.
#pragma once

#include <optional>
#include <variant>

#include "absl/status/status.h"
#include "backtrack/newest_commit.h"
#include "backtrack/opening.h"
#include "backtrack/polled_volume.h"

namespace hexad::backtrack {

// Whether its first poll must list the records above the VDL.
inline bool ConfirmsNewest(const OpeningOptions& options) {
  return options.mode == OpenMode::kSnapshot && options.freshness != Freshness::kAnnounced;
}

class SnapshotSearch {
 public:
  struct PollAgain {
    Instant at;
    bool lacks_quorum = false;  // slow members need more time than they had
  };
  struct StartOver {
    bool at_once = false;  // a new epoch has begun, so the next poll will know more
  };
  using Verdict = std::variant<OpenedReadOnly, PollAgain, StartOver, absl::Status>;

  // Nothing: it is not known now which history counts.
  static std::optional<SnapshotSearch> Begin(const OpeningOptions& options,
                                             const quorum::Manifest& manifest,
                                             const PolledVolume& first, Instant now);

  // REQUIRES: the PGs and the role are those of the first poll.
  Verdict Take(const PolledVolume& poll, const quorum::Manifest& manifest, Instant now);

 private:
  explicit SnapshotSearch(Freshness freshness) : freshness_(freshness) {}

  Freshness freshness_;
  Lsn read_point_;                      // durable; it never falls
  std::optional<NewestCommit> newest_;  // of a primary, unless the freshness is kAnnounced
};

}  // namespace hexad::backtrack
