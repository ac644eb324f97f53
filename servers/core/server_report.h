// What one supervisor (`hexad serve`) reports about a database server. Commands and status depend on
// reports. Who may serve does not.
//
// It has two encodings, and each carries a part of it: the report file of a local cluster, and the
// caller metadata of a candidate on a host (docs/reference/formats.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/servers/replica_scaling.h"
#include "control/servers/replica_status.h"
#include "control/servers/server_spec.h"
#include "process/messages/problem.h"

namespace hexad::servers {

// Report files store the numbers.
enum class ServerPhase {
  kIdle,       // the server is stopped, about to start, or another supervisor's
  kNoStorage,  // it should start, but this supervisor reaches no quorum
  kFailed,     // the last start failed
  kStarting,   // also during the server's own crash recovery
  kServing,
  kUnresponsive,
  kStopping,
  kStopOverdue,
  kStandby,  // it takes over when the volume has no writer
};
// As in caller metadata, where kNoStorage is "idle", and kStopOverdue is "stopping".
const char* NameOf(ServerPhase phase);

enum class WriteQuorum : uint8_t { kUnknown, kReached, kLost };

// See servers/hosts/host_router.h.
struct CandidateEndpoint {
  int port = 0;                 // for other hosts' endpoints; 0: it does not listen
  uint32_t upstream_epoch = 0;  // of the server that gets its new clients; 0: they wait
  bool has_served = false;      // some host has served the current settings
  bool wants_server = false;
  uint32_t clients = 0;  // including other hosts' endpoints
  uint32_t waiting = 0;
  uint32_t waited = 0;    // the most that waited at once when it last had no server
  uint32_t replicas = 0;  // that get its readers
  // Only with a range of replicas.
  std::optional<control::ReplicaScaling> scaling = {};  // the active host's, as last heard
  bool wants_replica = false;                           // it has readers, and no replica for them
};

// A host runs at most one.
struct CandidateReplica {
  int index = 0;                       // from 1
  uint32_t epoch = 0;                  // of its primary
  control::ReplicaStatus status = {};  // without name and address
  bool is_used = false;                // it had a client in the last seconds
  bool has_failed = false;             // just now, and waiting will not help
  uint32_t load = 0;                   // only with a range of replicas

  bool serves() const { return status.state == control::ReplicaState::kStreaming; }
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

struct ServerReport {
  // Of its compute, or its advertised host. An IPv6 address has no brackets.
  std::string name = {};
  std::string machine = {};  // Caller::host
  ServerPhase phase = ServerPhase::kIdle;
  uint64_t generation = 0;         // of the spec that it follows; 0: none
  uint32_t epoch = 0;              // of its mount; 0: none or unknown
  process::Problem failure = {};   // of its last start of this generation, until one succeeds
  process::Problem incident = {};  // a recent crash or hang, or a failure under earlier settings

  // Only in caller metadata.
  std::string notice = {};  // about its running server, or about why it could not take over
  std::optional<CandidateEndpoint> endpoint = {};  // nothing: a local supervisor
  std::optional<HostFitness> fitness = {};         // nothing: a local supervisor
  bool is_clone = false;                           // its host's clone manager runs it
  std::optional<CandidateReplica> replica = {};
  bool is_untried = false;                            // CloneState::kUntried
  std::optional<CandidateOptionReport> options = {};  // nothing: its release reloads none
  ServerFindings findings = {};                       // while it serves

  // Only in report files.
  int pid = 0;
  int mount = 0;  // the pid of the one that it supervises
  WriteQuorum quorum = WriteQuorum::kUnknown;

  bool is_fit() const { return !fitness || !fitness->obstacle; }
  bool has_failed() const { return !failure.what.empty(); }
  // Its mount has the volume, unless it was fenced.
  bool is_active() const {
    return phase >= ServerPhase::kStarting && phase <= ServerPhase::kStopOverdue;
  }
  std::string Address(int port) const;
};

// The active one with the newest epoch, if that is at least `min_epoch`. Otherwise null: an older one
// has been fenced, and does not know it yet.
const ServerReport* ActiveCandidateOf(const std::vector<ServerReport>& reports,
                                      uint32_t min_epoch = 0);

// The active host's, or else the last that any has heard. Nothing for a fixed number of replicas.
std::optional<control::ReplicaScaling> ScalingOnHosts(const std::vector<ServerReport>& reports,
                                                      const control::EndpointSpec& spec);

// A host stands by without a mount if the server may pause. It need not be fit.
bool StandsBy(const ServerReport& report, const control::ServerSpec& spec);

// One of `peers` serves or can be expected to, so that a sick host may give up.
bool HasSuccessor(const std::vector<ServerReport>& peers, const control::ServerSpec& spec);

// The server has served `generation`, or all hosts have restarted since, and now no host runs or
// wants it.
bool IsPausedEverywhere(const std::vector<ServerReport>& reports, uint64_t generation);

}  // namespace hexad::servers
