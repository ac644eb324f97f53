#include "compute/server/open_volumes.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "process/baton.h"

namespace hexad::compute {
namespace {

constexpr std::chrono::milliseconds kRetryAfter(500);
constexpr Duration kUsualRenewalTime = Duration::Millis(100);

// What another attempt may change. An automatic opening gives up when it has met a living writer.
bool IsWorthRetrying(const absl::Status& status, const OpenOptions& options, Instant since) {
  return absl::IsUnavailable(status) && (!options.automatic || MonotonicNow() - since < kLastWord);
}

// Nodes that are up say that they never had its segments: most likely it was dropped.
bool HasLostSegments(const VolumeStatus& status) {
  const auto lost = [](const quorum::PgDescription::MemberState& member) {
    return member.up && !member.trusted;
  };
  return status.mode == VolumeMode::kReadOnly &&
         std::ranges::any_of(status.pgs, [&lost](const quorum::PgDescription& pg) {
           return std::ranges::any_of(pg.members, lost);
         });
}

absl::Status StandsBy() {
  return absl::UnavailableError(
      "this compute is a standby, and serves only once the writer is lost; connect to the writer, "
      "or name every address as hexad status prints them");
}

}  // namespace

OpenVolumes::~OpenVolumes() {
  CloseAll();
  for (auto& [name, entry] : entries_) entry->opener.join();
}

// All at once: each may have to wait for nodes that hang.
void OpenVolumes::CloseAll() {
  std::vector<std::thread> closers;
  {
    const absl::MutexLock lock(&mutex_);
    closing_ = true;
    for (auto& [name, entry] : entries_) {
      entry->closing = true;
      entry->stop.request_stop();
      if (entry->volume == nullptr) continue;
      closers.emplace_back([volume = entry->volume] { volume->Close(); });
    }
    changed_.SignalAll();
  }
  for (std::thread& closer : closers) closer.join();
}

absl::Status OpenVolumes::Start(const std::string& name, const OpenOptions& options) {
  const absl::MutexLock lock(&mutex_);
  return StartLocked(name, options, /*asked=*/false);
}

absl::Status OpenVolumes::StartLocked(const std::string& name, const OpenOptions& options,
                                      bool asked) {
  if (closing_) return absl::UnavailableError("this compute is stopping");
  if (standby_) return StandsBy();
  const auto known = entries_.find(name);
  if (known != entries_.end() && !known->second->failed) {
    if (known->second->options.read_only == options.read_only) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("volume ", name, " is open ",
                                                   options.read_only ? "for writing" : "read-only",
                                                   " here; close it first"));
  }
  Entries idle = known == entries_.end() && asked ? TakeIdle() : Entries();
  if (known == entries_.end() && entries_.size() >= kMaxVolumes) {
    return absl::ResourceExhaustedError(
        absl::StrCat(kMaxVolumes, " volumes are in use at this compute; close one first"));
  }
  if (known != entries_.end()) known->second->opener.join();  // it has ended: it failed
  auto entry = std::make_shared<Entry>();
  entry->options = options;
  entry->options.lease = kComputeLease;
  entry->options.stop = entry->stop.get_token();
  entry->asked = asked;
  entry->kept = !asked;
  entry->used = ++asked_for_;
  entry->trouble = absl::UnavailableError(absl::StrCat("volume ", name, " is being opened"));
  entry->opener = std::thread([this, name, entry, idle = std::move(idle)] {
    KeepOpening(name, entry);
    for (const auto& closed : idle) closed->opener.join();  // then they go, and their volumes close
  });
  entries_[name] = entry;
  NoteChange();
  return absl::OkStatus();
}

void OpenVolumes::NoteChange() {
  ++changes_;
  changed_.SignalAll();
}

// Nobody has it but this list, and its last commit is durable or somebody else's to tell.
bool OpenVolumes::IsIdle(const Entry& entry) {
  return entry.volume != nullptr && entry.volume.use_count() == 1 && entry.awaited == 0 &&
         (entry.mode == VolumeMode::kFenced || entry.volume->newest() <= entry.volume->vdl());
}

// entries_.end(): there is none.
std::map<std::string, std::shared_ptr<OpenVolumes::Entry>>::iterator OpenVolumes::LongestIdle(
    bool kept) {
  auto longest = entries_.end();
  for (auto at = entries_.begin(); at != entries_.end(); ++at) {
    if (at->second->kept != kept || !IsIdle(*at->second)) continue;
    if (longest == entries_.end() || at->second->used < longest->second->used) longest = at;
  }
  return longest;
}

