#include "tests/sim/file_clients.h"

#include <cerrno>
#include <type_traits>
#include <utility>

#include "absl/strings/match.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"

namespace hexad::sim {

using compute::ReadPath;
using compute::files::Answer;
using compute::files::FileSystem;
using compute::files::Ino;
using compute::files::Scope;
using compute::files::StartedRead;

namespace {

constexpr Duration kAgain = Duration::Millis(100);
constexpr Duration kShortestRest = Duration::Micros(100);  // of who keeps house
constexpr Duration kTidyEvery = Duration::Millis(700);
constexpr Duration kWatchEvery = Duration::Millis(1500);
constexpr Duration kHurriedThink = Duration::Millis(4);
constexpr uint32_t kLongRead = 256 << 10;
constexpr Duration kIdleMount = Duration::Millis(800);

}  // namespace

FileClients::FileClients(SimCompute& compute, const FileLoad& load, Fabric::Tell tell,
                         uint64_t seed)
    : compute_(compute),
      load_(load),
      tell_(std::move(tell)),
      prng_(seed),
      port_(compute.process()),
      volume_(std::make_shared<SimVolume>(compute, port_)) {
  const bool writes = compute.core().mode() != backtrack::OpenMode::kSnapshot;
  port_.Run([this, writes] { writes ? Write() : Watch(); });
}

FileClients::~FileClients() {
  volume_->Close();
  for (const auto& mount : mounts_) mount->files.Close();
  port_.End();
}

compute::files::MountOptions FileClients::OptionsAt(Lsn read_point) {
  compute::files::MountOptions options;
  options.clock = [this] { return port_.Now(); };
  options.read_point = read_point;
  options.most_pages = load_.most_pages;
  options.cache_bytes = load_.cache_pages * volume_->page_size();
  options.flush_bytes = load_.flush_bytes;
  options.flush_after = load_.flush_after;
  options.most_bytes = load_.most_bytes;
  if (load_.reads_ahead) options.read_ahead_bytes = volume_->page_size();
  return options;
}

FileClients::Mount& FileClients::AddMount(Lsn read_point) {
  const bool writes = read_point == compute::Volume::kNewest;
  const auto end = [this, writes](const absl::Status&) { over_ = over_ || writes; };
  auto* mount = new Mount{{volume_, OptionsAt(read_point), end}};
  mounts_.emplace_back(mount);
  mount->files.set_wake([mount] { mount->Wake(); });
  port_.Run([this, mount] { KeepHouse(*mount); });
  return *mount;
}

// What a thread of hexad-mount does.
void FileClients::KeepHouse(Mount& mount) {
  while (!port_.ended() && !mount.ends) {
    mount.woken = port_.NewEvent();
    const Instant next = mount.files.Tick(port_.Now());
    mount.woken->WaitUntil(next);
    port_.Pause(kShortestRest);
  }
}

template <class Operation>
auto FileClients::Ask(MountedFiles& files, const Operation& operation, bool changes) {
  using Answered = std::invoke_result_t<Operation&, FileSystem&>;
  struct Waiting {
    std::shared_ptr<compute::Event> event;
    Answered answer = {EIO};
  };
  const auto waiting = std::make_shared<Waiting>(Waiting{port_.NewEvent()});
  const auto attempt = [operation](MountState& state) mutable { return operation(state.files); };
  const auto reply = [waiting](Answered answer) {
    waiting->answer = std::move(answer);
    waiting->event->Set();
  };
  changes ? files.Change(attempt, reply) : files.Read(attempt, reply);
  waiting->event->WaitUntil(Instant::Never());
  return std::move(waiting->answer);
}

// ---- who writes ---------------------------------------------------------------------------------

// As hexad-mount does: the file system is opened, or made, and then everybody may come.
void FileClients::Write() {
  const Lsn opened_at = volume_->vdl();
  MountedFiles& files = AddMount(compute::Volume::kNewest).files;
  files_ = &files;
  mount_ = ++*load_.mounts;
  tell_(FilesMounted{compute_.id(), mount_});
  const auto now = TimeOf({mount_, 0});
  const auto opened = Ask(files, [now](FileSystem& f) { return f.Open(now); }, /*changes=*/true);
  if (port_.ended() || over_) return;
  if (!opened.ok()) {
    const std::string problem = files.problem();
    const std::vector<FileSeen> none;
    return tell_(FilesSeen{compute_.id(), opened_at, mount_, &none, &problem});
  }
  if (!Look(files, opened_at, mount_)) return;
  port_.Run([this] { Tidy(); });
  for (int client = 0; client < load_.clients; ++client) port_.Run([this] { Serve(); });
}

// Part after part.
template <class Operation>
void FileClients::Free(Operation operation) {
  for (Answer<bool> has_more = {0, true}; has_more.ok() && has_more.value;) {
    has_more = Ask(*files_, operation, /*changes=*/true);
  }
}

void FileClients::Tidy() {
  while (port_.Pause(kTidyEvery) && !over_) Free([](FileSystem& f) { return f.Tidy(); });
}

void FileClients::Serve() {
  const auto think = [this] {
    const auto mean = static_cast<uint64_t>((hurried_ ? kHurriedThink : load_.think).nanos());
    return Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * mean)));
  };
  while (port_.Pause(think()) && !over_) {
    if (quiet_) continue;
    const uint64_t draw = prng_.Below(1000);
    if (draw < load_.syncs_per_mille) {
      Sync();
    } else if (draw > 994) {
      LookAtPast();
    } else if (draw > 850) {
      Read();
    } else {
      Change();
    }
  }
}

