// A file system's volume with any bytes changed: whatever is asked of it, it answers, does not crash,
// and neither runs for ever nor takes memory without bound.
#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "files/core/file_system.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {
namespace {

constexpr uint32_t kPageSize = 4096;
constexpr FileTime kNow{1'000'000'000'000'000'000};
constexpr size_t kMostPages = 20000;  // that one operation may read

using Pages = std::map<PageNo, std::string>;

class Mounted {
 public:
  explicit Mounted(Pages& pages) : pages_(pages), files_(Options()) {}

  template <class Operation>
  auto Do(Operation operation) {
    for (size_t read = 0;;) {
      auto answer = operation(files_);
      if (answer.error != kWantsPages) {
        files_.Trim();
        return answer;
      }
      const auto wanted = files_.TakeWanted();
      INVARIANT(!wanted.empty());
      read += wanted.size();
      INVARIANT(read < kMostPages);
      for (const WantedPage& page : wanted) {
        const auto found = pages_.find(page.page);
        files_.Give(page, found == pages_.end() ? std::string(kPageSize, '\0') : found->second);
      }
    }
  }
  void Commit() {
    Mtr mtr(kPageSize);
    if (!files_.TakeChanges(mtr)) return;
    for (const Mtr::Change& change : mtr.changes()) {
      std::string& page = pages_.try_emplace(change.page, kPageSize, '\0').first->second;
      if (change.length == 0) page.assign(kPageSize, '\0');  // Clear
      page.replace(change.offset, change.length, mtr.BytesOf(change));
    }
    files_.ChangesTaken();
  }

 private:
  static FileSystemOptions Options() {
    FileSystemOptions options;
    options.page_size = kPageSize;
    options.most_pages = 10000;
    options.cache_bytes = size_t{8} * kPageSize;
    return options;
  }

  Pages& pages_;
  FileSystem files_;
};

// Each kind of entry, a tree of two levels, and holes in files and in what is free.
Pages MakePages() {
  Pages pages;
  Mounted mount(pages);
  INVARIANT(mount.Do([](FileSystem& f) { return f.Open(kNow); }).ok());
  Ino last = kRoot;
  for (uint32_t i = 0; i < 40; ++i) {
    NewFile made;
    made.mode = i % 8 == 0 ? S_IFDIR : i % 8 == 1 ? S_IFLNK : S_IFREG;
    if (S_ISLNK(made.mode)) made.target = std::string(700, 't');
    const std::string name(i + 1, static_cast<char>('a' + i % 26));
    const Ino folder = i % 4 == 2 ? last : kRoot;
    const auto file = mount.Do([&](FileSystem& f) { return f.Make(folder, name, made, kNow); });
    if (S_ISDIR(made.mode)) last = file.value.ino;
    for (uint64_t at = 0; S_ISREG(made.mode) && at < i; at += 3) {
      const auto write = [&](FileSystem& f) {
        return f.Write(file.value.ino, at * kPageSize, "some bytes", kNow);
      };
      INVARIANT(mount.Do(write).ok());
    }
    if (i % 5 == 4 && !S_ISDIR(made.mode)) {
      INVARIANT(mount.Do([&](FileSystem& f) { return f.Remove(folder, name, false, kNow); }).ok());
    }
  }
  mount.Commit();
  return pages;
}

// One operation, as four bytes say.
void Operate(Mounted& mount, uint32_t how) {
  const Ino file(how >> 8 & 63);
  const Ino folder(how >> 24 & 15);
  const uint64_t offset = uint64_t{how >> 16 & 255} * 1024;
  const std::string name((how >> 16 & 63) + 1, static_cast<char>('a' + (how >> 16 & 63) % 26));
  const auto resize = [&](uint64_t size) {
    Alteration alteration;
    alteration.size = size;
    mount.Do([&](FileSystem& f) { return f.Alter(file, alteration, kNow); });
  };
  switch (how & 15) {
    case 0:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.Find(folder, name); }));
    case 1:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.List(file, 0, 1000); }));
    case 2:
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Read(file, offset, 65536); }));
    case 3: {
      const std::string bytes(how >> 24 << 8 | 1, 'w');
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Write(file, offset, bytes, kNow); }));
    }
    case 4:
      return resize(offset);
    case 5:
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Make(folder, name, {}, kNow); }));
    case 6:
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Remove(folder, name, how >> 7 & 1, kNow); }));
    case 7: {
      const auto as = static_cast<Renaming>((how >> 4 & 7) % 3);
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Rename(folder, name, file, "x", as, kNow); }));
    }
    case 8:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.Forget(file); }));
    case 9:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.Tidy(); }));
    case 10:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.Target(file); }));
    case 11:
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Punch(file, offset, offset * 2, kNow); }));
    case 12:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.NextData(file, offset); }));
    case 13:
      return static_cast<void>(mount.Do([&](FileSystem& f) { return f.NextHole(file, offset); }));
    case 14:
      return static_cast<void>(
          mount.Do([&](FileSystem& f) { return f.Link(file, folder, name, kNow); }));
    default:
      return mount.Commit();
  }
}

// First how many bytes of the volume change, then those as page, offset and byte, then operations.
void Fuzz(std::string_view bytes) {
  static const Pages kPages = MakePages();
  Pages pages = kPages;
  ByteReader reader(bytes);
  const auto changes = reader.Int<uint8_t>();
  for (unsigned i = 0; i < changes && reader.remaining() >= 4; ++i) {
    const auto page = kPages.begin();
    const size_t which = reader.Int<uint8_t>() % kPages.size();
    const size_t offset = reader.Int<uint16_t>() % kPageSize;
    pages[std::next(page, static_cast<std::ptrdiff_t>(which))->first][offset] =
        static_cast<char>(reader.Int<uint8_t>());
  }
  Mounted mount(pages);
  if (!mount.Do([](FileSystem& f) { return f.Open(kNow); }).ok()) return;
  for (int i = 0; i < 200 && reader.remaining() >= 4; ++i) Operate(mount, reader.Int<uint32_t>());
  for (int i = 0; i < 10 && mount.Do([](FileSystem& f) { return f.Tidy(); }).value; ++i) {
    mount.Commit();
  }
}

}  // namespace
}  // namespace hexad::compute::files

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  hexad::compute::files::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