// Those to close so that another one has room. A volume that is looked at just now is no candidate;
// the next opening looks again.
OpenVolumes::Entries OpenVolumes::TakeIdle() {
  Entries idle;
  while (entries_.size() >= kMostIdle) {
    auto longest = LongestIdle(/*kept=*/false);
    if (longest == entries_.end() && entries_.size() >= kMaxVolumes) {
      longest = LongestIdle(/*kept=*/true);
    }
    if (longest == entries_.end()) break;
    checks_.NoteLeft(longest->first, longest->second->volume->Status().epoch);
    idle.push_back(std::move(longest->second));
    entries_.erase(longest);
  }
  return idle;
}

void OpenVolumes::KeepOpening(const std::string& name, const std::shared_ptr<Entry>& entry) {
  const Instant since = MonotonicNow();
  // Those that this process is there for were chosen by who knows them.
  const bool may_hold_files = entry->asked && !entry->options.read_only;
  while (!entry->stop.stop_requested()) {
    const absl::Status no_files =
        may_hold_files ? checks_.CheckHoldsNoFiles(name) : absl::OkStatus();
    auto volume = no_files.ok() ? cluster_->Open(name, entry->options)
                                : absl::StatusOr<std::shared_ptr<Volume>>(no_files);
    // Closed without the lock if it is too late.
    const absl::MutexLock lock(&mutex_);
    if (entry->closing) return;
    if (volume.ok()) {
      entry->volume = *std::move(volume);
      changed_.SignalAll();
      return;
    }
    entry->trouble = volume.status();
    entry->failed = !IsWorthRetrying(volume.status(), entry->options, since);
    // The compute continues without it. Once it is a primary, a client's request opens it.
    if (IsRoleError(entry->trouble) && !std::exchange(entry->asked, true)) {
      spdlog::info("not opened: {}", std::string(entry->trouble.message()));
    }
    changed_.SignalAll();
    if (entry->failed) return;
    const auto retry_at = std::chrono::steady_clock::now() + kRetryAfter;
    while (!entry->closing && changed_.WaitUntil(&mutex_, retry_at)) {
    }
  }
}

absl::StatusOr<std::shared_ptr<Volume>> OpenVolumes::Open(const std::string& name,
                                                          const OpenOptions& options,
                                                          Instant deadline) {
  std::shared_ptr<Entry> entry;
  absl::Status trouble;
  {
    const absl::MutexLock lock(&mutex_);
    if (absl::Status started = StartLocked(name, options, /*asked=*/true); !started.ok()) {
      return started;
    }
    entry = entries_.at(name);
    if (entry->volume == nullptr) process::PassBaton();
    ++entry->awaited;
    while (entry->volume == nullptr && !entry->failed && !entry->closing &&
           changed_.WaitUntil(&mutex_, SteadyTime(deadline))) {
    }
    --entry->awaited;
    if (entry->volume != nullptr) return entry->volume;
    trouble = entry->trouble;
  }
  ForgetIfFailed(name, entry);
  return trouble;
}

bool OpenVolumes::IsDropped(const std::string& name, const Volume& volume) {
  return absl::IsNotFound(checks_.CheckExists(name, volume.Status().manifest.timeline));
}

int OpenVolumes::CloseDropped() {
  int closed = 0;
  for (const auto& [name, volume] : All()) {
    const VolumeStatus status = volume->Status();
    const bool is_suspect = status.mode == VolumeMode::kFenced || HasLostSegments(status);
    if (!is_suspect || !IsDropped(name, *volume)) continue;
    if (Close(name).ok()) ++closed;
  }
  return closed;
}

// Another writer has taken the volume, and may have left it since. Sessions that have the old handle
// keep it, and are told that it is fenced.
absl::StatusOr<std::shared_ptr<Volume>> OpenVolumes::TakeBack(const std::string& name) {
  process::PassBaton();
  const absl::MutexLock one_at_a_time(&taking_back_);
  OpenOptions options = checks_.ForClient(name);
  options.lease = kComputeLease;
  {
    const absl::MutexLock lock(&mutex_);
    const auto known = entries_.find(name);
    if (known == entries_.end()) return absl::UnavailableError("it was closed meanwhile");
    const Entry& entry = *known->second;
    if (entry.mode != VolumeMode::kFenced && entry.volume != nullptr) return entry.volume;
    options.stop = entry.stop.get_token();
  }
  auto volume = cluster_->Open(name, options);
  if (!volume.ok()) return volume;
  std::shared_ptr<Volume> before = *volume;  // ends after the lock
  const absl::MutexLock lock(&mutex_);
  const auto known = entries_.find(name);
  if (closing_ || known == entries_.end()) return absl::UnavailableError("it was closed meanwhile");
  before.swap(known->second->volume);
  known->second->mode = VolumeMode::kReadWrite;
  return volume;
}

