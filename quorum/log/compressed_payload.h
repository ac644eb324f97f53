// A record's payload as one LZ4 block. The writer compresses once; six nodes then receive, sync and
// keep fewer bytes, and expand them only to check or apply the record.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "quorum/log/record.h"

namespace hexad::quorum {

// Large: leave it uninitialized.
using PayloadBuffer = std::array<char, kMaxPayloadBytes>;

// The record with its payload compressed into `buffer`. Returns `record` itself if the payload is
// short, or shrinks by less than an eighth. REQUIRES: !record.is_compressed.
RecordView Compress(const RecordView& record, PayloadBuffer& buffer);

// The record with its payload expanded into `buffer`. Takes bytes from outside: returns nothing unless
// they are an LZ4 block of 1 to kMaxPayloadBytes bytes. REQUIRES: record.is_compressed.
std::optional<RecordView> Expand(const RecordView& record, PayloadBuffer& buffer);

}  // namespace hexad::quorum
