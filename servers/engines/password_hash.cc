#include "servers/engines/password_hash.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::launcher {
namespace {

unsigned char* AsBytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string DigestOf(const EVP_MD* algorithm, const std::string& text) {
  std::string digest(EVP_MD_get_size(algorithm), '\0');
  const int done =
      EVP_Digest(text.data(), text.size(), AsBytes(digest), nullptr, algorithm, nullptr);
  INVARIANT(done == 1);
  return digest;
}

std::string HmacSha256(const std::string& key, std::string text) {
  std::string mac(EVP_MD_get_size(EVP_sha256()), '\0');
  const unsigned char* done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                                   AsBytes(text), text.size(), AsBytes(mac), nullptr);
  INVARIANT(done != nullptr);
  return mac;
}

}  // namespace

std::string HashForPostgres(const std::string& password) {
  return SaltedHashForPostgres(password, SecureRandomBytes(16));
}

std::string SaltedHashForPostgres(const std::string& password, std::string salt) {
  constexpr int kIterations = 4096;  // PostgreSQL's default
  std::string salted(EVP_MD_get_size(EVP_sha256()), '\0');
  const int done =
      PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), AsBytes(salt),
                        static_cast<int>(salt.size()), kIterations, EVP_sha256(),
                        static_cast<int>(salted.size()), AsBytes(salted));
  INVARIANT(done == 1);
  return absl::StrCat("SCRAM-SHA-256$", kIterations, ":", absl::Base64Escape(salt), "$",
                      absl::Base64Escape(DigestOf(EVP_sha256(), HmacSha256(salted, "Client Key"))),
                      ":", absl::Base64Escape(HmacSha256(salted, "Server Key")));
}

std::string HashForMariadb(const std::string& password) {
  const std::string hash = DigestOf(EVP_sha1(), DigestOf(EVP_sha1(), password));
  return "*" + absl::AsciiStrToUpper(absl::BytesToHexString(hash));
}

std::string HashForRedis(const std::string& password) {
  return "#" + absl::BytesToHexString(DigestOf(EVP_sha256(), password));
}

std::string ScrambleForMariadb(const std::string& password, const std::string& challenge) {
  std::string scramble = DigestOf(EVP_sha1(), password);
  const std::string mask = DigestOf(EVP_sha1(), challenge + DigestOf(EVP_sha1(), scramble));
  std::ranges::transform(scramble, mask, scramble.begin(), std::bit_xor<char>());
  return scramble;
}

std::string ClonePassword(const std::string& password, const std::string& volume,
                          uint64_t clone_id) {
  constexpr size_t kBytes = 24;
  return absl::BytesToHexString(
      HmacSha256(password, absl::StrCat("clone ", volume, " ", clone_id)).substr(0, kBytes));
}

std::string Sha256Of(const std::string& text) { return DigestOf(EVP_sha256(), text); }

std::string SecureRandomBytes(size_t count) {
  std::string bytes(count, '\0');
  const int done = RAND_bytes(AsBytes(bytes), static_cast<int>(count));
  INVARIANT(done == 1);
  return bytes;
}

}  // namespace hexad::launcher
