#include "replication/store/open_archive.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "replication/store/credential_provider.h"
#include "replication/store/directory_store.h"
#include "replication/store/encrypted_store.h"
#include "replication/store/keyring.h"
#include "replication/store/s3_store.h"
#include "replication/store/secret_files.h"

namespace hexad::backup {
namespace {

constexpr char kProbePrefix[] = "probe-";
// A user waits for these requests, and they are small. The stall outlasts one lost DNS query.
constexpr S3Timeouts kSetupTimeouts = {.stall = std::chrono::seconds(8),
                                       .attempt = std::chrono::seconds(10),
                                       .retry = std::chrono::seconds(2)};

// Opens backends of one location, which share their credentials.
class Backends {
 public:
  Backends(const ArchiveLocation& location, const std::stop_token& stop)
      : location_(location),
        stop_(stop),
        credentials_(std::make_shared<CredentialProvider>(location, stop)) {}

  absl::StatusOr<std::unique_ptr<Backend>> ForSetup() const { return Open(kSetupTimeouts, ""); }
  // A directory must keep a key object of that data key: another disk may have another archive.
  absl::StatusOr<std::unique_ptr<Backend>> ForData(const std::string& data_key_id) const {
    return Open(S3Timeouts(), absl::StrCat("-", data_key_id, "-"));
  }

 private:
  absl::StatusOr<std::unique_ptr<Backend>> Open(const S3Timeouts& timeouts,
                                                const std::string& marker) const {
    if (!location_.is_s3()) return std::make_unique<DirectoryStore>(location_.url, marker, stop_);
    ASSIGN_OR_RETURN(auto address,
                     ParseS3Address(location_.url, location_.endpoint, location_.region));
    RETURN_IF_ERROR(credentials_->Get().status());
    return std::make_unique<S3Store>(
        S3Connection{std::move(address), location_.ca_bundle, timeouts, stop_, location_.parallel},
        [credentials = credentials_](bool were_refused) { return credentials->Get(were_refused); });
  }

