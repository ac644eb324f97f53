// Who may call which gRPC method (docs/guides/security.md). A certificate's common name is ROLE.NAME.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace hexad::proto::tls {

// From kReader on, each role may do everything that the previous one may.
enum class Role { kNode, kReader, kWriter, kCompute, kAdmin };

const char* NameOf(Role role);
std::optional<Role> ParseRole(absl::string_view name);
// Nothing unless it is ROLE.NAME.
std::optional<Role> RoleOfCommonName(absl::string_view common_name);

// Whether `role` includes the rights of `needed`. Only kNode includes those of kNode.
bool Includes(Role role, Role needed);

// PERMISSION_DENIED, naming both roles, also for a method that the table lacks.
// `method`: "/hexad.v1.NodeService/Describe".
absl::Status Authorize(Role role, absl::string_view method);
std::vector<std::string> MethodsWithRoles();

// Clients expect these names in a server's certificate instead of its host name, so a server can
// move without a new certificate.
inline constexpr char kNodeServer[] = "node.hexad";
inline constexpr char kComputeServer[] = "compute.hexad";
inline constexpr char kMountServer[] = "mount.hexad";
// Those of the servers that this role may run.
std::vector<std::string> ServerNamesOf(Role role);

}  // namespace hexad::proto::tls
