// A volume in memory for the file system's core, and what a mount does with both: it reads the pages
// that an operation wants, and calls the operation again.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "files/core/file_system.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {

struct MemoryPages {
  uint32_t page_size = 4096;
  std::map<PageNo, std::string> pages = {};
  uint64_t reads = 0;
  uint64_t log_bytes = 0;  // of changes, without the headers of records
  uint64_t records = 0;    // pages that changed, each once an MTR
  int64_t growth_pages = 0;

  std::string Read(PageNo page) {
    ++reads;
    const auto found = pages.find(page);
    return found == pages.end() ? std::string(page_size, '\0') : found->second;
  }
  void Apply(const Mtr& mtr) {
    PageNo last(UINT32_MAX);
    growth_pages += mtr.growth_pages();
    for (const Mtr::Change& change : mtr.changes()) {
      std::string& page = pages.try_emplace(change.page, page_size, '\0').first->second;
      if (change.length == 0) page.assign(page_size, '\0');  // Clear
      page.replace(change.offset, change.length, mtr.BytesOf(change));
      log_bytes += change.length;
      if (std::exchange(last, change.page) != change.page) ++records;
    }
  }
};

class MountedPages {
 public:
  MountedPages(MemoryPages& volume, FileSystemOptions options)
      : volume_(volume), files(WithPageSize(std::move(options), volume.page_size)) {}

  // Until it has the pages that it wants.
  template <class Operation>
  auto Do(Operation operation) {
    for (int calls = 1;; ++calls) {
      auto answer = operation(files);
      if (answer.error != kWantsPages) {
        files.Trim();
        return answer;
      }
      INVARIANT(calls < 10000);
      const auto wanted = files.TakeWanted();
      INVARIANT(!wanted.empty());
      for (const WantedPage& page : wanted) files.Give(page, volume_.Read(page.page));
    }
  }
  Answer<Done> Open() {
    return Do([](FileSystem& f) { return f.Open(FileTime(1)); });
  }
  // False: there was nothing to commit.
  bool Commit() {
    Mtr mtr(volume_.page_size);
    if (!files.TakeChanges(mtr)) return false;
    volume_.Apply(mtr);
    files.ChangesTaken();
    return true;
  }

 private:
  static FileSystemOptions WithPageSize(FileSystemOptions options, uint32_t page_size) {
    options.page_size = page_size;
    return options;
  }
  MemoryPages& volume_;

 public:
  FileSystem files;
};

}  // namespace hexad::compute::files
