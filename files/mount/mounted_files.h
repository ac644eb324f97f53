// Runs operations on the file system of one volume, and commits what they change. No thread waits here:
//
//   an operation --> the core --> answered
//                     |   ^
//      it wants pages |   | tried again by the callback that brings them
//                     v   |
//                  Volume::ReadPages
//
//   Sync --> the whole window as one MTR --> ordered --> durable: all who asked are answered
//                                              |
//                  the next window leaves <----+      one after the other, never side by side
//
// An MTR that the volume does not take (no write quorum) is offered until it does, and the next ones
// stand behind it. Meanwhile the window grows up to a bound; then whoever writes waits as well.
//
// An MTR is a difference to the pages as the one before it left them. So the mount ends, as fenced, if
// an epoch cuts one off (compute/core/gapless.h). Changed pages stay here until they are durable:
// between two epochs the volume shows only durable pages.
//
// The volume's callbacks may come on the calling thread: only IsCached, StartDirectRead and vdl are
// called under the mutex.
#pragma once

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "files/core/file_system.h"
#include "files/core/space_budget.h"
#include "files/mount/lookups.h"
#include "files/mount/pending_syncs.h"
#include "files/mount/removals.h"
#include "files/mount/stall_log.h"
#include "files/mount/sync_pause.h"
#include "files/mount/write_parts.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

Instant SteadyNow();

struct MountOptions {
  Lsn read_point = Volume::kNewest;  // any other: to read only, and a view keeps it
  uint64_t most_pages = uint64_t{1} << 27;
  bool use_reserve = false;       // of the nodes' disks
  size_t cache_bytes = 32 << 20;  // for the tree and the pages in use; the volume caches the rest
  size_t flush_bytes = 4 << 20;   // a window of so many leaves without anybody asking for it,
  Duration flush_after = Duration::Seconds(1);  // and any window after so long
  size_t most_bytes = 48 << 20;  // that were written and not ordered; beyond it writers wait
  uint64_t read_ahead_bytes = FileSystemOptions().read_ahead_bytes;
  Duration retry_after = Duration::Millis(100);
  std::function<Instant()> clock = SteadyNow;  // the simulator has its own
  // As caller_threads.h, for parts that come with a count.
  std::function<std::optional<uint64_t>(pid_t thread)> write_calls;
  std::function<ThreadActivity(pid_t thread)> activity;
  // As SyncPause::Run.
  std::function<void(pid_t thread, const SyncPause::Sync& sync, SyncPause::Synced answer)> run_sync;
};

// What operations work on, under one mutex.
struct MountState {
  FileSystem files;
  Lookups lookups;
  WriteParts parts;
  SpaceBudget budget;
  Removals removals = {};
  bool refused_write_back = false;  // of a memory map, with ENOSPC
};

// Thread-safe. It must outlive the volume's callbacks: close the volume first.
class MountedFiles {
 public:
  // `end` is called once, if nothing can be answered any more, with the reason: FENCED, or what is
  // wrong. Every operation ends with EIO from then on.
  MountedFiles(std::shared_ptr<Volume> volume, const MountOptions& options,
               std::function<void(const absl::Status&)> end);
  MountedFiles(const MountedFiles&) = delete;
  MountedFiles& operator=(const MountedFiles&) = delete;

  // `attempt` takes a MountState& and gives an Answer<T>. It is called under the mutex, and again
  // when pages that it wanted are here. `reply` takes that answer, once, outside the mutex, on
  // this thread or on one of the volume's. An attempt that points to what does not outlive this call
  // has a method Keep(), which is called before it has to wait. `thread` is for Interrupt.
  template <class Attempt, class Reply>
  void Read(Attempt attempt, Reply reply, pid_t thread = 0) {
    Run({false, thread, Instant::Never()}, std::move(attempt), std::move(reply));
  }
  // The same for what adds to the window: it may have to wait for room. An attempt that is a part of
  // a write() has a member `part` (write_parts.h).
  template <class Attempt, class Reply>
  void Change(Attempt attempt, Reply reply, pid_t thread = 0) {
    Run({true, thread, Instant::Never()}, std::move(attempt), std::move(reply));
  }
  // As Change, after this call has returned: long work goes in steps, with requests served between them.
  template <class Attempt, class Reply>
  void ChangeLater(Attempt attempt, Reply reply) {
    Postpone(std::make_unique<WaitingFor<Attempt, Reply>>(*this, Request{true, 0, Instant::Never()},
                                                          std::move(attempt), std::move(reply)));
  }

  // Told 0 when everything that was answered before this call is durable, or EIO. With
  // Scope::kOrdered, deferred writes need not be.
  using Synced = std::function<void(int error)>;
  void Sync(Synced done, pid_t thread = 0, Scope scope = Scope::kAll);
  // This thread asks for something else than to write: see write_parts.h.
  void Heard(CallerId caller);
  // Answers the waiting requests of killed threads with EINTR, so that they can exit. A change that is
  // interrupted is not applied. FUSE's own interrupts do not serve: the kernel sends one for the first
  // signal, fatal or not, and none for a later SIGKILL (request_wait_answer in fs/fuse/dev.c).
  void Interrupt(const std::function<bool(pid_t)>& is_killed);

