#include "control/admin_client.h"

#include <grpcpp/channel.h>

#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/ask_all.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/status.h"

namespace hexad::control {

std::optional<compute::VolumeMode> ReportedMode(const v1::VolumeState& volume) {
  using enum compute::VolumeMode;
  for (const compute::VolumeMode mode : {kOpening, kReadWrite, kReadOnly, kFenced}) {
    if (volume.mode() == compute::NameOf(mode)) return mode;
  }
  return std::nullopt;
}

AdminClient::AdminClient(Connections connections) : connections_(std::move(connections)) {
  for (const topology::TopologyNode& node : connections_.spec().topology.nodes) {
    // The requests name the cluster themselves: its id changes when it is formed or recovered.
    nodes_.push_back({node.id.value(), v1::NodeService::NewStub(connections_.ToNode(node))});
  }
  for (const ComputeRecord& compute : connections_.spec().computes) {
    computes_[compute.id] = v1::ComputeService::NewStub(connections_.ToCompute(compute));
  }
}

AdminClient::~AdminClient() = default;

absl::Status AdminClient::CheckRuns(const std::string& process) const {
  if (connections_.StateOf(process) != ProcessState::kDown) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(process, " is down"));
}

absl::Status AdminClient::CheckComputeRuns(const std::string& compute) const {
  if (computes_.contains(compute)) return CheckRuns(compute);
  return absl::UnavailableError(absl::StrCat("the address of ", compute, " is not known"));
}

std::vector<bool> AdminClient::Running(std::vector<bool> asked) const {
  for (size_t i = 0; i < nodes_.size(); ++i) asked[i] = asked[i] && CheckRuns(nodes_[i].id).ok();
  return asked;
}

AdminClient::Descriptions AdminClient::DescribeNodes(const std::vector<bool>& asked,
                                                     bool with_segments, process::Millis timeout) {
  v1::DescribeRequest request;
  request.set_with_segments(with_segments);
  request.set_with_pgs(with_segments);
  request.set_with_callers(true);
  return AskAll<v1::DescribeRequest, v1::NodeDescription>(
      nodes_.size(), Running(asked), request, timeout,
      [this](size_t i, auto* context, auto* ask, auto* answer, auto done) {
        nodes_[i].stub->async()->Describe(context, ask, answer, std::move(done));
      });
}

absl::StatusOr<v1::NodeDescription> AdminClient::DescribeNode(size_t node,
                                                              process::Millis timeout) {
  std::vector<bool> asked(nodes_.size(), false);
  asked[node] = true;
  return DescribeNodes(asked, false, timeout)[node];
}

absl::Status AdminClient::Form(const v1::FormRequest& request, const std::vector<size_t>& to,
                               process::Millis timeout) {
  std::vector<bool> asked(nodes_.size(), false);
  for (const size_t node : to) asked[node] = true;
  const auto answers = AskAll<v1::FormRequest, v1::NodeDescription>(
      nodes_.size(), Running(asked), request, timeout,
      [this](size_t i, auto* context, auto* ask, auto* answer, auto done) {
        nodes_[i].stub->async()->Form(context, ask, answer, std::move(done));
      });
  for (const size_t node : to) {
    if (answers[node].ok()) continue;
    return process::Failed(
        answers[node].status().code(),
        {absl::StrCat(nodes_[node].id, " did not join the cluster"),
         std::string(answers[node].status().message()), process::Command({"doctor"})});
  }
  return absl::OkStatus();
}

AdminClient::Names AdminClient::ListNames(uint64_t cluster, const std::vector<bool>& asked,
                                          process::Millis timeout) {
  const std::vector<bool> running = Running(asked);
  std::vector<v1::NodeService::Stub*> nodes;
  nodes.reserve(nodes_.size());
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes.push_back(running[i] ? nodes_[i].stub.get() : nullptr);
  }
  return ReadNames(nodes, cluster, timeout);
}

absl::StatusOr<v1::ComputeRole> AdminClient::RoleOf(const std::string& compute,
                                                    process::Millis timeout) {
  RETURN_IF_ERROR(CheckComputeRuns(compute));
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  v1::ComputeRole role;
  const grpc::Status status = computes_.at(compute)->Role(&context, {}, &role);
  if (!status.ok()) return proto::FromGrpc(status);
  return role;
}

