#include "replication/store/encrypted_store.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::backup {
namespace {

absl::Status CheckNotKeyObject(const std::string& name) {
  if (!IsKeyObject(name)) return absl::OkStatus();
  return absl::InvalidArgumentError("the name " + name + " is reserved for a key");
}

}  // namespace

EncryptedStore::EncryptedStore(std::unique_ptr<Backend> backend, const SecretKey& file_key,
                               Keyring keyring)
    : backend_(std::move(backend)), file_key_(file_key), keys_(std::move(keyring.keys)) {
  INVARIANT(!keys_.empty());
}

absl::Status EncryptedStore::Put(std::vector<Object> objects) {
  fetched_.clear();
  RETURN_IF_ERROR(CheckObjects(objects, kMaxObjectBytes));
  for (Object& object : objects) {
    RETURN_IF_ERROR(CheckNotKeyObject(object.name));
    std::string sealed = SealObject(keys_.begin()->second, object.name, object.bytes);
    object.bytes.swap(sealed);  // frees the plaintext before the next object
  }
  return backend_->Put(std::move(objects));
}

absl::StatusOr<SecretKey> EncryptedStore::FindKey(const std::string& name,
                                                  std::string_view sealed) {
  ASSIGN_OR_RETURN(const auto id, SealedKeyId(name, sealed));
  if (keys_.contains(id)) return keys_.at(id);
  // Its writer may have created the archive at the same time as this process.
  ASSIGN_OR_RETURN(auto keyring, LoadKeyring(*backend_, file_key_));
  keys_.merge(keyring.keys);
  if (keys_.contains(id)) return keys_.at(id);
  if (keyring.locked.contains(id)) {
    const absl::Status& why = keyring.locked.at(id);
    return absl::Status(why.code(), absl::StrCat("cannot decrypt ", name, ": ", why.message()));
  }
  return absl::DataLossError("object " + name +
                             " is damaged or from another archive: no key object matches it");
}

absl::StatusOr<std::string> EncryptedStore::Unseal(const std::string& name, std::string sealed) {
  ASSIGN_OR_RETURN(const auto key, FindKey(name, sealed));
  return UnsealObject(key, name, std::move(sealed));
}

std::vector<absl::StatusOr<std::string>> EncryptedStore::Get(std::span<const std::string> names) {
  std::vector<absl::StatusOr<std::string>> results;
  for (Object& object : fetched_) {
    if (results.size() == names.size() || object.name != names[results.size()]) break;
    results.emplace_back(std::move(object.bytes));
  }
  fetched_.clear();
  if (results.empty()) results = backend_->Get(names);

  size_t count = 0;
  for (size_t bytes = 0; count < results.size() && bytes < kGetBudgetBytes; ++count) {
    absl::StatusOr<std::string>& result = results[count];
    if (result.ok()) result = Unseal(names[count], std::move(*result));
    if (result.ok()) bytes += result->size();
  }
  for (size_t i = count; i < results.size() && results[i].ok(); ++i) {
    fetched_.push_back({names[i], std::move(*results[i])});
  }
  results.resize(count);
  return results;
}

absl::Status EncryptedStore::List(const std::string& directory,
                                  absl::FunctionRef<void(std::string_view name)> visit) {
  return backend_->List(directory, [&](std::string_view name) {
    if (!IsKeyObject(name)) visit(name);
  });
}

absl::Status EncryptedStore::ListAfter(const std::string& directory, const std::string& after,
                                       absl::FunctionRef<void(std::string_view name)> visit) {
  return backend_->ListAfter(directory, after, [&](std::string_view name) {
    if (!IsKeyObject(name)) visit(name);
  });
}

absl::StatusOr<std::vector<std::string>> EncryptedStore::ListDirectories(
    const std::string& directory) {
  return backend_->ListDirectories(directory);
}

absl::Status EncryptedStore::Delete(std::span<const std::string> names) {
  fetched_.clear();
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckNotKeyObject(name));
  }
  return backend_->Delete(names);
}

absl::Status EncryptedStore::RefreshKeys(bool all) {
  return RefreshKeyObjects(*backend_, file_key_, keys_, all);
}

}  // namespace hexad::backup
