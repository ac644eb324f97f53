#include "proto/tls/roles.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"

namespace hexad::proto::tls {
namespace {

constexpr std::array kRoleNames = {"node", "reader", "writer", "compute", "admin"};

struct MethodRoles {
  absl::string_view method;
  Role lowest;  // of the clients
  bool nodes_too = false;
};

constexpr MethodRoles kMethodRoles[] = {
    // A reader's stream is limited further, and so is a compute's Form: see the node's RpcServer
    // and CallRouter.
    {"/hexad.v1.SegmentService/Log", Role::kReader},
    {"/hexad.v1.SegmentService/ReadPage", Role::kReader},
    {"/hexad.v1.SegmentService/ReadMany", Role::kReader},
    {"/hexad.v1.SegmentService/ReadRun", Role::kReader},
    {"/hexad.v1.SegmentService/ScanRun", Role::kReader},
    {"/hexad.v1.SegmentService/Gossip", Role::kAdmin, true},
    {"/hexad.v1.SegmentService/Summarize", Role::kAdmin, true},
    {"/hexad.v1.SegmentService/Scrub", Role::kAdmin, true},
    {"/hexad.v1.SegmentService/Fill", Role::kAdmin, true},
    {"/hexad.v1.SegmentService/ExchangeStamps", Role::kAdmin, true},

    {"/hexad.v1.NodeService/Describe", Role::kReader, true},
    {"/hexad.v1.NodeService/ReadRegisters", Role::kReader, true},
    {"/hexad.v1.NodeService/ReadCopies", Role::kReader, true},
    {"/hexad.v1.NodeService/PrepareRegister", Role::kWriter},
    {"/hexad.v1.NodeService/AcceptRegister", Role::kWriter},
    {"/hexad.v1.NodeService/Form", Role::kCompute},
    {"/hexad.v1.NodeService/InstallMembership", Role::kCompute},
    {"/hexad.v1.NodeService/RebuildCopies", Role::kCompute},
    {"/hexad.v1.NodeService/DiscardDisk", Role::kCompute},
    {"/hexad.v1.NodeService/RaiseFloor", Role::kCompute},
    {"/hexad.v1.NodeService/ExpireHistory", Role::kCompute},
    {"/hexad.v1.NodeService/DropSegments", Role::kCompute},
    {"/hexad.v1.NodeService/Reform", Role::kAdmin},
    {"/hexad.v1.NodeService/RaiseLevel", Role::kAdmin},

    {"/hexad.v1.ComputeService/Describe", Role::kReader},
    {"/hexad.v1.ComputeService/Role", Role::kReader},
    {"/hexad.v1.ComputeService/ReadPages", Role::kReader},
    {"/hexad.v1.ComputeService/PinReadPoint", Role::kReader},
    {"/hexad.v1.ComputeService/Locate", Role::kReader},
    {"/hexad.v1.ComputeService/RecentCommits", Role::kReader},
    {"/hexad.v1.ComputeService/WritePages", Role::kWriter},
    {"/hexad.v1.ComputeService/OpenVolume", Role::kAdmin},
    {"/hexad.v1.ComputeService/CloseVolume", Role::kAdmin},
    {"/hexad.v1.ComputeService/Backtrack", Role::kAdmin},
    {"/hexad.v1.ComputeService/CloneVolume", Role::kAdmin},
    {"/hexad.v1.ComputeService/SetRetention", Role::kAdmin},

    {"/hexad.v1.MountService/Describe", Role::kReader},
    {"/hexad.v1.MountService/RecentCommits", Role::kReader},
    {"/hexad.v1.MountService/Flush", Role::kWriter},
    {"/hexad.v1.MountService/SetRetention", Role::kAdmin},
    {"/hexad.v1.MountService/PauseExpiry", Role::kAdmin},
};

}  // namespace

const char* NameOf(Role role) { return kRoleNames.at(static_cast<size_t>(role)); }

std::optional<Role> ParseRole(absl::string_view name) {
  const auto* found = std::ranges::find_if(kRoleNames, [&](const char* n) { return name == n; });
  if (found == kRoleNames.end()) return std::nullopt;
  return static_cast<Role>(found - kRoleNames.begin());
}

std::optional<Role> RoleOfCommonName(absl::string_view common_name) {
  const size_t dot = common_name.find('.');
  if (dot == absl::string_view::npos || dot + 1 == common_name.size()) return std::nullopt;
  return ParseRole(common_name.substr(0, dot));
}

bool Includes(Role role, Role needed) {
  return needed == Role::kNode ? role == Role::kNode : role >= needed;
}

absl::Status Authorize(Role role, absl::string_view method) {
  const auto* row = std::ranges::find(kMethodRoles, method, &MethodRoles::method);
  if (row == std::end(kMethodRoles)) {
    return absl::PermissionDeniedError("no role may call this method; is the server older?");
  }
  if (Includes(role, row->lowest) || (role == Role::kNode && row->nodes_too)) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat("a certificate of role ", NameOf(role),
                                                  " may not call ", method, ", which needs role ",
                                                  NameOf(row->lowest)));
}

std::vector<std::string> MethodsWithRoles() {
  std::vector<std::string> methods;
  for (const MethodRoles& row : kMethodRoles) methods.emplace_back(row.method);
  return methods;
}

std::vector<std::string> ServerNamesOf(Role role) {
  std::vector<std::string> names;
  if (role == Role::kNode) names.emplace_back(kNodeServer);
  if (Includes(role, Role::kCompute)) names.emplace_back(kComputeServer);
  if (Includes(role, Role::kWriter)) names.emplace_back(kMountServer);
  return names;
}

}  // namespace hexad::proto::tls
