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

namespace hexad::servers {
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

std::string RepeatedTo(size_t bytes, const std::string& text) {
  std::string repeated;
  while (repeated.size() < bytes) repeated += text;
  return repeated.substr(0, bytes);
}

// SHA-crypt's Base64 has its own alphabet and order.
std::string EncodeCryptDigest(const std::string& digest) {
  constexpr char kAlphabet[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text;
  const auto at = [&digest](int index) { return uint32_t{static_cast<uint8_t>(digest[index])}; };
  const auto append = [&](uint32_t bits, int count) {
    for (; count > 0; --count, bits >>= 6) text += kAlphabet[bits % 64];
  };
  for (int i = 0; i < 210; i += 21)
    append(at(i % 30) << 16 | at((i + 10) % 30) << 8 | at((i + 20) % 30), 4);
  append(at(31) << 8 | at(30), 3);
  return text;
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

// After Ulrich Drepper's specification, "Unix crypt using SHA-256 and SHA-512".
std::string Sha256Crypt(const std::string& password, const std::string& salt) {
  constexpr int kRounds = 5'000;
  const size_t length = password.size();
  const std::string alternate = Sha256Of(password + salt + password);
  std::string digest = password + salt + RepeatedTo(length, alternate);
  for (size_t bits = length; bits > 0; bits /= 2) digest += bits % 2 == 1 ? alternate : password;
  digest = Sha256Of(digest);
  const std::string key = RepeatedTo(length, Sha256Of(RepeatedTo(length * length, password)));
  const size_t salts = 16 + static_cast<uint8_t>(digest[0]);
  const std::string mixed_salt =
      RepeatedTo(salt.size(), Sha256Of(RepeatedTo(salts * salt.size(), salt)));
  for (int round = 0; round < kRounds; ++round) {
    digest = Sha256Of(absl::StrCat(round % 2 == 1 ? key : digest, round % 3 == 0 ? "" : mixed_salt,
                                   round % 7 == 0 ? "" : key, round % 2 == 1 ? digest : key));
  }
  return EncodeCryptDigest(digest);
}

std::string HashForMysql(const std::string& password) {
  const std::string salt = absl::BytesToHexString(SecureRandomBytes(10));
  return "$A$005$" + salt + Sha256Crypt(password, salt);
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

}  // namespace hexad::servers