absl::StatusOr<std::shared_ptr<Volume>> OpenVolumes::Serve(const std::string& name,
                                                           Instant deadline) {
  bool fenced = false;
  bool writable = false;
  bool lost_segments = false;
  std::shared_ptr<Volume> volume;
  {
    const absl::MutexLock lock(&mutex_);
    if (standby_) return StandsBy();
    if (!all_started_) return absl::UnavailableError("this compute is starting");
    const auto known = entries_.find(name);
    if (known != entries_.end()) {
      const Entry& entry = *known->second;
      if (entry.volume == nullptr && !entry.asked) return entry.trouble;
      known->second->used = ++asked_for_;
      volume = entry.volume;
      fenced = volume != nullptr && entry.mode == VolumeMode::kFenced;
      writable = entry.mode == VolumeMode::kReadWrite;
      lost_segments = entry.lost_segments;
    }
  }
  if (fenced && !IsDropped(name, *volume)) return TakeBack(name);
  if (volume == nullptr) return Open(name, checks_.ForClient(name), deadline);
  // A failed renewal is the first sign of a drop.
  const bool suspect = lost_segments || (writable && !AwaitLease(*volume, kUsualRenewalTime).ok());
  if (!fenced && (!suspect || !IsDropped(name, *volume))) return volume;
  volume.reset();
  Close(name).IgnoreError();  // NOT_FOUND: somebody else has found out as well
  return Open(name, checks_.ForClient(name), deadline);
}

absl::StatusOr<ClonedVolume> OpenVolumes::CloneAndOpen(const CloneSpec& spec,
                                                       Duration open_timeout) {
  auto cloned = Clone(spec);
  if (!cloned.ok()) return cloned;
  const auto opened = Open(spec.name, {}, MonotonicNow() + open_timeout);
  if (opened.ok()) return cloned;
  return absl::Status(opened.status().code(),
                      absl::StrCat("clone ", spec.name, " was made and is not open yet: ",
                                   std::string(opened.status().message())));
}

// Several may have waited for it: the first one forgets it.
void OpenVolumes::ForgetIfFailed(const std::string& name, const std::shared_ptr<Entry>& entry) {
  {
    const absl::MutexLock lock(&mutex_);
    const auto known = entries_.find(name);
    if (known == entries_.end() || known->second != entry) return;
    if (!entry->failed || !entry->asked) return;
    entries_.erase(known);
    NoteChange();
  }
  entry->opener.join();
}

absl::StatusOr<std::shared_ptr<Volume>> OpenVolumes::Find(const std::string& name) {
  const absl::MutexLock lock(&mutex_);
  if (standby_) return StandsBy();
  const auto known = entries_.find(name);
  if (known == entries_.end()) {
    return absl::NotFoundError(absl::StrCat("volume ", name, " is not open at this compute"));
  }
  known->second->used = ++asked_for_;
  if (known->second->volume != nullptr) return known->second->volume;
  return known->second->trouble;
}

absl::Status OpenVolumes::Close(const std::string& name) {
  std::shared_ptr<Entry> entry;
  {
    const absl::MutexLock lock(&mutex_);
    const auto known = entries_.find(name);
    if (known == entries_.end()) {
      return absl::NotFoundError(absl::StrCat("volume ", name, " is not open at this compute"));
    }
    entry = known->second;
    if (entry->volume != nullptr) checks_.NoteLeft(name, entry->volume->Status().epoch);
    entry->closing = true;
    entry->stop.request_stop();
    entries_.erase(known);
    NoteChange();
  }
  entry->opener.join();
  if (entry->volume != nullptr) entry->volume->Close();
  return absl::OkStatus();
}

std::vector<VolumeStatus> OpenVolumes::Describe() {
  std::vector<VolumeStatus> statuses;
  std::map<std::string, std::shared_ptr<Volume>> open;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& [name, entry] : entries_) {
      open[name] = entry->volume;
      if (entry->volume != nullptr || IsRoleError(entry->trouble)) continue;
      VolumeStatus status;
      status.name = name;
      status.reason = std::string(entry->trouble.message());
      statuses.push_back(std::move(status));
    }
  }
  for (const auto& [name, volume] : open) {
    if (volume == nullptr) continue;
    const VolumeStatus& status = statuses.emplace_back(volume->Status());
    const absl::MutexLock lock(&mutex_);
    const auto known = entries_.find(name);
    if (known == entries_.end() || known->second->volume != volume) continue;
    Entry& entry = *known->second;
    if (entry.mode != status.mode || entry.epoch != status.epoch.number) NoteChange();
    entry.mode = status.mode;
    entry.lost_segments = HasLostSegments(status);
    entry.timeline = status.manifest.timeline;
    entry.epoch = status.epoch.number;
  }
  return statuses;
}

