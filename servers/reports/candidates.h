// A servers::ServerReport as the caller metadata of a host's `hexad serve`, which is called a candidate.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/server_register.h"
#include "process/messages/explain.h"
#include "proto/caller.h"
#include "servers/core/server_report.h"

namespace hexad::servers {

inline constexpr char kCandidateCaller[] = "server";
inline constexpr uint64_t kCandidateSilentAfterMs = 3'500;  // it calls the nodes each second

// For Caller::state. Long texts are shortened to fit.
std::string EncodeCandidate(const ServerReport& candidate);
// Later calls of this process to the nodes carry the report.
void AnnounceCandidate(const std::string& volume, const ServerReport& candidate);
// Nothing if `caller` is no candidate, or its state is malformed.
std::optional<ServerReport> DecodeCandidate(const proto::Caller& caller);

// Those that were heard in the last seconds, sorted by name. Of a restarted one, the newer process.
// A clone manager stands in for a candidate that it has not started.
std::vector<ServerReport> CandidatesOf(const std::vector<proto::Caller>& callers,
                                       const std::string& volume);

// Commands to suggest.
std::string EnableCandidateCommand(const std::string& engine, const std::string& volume);
std::string CandidateLogCommand(const std::string& host, const std::string& volume);

}  // namespace hexad::servers
