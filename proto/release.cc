#include "proto/release.h"

namespace hexad::proto {

Release ThisRelease() { return {.version = HEXAD_VERSION, .min_level = 3, .max_level = 4}; }

}  // namespace hexad::proto
