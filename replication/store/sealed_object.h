// An object as it is stored: compressed, encrypted, and bound to its name (docs/reference/log-format.md).
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::backup {

// A data key, or the key of a key file.
struct SecretKey {
  std::array<unsigned char, 32> bytes = {};

  static SecretKey Random();
  // REQUIRES: 32 bytes.
  static SecretKey FromBytes(std::string_view raw);
  std::string ToBytes() const { return {bytes.begin(), bytes.end()}; }
  // 16 hex digits that identify the key and do not reveal it.
  std::string Id() const;
};

// 16 hex digits.
std::string RandomHexId();

std::string SealObject(const SecretKey& key, const std::string& name, std::string_view plain);

// The functions below return DATA_LOSS or UNIMPLEMENTED, and name the object.

// The Id() of the key that the object claims to need. It is not authenticated yet.
absl::StatusOr<std::string> SealedKeyId(const std::string& name, std::string_view sealed);
// Decrypts in place, so `sealed` should be moved in.
absl::StatusOr<std::string> UnsealObject(const SecretKey& key, const std::string& name,
                                         std::string sealed);
// The last step of UnsealObject. It allocates at most kMaxObjectBytes.
absl::StatusOr<std::string> DecompressObject(const std::string& name, std::string_view frame);

}  // namespace hexad::backup
