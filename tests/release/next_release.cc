// Takes the place of proto/release.cc in the programs of a pretended next release. Its level 5 changes
// no protocol or format.
#include "proto/release.h"

namespace hexad::proto {

Release ThisRelease() { return {.version = "99.0.0", .min_level = 4, .max_level = 5}; }

}  // namespace hexad::proto
