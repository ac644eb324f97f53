// Reports about copies (quorum/copy_report.h) as messages.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "proto/node.pb.h"
#include "quorum/copy_report.h"

namespace hexad::proto {

using WireCopies = google::protobuf::RepeatedPtrField<v1::CopyReport>;

void ToWire(const std::vector<quorum::CopyReport>& copies, WireCopies* out);
// INVALID_ARGUMENT unless the timeline ids increase and each copy is well formed.
absl::StatusOr<std::vector<quorum::CopyReport>> FromWire(const WireCopies& wire);

}  // namespace hexad::proto
