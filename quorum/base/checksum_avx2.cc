#include "quorum/base/checksum_avx2.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace hexad {

uint64_t ChecksumAvx2(const char* bytes, size_t size) { return XXH3_64bits(bytes, size); }

}  // namespace hexad