// The kernel forgets a file that has lost its last name as soon as nobody has it open.
void FileClients::Change() {
  const FileOperation operation = DrawFileOperation(load_, prng_);
  const auto attempt = [this, operation](FileSystem& files) {
    auto answer = Do(operation, files, TimeOf({mount_, done_ + 1}));
    if (!answer.ok()) return answer;
    ++done_;
    tell_(FileDone{mount_, &operation});
    return answer;
  };
  const Answer<Ino> lost = Ask(*files_, attempt, /*changes=*/true);
  if (!lost.ok() || lost.value == Ino()) return;
  Free([file = lost.value](FileSystem& files) { return files.Forget(file); });
}

// Other clients may change the file between the start of a direct read and its finish.
void FileClients::Read() {
  FileOperation where = DrawFileOperation(load_, prng_);
  if (where.pattern % 7 < 5) {  // a write's range rarely has a whole page of the file
    where.offset %= 2 * uint64_t{volume_->page_size()};
    const bool reads_ahead = where.pattern % 7 < 2 && load_.reads_ahead;
    where.size = reads_ahead ? 2 * volume_->page_size() : kLongRead;
  }
  std::optional path = where.pattern % 5 == 0 ? ReadPath::kReadPages : ReadPath::kDirectOrFetch;
  while (path.has_value() && !port_.ended()) path = TryRead(where, *path);
}

