#include "tests/cluster/numbered_writes.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;

constexpr size_t kFiles = 4;
constexpr size_t kBlocks = 20;
constexpr size_t kBlockBytes = 12'000;
constexpr size_t kPage = 4096;
constexpr size_t kSharedBytes = 8 * kPage;

// No byte is zero, and each differs from that of the 250 numbers before.
void Fill(char* bytes, size_t size, uint64_t number) {
  std::memset(bytes, static_cast<int>(1 + number % 251), size);
  std::memcpy(bytes, &number, std::min(size, sizeof number));
}

char* SharedMemory() {
  return static_cast<char*>(
      mmap(nullptr, kSharedBytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
}

}  // namespace

NumberedWrites::NumberedWrites(std::string folder, Style style, uint64_t seed)
    : folder_(std::move(folder)), style_(style), random_(seed), shared_(SharedMemory()) {
  fs::remove_all(folder_);
  fs::create_directories(folder_);
}

NumberedWrites::~NumberedWrites() { munmap(shared_, kSharedBytes); }

std::string NumberedWrites::PathOf(size_t file) const {
  return folder_ + "/" + std::to_string(file);
}

NumberedWrites::Operation NumberedWrites::Next() {
  const auto pick = [this](size_t below) { return static_cast<size_t>(random_() % below); };
  const size_t file = style_ == Style::kAppends ? 0 : pick(kFiles);
  if (!open_.contains(file)) return {Kind::kMake, file};
  const size_t what = pick(100);
  if (style_ == Style::kAppends) {
    if (appended_ > kBlocks * kBlockBytes) return {Kind::kTruncate, file, appended_ = 0};
    const size_t size = what < 50 ? 100 : kBlockBytes;
    return {Kind::kWrite, file, std::exchange(appended_, appended_ + size), size};
  }
  const size_t size = style_ == Style::kBlocks ? kBlockBytes : (2 + 2 * pick(2)) * kPage;
  if (what < 94) return {Kind::kWrite, file, pick(kBlocks) * size, size};
  const size_t other = pick(kFiles);
  if (what < 97 && other != file) return {Kind::kRename, file, other};
  return {Kind::kTruncate, file, pick(kBlocks) * size};
}

bool NumberedWrites::Write(const Operation& operation) {
  const bool is_pages = style_ == Style::kPages;
  char* const bytes = shared_ + (is_pages ? 64 * (1 + random_() % 63) : 0);
  Fill(bytes, operation.size, operations_.size());
  // The bytes stay, and this process has not touched the page: as if another one had filled it.
  if (is_pages) madvise(shared_ + (1 + random_() % 3) * kPage, kPage, MADV_DONTNEED);
  return pwrite(open_.at(operation.file), bytes, operation.size,
                static_cast<off_t>(operation.at)) == static_cast<ssize_t>(operation.size);
}

bool NumberedWrites::Do(const Operation& operation) {
  const std::string path = PathOf(operation.file);
  switch (operation.kind) {
    case Kind::kMake:
      return (open_[operation.file] = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644)) >= 0;
    case Kind::kRename:
      if (rename(path.c_str(), PathOf(operation.at).c_str()) != 0) return false;
      if (open_.contains(operation.at)) close(open_[operation.at]);
      open_[operation.at] = open_[operation.file];
      open_.erase(operation.file);
      return true;
    case Kind::kTruncate:
      return ftruncate(open_.at(operation.file), static_cast<off_t>(operation.at)) == 0;
    case Kind::kWrite:
      break;
  }
  if (!Write(operation)) return false;
  if (random_() % 20 != 0) return true;
  if (fsync(open_.at(operation.file)) != 0) return false;
  synced_ = operations_.size();
  return true;
}

void NumberedWrites::Run() {
  do {
    operations_.push_back(Next());  // it may have been done even if it fails
  } while (Do(operations_.back()));
  for (const auto& [file, descriptor] : std::exchange(open_, {})) {
    if (descriptor >= 0) close(descriptor);
  }
}

void NumberedWrites::Apply(const Operation& operation, uint64_t number, Files& files) {
  std::string& bytes = files[operation.file];
  switch (operation.kind) {
    case Kind::kMake:
      break;
    case Kind::kWrite:
      bytes.resize(std::max(bytes.size(), operation.at + operation.size));
      Fill(bytes.data() + operation.at, operation.size, number);
      break;
    case Kind::kRename:
      files[operation.at] = std::exchange(bytes, {});
      files.erase(operation.file);
      break;
    case Kind::kTruncate:
      bytes.resize(operation.at);
      break;
  }
}

std::optional<size_t> NumberedWrites::Explain() const {
  Files found;
  for (const auto& entry : fs::directory_iterator(folder_)) {
    std::ostringstream bytes;
    bytes << std::ifstream(entry.path()).rdbuf();
    found[std::stoul(entry.path().filename())] = std::move(bytes).str();
  }
  Files files;
  for (size_t count = 0; count <= operations_.size(); ++count) {
    if (count > 0) Apply(operations_[count - 1], count, files);
    if (count >= synced_ && files == found) return count;
  }
  return std::nullopt;
}

}  // namespace hexad::cluster_test
