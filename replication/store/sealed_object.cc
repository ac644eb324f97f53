#include "replication/store/sealed_object.h"

#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>
#include <zstd.h>

#include <algorithm>
#include <memory>
#include <span>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/hex.h"
#include "replication/store/backend.h"

namespace hexad::backup {
namespace {

constexpr std::string_view kSealMagic = "HXBO";
// Its complement follows it, so that a damaged byte is not taken for a newer format.
constexpr unsigned char kSealFormat = 1;
constexpr size_t kKeyIdOffset = 6;
constexpr size_t kKeyIdBytes = 8;
constexpr size_t kSaltOffset = kKeyIdOffset + kKeyIdBytes;
constexpr size_t kSaltBytes = 32;
constexpr size_t kSealHeaderBytes = kSaltOffset + kSaltBytes;
constexpr size_t kTagBytes = 16;
constexpr int kZstdLevel = 3;
static_assert(kSealHeaderBytes + ZSTD_COMPRESSBOUND(kMaxObjectBytes) + kTagBytes <=
              kMaxStoredBytes);

const unsigned char* Unsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

int Length(std::string_view bytes) { return static_cast<int>(bytes.size()); }

std::string RandomBytes(size_t count) {
  std::string bytes(count, '\0');
  INVARIANT(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), Length(bytes)) == 1);
  return bytes;
}

// HKDF-SHA256.
SecretKey DeriveKey(const SecretKey& key, std::string_view salt, std::string_view purpose) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> owner(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* context = owner.get();
  SecretKey derived;
  size_t size = derived.bytes.size();
  INVARIANT(context != nullptr && EVP_PKEY_derive_init(context) == 1);
  INVARIANT(EVP_PKEY_CTX_set_hkdf_md(context, EVP_sha256()) == 1);
  INVARIANT(EVP_PKEY_CTX_set1_hkdf_key(context, key.bytes.data(), static_cast<int>(size)) == 1);
  INVARIANT(EVP_PKEY_CTX_set1_hkdf_salt(context, Unsigned(salt), Length(salt)) == 1);
  INVARIANT(EVP_PKEY_CTX_add1_hkdf_info(context, Unsigned(purpose), Length(purpose)) == 1);
  INVARIANT(EVP_PKEY_derive(context, derived.bytes.data(), &size) == 1);
  return derived;
}

enum class Cipher { kDecrypt = 0, kEncrypt = 1 };

// Transforms the body of `object` in place, and writes or checks its tag. Returns whether it is
// authentic. The salt gives each object a key of its own, so the nonce can be zero.
bool RunGcm(Cipher direction, const SecretKey& key, const std::string& name, std::string& object) {
  const std::string_view header = std::string_view(object).substr(0, kSealHeaderBytes);
  const SecretKey object_key = DeriveKey(key, header.substr(kSaltOffset), "hexad object");
  auto* body = reinterpret_cast<unsigned char*>(object.data()) + kSealHeaderBytes;
  const auto body_size = static_cast<int>(object.size() - kSealHeaderBytes - kTagBytes);
  unsigned char* tag = body + body_size;

  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* context = owner.get();
  const std::array<unsigned char, 12> nonce = {};
  int count = 0;
  INVARIANT(context != nullptr);
  INVARIANT(EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nullptr, object_key.bytes.data(),
                              nonce.data(), static_cast<int>(direction)) == 1);
  INVARIANT(EVP_CipherUpdate(context, nullptr, &count, Unsigned(header), Length(header)) == 1);
  INVARIANT(EVP_CipherUpdate(context, nullptr, &count, Unsigned(name), Length(name)) == 1);
  INVARIANT(EVP_CipherUpdate(context, body, &count, body, body_size) == 1);
  if (direction == Cipher::kDecrypt) {
    INVARIANT(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) == 1);
    return EVP_CipherFinal_ex(context, tag, &count) == 1;
  }
  return EVP_CipherFinal_ex(context, tag, &count) == 1 &&
         EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1;
}

