// ReadRun as messages: many pages of one PG, at one read point. A page costs a few numbers here,
// where ReadMany has a message for it on each side.
#pragma once

#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/read_codec.h"

namespace hexad::proto {

inline constexpr int kMaxRunPages = 256;

// True if the two reads differ at most in their page.
bool FitInOneRun(const quorum::ReadPage& a, const quorum::ReadPage& b);

// REQUIRES: the pages were planned in one step of their segment, so they agree on its state.
void ToWire(std::span<const ReadAnswer> answers, v1::ReadRunAnswer* out);

absl::StatusOr<std::vector<quorum::ReadPage>> FromWire(const v1::ReadRunRequest& wire);
// The pages share the bytes that this takes out of `wire`.
absl::StatusOr<std::vector<ReadAnswer>> FromWire(v1::ReadRunAnswer&& wire);

}  // namespace hexad::proto
