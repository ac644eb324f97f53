// What `.load build/bin/hexad-sqlite` brings to a SQLite that knows nothing of Hexad: the VFS
// "hexad", by which a volume is a database that can be read (docs/reference/sql.md).
//
//   .open 'file:main?vfs=hexad&at=-30s'
//
// Parameters are those of the command line: `dir`, the cluster's folder, and `at`. The file never
// changes, so SQLite takes no locks, looks for no journal and refuses to write. Everything that is
// no database of ours is the system's VFS's to do.
#include <dlfcn.h>
#include <sqlite3ext.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cli/sqlite/remote_file.h"
#include "compute/sqlite/sqlite_file.h"

SQLITE_EXTENSION_INIT1

namespace hexad::cli {
namespace {

constexpr char kName[] = "hexad";

class RemoteVolume : public compute::QuietFile {
 public:
  explicit RemoteVolume(std::unique_ptr<RemoteFile> file) : file_(std::move(file)) {}

  std::optional<size_t> Read(uint64_t offset, std::span<char> out) {
    const auto there = file_->Read(offset, out);
    if (there.has_value()) std::ranges::fill(out.subspan(*there), '\0');
    return there;
  }
  std::optional<uint64_t> Size() const { return file_->size(); }
  static int Control(int what, void* argument) {
    if (what != SQLITE_FCNTL_VFSNAME) return SQLITE_NOTFOUND;
    *static_cast<char**>(argument) = sqlite3_mprintf("%s", kName);
    return SQLITE_OK;
  }
  static int Characteristics() { return SQLITE_IOCAP_IMMUTABLE; }

 private:
  const std::unique_ptr<RemoteFile> file_;
};

sqlite3_vfs* system_vfs = nullptr;

// The programs of one build stand side by side.
std::string HexadBesideThis() {
  Dl_info self;
  if (dladdr(&system_vfs, &self) == 0) return kName;
  const std::string file = self.dli_fname;
  return file.substr(0, file.rfind('/') + 1) + kName;
}

int OpenVolume(const char* name, sqlite3_file* file) {
  std::vector<std::string> argv = {HexadBesideThis(), "sqlite", "--serve", name};
  for (const char* const parameter : {"dir", "at"}) {
    const char* const value = sqlite3_uri_parameter(name, parameter);
    if (value != nullptr) argv.push_back(std::string("--") + parameter + "=" + value);
  }
  auto opened = RemoteFile::Open(std::move(argv));
  if (opened == nullptr) return SQLITE_CANTOPEN;
  compute::SqliteFile<RemoteVolume>::Open(file, std::make_unique<RemoteVolume>(std::move(opened)));
  return SQLITE_OK;
}

int Open(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* out_flags) {
  file->pMethods = nullptr;
  if ((flags & SQLITE_OPEN_MAIN_DB) == 0 || name == nullptr) {
    return system_vfs->xOpen(system_vfs, name, file, flags, out_flags);
  }
  if (out_flags != nullptr) *out_flags = SQLITE_OPEN_READONLY;
  return OpenVolume(name, file);
}

int Register() {
  if (sqlite3_vfs_find(kName) != nullptr) return SQLITE_OK;
  system_vfs = sqlite3_vfs_find(nullptr);
  static sqlite3_vfs vfs = *system_vfs;
  vfs.zName = kName;
  vfs.szOsFile =
      std::max(vfs.szOsFile, static_cast<int>(sizeof(compute::SqliteFile<RemoteVolume>)));
  vfs.xOpen = Open;
  vfs.xFullPathname = compute::NameAsItIs;
  return sqlite3_vfs_register(&vfs, /*makeDflt=*/0);
}

}  // namespace
}  // namespace hexad::cli

// Found by the file's name, and all that it exports (exports.map). The VFS outlives the connection
// that loads it, so this stays in memory.
extern "C" int sqlite3_hexadsqlite_init(sqlite3*, char**, const sqlite3_api_routines* api) {
  SQLITE_EXTENSION_INIT2(api);
  const int registered = hexad::cli::Register();
  return registered == SQLITE_OK ? SQLITE_OK_LOAD_PERMANENTLY : registered;
}
