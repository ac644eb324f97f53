// Reports about copies (quorum/copy_report.h) as messages.
#pragma once

#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/node.pb.h"
#include "quorum/copy_report.h"

namespace hexad::proto {

using WireCopies = google::protobuf::RepeatedPtrField<v1::CopyReport>;

void ToWire(const std::vector<quorum::CopyReport>& copies, WireCopies* out);
// INVALID_ARGUMENT unless the timeline ids increase and each copy is well formed.
absl::StatusOr<std::vector<quorum::CopyReport>> FromWire(const WireCopies& wire);

// The copies of an older node, as far as its segment descriptions show them. These omit damage.
std::map<PgId, std::vector<quorum::CopyReport>> CopiesOfOlderNode(const v1::NodeDescription& node);

}  // namespace hexad::proto
