// The page reads of one volume that are under way (page_read.h), by number, and what they know of
// the segments. Deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/core/page_read.h"
#include "compute/core/page_sources.h"

namespace hexad::compute {

class PageReads {
 public:
  // Ask this segment for a page, and answer once by Answered(), within PageReadCore::kAskDeadline.
  struct Ask {
    uint64_t read = 0;
    int member = 0;
    NodeId node;
    quorum::ReadPage question;
    bool is_run = false;  // shares no call with a single read
  };
  struct Ended {
    uint64_t read = 0;
    absl::StatusOr<quorum::PageRead> page;
  };
  struct Effects {
    std::vector<Ask> asks;
    std::vector<ReadRefused> refused;
    std::vector<Ended> ended;
  };

  explicit PageReads(uint64_t seed, AzId zone = {}) : sources_(seed, std::move(zone)) {}

  PageSources& sources() { return sources_; }
  // The read's number, which no other one had. `awaited`: as in PageReadCore.
  uint64_t Start(const quorum::ReadPage& question, bool awaited, Instant now, Effects& out);
  // Somebody waits for it from now on.
  void Await(uint64_t read, Instant now);
  void Answered(uint64_t read, const SegmentAnswered& answered, Instant now, Effects& out);
  void Tick(Instant now, Effects& out);
  Instant NextDeadline() const;
  // None of them is wanted any more.
  void Forget() {
    reads_.clear();
    run_.reset();
  }

  bool Contains(uint64_t read) const { return reads_.contains(read); }
  // So many questions were asked because another segment was late.
  uint64_t hedged() const { return hedged_; }
  uint64_t from_home() const { return from_home_; }  // pages
  void CheckInvariants() const;

 private:
  // Pages that were asked for at one instant. If they are consecutive or many, one segment serves them
  // all; a choice for each page would scatter them over many calls.
  struct Run {
    Instant at;
    PgId pg;
    PageNo last;
    int member = 0;
    size_t gaps = 0;
    uint64_t unjoined = 0;  // the first read that does not know yet that the run is scattered
  };
  using Reads = std::map<uint64_t, PageReadCore>;
  void Step(Reads::iterator at, const PageReadInput& input, Instant now, Effects& out);

  PageSources sources_;
  Reads reads_;
  std::optional<Run> run_;
  uint64_t last_ = 0;
  uint64_t hedged_ = 0;
  uint64_t from_home_ = 0;
};

}  // namespace hexad::compute
