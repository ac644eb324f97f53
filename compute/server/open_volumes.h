// The volumes that a compute process has open, or is opening: each on a thread of its own that
// keeps trying while storage is not there, so that a compute started too early serves as soon as it
// can.
//
// What is open costs memory, streams and heartbeats. So once kMostIdle are open, those that nobody
// uses are closed for others, the one that was asked for longest ago first, and opened again when
// somebody asks for them (Serve). Kept ones, which the command line expects to be open, are closed
// only when there is no room at all.
//
// A standby (succession.h) has no volume open, and opens none for its clients.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/failover/core/roles.h"
#include "compute/server/volume_checks.h"
#include "process/cond_var.h"

namespace hexad::compute {

// Thread-safe.
class OpenVolumes {
 public:
  static constexpr size_t kMostIdle = 64;
  static constexpr size_t kMaxVolumes = 256;  // open or being opened

  explicit OpenVolumes(std::unique_ptr<Cluster> cluster) : cluster_(std::move(cluster)) {}
  ~OpenVolumes();  // CloseAll, and waits for openings to end

  ClusterId cluster() const { return cluster_->id(); }
  // Starts opening a volume that this process is there for, and keeps it, unless that was done
  // before. INVALID_ARGUMENT if it is open otherwise (read-only or not). Does not wait.
  absl::Status Start(const std::string& name, const OpenOptions& options);
  // Start for all of them. Where there is no room they are opened when somebody asks for them.
  // Until then nobody is served.
  absl::Status StartAll(const std::vector<std::string>& names);
  // A volume that was opened because somebody asked for it is one that this process is there for.
  void Keep(const std::string& name);
  // Opens a volume that somebody asks for: waits until it is open, or its opening failed for good,
  // or `deadline`. Unlike Start's, a name that cannot be opened is forgotten: whoever invents names
  // neither ends this process (Failure) nor fills its memory. RESOURCE_EXHAUSTED if kMaxVolumes are
  // in use.
  absl::StatusOr<std::shared_ptr<Volume>> Open(const std::string& name, const OpenOptions& options,
                                               Instant deadline);
  // For a client that wants to work with the volume. As Find, but one that is not open, or was
  // taken by another writer, is opened if nobody else writes to it. UNAVAILABLE: not now.
  // NOT_FOUND: there is certainly no such volume.
  absl::StatusOr<std::shared_ptr<Volume>> Serve(const std::string& name, Instant deadline);
  // Makes a clone of a volume, which may be open here or not; it is not opened by this.
  absl::StatusOr<ClonedVolume> Clone(const CloneSpec& spec) { return cluster_->Clone(spec); }
  // ... and opens it for writing. If only that fails, the message says that the clone is there.
  absl::StatusOr<ClonedVolume> CloneAndOpen(const CloneSpec& spec, Duration open_timeout);
  absl::StatusOr<int> DropOrphanClones() { return cluster_->DropOrphanClones(); }
  // Closes volumes that somebody has dropped; says how many. Waits for storage.
  int CloseDropped();
  // NOT_FOUND if nobody asked for it; UNAVAILABLE while it is being opened; why it failed.
  absl::StatusOr<std::shared_ptr<Volume>> Find(const std::string& name);
  // Stops openings and closes every volume, so that whoever waits for one wakes. Nothing is opened
  // after it.
  void CloseAll();
  // NOT_FOUND if it is not open.
  absl::Status Close(const std::string& name);

  // Every volume here, by name; those that are being opened say why they are not open yet.
  std::vector<VolumeStatus> Describe();
  // Those that are open now, by name.
  std::map<std::string, std::shared_ptr<Volume>> All();
  // The first of Start's openings that failed for good (no such volume), if any.
  absl::Status Failure();

  // Closes every volume. From now on each request for one gets UNAVAILABLE.
  void StandBy();
  bool is_standby();
  // NOT_FOUND if the volume was dropped, even if another one has its name now.
  absl::Status CheckExists(const ServedVolume& volume) {
    return checks_.CheckExists(volume.name, volume.timeline);
  }
  absl::Status CheckPrimary(const std::string& name) { return checks_.CheckPrimary(name); }
  absl::StatusOr<std::shared_ptr<Volume>> Look(const std::string& name) {
    return checks_.Look(name);
  }
  // Ends standing by, unless the segments of the first volume still hear its writer (UNAVAILABLE).
  // The other volumes open in the background, each only if it has no writer.
  absl::Status TakeOver(const std::vector<ServedVolume>& volumes, const std::stop_token& stop);
  // Forgets the volumes that TakeOver could not open. Returns the reasons.
  std::vector<absl::Status> ForgetUninherited();
  struct Served {
    bool standby = false;
    uint64_t changes = 0;
    std::vector<ServedVolume> volumes;  // by name, as Describe saw them last
  };
  // Waits until `deadline` while Served::changes equals `known`. UNAVAILABLE after CloseAll.
  absl::StatusOr<Served> AwaitServed(uint64_t known, Instant deadline);

 private:
  struct Entry {
    OpenOptions options;
    std::shared_ptr<Volume> volume;
    // As Describe saw it last.
    VolumeMode mode = VolumeMode::kReadWrite;
    bool lost_segments = false;
    TimelineId timeline;
    uint32_t epoch = 0;
    absl::Status trouble;  // the last attempt's
    bool failed = false;   // for good
    bool kept = false;
    bool asked = false;  // by Open: nobody depends on it
    bool inherited = false;
    bool closing = false;
    int awaited = 0;        // by so many calls of Open
    uint64_t used = 0;      // when it was asked for last, as asked_for_ counts
    std::stop_source stop;  // of the opening
    std::thread opener;
  };
  using Entries = std::vector<std::shared_ptr<Entry>>;

  absl::Status StartLocked(const std::string& name, const OpenOptions& options, bool asked)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Entries TakeIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::map<std::string, std::shared_ptr<Entry>>::iterator LongestIdle(bool kept)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ForgetIfFailed(const std::string& name, const std::shared_ptr<Entry>& entry);
  void KeepOpening(const std::string& name, const std::shared_ptr<Entry>& entry);
  absl::StatusOr<std::shared_ptr<Volume>> TakeBack(const std::string& name);
  static bool IsIdle(const Entry& entry);
  bool IsDropped(const std::string& name, const Volume& volume) ABSL_LOCKS_EXCLUDED(mutex_);

  const std::unique_ptr<Cluster> cluster_;
  VolumeChecks checks_{*cluster_};
  absl::Mutex taking_back_ ABSL_ACQUIRED_BEFORE(mutex_);  // one at a time
  absl::Mutex mutex_;
  process::CondVar changed_;
  std::map<std::string, std::shared_ptr<Entry>> entries_ ABSL_GUARDED_BY(mutex_);
  uint64_t asked_for_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t changes_ ABSL_GUARDED_BY(mutex_) = 1;
  bool standby_ ABSL_GUARDED_BY(mutex_) = false;
  bool all_started_ ABSL_GUARDED_BY(mutex_) = false;
  bool closing_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::compute
