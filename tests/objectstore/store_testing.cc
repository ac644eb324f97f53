#include "tests/objectstore/store_testing.h"

#include <sys/stat.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "replication/store/durable_file.h"
#include "replication/store/encrypted_store.h"

namespace {
std::function<int(const std::string&)> fsync_hook;
}

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
extern "C" int __real_fsync(int fd);
extern "C" int __wrap_fsync(int fd) {
  if (fsync_hook) {
    errno = fsync_hook(std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd)));
    if (errno != 0) return -1;
  }
  return __real_fsync(fd);
}
// NOLINTEND(bugprone-reserved-identifier)

namespace hexad::backup {

FsyncHook::FsyncHook(std::function<int(const std::string&)> hook) { fsync_hook = std::move(hook); }
FsyncHook::~FsyncHook() { fsync_hook = nullptr; }

testing::AssertionResult IsError(const absl::Status& status, absl::StatusCode code,
                                 const std::string& text) {
  if (status.code() == code && std::string(status.message()).find(text) != std::string::npos) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure()
         << "expected " << code << " with \"" << text << "\", got " << status;
}

Sandbox::Sandbox() {
  std::string pattern = testing::TempDir() + "/hexad-store-XXXXXX";
  EXPECT_NE(mkdtemp(pattern.data()), nullptr);
  root_ = std::filesystem::canonical(pattern);
  for (const char* variable : {"AWS_ACCESS_KEY_ID",
                               "AWS_SECRET_ACCESS_KEY",
                               "AWS_SESSION_TOKEN",
                               "AWS_PROFILE",
                               "AWS_SHARED_CREDENTIALS_FILE",
                               "AWS_ENDPOINT_URL",
                               "AWS_ENDPOINT_URL_S3",
                               "AWS_REGION",
                               "AWS_DEFAULT_REGION",
                               "AWS_CA_BUNDLE",
                               "HEXAD_BACKUP_KEY_FILE",
                               "AWS_CONFIG_FILE",
                               "AWS_WEB_IDENTITY_TOKEN_FILE",
                               "AWS_ROLE_ARN",
                               "AWS_ROLE_SESSION_NAME",
                               "AWS_ENDPOINT_URL_STS",
                               "AWS_USE_FIPS_ENDPOINT",
                               "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                               "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                               "AWS_CONTAINER_AUTHORIZATION_TOKEN",
                               "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"}) {
    Set(variable, "");
  }
  Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1");
  Set("HOME", root_);
}

Sandbox::~Sandbox() {
  for (const auto& [variable, value] : saved_) {
    value.has_value() ? setenv(variable.c_str(), value->c_str(), 1) : unsetenv(variable.c_str());
  }
  std::filesystem::remove_all(root_);
}

std::string Sandbox::Write(const std::string& name, const std::string& bytes) const {
  std::string path = Path(name);
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path, std::ios::binary) << bytes;
  EXPECT_EQ(chmod(path.c_str(), 0600), 0);
  return path;
}

std::string Sandbox::Read(const std::string& name) const {
  return ReadRegularFile(Path(name), kMaxStoredBytes).value().bytes;
}

void Sandbox::Set(const std::string& variable, const std::string& value) {
  const char* old = std::getenv(variable.c_str());
  saved_.try_emplace(variable, old == nullptr ? std::nullopt : std::optional<std::string>(old));
  value.empty() ? unsetenv(variable.c_str()) : setenv(variable.c_str(), value.c_str(), 1);
}

std::string Incompressible(size_t size) {
  std::string bytes(size + sizeof(uint64_t), '\0');
  char* data = bytes.data();
  uint64_t state = 88172645463325252U + size;
  for (size_t at = 0; at < size; at += sizeof(state)) {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    std::memcpy(data + at, &state, sizeof(state));
  }
  bytes.resize(size);
  return bytes;
}

absl::StatusOr<std::string> GetOne(ObjectStore& store, const std::string& name) {
  return std::move(store.Get({&name, 1}).at(0));
}

std::vector<std::string> ListAll(ObjectStore& store, const std::string& directory) {
  std::vector<std::string> names;
  EXPECT_OK(store.List(directory, [&](std::string_view name) { names.emplace_back(name); }));
  std::ranges::sort(names);
  return names;
}

std::unique_ptr<ObjectStore> Encrypt(std::unique_ptr<Backend> backend, const SecretKey& file_key) {
  if (absl::IsNotFound(LoadKeyring(*backend, file_key).value().CheckUnlocked())) {
    EXPECT_OK(AddDataKey(*backend, file_key, SecretKey::Random()));
  }
  Keyring keyring = LoadKeyring(*backend, file_key).value();
  return std::make_unique<EncryptedStore>(std::move(backend), file_key, std::move(keyring));
}

}  // namespace hexad::backup
