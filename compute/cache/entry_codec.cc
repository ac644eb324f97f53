#include "compute/cache/entry_codec.h"

#include <lz4.h>
#include <openssl/rand.h>

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/whole_page.h"

namespace hexad::compute {
namespace {

constexpr size_t kEntrySizeOffset = sizeof(uint64_t);
constexpr size_t kEntryFormOffset = kEntrySizeOffset + sizeof(uint32_t);
constexpr size_t kEntryHeaderBytes = kEntryFormOffset + sizeof(uint8_t);
constexpr int kEntryTagBytes = 16;

}  // namespace

CacheEntryCodec::Key CacheEntryCodec::RandomKey() {
  Key key{};
  INVARIANT(RAND_bytes(key.data(), sizeof(key)) == 1);
  return key;
}

CacheEntryCodec::CacheEntryCodec(const Key& key, uint32_t page_size)
    : page_size_(page_size), cipher_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  // EVP_aes_256_gcm() would look the algorithm up by name at every use.
  static const EVP_CIPHER* const kAes = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  INVARIANT(kAes != nullptr && cipher_ != nullptr);
  INVARIANT(EVP_EncryptInit_ex2(cipher_.get(), kAes, key.data(), nullptr, nullptr) == 1);
}

// LZ4 is slowest on the pages that it shrinks least, and then limits how fast the file fills. Such
// pages have neighbors of their kind, so each one in a row doubles the number that are not tried.
size_t CacheEntryCodec::Compress(std::string_view image, char* out) {
  constexpr uint32_t kMaxSkipped = 32;
  if (to_skip_ > 0) {
    --to_skip_;
    return 0;
  }
  const auto whole = static_cast<int>(image.size());
  const int size = LZ4_compress_default(image.data(), out, whole, whole / 3 * 2);
  if (size == 0) to_skip_ = next_skip_;
  next_skip_ = size == 0 ? std::clamp(2 * next_skip_, 1U, kMaxSkipped) : 0;
  return size;
}

CacheSlot CacheEntryCodec::Encode(const CacheEntry& entry, uint64_t position, std::string& out) {
  const std::string_view image = entry.image.view();
  const bool is_whole = entry.form == quorum::PageForm::kWhole;
  INVARIANT(!is_whole || image.size() == page_size_);
  const size_t start = out.size();
  out.resize(start + kEntryHeaderBytes + image.size());
  char* const payload = &out[start + kEntryHeaderBytes];
  size_t size = is_whole ? Compress(image, payload) : 0;
  if (size == 0) size = image.copy(payload, image.size());
  StoreLe(&out[start + kEntryFormOffset], static_cast<uint8_t>(entry.form));
  StoreLe(&out[start], entry.page_lsn.value());
  StoreLe(&out[start + kEntrySizeOffset], static_cast<uint32_t>(size));
  constexpr size_t kUnit = CacheSlot::kUnitBytes;
  const size_t bytes = (kEntryHeaderBytes + size + kEntryTagBytes + kUnit - 1) / kUnit * kUnit;
  out.resize(start + bytes);
  INVARIANT(Crypt(Direction::kEncrypt, entry.page, position, {&out[start], bytes}));
  return {position, bytes};
}

std::optional<Lsn> CacheEntryCodec::DecodeInto(PageNo page, uint64_t position,
                                               std::span<char> stored, std::span<char> image) {
  INVARIANT(image.size() == page_size_);
  if (stored.size() < kEntryHeaderBytes + kEntryTagBytes) return std::nullopt;
  if (!Crypt(Direction::kDecrypt, page, position, stored)) return std::nullopt;
  // Only Encode can have written these bytes.
  const auto size = LoadLe<uint32_t>(&stored[kEntrySizeOffset]);
  INVARIANT(size <= stored.size() - kEntryHeaderBytes - kEntryTagBytes);
  const char* const payload = &stored[kEntryHeaderBytes];
  const auto form = static_cast<quorum::PageForm>(LoadLe<uint8_t>(&stored[kEntryFormOffset]));
  const Lsn page_lsn(LoadLe<uint64_t>(stored.data()));
  if (form == quorum::PageForm::kWhole && size < page_size_) {
    const auto whole = static_cast<int>(page_size_);
    INVARIANT(LZ4_decompress_safe(payload, image.data(), static_cast<int>(size), whole) == whole);
    return page_lsn;
  }
  const quorum::PageRead sent{page_lsn, Lsn(), BytesRef(nullptr, {payload, size}), 0, form};
  return quorum::WritePage(sent, page, image).ok() ? std::optional(page_lsn) : std::nullopt;
}

std::optional<CacheEntry> CacheEntryCodec::Decode(PageNo page, uint64_t position,
                                                  std::span<char> stored) {
  std::string image(page_size_, '\0');
  const std::optional<Lsn> page_lsn = DecodeInto(page, position, stored, image);
  if (!page_lsn.has_value()) return std::nullopt;
  return CacheEntry{page, *page_lsn, BytesRef::Own(std::move(image))};
}

bool CacheEntryCodec::Crypt(Direction direction, PageNo page, uint64_t position,
                            std::span<char> stored) {
  std::array<char, sizeof(uint64_t) + sizeof(uint32_t)> nonce{};
  StoreLe(nonce.data(), position);
  StoreLe(&nonce[sizeof(position)], page.value());
  auto* const body = reinterpret_cast<unsigned char*>(stored.data());
  const int size = static_cast<int>(stored.size()) - kEntryTagBytes;
  unsigned char* const tag = body + size;
  EVP_CIPHER_CTX* const cipher = cipher_.get();
  int written = 0;
  INVARIANT(EVP_CipherInit_ex2(cipher, nullptr, nullptr,
                               reinterpret_cast<const unsigned char*>(nonce.data()),
                               static_cast<int>(direction), nullptr) == 1);
  INVARIANT(EVP_CipherUpdate(cipher, body, &written, body, size) == 1);
  if (direction == Direction::kDecrypt) {
    return EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kEntryTagBytes, tag) == 1 &&
           EVP_CipherFinal_ex(cipher, tag, &written) == 1;
  }
  return EVP_CipherFinal_ex(cipher, tag, &written) == 1 &&
         EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kEntryTagBytes, tag) == 1;
}

}  // namespace hexad::compute
