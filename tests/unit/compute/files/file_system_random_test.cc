// Random operations on the file system and on its dumb twin. Pages come late, and in any order; MTRs
// are ordered late; and now and then everything but the volume is lost. What is found then is what
// the twin was when the last MTR that was ordered was taken.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "files/core/file_system.h"
#include "quorum/base/prng.h"
#include "tests/model/file_system_twin.h"
#include "tests/unit/compute/files/memory_pages.h"
#include "tests/unit/compute/files/page_census.h"

namespace hexad::compute::files {
namespace {

constexpr FileTime kStart{1'000'000'000'000'000'000};

auto Comparable(const Attributes& a) {
  return std::tuple(a.ino, a.mode, a.links, a.uid, a.gid, a.device, a.size, a.modified, a.changed);
}
std::vector<std::string> Comparable(const std::vector<Entry>& entries) {
  std::vector<std::string> lines;
  lines.reserve(entries.size());
  for (const Entry& e : entries) {
    lines.push_back(e.name + " " + std::to_string(e.ino.value()) + " " + std::to_string(e.type));
  }
  std::ranges::sort(lines);
  return lines;
}
int Comparable(Done) { return 0; }
int Comparable(bool) { return 0; }  // what is left to free is no business of the twin's
std::string Comparable(const std::string& bytes) { return bytes; }

struct Taken {
  Mtr mtr;
  Twin twin;
};

class World {
 private:
  // At once, with every page that it wants.
  template <class Operation>
  auto Now(Operation operation) {
    for (;;) {
      auto answer = operation(*files_);
      if (answer.error != kWantsPages) {
        files_->Trim();
        return answer;
      }
      const auto wanted = files_->TakeWanted();
      RC_ASSERT(!wanted.empty());
      for (const WantedPage& page : wanted) files_->Give(page, volume.Read(page.page));
    }
  }

 public:
  World(size_t cache_pages, uint64_t most_pages) {
    options_.cache_bytes = cache_pages * volume.page_size;
    options_.most_pages = most_pages;
    options_.page_size = volume.page_size;
    Start();
  }

  void Step(uint64_t seed) {
    Prng random(seed);
    now_ = FileTime(now_.value() + static_cast<int64_t>(random.Below(400'000'000)));
    const uint64_t what = random.Below(100);
    if (what < 60) {
      StartOperation(random);
    } else if (what < 80) {
      if (!reads_.empty()) Deliver(random.Below(reads_.size()));
    } else if (what < 88) {
      Take();
    } else if (what < 93) {
      Order();
    } else if (what < 98) {
      if (ordered_ > 0) {
        files_->ChangesTaken();
        --ordered_;
      }
    } else {
      Crash();
    }
    if (random.OneIn(4)) {
      for (const auto& [ino, file] : twin_.files) files_->Discard(ino, 0, 1 << 20);
    }
    if (waiting_.size() > 6) Settle();
  }

  void Settle() {
    while (!reads_.empty()) Deliver(0);
    RC_ASSERT(waiting_.empty());
  }
  void CommitAll() {
    Settle();
    Take();
    while (!taken_.empty()) Order();
  }
  void Crash() {
    waiting_.clear();
    reads_.clear();
    taken_.clear();
    ordered_ = 0;
    twin_ = durable_;
    Start();
    while (Now([](FileSystem& f) { return f.Tidy(); }).value) {
    }
    twin_.ForgetAllNameless();
    TakeTimes();
    CompareAll();
  }
  void CompareAll() {
    for (const auto& [ino, file] : twin_.files) {
      Both([ino = ino](auto& f) { return f.Describe(ino); });
      Both([ino = ino](auto& f) { return f.Read(ino, 0, 1 << 20); });
      Both([ino = ino](auto& f) { return f.List(ino, 0, 1 << 20); });
      Both([ino = ino](auto& f) { return f.Target(ino); });
    }
    RC_ASSERT(files_->space().files == twin_.files.size());
  }

  MemoryPages volume;
  int refusals = 0;  // for want of space
  int successes = 0;

