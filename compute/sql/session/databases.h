// The databases of a process, by name: one for each open volume, and one for each position of one
// that somebody reads at.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/sql/session/server.h"
#include "compute/sqlite/sqlite_vfs.h"

namespace hexad::compute::sql {

// Thread-safe.
class Databases : public DatabaseDirectory {
 public:
  Databases(FindVolume find, ReplicaHooks hooks)
      : find_(std::move(find)), hooks_(std::move(hooks)) {}

  // "main" or "main@LSN". INVALID_ARGUMENT, OUT_OF_RANGE: no such position.
  absl::StatusOr<std::shared_ptr<Database>> Find(const std::string& name) override;
  // Lets go of databases that nobody uses, so that their volumes may be closed, and of pages that
  // are durable by now. To be called now and then.
  void Tidy();

 private:
  std::vector<std::shared_ptr<Database>> TakeUnused() ABSL_LOCKS_EXCLUDED(mutex_);

  const FindVolume find_;
  const ReplicaHooks hooks_;
  absl::Mutex mutex_;
  // Of the volume as it is open now: one that was closed and opened again is another. One that
  // nobody uses stays for as long as it knows of commits that are not durable: without it a new
  // reader would have to wait for them.
  std::map<std::string, std::shared_ptr<Database>> by_name_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute::sql
