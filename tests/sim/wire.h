// Messages through their wire format and back, and with a bit turned over on the way.
#pragma once

#include <cstdint>

#include "quorum/fill_messages.h"
#include "quorum/messages.h"

namespace hexad::sim {

// Aborts if a message does not come out of its encoding at all.
quorum::SegmentRequest ThroughTheWire(quorum::SegmentRequest request);
quorum::SegmentAnswer ThroughTheWire(quorum::SegmentAnswer answer);
quorum::FillAsk ThroughTheWire(const quorum::FillAsk& ask);
quorum::FillAnswer ThroughTheWire(const quorum::FillAnswer& answer);

// A bit of the boxcar turned over, if there is one.
quorum::SegmentRequest Corrupted(quorum::SegmentRequest request, uint64_t draw);
// A bit turned over in the first image that is the newest version of its page, if there is one.
void Garble(quorum::FillPart& part, uint64_t draw);
quorum::FillAnswer WithoutChecksums(quorum::FillAnswer answer);

}  // namespace hexad::sim