 private:
  struct Read {
    WantedPage wanted;
    std::string image;
  };

  void Start() {
    files_ = std::make_unique<FileSystem>(options_);
    RC_ASSERT(Now([](FileSystem& f) { return f.Open(kStart); }).error == 0);
  }

  template <class Operation>
  void Compare(const Operation& operation,
               const decltype(std::declval<Operation>()(std::declval<FileSystem&>()))& answer) {
    if (answer.error == ENOSPC) {
      RC_ASSERT(files_->space().free_pages < 40u);
      ++refusals;
      return;
    }
    const auto expected = operation(twin_);
    RC_ASSERT(answer.error == expected.error);
    successes += answer.ok();
    if (answer.ok()) RC_ASSERT(Comparable(answer.value) == Comparable(expected.value));
  }
  template <class Operation>
  void Both(const Operation& operation) {
    Compare(operation, Now(operation));
  }
  // Now, or when its pages have come.
  template <class Operation>
  void Start(const Operation& operation) {
    const auto attempt = [this, operation] {
      const auto answer = operation(*files_);
      if (answer.error == kWantsPages) {
        TakeWanted();
        return false;
      }
      files_->Trim();
      Compare(operation, answer);
      return true;
    };
    if (!attempt()) waiting_.push_back(attempt);
  }
  // Read at once, and given later: as old as an answer can be.
  void TakeWanted() {
    for (const WantedPage& page : files_->TakeWanted()) {
      reads_.push_back({page, volume.Read(page.page)});
    }
  }
  void Deliver(size_t which) {
    Read read = std::move(reads_[which]);
    reads_.erase(reads_.begin() + static_cast<std::ptrdiff_t>(which));
    files_->Give(read.wanted, std::move(read.image));
    std::erase_if(waiting_, [](const auto& attempt) { return attempt(); });
  }
  void Take() {
    Mtr mtr(volume.page_size);
    if (files_->TakeChanges(mtr)) taken_.push_back({std::move(mtr), twin_});
  }
  void Order() {
    if (taken_.empty()) return;
    volume.Apply(taken_.front().mtr);
    durable_ = std::move(taken_.front().twin);
    taken_.pop_front();
    ++ordered_;
  }
  // A file that was written in place may have an older time after a crash, by less than a second.
  void TakeTimes() {
    for (auto& [ino, file] : twin_.files) {
      const auto found = Now([ino = ino](FileSystem& f) { return f.Describe(ino); });
      const int64_t lost = file.about.modified.value() - found.value.modified.value();
      RC_ASSERT(lost >= 0);
      RC_ASSERT(lost < 1'000'000'000);
      if (lost == 0) continue;
      file.about.modified = found.value.modified;
      file.about.changed = found.value.changed;
    }
  }

  Ino AnyFile(Prng& random) const {
    std::vector<Ino> files;
    for (const auto& [ino, file] : twin_.files) {
      if (S_ISREG(file.about.mode)) files.push_back(ino);
    }
    const bool is_any = files.empty() || random.OneIn(8);
    return is_any ? Ino(1 + random.Below(twin_.next_ino)) : files[random.Below(files.size())];
  }
  Ino AnyFolder(Prng& random) const {
    std::vector<Ino> folders;
    for (const auto& [ino, file] : twin_.files) {
      if (S_ISDIR(file.about.mode)) folders.push_back(ino);
    }
    return random.OneIn(20) ? AnyFile(random) : folders[random.Below(folders.size())];
  }
  static std::string AnyName(Prng& random) {
    if (random.OneIn(6)) return random.OneIn(2) ? "17071011" : "5709379";  // they have one hash
    const char letter = static_cast<char>('a' + random.Below(12));
    return std::string(letter < 'f' ? 1 : letter - 'f' + 200, letter);
  }
  static std::string AnyBytes(Prng& random) {
    std::string bytes(random.OneIn(3) ? 4096 * (1 + random.Below(4)) : 1 + random.Below(20000),
                      'x');
    const uint64_t salt = random.OneIn(8) ? 0 : random.Below(255) + 1;
    for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(salt * (i / 64 + 1));
    return bytes;
  }
  static uint64_t AnyOffset(Prng& random) {
    return random.OneIn(2) ? 4096 * random.Below(24) : random.Below(100000);
  }

  void StartOperation(Prng& random);

  FileSystemOptions options_;
  std::unique_ptr<FileSystem> files_;
  FileTime now_ = kStart;
  Twin twin_{kStart};
  Twin durable_{kStart};
  std::deque<Taken> taken_;
  int ordered_ = 0;  // MTRs that the file system has not heard of yet
  std::vector<Read> reads_;
  std::vector<std::function<bool()>> waiting_;
};

void World::StartOperation(Prng& random) {
  const Ino file = AnyFile(random);
  const Ino folder = AnyFolder(random);
  const std::string name = AnyName(random);
  const FileTime now = now_;
  const uint64_t offset = AnyOffset(random);
  switch (random.Below(16)) {
    case 0:
    case 1:
    case 2: {
      NewFile made;
      made.mode = (random.OneIn(4) ? S_IFDIR : random.OneIn(3) ? S_IFLNK : S_IFREG) | 0640;
      made.uid = static_cast<uint32_t>(random.Below(3));
      if (S_ISLNK(made.mode)) made.target = std::string(1 + random.Below(4095), 't');
      return Start([=](auto& f) { return f.Make(folder, name, made, now); });
    }
    case 3:
      return Start([=](auto& f) { return f.Link(file, folder, name, now); });
    case 4:
    case 5: {
      const bool is_folder = random.OneIn(3);
      return Start([=](auto& f) { return f.Remove(folder, name, is_folder, now); });
    }
    case 6: {
      const Ino to = AnyFolder(random);
      const std::string as = AnyName(random);
      const auto how = static_cast<Renaming>(random.Below(3));
      return Start([=](auto& f) { return f.Rename(folder, name, to, as, how, now); });
    }
    case 7: {
      Alteration change;
      if (random.OneIn(2)) change.size = offset;
      if (random.OneIn(3)) change.permissions = 0600;
      if (random.OneIn(3)) change.gid = 7;
      if (random.OneIn(5)) change.modified = FileTime(5);
      return Start([=](auto& f) { return f.Alter(file, change, now); });
    }
    case 8:
      return Start([=](auto& f) { return f.Punch(file, offset, 1 + offset / 2, now); });
    case 9:
      return Start([=](auto& f) { return f.Reserve(file, offset, now); });
    case 10:
      return Start([=](auto& f) { return f.Forget(file); });
    case 11:
      return Start([=](auto& f) { return f.List(folder, 0, 1000); });
    case 12:
      return Start([=](auto& f) { return f.Read(file, offset, 30000); });
    case 13:
      return Start([=](auto& f) { return f.KeepTime(file); });
    default: {
      const std::string bytes = AnyBytes(random);
      return Start([=](auto& f) { return f.Write(file, offset, bytes, now); });
    }
  }
}

// What fails is told with the smallest number of steps that fails.
void Run(size_t cache_pages, uint64_t most_pages) {
  const auto seed = *rc::gen::noShrink(rc::gen::arbitrary<uint64_t>());
  const auto steps = *rc::gen::resize(1000, rc::gen::inRange(0, 3000));
  World world(cache_pages, most_pages);
  Prng random(seed);
  for (int i = 0; i < steps; ++i) world.Step(random.Next());
  world.CommitAll();
  world.CompareAll();
  world.Crash();
  world.CommitAll();
  PageCensus census(world.volume);
  RC_ASSERT(!testing::Test::HasFailure());
}

RC_GTEST_PROP(FileSystemRandom, IsItsTwin, ()) { Run(1000, 1 << 20); }
RC_GTEST_PROP(FileSystemRandom, IsItsTwinWithHardlyAnyCache, ()) { Run(2, 1 << 20); }
RC_GTEST_PROP(FileSystemRandom, IsItsTwinOnASmallVolume, ()) { Run(30, 200); }

}  // namespace
}  // namespace hexad::compute::files