  // Who writes nothing gets no refusal from which it would learn that the volume has another writer.
  void EndIfFenced();

  // Every Change ends with EIO from now on, but for the rest of a write() that has begun. So the next
  // Sync covers all changes that were ever answered.
  void RefuseChanges();
  // No write() has begun whose rest may still come.
  bool WritesAreWhole();
  // Every operation ends with EIO from now on; nobody is told the reason. Returns the files that the
  // kernel may have cached.
  std::vector<Ino> Close();

  // Does what is due, and says when to come again. `wake` is called, under the mutex, if that has to
  // be earlier than what was said last.
  Instant Tick(Instant now);
  void set_wake(std::function<void()> wake);

  Volume& volume() const { return *volume_; }
  uint32_t page_size() const { return volume_->page_size(); }
  // What is wrong with the file system, if Open failed.
  std::string problem() const;
  // Bytes that were written and are not ordered yet.
  size_t waiting_bytes() const;
  Instant Now() const { return options_.clock(); }

 private:
  struct Request {
    bool changes;
    pid_t thread;      // 0: it cannot be interrupted
    Instant space_by;  // see Removals::MayFree
  };
  class Waiting {
   public:
    explicit Waiting(Request of) : request(of) {}
    virtual ~Waiting() = default;
    virtual void TryAgain() = 0;
    virtual void Fail(int error) = 0;
    const Request request;
    PageNo page;  // in for_pages_: one of those that it waits for
  };
  using WaitingList = std::vector<std::unique_ptr<Waiting>>;

  template <class Attempt, class Reply>
  class WaitingFor final : public Waiting {
   public:
    WaitingFor(MountedFiles& files, Request of, Attempt attempt, Reply reply)
        : Waiting(of), files_(files), attempt_(std::move(attempt)), reply_(std::move(reply)) {}
    void TryAgain() override { files_.Run(request, std::move(attempt_), std::move(reply_)); }
    void Fail(int error) override { reply_(std::invoke_result_t<Attempt&, MountState&>{error}); }

   private:
    MountedFiles& files_;
    Attempt attempt_;
    Reply reply_;
  };

  // A window that was taken and is not ordered.
  struct Taken {
    std::shared_ptr<const Mtr> mtr;
    size_t bytes = 0;  // of its pages
    std::vector<Synced> syncs;
  };

  template <class Attempt, class Reply>
  void Run(Request request, Attempt attempt, Reply reply) {
    const bool changes = request.changes;
    using Answered = std::invoke_result_t<Attempt&, MountState&>;
    Answered answer;
    bool order = false;
    absl::ReleasableMutexLock lock(&mutex_);
    const WritePart* part = nullptr;
    if constexpr (requires { attempt.part; }) part = &attempt.part;
    // A rest waits for nothing but pages: the window cannot leave without it.
    const bool is_rest = part != nullptr && state_.parts.Continues(*part, Now());
    const bool is_refused = is_over_ || (changes && refuses_changes_ && !is_rest);
    bool waits = part != nullptr && !is_rest && MustWait(part->caller(), order);
    waits = !is_refused && !is_rest && (waits || (changes && !HasRoom()));
    const SpaceBudget::Estimate disks = EstimateSpace(part == nullptr ? 0 : part->size);
    // Refusing a rest would tear its write(). Write-back of a memory map is refused too: if it
    // waited, msync would hold the inode lock that unlink needs.
    state_.files.set_disk_state(is_rest ? quorum::SpaceState::kOk : disks.worst_case);
    if (!waits) answer = is_refused ? Answered{EIO} : attempt(state_);
    while (changes && answer.error == ENOSPC && MakeSpace(answer.error)) answer = attempt(state_);
    if (changes && !is_rest && answer.error == ENOSPC) {
      waits = AwaitSpace(disks, request);
    }
    if (answer.error == kHasMoreSteps) {
      waits = true;
      order = Depart(Now()) || order;
      WakeBy(Instant());
    }
    if (part != nullptr && !waits) Note(*part, is_rest, answer.error);
    if (waits || answer.error == kWantsPages) {
      if constexpr (requires { attempt.Keep(); }) attempt.Keep();
      const bool replaces_pages = part != nullptr && part->IsAligned(page_size());
      if (is_rest || answer.error == kHasMoreSteps) request.thread = 0;  // it is partly applied
      auto waiting = std::make_unique<WaitingFor<Attempt, Reply>>(
          *this, request, std::move(attempt), std::move(reply));
      waiting->page = state_.files.last_wanted();
      (waits ? for_room_ : for_pages_).push_back(std::move(waiting));
      std::vector<WantedPage> wanted;
      if (!waits) wanted = state_.files.TakeWanted();
      lock.Release();
      if (order) OrderNext();
      return Fetch(std::move(wanted), replaces_pages);
    }
    const auto [spent, discarded] = state_.files.Trim();
    if (changes) order = Depart(Now()) || order;
    if (order) order = !LeaveToTick();
    lock.Release();
    if (order) OrderNext();  // first: somebody may wait for it, and a reply may take its time
    if (!spent.empty()) volume_->Uncache(spent);
    if (!discarded.empty() && direct_ != nullptr) direct_->Discard(discarded);
    reply(std::move(answer));
  }

