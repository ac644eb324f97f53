// A volume in memory whose files a test writes by path, and an overlay on a snapshot of it.
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "files/overlay/base_move.h"
#include "files/overlay/overlay_tree.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "tests/unit/compute/files/memory_pages.h"

namespace hexad::compute::overlay {

inline constexpr char kToyData[] = "pg";

inline std::string ControlFileBytes(ServerState state, uint64_t redo, uint32_t version = 1300) {
  std::string bytes(kControlFileBytes, '\0');
  StoreLe(&bytes[8], version);
  StoreLe(&bytes[16], static_cast<uint32_t>(state));
  StoreLe(&bytes[32], redo);
  StoreLe(&bytes[40], redo);
  StoreLe<uint32_t>(&bytes[216], kBlockBytes);
  const size_t crc_at = version == 1800 ? 292 : 288;
  StoreLe(&bytes[crc_at], Crc32c(std::string_view(bytes).substr(0, crc_at)));
  return bytes;
}

// Every part of the page tells its content, so a page that is mixed from two versions equals neither.
inline std::string RelationPage(uint64_t lsn, uint64_t content) {
  std::string page(kBlockBytes, static_cast<char>(content));
  StoreLe(page.data(), (lsn >> 32) | (lsn << 32));
  StoreLe(&page[8], content);
  return page;
}

class ToyVolume {
 public:
  ToyVolume() { INVARIANT(mounted_.Open().ok()); }

  // Creates the file and its directories as needed.
  Attributes Make(const std::string& path) {
    const std::vector<std::string> names = absl::StrSplit(path, '/');
    Attributes at;
    at.ino = files::kRoot;
    for (const std::string& name : names) {
      const uint32_t mode = &name == &names.back() ? S_IFREG | 0600 : S_IFDIR | 0700;
      const auto found = mounted_.Do([&](auto& files) { return files.Find(at.ino, name); });
      at = found.ok() ? found.value : Do([&](auto& files) {
        return files.Make(at.ino, name, {mode, 0, 0, 0, ""}, kNow);
      });
      if (&name != &names.back()) last_directory_ = at.ino;
    }
    return at;
  }
  void Write(const std::string& path, uint64_t offset, const std::string& bytes) {
    const Ino ino = Make(path).ino;
    Do([&](auto& files) { return files.Write(ino, offset, bytes, kNow); });
  }
  void Resize(const std::string& path, uint64_t size) {
    const Ino ino = Make(path).ino;
    files::Alteration alteration;
    alteration.size = size;
    Do([&](auto& files) { return files.Alter(ino, alteration, kNow); });
  }
  // REQUIRES: it is not in the root.
  void Remove(const std::string& path) {
    const Ino ino = Make(path).ino;
    const std::string name = path.substr(path.rfind('/') + 1);
    Do([&](auto& files) { return files.Remove(last_directory_, name, false, kNow); });
    while (Do([&](auto& files) { return files.Forget(ino); })) {
    }
  }

  // `may_read` is asked before each read of pages, without a lock.
  std::shared_ptr<Base> Snapshot(std::function<bool()> may_read = [] { return true; }) {
    mounted_.Commit();
    const auto is_open = std::make_shared<bool>(false);
    auto base =
        std::make_shared<Base>(kBlockBytes, [pages = pages_.pages, may_read = std::move(may_read),
                                             is_open](const std::vector<PageNo>& wanted) {
          std::vector<std::string> images(wanted.size());
          if (*is_open && !may_read()) return images;
          for (size_t i = 0; i < wanted.size(); ++i) images[i] = pages.at(wanted[i]);
          return images;
        });
    INVARIANT(base->Open() == 0);
    *is_open = true;
    return base;
  }

 private:
  static constexpr files::FileTime kNow{1};

  template <class Operation>
  auto Do(Operation operation) -> decltype(operation(std::declval<files::FileSystem&>()).value) {
    const auto answer = mounted_.Do(operation);
    INVARIANT(answer.ok());
    return answer.value;
  }

  files::MemoryPages pages_{.page_size = kBlockBytes};
  files::MountedPages mounted_{pages_, {}};
  Ino last_directory_;
};

// Plays the kernel's part by path. It keeps no lookup but those of Open.
class ToyOverlay {
 public:
  explicit ToyOverlay(const std::shared_ptr<Base>& base)
      : store(LocalStore::Create(directory).value()),
        tree(*store, base, base->Describe(files::kRoot).value) {}
  ~ToyOverlay() { INVARIANT(store->Destroy().ok()); }

  Answer<Attributes> Open(const std::string& path) {
    const auto [parent, name] = Split(path);
    return tree.Find(parent, name);
  }
  // Creates the file if its directory exists.
  Ino InoOf(const std::string& path) {
    const auto [parent, name] = Split(path);
    Answer<Attributes> found = tree.Find(parent, name);
    if (!found.ok()) found = tree.Make(parent, name, {S_IFREG | 0600, 0, 0, 0, ""});
    INVARIANT(found.ok());
    tree.Forget(found.value.ino, 1);
    return found.value.ino;
  }
  uint64_t SizeOf(const std::string& path) { return tree.Describe(InoOf(path)).value.size; }
  int Resize(Ino ino, uint64_t size) {
    files::Alteration alteration;
    alteration.size = size;
    return tree.Alter(ino, alteration).error;
  }
  int Remove(const std::string& path) {
    const auto [parent, name] = Split(path);
    return tree.Remove(parent, name);
  }
  int Rename(const std::string& from, const std::string& to) {
    const auto [parent, name] = Split(from);
    const auto [new_parent, new_name] = Split(to);
    return tree.Rename(parent, name, new_parent, new_name, files::Renaming::kReplace);
  }

  static inline std::atomic<int> count = 0;
  const std::string directory = absl::StrCat(std::filesystem::temp_directory_path().string(),
                                             "/hexad-overlay-", getpid(), "-", ++count);
  const std::unique_ptr<LocalStore> store;
  OverlayTree tree;

 private:
  std::pair<Ino, std::string> Split(const std::string& path) {
    const size_t slash = path.rfind('/');
    if (slash == std::string::npos) return {files::kRoot, path};
    return {InoOf(path.substr(0, slash)), path.substr(slash + 1)};
  }
};

}  // namespace hexad::compute::overlay
