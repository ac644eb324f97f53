// I1 files: at any commit of the volume or of a clone, every name, attribute and byte is what the
// reference model has after the first k operations of that commit's history.
//
//   - k covers every operation that was synced at that commit or an ancestor.
//   - k covers no operation done after the commit was issued, undone by a backtrack, or done on the
//     other side of a clone's fork.
//   - k never decreases from a commit to its descendants.
//   - All readers of a commit find the same k, whether they read the parent or a clone.
//
// Deferrable overwrites among those k may be missing, as tests/model/byte_history.h allows: none is torn.
// But none is missing after a sync of Scope::kAll, or after an ancestor commit had it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/model/byte_history.h"
#include "tests/model/file_system_twin.h"
#include "tests/sim/checker.h"
#include "tests/sim/checkers/commit_tree.h"
#include "tests/sim/files_workload.h"

namespace hexad::sim {

class FilesChecker : public Checker {
 public:
  std::string name() const override { return "I1 files"; }
  void See(const Event& event) override;

 private:
  using Twin = compute::files::Twin;
  using ByteHistory = compute::files::ByteHistory;
  using Commit = CommitTree::Commit;
  struct State {
    const Commit* commit = nullptr;
    FilePlace newest;
    ByteHistory::Numbers missing = {};  // deferred writes of the mount of `newest`
  };
  struct Synced {
    const Commit* commit = nullptr;
    FilePlace newest;
    FilePlace complete;  // no write of this mount is missing up to here; {}: Scope::kOrdered
  };
  // What a mount that writes found, and what its clients have done since.
  struct Line {
    FilePlace from;  // {}: it has made the file system
    Twin base;
    std::vector<FileOperation> operations = {};
    // `base` with the first `done` of them.
    Twin twin = base;
    uint64_t done = 0;
    std::map<compute::files::Ino, ByteHistory> histories = {};
    uint64_t recorded = 0;  // operations that `histories` covers; at least `done`
  };

  void Dispatch(TimelineId timeline, const Event& event);
  void OnIssued(TimelineId timeline, const MtrIssued& issued);
  void OnDone(const FileDone& done);
  void OnSynced(TimelineId timeline, const FilesSynced& synced);
  void OnSeen(TimelineId timeline, const FilesSeen& seen);
  void OnRead(const FileRead& read);
  // nullptr: nobody has done that.
  Twin* TwinAt(const FilePlace& place);
  // Adds the line's next operation to its histories. REQUIRES: its twin has all operations before it.
  static void Record(Line& line);
  // Removes from `twin`, which is at `place`, the deferred writes that were not seen, and returns them.
  ByteHistory::Numbers UndoMissing(const FilesSeen& seen, const FilePlace& place, Twin& twin) const;
  void Compare(const FilesSeen& seen, const FilePlace& place, Twin& twin);
  // Fails and returns nullptr if there is no such commit.
  const Commit* CommitAt(TimelineId timeline, Lsn lsn);
  void CheckAncestry(ProcessId process, const State& found);
  void CheckOrder(ProcessId process, const State& found);
  void CheckWritesStay(const State& earlier, const State& later);
  void CheckDurable(const Synced& synced, const State& found);
  // The operation that a mount without any of its own stands at.
  FilePlace Stands(FilePlace place) const;
  // Is `earlier` in the history that ends with `place`?
  bool Holds(FilePlace place, const FilePlace& earlier) const;

  CommitTree commits_;
  std::map<ProcessId, uint64_t> mounts_;
  std::map<uint64_t, Line> lines_;                   // by mount
  std::map<const Commit*, FilePlace> issued_after_;  // the last operation that a commit can hold
  std::vector<State> seen_;
  std::vector<Synced> synced_;
};

}  // namespace hexad::sim