  void Postpone(std::unique_ptr<Waiting> change);
  void StartSync(Synced done, Scope scope);
  void Fetch(std::vector<WantedPage> wanted, bool replaces_pages);
  void Fetched(const std::vector<WantedPage>& wanted,
               std::vector<absl::StatusOr<PageSnapshot>> read);

  // Gives back a part of what removed files still hold. False: nothing, or `error` is why not.
  bool MakeSpace(int& error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // For a change that got ENOSPC in the worst case. True: it waits, and Tick tries it again.
  bool AwaitSpace(SpaceBudget::Estimate disks, Request& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  SpaceBudget::Estimate EstimateSpace(uint64_t request_bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void UpdateBudget() ABSL_LOCKS_EXCLUDED(mutex_);
  bool HasRoom() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // A window that is due waits for the rest of each write(), and none begins meanwhile: whoever syncs
  // would wait for ever. `order` as Depart says it.
  bool MustWait(CallerId caller, bool& order) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Tells state_.parts how the attempt has ended.
  void Note(const WritePart& part, bool is_rest, int error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Asks the kernel which write() calls have returned. Never on a thread that serves requests: the
  // kernel answers only after the writer's exec(), which may itself wait for a request.
  void CountCalls() ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes the window if it is time. True: an MTR is ready, and the caller is to call OrderNext.
  bool Depart(Instant now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Leaves the MTRs that Depart has made ready to Tick's thread, so that writers go on meanwhile. False
  // if a sync waits for them, or no thread can be woken.
  bool LeaveToTick() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void TakeWindow(Scope scope) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OrderNext();
  // True: another MTR is to be ordered.
  bool Ordered(const absl::StatusOr<Lsn>& outcome);
  void AwaitDurable(Lsn lsn, std::vector<Synced> syncs);
  Instant NextDeadline(Instant now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeBy(Instant when) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(const absl::Status& why);  // OK: `end` is not called

  const std::shared_ptr<Volume> volume_;
  DirectReads* const direct_ = dynamic_cast<DirectReads*>(volume_.get());
  const MountOptions options_;
  const std::function<void(const absl::Status&)> end_;

  PendingSyncs syncs_;

  mutable absl::Mutex mutex_;
  MountState state_ ABSL_GUARDED_BY(mutex_);
  bool is_over_ ABSL_GUARDED_BY(mutex_) = false;
  bool refuses_changes_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<bool> has_parts_{false};  // state_.parts is not empty
  WaitingList for_pages_ ABSL_GUARDED_BY(mutex_);
  WaitingList for_room_ ABSL_GUARDED_BY(mutex_);
  bool awaits_report_ ABSL_GUARDED_BY(mutex_) = false;  // one of them does, of free space
  bool is_held_ ABSL_GUARDED_BY(mutex_) = false;  // a window is due, and a write() is not whole

  std::deque<Taken> line_ ABSL_GUARDED_BY(mutex_);  // the first is being ordered, or held back
  size_t line_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_ordering_ ABSL_GUARDED_BY(mutex_) = false;  // somebody is in OrderNext, or called back
  std::vector<Synced> next_syncs_ ABSL_GUARDED_BY(mutex_);      // of the window that is not taken
  Scope next_scope_ ABSL_GUARDED_BY(mutex_) = Scope::kOrdered;  // the widest of those
  Lsn newest_ ABSL_GUARDED_BY(mutex_);                          // that was ordered here
  std::deque<Lsn> undurable_ ABSL_GUARDED_BY(mutex_);  // ordered MTRs whose pages stay here
  Lsn durable_ ABSL_GUARDED_BY(mutex_);                // up to here at least

  Instant window_since_ ABSL_GUARDED_BY(mutex_) = Instant::Never();  // Never(): nothing changed
  Instant order_again_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  Instant read_again_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  struct Unsure {
    Lsn lsn;
    std::vector<Synced> syncs;
  };
  std::vector<Unsure> ask_again_ ABSL_GUARDED_BY(mutex_);
  Instant ask_at_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  Instant wakes_at_ ABSL_GUARDED_BY(mutex_) = Instant::Never();
  std::function<void()> wake_ ABSL_GUARDED_BY(mutex_);

  StallLog stalls_ ABSL_GUARDED_BY(mutex_) = StallLog(options_.most_bytes);
  bool said_unreadable_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::compute::files
