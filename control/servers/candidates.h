// What each host's `hexad serve` reports about itself, in its caller metadata (docs/supervision.md).
// Commands and status depend on it. Who may serve does not.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/base/explain.h"
#include "proto/caller.h"

namespace hexad::control {

inline constexpr char kCandidateCaller[] = "server";

// From kStarting on, the candidate's mount has the volume.
enum class CandidatePhase {
  kIdle,
  kFailed,
  kStandby,
  kStarting,
  kServing,
  kUnresponsive,
  kStopping
};
const char* NameOf(CandidatePhase phase);

struct Candidate {
  std::string name = {};     // its advertised host; an IPv6 address has no brackets
  std::string machine = {};  // Caller::host
  CandidatePhase phase = CandidatePhase::kIdle;
  uint64_t generation = 0;  // of the spec that it follows; 0: none
  uint32_t epoch = 0;       // of its mount; 0: none
  Story failure = {};       // of its last start of this generation, until one succeeds
  Story incident = {};      // a recent crash or hang, or a failure under earlier settings
  std::string notice = {};  // about its running server, or about why it could not take over

  bool is_active() const { return phase >= CandidatePhase::kStarting; }
  std::string Address(int port) const;
};

// For Caller::state. Long texts are shortened to fit.
std::string EncodeCandidate(const Candidate& candidate);
// Nothing if `caller` is no candidate, or its state is malformed.
std::optional<Candidate> DecodeCandidate(const proto::Caller& caller);

// Those that were heard in the last seconds, sorted by name. Of a restarted one, the newer process.
std::vector<Candidate> CandidatesOf(const std::vector<proto::Caller>& callers,
                                    const std::string& volume);
// The active one with the newest epoch, if that is at least `min_epoch`. Otherwise null: an older one
// has been fenced, and does not know it yet.
const Candidate* ActiveCandidateOf(const std::vector<Candidate>& candidates,
                                   uint32_t min_epoch = 0);

// Commands to suggest.
std::string EnableCandidateCommand(const std::string& engine, const std::string& volume);
std::string CandidateLogCommand(const std::string& host, const std::string& volume);

}  // namespace hexad::control