ComputeRecord AdminClient::Writer() {
  enum Claim { kIsDown, kStandsBy, kIsSilent, kWrites };
  constexpr process::Millis kRoleTimeout{1'000};
  const std::vector<ComputeRecord>& computes = connections_.spec().computes;
  if (computes.empty()) return {.id = kCompute, .az = ""};
  ComputeRecord writer = computes.front();
  if (computes.size() == 1) return writer;
  Claim best = kIsDown;
  for (const ComputeRecord& compute : computes) {
    const ProcessState state = connections_.StateOf(compute.id);
    Claim claim = state == ProcessState::kDown ? kIsDown : kIsSilent;
    if (state == ProcessState::kUp) {
      const auto role = RoleOf(compute.id, kRoleTimeout);
      if (role.ok() && role->well()) return compute;
      if (role.ok()) claim = role->standby() ? kStandsBy : kWrites;
    }
    if (claim <= best) continue;
    best = claim;
    writer = compute;
  }
  return writer;
}

// One call to the compute that writes.
template <class Answer, class Request, class Method>
absl::StatusOr<Answer> AdminClient::Ask(Method method, const Request& request,
                                        process::Millis timeout) {
  const std::string writer = Writer().id;
  RETURN_IF_ERROR(CheckComputeRuns(writer));
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  Answer answer;
  const grpc::Status status = (computes_.at(writer).get()->*method)(&context, request, &answer);
  if (!status.ok()) return proto::FromGrpc(status);
  return answer;
}

absl::StatusOr<v1::ComputeDescription> AdminClient::DescribeCompute(process::Millis timeout,
                                                                    const std::string& history_of) {
  v1::ComputeDescribeRequest request;
  request.set_history_of(history_of);
  return Ask<v1::ComputeDescription>(&v1::ComputeService::Stub::Describe, request, timeout);
}

absl::StatusOr<v1::RecentCommitsAnswer> AdminClient::RecentCommits(
    const v1::RecentCommitsRequest& request, process::Millis timeout) {
  return Ask<v1::RecentCommitsAnswer>(&v1::ComputeService::Stub::RecentCommits, request, timeout);
}

absl::StatusOr<Lsn> AdminClient::PinReadPoint(const std::string& volume, process::Millis ttl,
                                              process::Millis timeout) {
  v1::PinReadPointRequest request;
  request.set_volume(volume);
  request.set_ttl_ms(static_cast<uint64_t>(ttl.count()));
  ASSIGN_OR_RETURN(
      const auto answer,
      Ask<v1::PinReadPointAnswer>(&v1::ComputeService::Stub::PinReadPoint, request, timeout));
  return Lsn(answer.read_point());
}

absl::StatusOr<v1::LocateAnswer> AdminClient::Locate(const v1::LocateRequest& request,
                                                     process::Millis timeout) {
  return Ask<v1::LocateAnswer>(&v1::ComputeService::Stub::Locate, request, timeout);
}

absl::StatusOr<v1::BacktrackAnswer> AdminClient::Backtrack(const v1::BacktrackRequest& request,
                                                           process::Millis timeout) {
  return Ask<v1::BacktrackAnswer>(&v1::ComputeService::Stub::Backtrack, request, timeout);
}

absl::StatusOr<v1::CloneVolumeAnswer> AdminClient::CloneVolume(
    const v1::CloneVolumeRequest& request, process::Millis timeout) {
  return Ask<v1::CloneVolumeAnswer>(&v1::ComputeService::Stub::CloneVolume, request, timeout);
}

absl::Status AdminClient::OpenVolume(const std::string& volume, process::Millis timeout) {
  v1::OpenVolumeRequest request;
  request.set_name(volume);
  return Ask<v1::OpenVolumeAnswer>(&v1::ComputeService::Stub::OpenVolume, request, timeout)
      .status();
}

absl::Status AdminClient::CloseVolume(const std::string& volume, process::Millis timeout) {
  v1::CloseVolumeRequest request;
  request.set_name(volume);
  return Ask<v1::CloseVolumeAnswer>(&v1::ComputeService::Stub::CloseVolume, request, timeout)
      .status();
}

absl::StatusOr<v1::WritePagesAnswer> AdminClient::WritePages(const v1::WritePagesRequest& request,
                                                             process::Millis timeout) {
  return Ask<v1::WritePagesAnswer>(&v1::ComputeService::Stub::WritePages, request, timeout);
}

absl::Status AdminClient::SetRetention(const v1::SetRetentionRequest& request,
                                       process::Millis timeout) {
  return Ask<v1::SetRetentionAnswer>(&v1::ComputeService::Stub::SetRetention, request, timeout)
      .status();
}

absl::StatusOr<v1::ReadPagesAnswer> AdminClient::ReadPage(const v1::ReadPagesRequest& request,
                                                          process::Millis timeout) {
  const std::string writer = Writer().id;
  RETURN_IF_ERROR(CheckComputeRuns(writer));
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  const auto reader = computes_.at(writer)->ReadPages(&context, request);
  v1::ReadPagesAnswer page;
  const bool read = reader->Read(&page);
  if (const grpc::Status status = reader->Finish(); !status.ok()) return proto::FromGrpc(status);
  if (!read) return absl::InternalError("a read without a page");
  return page;
}

}  // namespace hexad::control