absl::Status OpenVolumes::StartAll(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const absl::Status started = Start(name, {});
    if (!started.ok() && !absl::IsResourceExhausted(started)) return started;
  }
  const absl::MutexLock lock(&mutex_);
  all_started_ = true;
  return absl::OkStatus();
}

void OpenVolumes::Keep(const std::string& name) {
  const absl::MutexLock lock(&mutex_);
  if (const auto known = entries_.find(name); known != entries_.end()) known->second->kept = true;
  NoteChange();
}

std::map<std::string, std::shared_ptr<Volume>> OpenVolumes::All() {
  const absl::MutexLock lock(&mutex_);
  std::map<std::string, std::shared_ptr<Volume>> open;
  for (const auto& [name, entry] : entries_) {
    if (entry->volume != nullptr) open[name] = entry->volume;
  }
  return open;
}

absl::Status OpenVolumes::Failure() {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry->failed && !entry->asked) return entry->trouble;
  }
  return absl::OkStatus();
}

void OpenVolumes::StandBy() {
  std::vector<std::thread> closers;
  {
    const absl::MutexLock lock(&mutex_);
    standby_ = all_started_ = true;
    for (auto& [name, entry] : std::exchange(entries_, {})) {
      entry->closing = true;
      entry->stop.request_stop();
      closers.emplace_back([closed = entry, volume = entry->volume] {
        closed->opener.join();
        if (volume != nullptr) volume->Close();
      });
    }
    NoteChange();
  }
  for (std::thread& closer : closers) closer.join();
}

bool OpenVolumes::is_standby() {
  const absl::MutexLock lock(&mutex_);
  return standby_;
}

absl::Status OpenVolumes::TakeOver(const std::vector<ServedVolume>& volumes,
                                   const std::stop_token& stop) {
  OpenOptions options;
  options.automatic = true;
  options.stop = stop;
  options.lease = kComputeLease;
  const auto first = std::make_shared<Entry>();  // closes its volume after the lock
  if (!volumes.empty()) {
    auto opened = cluster_->Open(volumes.front().name, options);
    if (!opened.ok()) return opened.status();
    first->volume = *std::move(opened);
  }
  const absl::MutexLock lock(&mutex_);
  if (closing_) return absl::UnavailableError("this compute is stopping");
  standby_ = false;
  if (!volumes.empty()) {
    first->asked = true;
    first->opener = std::thread([] {});  // every entry has an opener to join
    entries_[volumes.front().name] = first;
  }
  for (const ServedVolume& volume : volumes) {
    // Without room it is opened when a client asks for it.
    if (!StartLocked(volume.name, options, /*asked=*/true).ok()) continue;
    Entry& entry = *entries_.at(volume.name);
    entry.kept = volume.kept;
    entry.inherited = true;
  }
  NoteChange();
  return absl::OkStatus();
}

std::vector<absl::Status> OpenVolumes::ForgetUninherited() {
  std::map<std::string, std::shared_ptr<Entry>> failed;
  std::vector<absl::Status> reasons;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& [name, entry] : entries_) {
      if (!entry->inherited || !entry->failed) continue;
      failed[name] = entry;
      reasons.push_back(entry->trouble);
    }
  }
  for (const auto& [name, entry] : failed) ForgetIfFailed(name, entry);
  return reasons;
}

absl::StatusOr<OpenVolumes::Served> OpenVolumes::AwaitServed(uint64_t known, Instant deadline) {
  const absl::MutexLock lock(&mutex_);
  while (changes_ == known && !closing_ && changed_.WaitUntil(&mutex_, SteadyTime(deadline))) {
  }
  if (closing_) return absl::UnavailableError("this compute is stopping");
  Served served{standby_, changes_, {}};
  for (const auto& [name, entry] : entries_) {
    if (entry->failed || entry->options.read_only) continue;
    served.volumes.push_back(
        {name, entry->timeline, entry->epoch, entry->kept, entry->mode == VolumeMode::kFenced});
  }
  return served;
}

}  // namespace hexad::compute
