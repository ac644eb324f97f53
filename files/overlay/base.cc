#include "files/overlay/base.h"

#include <sys/stat.h>

#include <cerrno>
#include <utility>

namespace hexad::compute::overlay {
namespace {

constexpr size_t kBaseCacheBytes = 16 << 20;  // mostly inodes and extents; PostgreSQL caches data
constexpr size_t kEntriesPerStep = 256;

files::FileSystemOptions ReadOnlyOptions(uint32_t page_size) {
  files::FileSystemOptions options;
  options.page_size = page_size;
  options.read_only = true;
  options.cache_bytes = kBaseCacheBytes;
  return options;
}

// Asks for the pages of all inodes at once.
Answer<std::vector<Base::Entry>> DescribeEntries(files::FileSystem& files,
                                                 const std::vector<files::Entry>& names) {
  Answer<std::vector<Base::Entry>> entries;
  for (const files::Entry& name : names) {
    const Answer<Attributes> attributes = files.Describe(name.ino);
    Answer<std::string> target{attributes.error};
    if (attributes.ok() && S_ISLNK(attributes.value.mode)) target = files.Target(name.ino);
    if (!target.ok() && entries.error != files::kWantsPages) entries.error = target.error;
    entries.value.push_back({name.name, attributes.value, std::move(target.value)});
  }
  return entries;
}

}  // namespace

Base::Base(uint32_t page_size, PageSource source)
    : source_(std::move(source)), files_(ReadOnlyOptions(page_size)) {}

template <class Operation>
auto Base::Run(const Operation& operation) {
  const absl::MutexLock lock(&mutex_);
  for (;;) {
    auto answer = operation(files_);
    if (answer.error != files::kWantsPages) {
      files_.Trim();
      return answer;
    }
    const std::vector<files::WantedPage> wanted = files_.TakeWanted();
    if (wanted.empty()) {  // another thread is reading them
      fetched_.Wait(&mutex_);
      continue;
    }
    std::vector<PageNo> pages;
    pages.reserve(wanted.size());
    for (const files::WantedPage& page : wanted) pages.push_back(page.page);
    mutex_.Unlock();
    std::vector<std::string> images = source_(pages);
    mutex_.Lock();
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (images[i].empty()) answer.error = EIO;
      files_.Give(wanted[i], std::move(images[i]));
    }
    fetched_.SignalAll();
    if (answer.error == EIO) return answer;
  }
}

int Base::Open() {
  return Run([](files::FileSystem& files) { return files.Open(files::FileTime()); }).error;
}

std::string Base::problem() const {
  const absl::MutexLock lock(&mutex_);
  return files_.problem();
}

Answer<Attributes> Base::Describe(Ino file) {
  return Run([&](files::FileSystem& files) { return files.Describe(file); });
}

Answer<Attributes> Base::Find(Ino directory, std::string_view name) {
  return Run([&](files::FileSystem& files) { return files.Find(directory, name); });
}

Answer<Attributes> Base::FindPath(std::string_view path) {
  Ino directory = files::kRoot;
  for (;;) {
    const size_t slash = path.find('/');
    const Answer<Attributes> found = Find(directory, path.substr(0, slash));
    if (!found.ok() || slash == std::string_view::npos) return found;
    directory = found.value.ino;
    path.remove_prefix(slash + 1);
  }
}

Answer<std::vector<Base::Entry>> Base::List(Ino directory) {
  Answer<std::vector<Entry>> all;
  for (uint64_t after = 0;;) {
    const auto names = Run(
        [&](files::FileSystem& files) { return files.List(directory, after, kEntriesPerStep); });
    if (!names.ok()) return {names.error};
    if (names.value.empty()) return all;
    auto entries =
        Run([&](files::FileSystem& files) { return DescribeEntries(files, names.value); });
    if (!entries.ok()) return entries;
    for (Entry& entry : entries.value) all.value.push_back(std::move(entry));
    after = names.value.back().place;
  }
}

Answer<std::string> Base::Read(Ino file, uint64_t offset, size_t size) {
  Answer<std::string> bytes = Run([&](files::FileSystem& files) {
    return files.Read(file, offset, size, files::FileSystem::Reading::kOnce);
  });
  if (!bytes.ok() || bytes.value.size() != size) return {EIO};
  return bytes;
}

}  // namespace hexad::compute::overlay
