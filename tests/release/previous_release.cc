// Takes the place of proto/release.cc in a storage node that pretends to be from before level 2.
#include "proto/release.h"

namespace hexad::proto {

Release ThisRelease() { return {.version = "0.0.9", .min_level = 1, .max_level = 1}; }

}  // namespace hexad::proto
