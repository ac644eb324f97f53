// What was there at a moment: which commit was the newest, and what the probe finds as of it.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cli/console/commit_feed.h"
#include "cli/console/prober.h"
#include "launcher/cluster_dir.h"

namespace hexad::console {

// Thread-safe.
class PastMoments {
 public:
  PastMoments(launcher::ClusterDir dir, std::string volume, const CommitFeed& commits,
              const Prober& prober)
      : dir_(std::move(dir)), volume_(std::move(volume)), commits_(commits), prober_(prober) {}

  // {t, epoch, lsn, rows, found, error}; `error` is a sentence, or null.
  nlohmann::ordered_json At(int64_t t_ms) const;

 private:
  // Of the history that is visible now.
  absl::StatusOr<uint64_t> CommitAt(int64_t t_ms) const;

  const launcher::ClusterDir dir_;
  const std::string volume_;
  const CommitFeed& commits_;
  const Prober& prober_;
};

}  // namespace hexad::console
