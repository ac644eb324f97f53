#include "replication/store/keyring.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/status_macros.h"

namespace hexad::backup {
namespace {

// "key", the ids of the key file and the data key, and the random part.
std::vector<std::string> KeyNameParts(std::string_view name) {
  return absl::StrSplit(std::string(name), '-');
}

absl::StatusOr<SecretKey> ReadKeyObject(Backend& backend, const SecretKey& file_key,
                                        const std::string& name) {
  absl::StatusOr<std::string> bytes = std::move(backend.Get({&name, 1}).front());
  if (bytes.ok()) bytes = UnsealObject(file_key, name, std::move(*bytes));
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() != sizeof(SecretKey::bytes)) {
    return absl::DataLossError("object " + name + " is damaged: it holds no key");
  }
  return SecretKey::FromBytes(*bytes);
}

}  // namespace

bool IsKeyObject(std::string_view name) {
  if (!name.starts_with(kKeyObjectPrefix)) return false;
  const std::vector<std::string> parts = KeyNameParts(name);
  return parts.size() == 4 && std::all_of(parts.begin() + 1, parts.end(), [](const auto& part) {
           return part.size() == 16 && std::ranges::all_of(part, absl::ascii_isxdigit);
         });
}

absl::Status Keyring::CheckUnlocked() const {
  if (!keys.empty()) return absl::OkStatus();
  if (locked.empty()) return absl::NotFoundError("there is no archive; check the URL");
  for (const auto& [id, status] : locked) {
    if (!absl::IsUnauthenticated(status)) return status;
  }
  return locked.begin()->second;
}

absl::StatusOr<Keyring> LoadKeyring(Backend& backend, const SecretKey& file_key) {
  ASSIGN_OR_RETURN(const auto names, backend.ListRoot());
  Keyring keyring;
  for (const std::string& name : names) {
    if (!IsKeyObject(name)) continue;
    const std::vector<std::string> parts = KeyNameParts(name);
    if (parts[1] != file_key.Id()) {
      keyring.locked.try_emplace(
          parts[2], absl::UnauthenticatedError(
                        "wrong key: use the key file of the archive's creation or last rekey"));
      continue;
    }
    const auto key = ReadKeyObject(backend, file_key, name);
    if (key.ok()) {
      keyring.keys[key->Id()] = *key;
      keyring.objects.push_back(name);
    } else if (absl::IsDataLoss(key.status()) || absl::IsUnimplemented(key.status())) {
      keyring.locked[parts[2]] = key.status();
    } else if (absl::IsNotFound(key.status())) {
      keyring.locked.try_emplace(
          parts[2], absl::UnavailableError("object " + name + " was just deleted; try again"));
    } else {
      return key.status();
    }
  }
  for (const auto& [id, key] : keyring.keys) keyring.locked.erase(id);
  return keyring;
}

absl::Status AddDataKey(Backend& backend, const SecretKey& file_key, const SecretKey& data_key) {
  const std::string name =
      absl::StrCat(kKeyObjectPrefix, file_key.Id(), "-", data_key.Id(), "-", RandomHexId());
  absl::Status status = backend.Put({{name, SealObject(file_key, name, data_key.ToBytes())}});
  return status.ok() ? ReadKeyObject(backend, file_key, name).status() : status;
}

absl::Status RefreshKeyObjects(Backend& backend, const SecretKey& file_key,
                               const std::map<std::string, SecretKey>& keys, bool all) {
  ASSIGN_OR_RETURN(const auto names, backend.ListRoot());
  std::map<std::string, SecretKey> lost = keys;
  for (const std::string& name : names) {
    if (!IsKeyObject(name)) continue;
    const std::vector<std::string> parts = KeyNameParts(name);
    absl::StatusOr<std::string> sealed = std::move(backend.Get({&name, 1}).front());
    // A rekey has just replaced it, and the listing may lack its successor.
    if (absl::IsNotFound(sealed.status())) lost.erase(parts[2]);
    if (absl::IsNotFound(sealed.status()) || absl::IsDataLoss(sealed.status())) continue;
    if (!sealed.ok()) return sealed.status();
    lost.erase(parts[2]);
    const bool is_ours = parts[1] == file_key.Id() && keys.contains(parts[2]);
    const bool is_damaged = is_ours && !UnsealObject(file_key, name, *sealed).ok();
    if (is_damaged) sealed = SealObject(file_key, name, keys.at(parts[2]).ToBytes());
    if (!all && !is_damaged) continue;
    RETURN_IF_ERROR(backend.Put({{name, *std::move(sealed)}}));
  }
  for (const auto& [id, key] : lost) {
    RETURN_IF_ERROR(AddDataKey(backend, file_key, key));
  }
  return absl::OkStatus();
}

absl::Status RewrapKeys(Backend& backend, const Keyring& old_keys, const SecretKey& new_key) {
  for (const auto& [id, key] : old_keys.keys) {
    RETURN_IF_ERROR(AddDataKey(backend, new_key, key));
  }
  return backend.Delete(old_keys.objects);
}

}  // namespace hexad::backup
