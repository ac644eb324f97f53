#include "cli/replicas/replica_text.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/format.h"
#include "cli/table.h"

namespace hexad::cli {
namespace {

template <class T>
nlohmann::ordered_json NullIfUnset(const T& value) {
  return value == T() ? nlohmann::ordered_json() : nlohmann::ordered_json(value);
}

template <class T>
nlohmann::ordered_json NullIfUnset(const std::optional<T>& value) {
  return value ? nlohmann::ordered_json(*value) : nlohmann::ordered_json();
}

Colour ReplicaColour(const control::ReplicaStatus& replica) {
  if (replica.state == control::ReplicaState::kStreaming) return Colour::kGood;
  if (replica.problem.what.empty()) return Colour::kNone;
  return replica.state == control::ReplicaState::kDown ? Colour::kBad : Colour::kWarning;
}

std::string EndpointSummary(const control::VolumePicture& volume) {
  std::vector<std::string> parts;
  if (!volume.reader_address.empty()) parts.push_back("readers at " + volume.reader_address);
  if (const auto& endpoint = volume.server_status.endpoint) {
    if (endpoint->clients) {
      parts.push_back(Count(*endpoint->clients, endpoint->pool ? "pooled connection" : "client"));
    }
    if (endpoint->waiting > 0) parts.push_back(absl::StrCat(endpoint->waiting, " waiting"));
    if (volume.server_status.state == control::ServerState::kPaused) {
      parts.emplace_back("a connection wakes the server");
    } else if (endpoint->pause_after_ms > 0) {
      parts.push_back(absl::StrCat(
          "pauses after ", absl::FormatDuration(absl::Milliseconds(endpoint->pause_after_ms)),
          " without one"));
    }
  }
  return absl::StrJoin(parts, ", ");
}

}  // namespace

std::string ReplicaSummary(const control::VolumePicture& volume) {
  constexpr size_t kMaxNamed = 3;
  size_t serving = 0;
  std::optional<uint64_t> lag_us;
  std::vector<std::string> others;
  for (const control::ReplicaStatus& replica : volume.replicas) {
    if (replica.state == control::ReplicaState::kStreaming) {
      ++serving;
      lag_us = std::max(lag_us, replica.lag_us);
    } else if (replica.state != control::ReplicaState::kPaused && others.size() < kMaxNamed) {
      others.push_back(absl::StrCat(replica.name, " is ", NameOf(replica.state)));
    }
  }
  if (serving == 0 && others.empty()) return "";
  return absl::StrCat(serving, " of ", Count(volume.replicas.size(), "replica"),
                      serving == 1 ? " serves reads" : " serve reads",
                      lag_us ? absl::StrCat(", at most ", Micros(*lag_us), " behind") : "",
                      others.empty() ? "" : "; ", absl::StrJoin(others, ", "), ".");
}

std::vector<std::string> ScalingLines(const control::VolumePicture& volume) {
  if (!volume.replica_scaling) return {};
  const control::ReplicaScaling& scaling = *volume.replica_scaling;
  std::vector<std::string> lines = {
      absl::StrCat(Count(scaling.wanted, "replica"), " for this load, in a range of ", scaling.min,
                   " to ", scaling.max, scaling.wanted == 0 ? "; a reader starts one" : "")};
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  for (const control::ScalingDecision& decision : scaling.decisions) {
    const auto age_ms = static_cast<uint64_t>(std::max<int64_t>(now_ms - decision.time_ms, 0));
    lines.push_back(absl::StrCat(Roughly(age_ms), " ago: ", DescribeDecision(decision)));
  }
  return lines;
}

void PrintReplicas(const control::VolumePicture& volume, bool colour, std::ostream& out) {
  if (const std::string summary = EndpointSummary(volume); !summary.empty()) {
    out << "  Endpoint: " << summary << ".\n";
  }
  if (const std::vector<std::string> lines = ScalingLines(volume); !lines.empty())
    out << "  Scaling: " << absl::StrJoin(lines, ".\n    ") << ".\n";
  if (volume.replicas.empty()) return;
  Table table({{"REPLICA"},
               {"AZ"},
               {"STATE"},
               {"LAG", Align::kRight},
               {"BASE", Align::kRight},
               {"LOCAL", Align::kRight}});
  for (const control::ReplicaStatus& replica : volume.replicas) {
    table.AddRow({replica.name,
                  replica.az.empty() ? "-" : replica.az,
                  {NameOf(replica.state), ReplicaColour(replica)},
                  replica.lag_us ? Micros(*replica.lag_us) : "-",
                  replica.base_age_ms ? Roughly(*replica.base_age_ms) + " ago" : "-",
                  replica.local_bytes ? Bytes(*replica.local_bytes) : "-"});
  }
  table.Print(out, colour);
}

nlohmann::ordered_json ReplicasJson(const control::VolumePicture& volume) {
  auto replicas = nlohmann::ordered_json::array();
  for (const control::ReplicaStatus& replica : volume.replicas) {
    nlohmann::ordered_json problem;
    if (const process::Problem& story = replica.problem; !story.what.empty()) {
      problem = {{"what", story.what}, {"why", story.why}, {"next", story.next}};
    }
    replicas.push_back({{"name", replica.name},
                        {"az", NullIfUnset(replica.az)},
                        {"state", NameOf(replica.state)},
                        {"address", NullIfUnset(replica.address)},
                        {"pid", NullIfUnset(replica.pid)},
                        {"lag_us", NullIfUnset(replica.lag_us)},
                        {"base_age_ms", NullIfUnset(replica.base_age_ms)},
                        {"local_bytes", NullIfUnset(replica.local_bytes)},
                        {"problem", problem}});
  }
  return replicas;
}

nlohmann::ordered_json ScalingJson(const control::VolumePicture& volume) {
  if (!volume.replica_scaling) return nullptr;
  const control::ReplicaScaling& scaling = *volume.replica_scaling;
  auto decisions = nlohmann::ordered_json::array();
  for (const control::ScalingDecision& decision : scaling.decisions) {
    decisions.push_back({{"time_ms", decision.time_ms},
                         {"replicas", decision.replicas},
                         {"cause", NameOf(decision.cause)},
                         {"reason", DescribeDecision(decision)}});
  }
  return {{"min", scaling.min},
          {"max", scaling.max},
          {"wanted", scaling.wanted},
          {"decisions", decisions}};
}

nlohmann::ordered_json EndpointJson(const control::ServerStatus& server) {
  if (!server.endpoint) return nullptr;
  return {{"pool", server.endpoint->pool},
          {"direct_port", server.endpoint->direct_port},
          {"pause_after_ms", NullIfUnset(server.endpoint->pause_after_ms)},
          {"clients", NullIfUnset(server.endpoint->clients)},
          {"waiting", server.endpoint->waiting},
          {"metrics", NullIfUnset(server.endpoint->metrics)}};
}

}  // namespace hexad::cli
