// What each host's `hexad serve` reports about itself, in its caller metadata (docs/guides/databases.md).
// Commands and status depend on it. Who may serve does not.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/server_register.h"
#include "control/servers/replica_status.h"
#include "process/messages/explain.h"
#include "proto/caller.h"

namespace hexad::control {

inline constexpr char kCandidateCaller[] = "server";
inline constexpr uint64_t kCandidateSilentAfterMs = 3'500;  // it calls the nodes each second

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

// See launcher/servers/hosts/host_router.h.
struct CandidateEndpoint {
  int port = 0;                 // for other hosts' endpoints; 0: it does not listen
  uint32_t upstream_epoch = 0;  // of the server that gets its new clients; 0: they wait
  bool has_served = false;      // some host has served the current settings
  bool wants_server = false;
  uint32_t clients = 0;  // including other hosts' endpoints
  uint32_t waiting = 0;
  uint32_t waited = 0;    // the most that waited at once when it last had no server
  uint32_t replicas = 0;  // that get its readers
};

// A host runs at most one.
struct CandidateReplica {
  int index = 0;              // from 1
  uint32_t epoch = 0;         // of its primary
  ReplicaStatus status = {};  // without name and address
  bool is_used = false;       // it had a client in the last seconds
  bool has_failed = false;    // just now, and waiting will not help

  bool serves() const { return status.state == "streaming"; }
};

// What another host must have to start the server that runs now.
struct ServerNeeds {
  std::string version = {};  // of the engine; empty if `files` imply it
  std::vector<std::string> files = {};
};

struct HostFitness {
  int bundle = 0;                                 // its serial; 0: the host has none
  std::optional<process::Problem> obstacle = {};  // why it is not fit to serve; without `what`
  std::optional<ServerNeeds> needs = {};          // while it serves
};

// Whether a running server has the options of the spec that its candidate follows.
enum class OptionState { kApplied, kPending, kNeedRestart, kRefused };
const char* NameOf(OptionState state);

struct CandidateOptionReport {
  OptionState state = OptionState::kApplied;
  process::Problem refusal = {};
  std::string version = {};  // "PostgreSQL 15.18", when this host last served
};

// For doctor, about a server that runs. Nothing waits for them to end, because a restart is no sure remedy.
struct ServerFindings {
  std::vector<process::Problem> problems = {};
  std::vector<process::Problem> notes = {};
};

struct Candidate {
  std::string name = {};     // its advertised host; an IPv6 address has no brackets
  std::string machine = {};  // Caller::host
  CandidatePhase phase = CandidatePhase::kIdle;
  uint64_t generation = 0;         // of the spec that it follows; 0: none
  uint32_t epoch = 0;              // of its mount; 0: none
  process::Problem failure = {};   // of its last start of this generation, until one succeeds
  process::Problem incident = {};  // a recent crash or hang, or a failure under earlier settings
  std::string notice = {};         // about its running server, or about why it could not take over
  std::optional<CandidateEndpoint> endpoint = {};  // nothing: its release has no endpoints
  std::optional<HostFitness> fitness = {};         // nothing: its release checks none
  bool is_clone = false;                           // its host's clone manager runs it
  std::optional<CandidateReplica> replica = {};
  bool is_untried = false;                            // CloneState::kUntried
  std::optional<CandidateOptionReport> options = {};  // nothing: its release reloads none
  ServerFindings findings = {};                       // while it serves

  bool is_fit() const { return !fitness || !fitness->obstacle; }
  bool is_active() const { return phase >= CandidatePhase::kStarting; }
  std::string Address(int port) const;
};

// For Caller::state. Long texts are shortened to fit.
std::string EncodeCandidate(const Candidate& candidate);
// Later calls of this process to the nodes carry the report.
void AnnounceCandidate(const std::string& volume, const Candidate& candidate);
// Nothing if `caller` is no candidate, or its state is malformed.
std::optional<Candidate> DecodeCandidate(const proto::Caller& caller);

// Those that were heard in the last seconds, sorted by name. Of a restarted one, the newer process.
// A clone manager stands in for a candidate that it has not started.
std::vector<Candidate> CandidatesOf(const std::vector<proto::Caller>& callers,
                                    const std::string& volume);
// The active one with the newest epoch, if that is at least `min_epoch`. Otherwise null: an older one
// has been fenced, and does not know it yet.
const Candidate* ActiveCandidateOf(const std::vector<Candidate>& candidates,
                                   uint32_t min_epoch = 0);

// A host stands by without a mount if the server may pause. It need not be fit.
bool StandsBy(const Candidate& candidate, const ServerSpec& spec);

// One of `peers` serves or can be expected to, so that a sick host may give up.
bool HasSuccessor(const std::vector<Candidate>& peers, const ServerSpec& spec);

// The server has served `generation`, or all hosts have restarted since, and now no host runs or
// wants it.
bool IsPausedOnHosts(const std::vector<Candidate>& candidates, uint64_t generation);

// A run generation of 0 keeps the server down for a backtrack. In case the command dies, it does so only
// for kHoldTimeout, from when a candidate first reads it.
inline constexpr std::chrono::seconds kHoldTimeout{30};
inline bool IsHeld(const ServerSpec& spec) {
  return spec.generation > 0 && spec.run_generation() == 0;
}

// Changes with each restart, hold and stop. 0 while it is stopped.
inline uint64_t ServingGeneration(const ServerSpec& spec) {
  if (spec.stopped) return 0;
  return IsHeld(spec) ? spec.generation : spec.run_generation();
}

// Commands to suggest.
std::string EnableCandidateCommand(const std::string& engine, const std::string& volume);
std::string CandidateLogCommand(const std::string& host, const std::string& volume);

}  // namespace hexad::control