absl::Status DamagedObject(const std::string& name, const char* why) {
  return absl::DataLossError(absl::StrCat("object ", name, " is damaged: ", why));
}

}  // namespace

SecretKey SecretKey::Random() { return FromBytes(RandomBytes(sizeof(bytes))); }

SecretKey SecretKey::FromBytes(std::string_view raw) {
  SecretKey key;
  INVARIANT(raw.size() == key.bytes.size());
  std::ranges::copy(raw, key.bytes.begin());
  return key;
}

std::string SecretKey::Id() const {
  const SecretKey derived = DeriveKey(*this, std::string(kSaltBytes, '\0'), "hexad key id");
  return absl::BytesToHexString(derived.ToBytes().substr(0, kKeyIdBytes));
}

std::string RandomHexId() { return absl::BytesToHexString(RandomBytes(kKeyIdBytes)); }

std::string SealObject(const SecretKey& key, const std::string& name, std::string_view plain) {
  INVARIANT(plain.size() <= kMaxObjectBytes);
  std::string object(kSealMagic);
  object += static_cast<char>(kSealFormat);
  object += static_cast<char>(~kSealFormat);
  object += BytesOfHex(key.Id()).value() + RandomBytes(kSaltBytes);
  INVARIANT(object.size() == kSealHeaderBytes);

  const size_t bound = ZSTD_compressBound(plain.size());
  object.resize(kSealHeaderBytes + bound + kTagBytes);
  const size_t size = ZSTD_compress(object.data() + kSealHeaderBytes, bound, plain.data(),
                                    plain.size(), kZstdLevel);
  INVARIANT(ZSTD_isError(size) == 0);
  object.resize(kSealHeaderBytes + size + kTagBytes);
  if (size < bound / 2) object.shrink_to_fit();
  INVARIANT(RunGcm(Cipher::kEncrypt, key, name, object));
  return object;
}

absl::StatusOr<std::string> SealedKeyId(const std::string& name, std::string_view sealed) {
  if (sealed.size() < kKeyIdOffset) return DamagedObject(name, "it is truncated");
  const unsigned char format = Unsigned(sealed)[kSealMagic.size()];
  const unsigned char complement = Unsigned(sealed)[kSealMagic.size() + 1];
  if (!sealed.starts_with(kSealMagic) || (format ^ complement) != 0xff || format == 0) {
    return DamagedObject(name, "it has no valid header");
  }
  if (format > kSealFormat) {
    return absl::UnimplementedError(absl::StrCat("object ", name, " has format ", int{format},
                                                 ", which a newer release wrote; upgrade Hexad"));
  }
  if (sealed.size() < kSealHeaderBytes + kTagBytes) return DamagedObject(name, "it is truncated");
  return absl::BytesToHexString(std::string(sealed.substr(kKeyIdOffset, kKeyIdBytes)));
}

absl::StatusOr<std::string> UnsealObject(const SecretKey& key, const std::string& name,
                                         std::string sealed) {
  if (const auto id = SealedKeyId(name, sealed); !id.ok()) return id.status();
  if (sealed.size() > kMaxStoredBytes) return DamagedObject(name, "it exceeds the size limit");
  if (!RunGcm(Cipher::kDecrypt, key, name, sealed)) {
    return DamagedObject(name, "it was changed, truncated or renamed");
  }
  return DecompressObject(
      name, std::string_view(sealed).substr(kSealHeaderBytes,
                                            sealed.size() - kSealHeaderBytes - kTagBytes));
}

absl::StatusOr<std::string> DecompressObject(const std::string& name, std::string_view frame) {
  // The values for an unknown size and for a bad frame are larger than any limit.
  const auto size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > kMaxObjectBytes) return DamagedObject(name, "its size is invalid or above the limit");
  std::string plain(size, '\0');
  if (ZSTD_decompress(plain.data(), plain.size(), frame.data(), frame.size()) != size) {
    return DamagedObject(name, "it does not decompress");
  }
  return plain;
}

}  // namespace hexad::backup
