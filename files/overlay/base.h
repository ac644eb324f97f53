// The files of one snapshot of a volume, read through the file system's core.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "files/core/file_system.h"

namespace hexad::compute::overlay {

using files::Answer;
using files::Attributes;
using files::Ino;

// Thread-safe. A call blocks for the pages that it needs, and holds no lock meanwhile.
class Base {
 public:
  // Returns the pages in order; an empty one could not be read. It keeps the snapshot readable.
  using PageSource = std::function<std::vector<std::string>(const std::vector<PageNo>&)>;

  struct Entry {
    std::string name;
    Attributes attributes;
    std::string target;  // of a symbolic link
  };

  Base(uint32_t page_size, PageSource source);

  // Call this first. Returns an errno; problem() may say more.
  int Open();
  std::string problem() const;

  Answer<Attributes> Describe(Ino file);
  Answer<Attributes> Find(Ino directory, std::string_view name);
  // `path` is relative to the root. Symbolic links are not followed.
  Answer<Attributes> FindPath(std::string_view path);
  Answer<std::vector<Entry>> List(Ino directory);
  // EIO unless the file has all of these bytes: PostgreSQL would take zeros for an empty page.
  Answer<std::string> Read(Ino file, uint64_t offset, size_t size);

 private:
  template <class Operation>
  auto Run(const Operation& operation);

  const PageSource source_;
  mutable absl::Mutex mutex_;
  absl::CondVar fetched_;
  files::FileSystem files_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute::overlay