std::optional<ReadPath> FileClients::TryRead(const FileOperation& where, ReadPath path) {
  FileRead seen{mount_, 0, Ino(), where.offset, where.size};
  const auto attempt = [this, where, path, &seen](FileSystem& files) -> Answer<StartedRead> {
    const auto folder = where.at.folder.empty()
                            ? files.Describe(compute::files::kRoot)
                            : files.Find(compute::files::kRoot, where.at.folder);
    if (!folder.ok()) return {folder.error};
    const auto found = files.Find(folder.value.ino, where.at.name);
    if (!found.ok()) return {found.error};
    const auto how =
        where.pattern % 2 == 0 ? FileSystem::Reading::kAndKeep : FileSystem::Reading::kOnce;
    seen.number = done_;
    seen.file = found.value.ino;
    return files.StartRead({seen.file, where.offset, where.size, how, path});
  };
  Answer<StartedRead> read = Ask(*files_, attempt, /*changes=*/false);
  if (!read.ok()) return std::nullopt;
  if (read.value.finish != nullptr && where.pattern % 3 == 0) port_.Pause(kAgain);
  if (port_.ended()) return std::nullopt;
  const auto retry = std::make_shared<std::pair<std::shared_ptr<compute::Event>, ReadPath>>(
      port_.NewEvent(), ReadPath::kReadPages);
  if (!read.value.Finish([retry](ReadPath next) {
        retry->second = next;
        retry->first->Set();
      })) {
    retry->first->WaitUntil(Instant::Never());
    INVARIANT(retry->second > path);
    return retry->second;
  }
  const std::string bytes(read.value.buffer.get(), read.value.size);
  seen.bytes = &bytes;
  tell_(seen);
  return std::nullopt;
}

void FileClients::Sync() {
  const bool has_tables = load_.tables > 0;
  const Scope scope = has_tables && !prng_.OneIn(3) ? Scope::kOrdered : Scope::kAll;
  const auto answered = StartSync(scope);
  // As a commit beside a checkpoint: the two share an MTR if the volume holds an earlier one back.
  if (has_tables && scope == Scope::kAll && prng_.OneIn(2)) StartSync(Scope::kOrdered);
  answered->WaitUntil(Instant::Never());
  // Soon a later MTR brings what this one left behind.
  if (has_tables && !port_.ended() && !over_ && prng_.OneIn(4)) LookAtPast();
}

std::shared_ptr<compute::Event> FileClients::StartSync(Scope scope) {
  auto event = port_.NewEvent();
  const auto done = [this, event, scope, number = done_](int error) {
    if (error == 0) tell_(FilesSynced{mount_, number, volume_->vdl(), scope});
    event->Set();
  };
  files_->Sync(done, /*thread=*/0, scope);
  return event;
}

// ---- who looks ----------------------------------------------------------------------------------

void FileClients::Watch() {
  do {
    LookAtPast();
  } while (port_.Pause(kWatchEvery));
}

void FileClients::LookOnceMore() {
  port_.Run([this] {
    while (!LookAtPast() && port_.Pause(kAgain)) {
    }
  });
}

// A mount of its own that only reads, as `hexad-mount --at` makes it.
bool FileClients::LookAtPast() {
  const auto view = volume_->PinReadPoint();
  if (port_.ended()) return false;
  Mount& mount = AddMount(view->read_point());
  MountedFiles& files = mount.files;
  const auto opened = Ask(
      files, [](FileSystem& f) { return f.Open(compute::files::FileTime()); }, /*changes=*/false);
  bool seen = false;
  if (opened.ok()) {
    // An idle mount gives a backtrack time to abandon its read point.
    if (prng_.OneIn(3)) port_.Pause(kIdleMount);
    seen = Look(files, view->read_point(), 0);
  } else if (opened.error == EINVAL) {
    std::string problem = files.problem();
    if (absl::StrContains(problem, "this volume is empty")) problem.clear();
    const std::vector<FileSeen> none;
    tell_(FilesSeen{compute_.id(), view->read_point(), 0, &none, &problem});
  }
  files.Close();
  mount.ends = true;
  mount.Wake();
  return seen;
}

bool FileClients::Look(MountedFiles& files, Lsn read_point, uint64_t mount) {
  std::vector<FileSeen> all;
  const int error = LookAtFiles(
      [&](auto operation) {
        // What is asked of a file system and its twin alike; here it is the file system.
        return Ask(files, [operation](FileSystem& f) { return operation(f); }, /*changes=*/false);
      },
      all);
  const std::string problem = files.problem();
  if (port_.ended() || (error != 0 && problem.empty())) return false;
  tell_(FilesSeen{compute_.id(), read_point, mount, &all, &problem});
  ++looks_;
  return true;
}

}  // namespace hexad::sim
