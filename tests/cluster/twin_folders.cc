#include "tests/cluster/twin_folders.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;

constexpr int kNames = 12;
constexpr uint64_t kLargest = 500'000;

std::string Result(ssize_t returned) {
  return returned < 0 ? absl::StrCat("errno ", errno) : absl::StrCat(returned);
}

std::string Bytes(std::mt19937_64& random, size_t count) {
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

std::string WriteAt(const std::string& path, off_t at, const std::string& bytes, int flags) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0640);
  if (file < 0) return Result(file);
  const ssize_t written = (flags & O_APPEND) != 0 ? write(file, bytes.data(), bytes.size())
                                                  : pwrite(file, bytes.data(), bytes.size(), at);
  std::string result = Result(written);
  close(file);
  return result;
}

std::string ReadAt(const std::string& path, off_t at, size_t size) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return Result(file);
  std::string bytes(size, '\0');
  const ssize_t length = pread(file, bytes.data(), size, at);
  std::string result = Result(length);
  if (length > 0) result.append(bytes, 0, static_cast<size_t>(length));
  close(file);
  return result;
}

std::string Allocate(const std::string& path, int mode, off_t at, off_t size) {
  const int file = open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) return Result(file);
  std::string result = Result(fallocate(file, mode, at, size));
  close(file);
  return result;
}

std::string Names(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    names.push_back(at->path().filename());
  }
  std::ranges::sort(names);
  return absl::StrCat(error.value(), " ", absl::StrJoin(names, " "));
}

}  // namespace

TwinFolders::TwinFolders(std::string one, std::string other, uint64_t seed)
    : one_(std::move(one)), other_(std::move(other)), random_(seed) {
  fs::create_directories(one_);
  fs::create_directories(other_);
}

// Everything follows from `seed`: both folders see the same.
std::string TwinFolders::AnswerIn(const std::string& root, int what, uint64_t seed) const {
  std::mt19937_64 random(seed);
  const auto below = [&random](uint64_t limit) { return random() % limit; };
  const auto name = [&] {
    return absl::StrCat(root, "/", folders_[below(folders_.size())], "/f", below(kNames));
  };
  const std::string a = name();
  const std::string b = name();
  const auto at = static_cast<off_t>(below(3) == 0 ? 0 : below(kLargest));
  if (what < 38) {
    constexpr size_t kSizes[] = {1, 100, 8192, 20'000, 70'000};
    return WriteAt(a, below(2) == 0 ? at / 8192 * 8192 : at, Bytes(random, kSizes[below(5)]), 0);
  }
  if (what < 43) return WriteAt(a, 0, Bytes(random, below(9'000)), O_APPEND);
  if (what < 46) return WriteAt(a, 0, Bytes(random, below(9'000)), O_TRUNC);
  if (what < 62) return ReadAt(a, at, below(100'000));
  if (what < 70) return Result(truncate(a.c_str(), at));
  if (what < 77) return Result(rename(a.c_str(), b.c_str()));
  if (what < 84) return Result(unlink(a.c_str()));
  if (what < 87) return Result(link(a.c_str(), b.c_str()));
  if (what < 89) return Result(symlink(absl::StrCat("x", at).c_str(), (a + "s").c_str()));
  if (what < 91) {
    return Allocate(a, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, 1 + off_t(below(50'000)));
  }
  if (what < 93) return Allocate(a, 0, at, 1 + off_t(below(50'000)));
  if (what < 95) return Result(chmod(a.c_str(), 0400 | (random() & 0377)));
  if (what < 97) {
    const timespec times[2] = {{1'000'000'000, 5}, {1'500'000'000 + at, 123'456'789}};
    return Result(utimensat(AT_FDCWD, a.c_str(), times, 0));
  }
  return Names(absl::StrCat(root, "/", folders_[below(folders_.size())]));
}

std::string TwinFolders::Run(int operations) {
  for (int i = 0; i < operations; ++i) {
    const int what = static_cast<int>(random_() % 100);
    if (what == 99 && folders_.size() < 8) {
      const std::string folder = absl::StrCat(folders_[random_() % folders_.size()], "/d", i);
      for (const std::string& root : {one_, other_}) {
        fs::create_directory(absl::StrCat(root, "/", folder));
      }
      folders_.push_back(folder);
      continue;
    }
    const uint64_t seed = random_();
    const std::string here = AnswerIn(one_, what, seed);
    const std::string there = AnswerIn(other_, what, seed);
    if (here == there) continue;
    return absl::StrCat("operation ", i, " of kind ", what, " answers ", here.substr(0, 80),
                        " and ", there.substr(0, 80));
  }
  return "";
}

std::string TwinFolders::Describe(const std::string& root) const {
  std::vector<std::string> lines;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    struct stat stat{};
    lstat(entry.path().c_str(), &stat);
    std::string line = absl::StrCat(entry.path().string().substr(root.size()), " ", stat.st_mode,
                                    " ", stat.st_uid, " ", stat.st_gid);
    if (S_ISLNK(stat.st_mode)) {
      absl::StrAppend(&line, " -> ", fs::read_symlink(entry.path()).string());
    } else if (S_ISREG(stat.st_mode)) {
      std::ifstream in(entry.path());
      const std::string bytes((std::istreambuf_iterator<char>(in)), {});
      absl::StrAppend(&line, " ", stat.st_nlink, " ", stat.st_size, " ",
                      std::hash<std::string>()(bytes));
      // What was set by hand is kept exactly.
      if (stat.st_mtim.tv_nsec == 123'456'789) absl::StrAppend(&line, " ", stat.st_mtim.tv_sec);
    }
    lines.push_back(std::move(line));
  }
  std::ranges::sort(lines);
  return absl::StrJoin(lines, "\n");
}

std::string TwinFolders::Compare() const {
  const std::string here = Describe(one_);
  const std::string there = Describe(other_);
  return here == there ? "" : absl::StrCat(here, "\n--- and ---\n", there);
}

}  // namespace hexad::cluster_test