  const ArchiveLocation& location_;
  const std::stop_token stop_;
  const std::shared_ptr<CredentialProvider> credentials_;
};

absl::Status CheckOpens(const Keyring& keyring, const ArchiveLocation& location) {
  absl::Status status = keyring.CheckUnlocked();
  if (status.ok()) return status;
  return {status.code(), absl::StrCat("cannot open ", location.url, " with ", location.key_file,
                                      ": ", status.message())};
}

absl::Status CheckKeyFileIsOutside(const std::string& key_file, const ArchiveLocation& location) {
  if (location.is_s3()) return absl::OkStatus();
  const auto real = [](const std::string& path) {
    std::error_code error;
    const std::string resolved = std::filesystem::weakly_canonical(path, error);
    return error ? path : resolved;
  };
  if (!real(std::filesystem::path(".") / key_file).starts_with(real(location.url) + "/")) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError("the key file " + key_file +
                                    " is inside the archive that it protects; keep it elsewhere");
}

// Whether the URL has an archive. Data without a key object is refused: a new key would hide that
// the old one is lost, and expiry might delete files of others.
absl::StatusOr<bool> HasArchive(Backend& backend, const std::string& url) {
  // In this order, because a concurrent creator writes its key before any directory.
  ASSIGN_OR_RETURN(auto others, backend.ListDirectories(""));
  ASSIGN_OR_RETURN(const auto root, backend.ListRoot());
  if (std::ranges::any_of(root, IsKeyObject)) return true;
  for (const std::string& name : root) {
    if (!name.starts_with(kProbePrefix) && !name.starts_with('.')) others.push_back(name);
  }
  if (others.empty()) return false;
  return absl::FailedPreconditionError(absl::StrCat(
      url, " contains ", others.front(), " but no key object; choose an empty location, or, if it ",
      "is an archive, copy its ", kKeyObjectPrefix, "* objects back"));
}

absl::Status ProbeBackend(Backend& backend, const ArchiveLocation& location) {
  const std::string name = kProbePrefix + RandomHexId();
  const auto expect = [&](bool holds, const char* failure) {
    if (holds) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat(location.url, " cannot hold an archive: ", failure, "; use another store"));
  };
  const auto expect_listed = [&](bool listed, const char* failure) {
    const auto root = backend.ListRoot();
    return root.ok() ? expect((std::ranges::count(*root, name) > 0) == listed, failure)
                     : root.status();
  };
  RETURN_IF_ERROR(backend.Put({{name, name}}));
  const absl::StatusOr<std::string> bytes = std::move(backend.Get({&name, 1}).front());
  absl::Status status =
      bytes.ok() ? expect(*bytes == name, "it returned other bytes than it got") : bytes.status();
  if (status.ok()) status = expect_listed(true, "it does not list a new object");
  if (!location.may_delete) return status;
  const absl::Status deleted = backend.Delete({&name, 1});
  if (status.ok() && absl::IsPermissionDenied(deleted)) {
    return absl::PermissionDeniedError(absl::StrCat(
        deleted.message(), ". If the backup is not meant to delete, pass --no-delete"));
  }
  status.Update(deleted);
  return status.ok() ? expect_listed(false, "it lists a deleted object") : status;
}

// The user must hear of a new key file even after an error: a key object may need it.
absl::Status MentionKeyFile(const absl::Status& status, bool created, const std::string& path) {
  if (!created) return status;
  return {status.code(), absl::StrCat(status.message(), ". The key file ", path,
                                      " was created: keep it, and repeat the command")};
}

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenWith(const Backends& backends,
                                                      const ArchiveLocation& location) {
  ASSIGN_OR_RETURN(const auto key, ReadKeyFile(location.key_file));
  auto backend = backends.ForSetup();
  if (!backend.ok()) return backend.status();
  ASSIGN_OR_RETURN(auto keyring, LoadKeyring(**backend, key));
  RETURN_IF_ERROR(CheckOpens(keyring, location));
  backend = backends.ForData(keyring.keys.begin()->first);
  if (!backend.ok()) return backend.status();
  return std::make_unique<EncryptedStore>(std::move(*backend), key, std::move(keyring));
}

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenArchive(const ArchiveLocation& location,
                                                         const std::stop_token& stop) {
  return OpenWith(Backends(location, stop), location);
}

absl::StatusOr<CreatedArchive> ReopenArchive(const ArchiveLocation& location) {
  const Backends backends(location, {});
  auto store = OpenWith(backends, location);
  ASSIGN_OR_RETURN(const auto backend, store.ok() ? backends.ForSetup() : store.status());
  RETURN_IF_ERROR(ProbeBackend(*backend, location));
  return CreatedArchive{std::move(*store)};
}

absl::StatusOr<CreatedArchive> CreateArchive(const ArchiveLocation& location,
                                             const std::stop_token& stop) {
  absl::Status status = CheckKeyFileIsOutside(location.key_file, location);
  if (status.ok() && !location.is_s3()) status = DirectoryStore::CreateRoot(location.url);
  if (!status.ok()) return status;
  const Backends backends(location, stop);
  ASSIGN_OR_RETURN(const auto backend, backends.ForSetup());
  ASSIGN_OR_RETURN(const auto exists, HasArchive(*backend, location.url));
  if (status = ProbeBackend(*backend, location); !status.ok()) return status;

  bool created = false;
  if (!exists) {
    ASSIGN_OR_RETURN(const auto file, ReadOrCreateKeyFile(location.key_file));
    created = file.created;
    status = AddDataKey(*backend, file.key, SecretKey::Random());
    if (!status.ok()) return MentionKeyFile(status, created, location.key_file);
  }
  auto store = OpenWith(backends, location);
  if (!store.ok()) return MentionKeyFile(store.status(), created, location.key_file);
  return CreatedArchive{std::move(*store), !exists, created};
}

absl::StatusOr<RekeyedArchive> RekeyArchive(const ArchiveLocation& location,
                                            const std::string& new_key_file,
                                            const std::stop_token& stop) {
  RETURN_IF_ERROR(CheckKeyFileIsOutside(new_key_file, location));
  ASSIGN_OR_RETURN(const auto old_key, ReadKeyFile(location.key_file));
  ASSIGN_OR_RETURN(const auto backend, Backends(location, stop).ForSetup());
  ASSIGN_OR_RETURN(const auto keyring, LoadKeyring(*backend, old_key));
  if (absl::Status status = CheckOpens(keyring, location); !status.ok()) {
    // An earlier call may have finished without reporting it.
    ArchiveLocation rekeyed = location;
    rekeyed.key_file = new_key_file;
    if (absl::IsUnauthenticated(status) && OpenArchive(rekeyed, stop).ok()) return RekeyedArchive();
    return status;
  }
  ASSIGN_OR_RETURN(const auto file, ReadOrCreateKeyFile(new_key_file));
  if (file.key.bytes == old_key.bytes) {
    return absl::InvalidArgumentError(new_key_file + " holds the current key; name a new file");
  }
  const absl::Status status = RewrapKeys(*backend, keyring, file.key);
  if (!status.ok()) return MentionKeyFile(status, file.created, new_key_file);
  return RekeyedArchive{file.created};
}

}  // namespace hexad::backup
