#include "launcher/machine/data_directory.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

constexpr char kLostAndFound[] = "lost+found";
constexpr char kOldStore[] = "HEXAD.old";
constexpr char kMovingStore[] = "HEXAD.moving";  // no node starts beside it

std::vector<fs::path> DirectoryEntries(const fs::path& directory, std::error_code& error) {
  std::vector<fs::path> entries;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    entries.push_back(it->path());
  }
  return entries;
}

fs::path UnusedPath(const std::string& wanted) {
  std::error_code error;  // the rename reports it
  std::string path = wanted;
  for (int n = 2; fs::exists(path, error); ++n) path = absl::StrCat(wanted, "-", n);
  return path;
}

}  // namespace

std::vector<fs::path> StoreFilesIn(const fs::path& directory, std::error_code& error) {
  std::vector<fs::path> files = DirectoryEntries(directory, error);
  std::erase_if(files, [](const fs::path& file) {
    return file.filename() == kLostAndFound || file.filename().string().starts_with(kOldStore);
  });
  return files;
}

bool HoldsNoStore(const fs::path& directory) {
  std::error_code error;
  return StoreFilesIn(directory, error).empty() &&
         (!error || error == std::errc::no_such_file_or_directory);
}

fs::path MoveStoreAside(const fs::path& directory, std::error_code& error) {
  if (!fs::is_symlink(directory, error)) {
    fs::path beside = UnusedPath(directory.string() + ".old");
    fs::rename(directory, beside, error);
    if (error != std::errc::device_or_resource_busy) return beside;
  }
  const fs::path moving = directory / kMovingStore;
  const std::vector<fs::path> files = StoreFilesIn(directory, error);
  if (!error) fs::create_directory(moving, error);
  for (const fs::path& file : files) {
    if (!error && file != moving) fs::rename(file, moving / file.filename(), error);
  }
  fs::path inside = UnusedPath(directory / kOldStore);
  if (!error) fs::rename(moving, inside, error);
  return inside;
}

void RemoveAllButMountPoints(const fs::path& path, std::error_code& error) {
  fs::remove(path, error);
  const bool mounted = error == std::errc::device_or_resource_busy;
  if (!mounted && error != std::errc::directory_not_empty) return;
  for (const fs::path& entry : DirectoryEntries(path, error)) {
    if (error) return;
    if (!mounted || entry.filename() != kLostAndFound) RemoveAllButMountPoints(entry, error);
  }
  if (!error && !mounted && fs::is_empty(path, error)) fs::remove(path, error);
}

}  // namespace hexad::launcher
