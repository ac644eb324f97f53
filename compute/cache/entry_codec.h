// A page as the cache file stores it: compressed, and encrypted with AES-GCM.
//
//   entry     := encrypt(page_lsn:u64 size:u32 form:u8 payload padding) tag:16
//   payload   := in PageForm::kWhole, an LZ4 block, or the page itself if `size` is the page size;
//                in another form, the bytes that a node sent
//   the nonce := position:u64 page:u32
//
// So an entry decodes only as the page, and at the position, for which it was written. The key and
// the file die with their process; no other release ever reads this format.
#pragma once

#include <openssl/evp.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "compute/cache/core/cache_index.h"

namespace hexad::compute {

// Not thread-safe.
class CacheEntryCodec {
 public:
  using Key = std::array<unsigned char, 32>;
  static Key RandomKey();

  CacheEntryCodec(const Key& key, uint32_t page_size);

  // Appends the entry to `out`. REQUIRES: `position` was never used with this key.
  CacheSlot Encode(const CacheEntry& entry, uint64_t position, std::string& out);
  // Takes any bytes, and overwrites them. Fills `image`, and returns its LSN.
  std::optional<Lsn> DecodeInto(PageNo page, uint64_t position, std::span<char> stored,
                                std::span<char> image);
  // The same as an entry in PageForm::kWhole.
  std::optional<CacheEntry> Decode(PageNo page, uint64_t position, std::span<char> stored);

 private:
  enum class Direction { kDecrypt = 0, kEncrypt = 1 };

  // Returns the size, or 0 if the page is to be stored as it is.
  size_t Compress(std::string_view image, char* out);
  // In place. Returns whether the entry is authentic.
  bool Crypt(Direction direction, PageNo page, uint64_t position, std::span<char> stored);

  const uint32_t page_size_;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher_;
  uint32_t to_skip_ = 0;    // pages that Compress will not try
  uint32_t next_skip_ = 0;  // `to_skip_` after the next attempt, if that fails
};

}  // namespace hexad::compute
