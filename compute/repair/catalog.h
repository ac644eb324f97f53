// The registers that say which timelines are in use (docs/internals/forks.md, "Dropping").
//
//   name/<volume>       points to a timeline, or holds a tombstone (compute/host/volume_names.h)
//   dropped/<timeline>  the name that the timeline had when somebody began to drop it
//
// A timeline is dropped if its record exists and that name, decided afterwards, does not point to it.
// So a drop that dies between its two writes leaves an intact volume.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "compute/core/volume_policy.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/health.h"
#include "proto/node.pb.h"

namespace hexad::compute {

inline constexpr char kNamePrefix[] = "name/";
inline constexpr char kDropPrefix[] = "dropped/";

std::string NameKey(const std::string& name);
std::string DropKey(TimelineId timeline);

absl::StatusOr<v1::NameValue> ParseName(const std::string& name,
                                        const std::string& value);  // DATA_LOSS
bool IsFreeName(const std::string& value, const v1::NameValue& wire);
// Times that are out of range are dropped, so that the volume still opens, and does not expire.
VolumePolicy PolicyOf(const v1::NameValue& wire);
void SetPolicy(const VolumePolicy& policy, v1::NameValue& wire);

// Whether the register may be deleted once it is old: an empty one, a tombstone, or the drop record of a
// timeline that is not `stored`. Without `stored`, every drop record stays.
bool IsObsolete(const std::string& key, const std::string& value,
                const std::optional<std::set<TimelineId>>& stored);

// Three changes of a name's register, as in compute/host/volume_names.h.
// A creator's first step. The value is then not empty, which it would be again after a compaction.
// ALREADY_EXISTS if a volume has the name.
absl::StatusOr<std::string> MarkFreeName(const std::string& now, const std::string& name,
                                         uint64_t random);
// After this the timeline, which must have been made by now, does not get that name any more.
// ALREADY_EXISTS if it has it.
absl::StatusOr<std::string> TakeNameFrom(const std::string& now, const std::string& name,
                                         TimelineId timeline, uint64_t random);
// FAILED_PRECONDITION if the name points to another timeline.
absl::StatusOr<std::string> FreeName(const std::string& now, const std::string& name,
                                     TimelineId timeline, uint64_t random);

// The functions below block, and return UNAVAILABLE without a quorum.

// All names, and which of the `stored` timelines are dropped. The values may not be decided yet.
absl::StatusOr<Catalog> ReadCatalog(RegisterClient& registers, const std::set<TimelineId>& stored,
                                    Duration timeout);

// `name` may be empty, for a timeline that never had one.
absl::Status RecordDrop(RegisterClient& registers, TimelineId timeline, const std::string& name,
                        Duration timeout);
// Records the drop, then frees the name if CheckMayDrop allows that.
absl::Status DropName(RegisterClient& registers, const std::string& name, TimelineId timeline,
                      uint64_t random, const std::optional<VolumePolicy>& expired = std::nullopt);
// `change` may run more than once. NOT_FOUND if the name no longer points to `timeline`.
absl::Status ChangePolicy(RegisterClient& registers, const std::string& name, TimelineId timeline,
                          absl::FunctionRef<void(VolumePolicy&)> change);
// NOT_FOUND unless `name` points to the timeline; UNAVAILABLE if a ballot could still change that.
absl::Status ConfirmName(RegisterClient& registers, const std::string& name, TimelineId timeline);
// OK if the timeline is dropped for good, so that its data may be deleted. Otherwise ABORTED.
absl::Status ConfirmDrop(RegisterClient& registers, TimelineId timeline);

}  // namespace hexad::compute
