// Blocking requests to storage nodes, whichever cluster each one is in. Errors name the node.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "compute/io/gather.h"
#include "compute/io/node_calls.h"
#include "control/recovery/survey.h"

namespace hexad::control {

// Generous, because a node that misses it is given up for good.
inline constexpr Duration kNodeTimeout = Duration::Seconds(10);

// Starts a call with `start(done)`, and waits for its response.
template <class Answer, class Start>
absl::StatusOr<Answer> AwaitCall(compute::NodeCalls& calls, const NodeId& node,
                                 const Start& start) {
  const auto gather = std::make_shared<compute::Gather<Answer>>(1, calls.port().NewEvent(),
                                                                [](const auto&) { return true; });
  start([gather](absl::StatusOr<Answer> answer) { gather->Add(0, std::move(answer)); });
  auto answer = std::move(gather->WaitUntil(calls.port().Now() + kNodeTimeout).front());
  if (!answer.has_value()) return absl::UnavailableError(node.value() + " does not respond");
  if (answer->ok()) return *std::move(answer);
  return absl::Status(answer->status().code(),
                      absl::StrCat(node.value(), ": ", answer->status().message()));
}

// Sleeps briefly. False if the deadline has passed, or the process is ending.
bool PauseBeforeRetry(compute::NodeCalls& calls, Instant deadline);

using DiskReports = std::map<NodeId, quorum::DiskReport>;
// Of the nodes that respond within kNodeTimeout, under their own id.
DiskReports ReadReports(compute::NodeCalls& calls, std::vector<NodeId> nodes);

// Adds the registers and timelines. REQUIRES: `node` has its report, and `calls` is for its cluster.
absl::Status SurveyDisk(compute::NodeCalls& calls, SurveyedNode& node);

// See ReadRecords.
absl::StatusOr<std::vector<storage_node::ChainRecord>> FetchRecords(compute::NodeCalls& calls,
                                                                    const Copy& copy,
                                                                    const quorum::PgPath& history,
                                                                    Lsn from);

}  // namespace hexad::control
