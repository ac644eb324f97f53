// Wire encoding of the stamp exchange (quorum/stamps.h).
#pragma once

#include "absl/status/statusor.h"
#include "proto/segment.pb.h"
#include "quorum/stamps.h"

namespace hexad::proto {

void ToWire(const quorum::StampExchange& message, v1::StampExchange* out);
absl::StatusOr<quorum::StampExchange> FromWire(const v1::StampExchange& wire);

}  // namespace hexad::proto
