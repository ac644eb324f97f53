#include "storage-node/store/rocksdb_manifest.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;

constexpr char kPrefix[] = "MANIFEST-";

// NOT_FOUND if there is no such MANIFEST; others: see FileError.
absl::StatusOr<ManifestSize> SizeOf(const fs::path& file) {
  const std::string name = file.filename().string();
  ManifestSize size;
  if (!name.starts_with(kPrefix) ||
      !absl::SimpleAtoi(name.substr(sizeof kPrefix - 1), &size.number)) {
    return absl::NotFoundError(absl::StrCat("'", name, "' is no MANIFEST"));
  }
  std::error_code error;
  size.bytes = fs::file_size(file, error);
  if (error == std::errc::no_such_file_or_directory) {
    return absl::NotFoundError(absl::StrCat(name, " is missing"));
  }
  if (error) return FileError(error.value(), absl::StrCat("cannot look at ", file.string()));
  return size;
}

// The first line of a small file. Empty if there is no such file.
absl::StatusOr<std::string> FirstLineOf(const std::string& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0 && errno == ENOENT) return std::string();
  if (fd < 0) return FileError(errno, absl::StrCat("cannot open ", path));
  std::array<char, 256> bytes{};
  const ssize_t size = read(fd, bytes.data(), bytes.size());
  const int error = errno;
  close(fd);
  if (size < 0) return FileError(error, absl::StrCat("cannot read ", path));
  const std::string text(bytes.data(), static_cast<size_t>(size));
  return text.substr(0, text.find('\n'));
}

}  // namespace

absl::StatusOr<ManifestSize> CurrentManifest(const std::string& directory) {
  const std::string path = directory + "/CURRENT";
  const auto name = FirstLineOf(path);
  if (!name.ok()) return name.status();
  auto size = SizeOf(fs::path(directory) / *name);
  if (!absl::IsNotFound(size.status())) return size;
  return absl::DataLossError(absl::StrCat(
      path, " names no MANIFEST that is there: ", std::string(size.status().message())));
}

void ManifestListener::OnFileSyncFinish(const rocksdb::FileOperationInfo& info) {
  // Every sync of the log comes here as well, and shall not pay for parsing a path.
  if (!info.status.ok() || info.path.ends_with(".log")) return;
  if (const auto size = SizeOf(info.path); size.ok()) on_synced_(*size);
}

}  // namespace hexad::storage_node
