// Administrative calls to nodes and computes. A process that its supervisor reports down is not
// asked (UNAVAILABLE), because its address may belong to another cluster. Every call has a
// deadline; calls to many nodes go out at once, so that a hung node costs one deadline and not six.
// Thread-safety: one thread at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/connections.h"
#include "control/name_list.h"
#include "process/wait.h"
#include "proto/compute.grpc.pb.h"
#include "proto/node.grpc.pb.h"
#include "quorum/base/types.h"

namespace hexad::control {

// Nothing if this program does not know the mode that a writer reports.
std::optional<compute::VolumeMode> ReportedMode(const v1::VolumeState& volume);

class AdminClient {
 public:
  explicit AdminClient(Connections connections);
  ~AdminClient();

  using Descriptions = std::vector<absl::StatusOr<v1::NodeDescription>>;
  // Answer i is that of node i of the spec; `asked[i]` false leaves it out (UNAVAILABLE).
  Descriptions DescribeNodes(const std::vector<bool>& asked, bool with_segments,
                             process::Millis timeout);
  absl::StatusOr<v1::NodeDescription> DescribeNode(size_t node, process::Millis timeout);
  // Sends the same roster to each node in `to`; OK when all of them belong to the cluster.
  absl::Status Form(const v1::FormRequest& request, const std::vector<size_t>& to,
                    process::Millis timeout);
  // Every name that some node of `asked` knows to be registered, with its value, and which nodes
  // answered. The ballots of a write quorum are not counted, so this is for showing, never for
  // deciding what a register holds.
  using Names = NameList;
  Names ListNames(uint64_t cluster, const std::vector<bool>& asked, process::Millis timeout);
  // What the compute with this id says of itself.
  absl::StatusOr<v1::ComputeRole> RoleOf(const std::string& compute, process::Millis timeout);
  // The compute that writes now, which gets all calls below. During a takeover it is one that runs.
  // It has no address if the spec lists no compute.
  ComputeRecord Writer();
  // `history_of`: the volume whose histories are wanted, step by step.
  absl::StatusOr<v1::ComputeDescription> DescribeCompute(process::Millis timeout,
                                                         const std::string& history_of = "");
  // The newest commits of a volume that the compute has open, with who acknowledged them when, and
  // what each second of the last hour was like (proto/compute.proto says what is counted).
  absl::StatusOr<v1::RecentCommitsAnswer> RecentCommits(const v1::RecentCommitsRequest& request,
                                                        process::Millis timeout);
  absl::StatusOr<v1::LocateAnswer> Locate(const v1::LocateRequest& request,
                                          process::Millis timeout);
  absl::StatusOr<v1::BacktrackAnswer> Backtrack(const v1::BacktrackRequest& request,
                                                process::Millis timeout);
  absl::StatusOr<v1::CloneVolumeAnswer> CloneVolume(const v1::CloneVolumeRequest& request,
                                                    process::Millis timeout);
  // Opened for writing by the compute.
  absl::Status OpenVolume(const std::string& volume, process::Millis timeout);
  absl::Status CloseVolume(const std::string& volume, process::Millis timeout);
  absl::Status SetRetention(const v1::SetRetentionRequest& request, process::Millis timeout);
  // One page at `read_point` (0: VDL).
  absl::StatusOr<v1::ReadPagesAnswer> ReadPage(const v1::ReadPagesRequest& request,
                                               process::Millis timeout);
  // One MTR, through the compute that has the volume open.
  absl::StatusOr<v1::WritePagesAnswer> WritePages(const v1::WritePagesRequest& request,
                                                  process::Millis timeout);
  // The newest durable read point of a volume that the compute has open, kept readable for `ttl`.
  absl::StatusOr<Lsn> PinReadPoint(const std::string& volume, process::Millis ttl,
                                   process::Millis timeout);

 private:
  // OK unless the process is known to be down.
  absl::Status CheckRuns(const std::string& process) const;
  absl::Status CheckComputeRuns(const std::string& compute) const;
  // Without the nodes that do not run.
  std::vector<bool> Running(std::vector<bool> asked) const;
  template <class Answer, class Request, class Method>
  absl::StatusOr<Answer> Ask(Method method, const Request& request, process::Millis timeout);

  struct NodeStub {
    std::string id;
    std::unique_ptr<v1::NodeService::Stub> stub;
  };
  const Connections connections_;
  std::vector<NodeStub> nodes_;
  std::map<std::string, std::unique_ptr<v1::ComputeService::Stub>> computes_;  // by id
};

}  // namespace hexad::control
