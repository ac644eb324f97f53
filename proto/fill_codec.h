// A fill's questions and answers (quorum/fill_messages.h) as messages.
#pragma once

#include "absl/status/statusor.h"
#include "proto/segment.pb.h"
#include "quorum/fill_messages.h"

namespace hexad::proto {

void ToWire(const quorum::FillAsk& ask, v1::FillAsk* out);
void ToWire(const quorum::FillAnswer& answer, v1::FillPart* out);

absl::StatusOr<quorum::FillAsk> FromWire(const v1::FillAsk& wire);
// Takes the bytes out of `wire`. What they say is for the disk that asked to check.
absl::StatusOr<quorum::FillAnswer> FromWire(v1::FillPart&& wire);

}  // namespace hexad::proto
