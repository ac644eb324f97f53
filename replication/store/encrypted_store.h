// Compresses and encrypts the objects of a backend, and hides its key objects.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "replication/store/backend.h"
#include "replication/store/keyring.h"

namespace hexad::backup {

// Besides the port's errors, Get returns UNAUTHENTICATED for an object that needs another key file.
class EncryptedStore : public ObjectStore {
 public:
  // REQUIRES: keyring.CheckUnlocked() is OK.
  EncryptedStore(std::unique_ptr<Backend> backend, const SecretKey& file_key, Keyring keyring);

  absl::Status Put(std::vector<Object> objects) override;
  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override;
  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::Status ListAfter(const std::string& directory, const std::string& after,
                         absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::StatusOr<std::vector<std::string>> ListDirectories(const std::string& directory) override;
  absl::Status Delete(std::span<const std::string> names) override;
  absl::Status RefreshKeys(bool all) override;

 private:
  absl::StatusOr<SecretKey> FindKey(const std::string& name, std::string_view sealed);
  absl::StatusOr<std::string> Unseal(const std::string& name, std::string sealed);

  std::unique_ptr<Backend> backend_;
  SecretKey file_key_;
  std::map<std::string, SecretKey> keys_;
  // Objects that the last Get fetched and had no room to decompress. The next usually asks for them.
  std::deque<Object> fetched_;
};

}  // namespace hexad::backup
