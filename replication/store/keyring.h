// The key objects at an archive's root. Each holds a random data key, sealed with a key file's key.
//
// The store has no conditional write, so a key object never overwrites another: its name,
// key-FILE_KEY_ID-DATA_KEY_ID-RANDOM, is new each time. Processes that create an archive at once
// leave one data key each, and every object says which it needs.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "replication/store/backend.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {

inline constexpr char kKeyObjectPrefix[] = "key-";

bool IsKeyObject(std::string_view name);

// What one key file opens. The maps' keys are ids of data keys.
struct Keyring {
  std::map<std::string, SecretKey> keys;
  std::map<std::string, absl::Status> locked;  // why these could not be opened
  std::vector<std::string> objects;            // the key objects that `keys` came from

  // OK if there is a key. Otherwise NOT_FOUND without key objects, UNAUTHENTICATED if all are for
  // other key files, and else DATA_LOSS or UNIMPLEMENTED.
  absl::Status CheckUnlocked() const;
};

// Fails only if the store does.
absl::StatusOr<Keyring> LoadKeyring(Backend& backend, const SecretKey& file_key);

// Stores a key object and reads it back.
absl::Status AddDataKey(Backend& backend, const SecretKey& file_key, const SecretKey& data_key);

// Stores a key object for each of `keys` that has no intact one, under any key file. With `all`, it also stores
// the existing ones again.
absl::Status RefreshKeyObjects(Backend& backend, const SecretKey& file_key,
                               const std::map<std::string, SecretKey>& keys, bool all);

// Adds the keys under `new_key`, then deletes their old objects. It deletes only what it listed before
// it wrote, so the newest copy of a key survives any number of concurrent calls.
absl::Status RewrapKeys(Backend& backend, const Keyring& old_keys, const SecretKey& new_key);

}  // namespace hexad::backup
