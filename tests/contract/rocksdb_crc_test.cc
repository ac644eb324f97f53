// The function that takes the place of RocksDB's own CRC-32C (storage-node/store/rocksdb_crc.cc).
#include <dlfcn.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "quorum/base/prng.h"

// RocksDB's function as its callers get it, and its own code if that is linked in.
extern "C" uint32_t CalledExtend(uint32_t, const char*,
                                 size_t) asm("_ZN7rocksdb6crc32c6ExtendEjPKcm");
extern "C" [[gnu::weak]] uint32_t LinkedInExtend(uint32_t, const char*, size_t) asm(
    "__real__ZN7rocksdb6crc32c6ExtendEjPKcm");

namespace hexad::storage_node {
namespace {

using Extend = uint32_t (*)(uint32_t, const char*, size_t);

Extend FindExtend(void* where) {
  return reinterpret_cast<Extend>(dlsym(where, "_ZN7rocksdb6crc32c6ExtendEjPKcm"));
}

TEST(RocksDbCrc, TheProgramsFunctionComesFirstAndAgreesWithTheLibrarys) {
  const bool is_shared = FindExtend(RTLD_NEXT) != nullptr;
  const Extend ours = is_shared ? FindExtend(RTLD_DEFAULT) : CalledExtend;
  const Extend theirs = is_shared ? FindExtend(RTLD_NEXT) : LinkedInExtend;
  ASSERT_NE(theirs, nullptr) << "this RocksDB has another function";
  ASSERT_NE(ours, theirs) << "the linker left ours out";
  EXPECT_EQ(ours(0, "123456789", 9), 0xe3069283U);  // the check value of CRC-32C

  Prng prng(1);
  std::string bytes(40'000, '\0');
  for (char& byte : bytes) byte = static_cast<char>(prng.Next());
  for (size_t size = 0; size < 33'000; size += 1 + size / 300) {
    const auto before = static_cast<uint32_t>(prng.Next());
    const char* data = bytes.data() + prng.Below(64);
    ASSERT_EQ(ours(before, data, size), theirs(before, data, size)) << size << " bytes";
  }
}

}  // namespace
}  // namespace hexad::storage_node
