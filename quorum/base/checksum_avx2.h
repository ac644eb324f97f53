// Checksum() for x86-64 CPUs with AVX2. The value is the same.
//
// Its source is compiled with -mavx2 and must use no inline function that other sources share: the
// linker could choose that copy for all of them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace hexad {

// REQUIRES: the CPU supports AVX2.
uint64_t ChecksumAvx2(const char* bytes, size_t size);

}  // namespace hexad
