// A file system in the pages of one volume: operations go in, changes of pages come out.
//
// Every change joins one window, in order. TakeChanges turns the window into one MTR, whoever wrote
// what: so the volume always holds a prefix of what was done, and needs neither a journal nor a
// check after a crash. The one exception is an overwrite that its caller allows to be deferred.
//
// An operation happens whole and at once, or not at all. If it needs pages of the volume that are
// not here it answers kWantsPages and changes nothing: read what TakeWanted names, Give it, and call
// the operation again. The exception is an Alter or Punch that removes very many extents: it proceeds
// from the end of its range, and answers kHasMoreSteps until it is done.
//
// Deterministic: no clock, no thread, no I/O. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "compute/core/mtr.h"
#include "files/core/allocator.h"
#include "files/core/inodes.h"
#include "files/core/operation.h"
#include "files/core/page_store.h"
#include "files/core/preallocations.h"
#include "files/core/superblock.h"
#include "files/core/types.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute::files {

class FileSystem {
 public:
  explicit FileSystem(const FileSystemOptions& options);

  // First of all. Makes an empty file system if the volume was never written to. EINVAL: the volume
  // holds something else, or is damaged: problem() says what.
  Answer<Done> Open(FileTime now);
  // What is wrong with the volume, for people; empty: nothing is known.
  const std::string& problem() const { return problem_; }

  // Pages that operations wanted and nobody has been told of.
  std::vector<WantedPage> TakeWanted();
  // After kWantsPages: the operation need not be tried again while this page IsWanted.
  PageNo last_wanted() const { return store_.last_wanted(); }
  bool IsWanted(PageNo page) const { return store_.IsWanted(page); }
  // Their newest images. A page that changed here meanwhile is left as it is. An empty image: it could
  // not be read, and the next operation that needs it wants it again.
  void Give(const WantedPage& wanted, std::string image);
  // Drops pages beyond the cache's bound. To be called when a request has its answer: nothing else
  // drops any, so that several operations that are called again together find all their pages in the
  // end. Returns the pages that it has dropped for Reading::kOnce and for Discard.
  Trimmed Trim();

  Answer<Attributes> Find(Ino folder, std::string_view name);
  Answer<Attributes> Describe(Ino file);
  Answer<Attributes> Alter(Ino file, const Alteration& alteration, FileTime now);
  Answer<Attributes> Make(Ino folder, std::string_view name, const NewFile& file, FileTime now);
  Answer<Attributes> Link(Ino file, Ino folder, std::string_view name, FileTime now);
  // `is_folder`: rmdir; else unlink. A file without a name lives until Forget.
  Answer<Done> Remove(Ino folder, std::string_view name, bool is_folder, FileTime now);
  Answer<Done> Rename(Ino from, std::string_view name, Ino to, std::string_view as, Renaming how,
                      FileTime now);
  Answer<std::string> Target(Ino link);
  // At most `most` entries behind `after` (0: from the start), without "." and "..". An entry that
  // stays is told exactly once, whatever is made and removed meanwhile.
  Answer<std::vector<Entry>> List(Ino folder, uint64_t after, size_t most);

  // kOnce: the reader keeps the bytes and changes none, so pages that only it has needed are dropped.
  enum class Reading : uint8_t { kAndKeep, kOnce };
  Answer<std::string> Read(Ino file, uint64_t offset, size_t size, Reading how = Reading::kAndKeep);
  struct ReadRequest {
    Ino file;
    uint64_t offset = 0;
    size_t size = 0;
    Reading how = Reading::kAndKeep;
    ReadPath path = ReadPath::kDirectOrFetch;  // of the whole pages that are not here
  };
  Answer<StartedRead> StartRead(const ReadRequest& request);
  Answer<Done> Write(Ino file, uint64_t offset, std::string_view bytes, FileTime now,
                     Writing how = Writing::kInOrder);
  // A hint that nobody will read or change the pages that end in this range. It needs no pages.
  void Discard(Ino file, uint64_t offset, size_t size);
  // The volume's page for each of `count` pages of the file. It is page 0 for a hole, and for one whose
  // last change has not been through ChangesTaken.
  Answer<std::vector<PageNo>> LocateDurable(Ino file, uint64_t first, uint32_t count);
  // Its size becomes at least so many bytes. Takes no pages: what nobody wrote is zeros.
  Answer<Done> Reserve(Ino file, uint64_t size, FileTime now);
  // The bytes become zeros, and whole pages of them are given back. The size stays.
  Answer<Done> Punch(Ino file, uint64_t offset, uint64_t size, FileTime now);
  // SEEK_DATA and SEEK_HOLE. ENXIO: there is none from `offset` on.
  Answer<uint64_t> NextData(Ino file, uint64_t offset);
  Answer<uint64_t> NextHole(Ino file, uint64_t offset);

  // Nobody has the file open or looked up any more: if it has no name, its pages are given back, a
  // part at each call. The value says whether something is left to do.
  Answer<bool> Forget(Ino file);
  // The same for those that a crash left without a name, and for what large files lost when they were
  // cut. To be called now and then, and until it says false when there is no space left.
  Answer<bool> Tidy();
  // A file's exact time of change, if it was only kept here until now, joins the window.
  Answer<Done> KeepTime(Ino file);
  Answer<Done> KeepTimes();  // of all files
  Space space() const;
  // Of the nodes' disks. kLow: extending a large file and Reserve fail with ENOSPC. kFull: so does
  // every change that cannot free space.
  void set_disk_state(quorum::SpaceState state) { disk_state_ = state; }

  // No later change becomes durable before the writes that are deferred now.
  void EndDeferral() { store_.EndDeferral(); }
  // Everything since the last call, added to `mtr`. False: nothing has changed. The pages stay here
  // until ChangesTaken.
  bool TakeChanges(Mtr& mtr, Scope scope = Scope::kAll);
  // Volume::Commit has ordered the oldest MTR that was not told yet.
  void ChangesTaken();
  size_t changed_bytes() const;  // of pages in the window, and deferred ones

 private:
  enum class Purpose : uint8_t { kRead, kWrite, kFree };

  Operation Begin(Purpose purpose) const;
  // What the operation answers. If it has succeeded, its changes join the window.
  int End(Operation& operation);
  // What a scan that makes this request will soon read.
  std::vector<PageNo> PagesAhead(const ReadRequest& request);
  void DropFile(Operation& operation, Ino ino);

  const FileSystemOptions options_;
  mutable PageStore store_;
  Superblock superblock_;
  int64_t used_pages_taken_ = 0;  // as of the last TakeChanges
  bool is_open_ = false;
  quorum::SpaceState disk_state_ = quorum::SpaceState::kOk;
  std::string problem_;
  Allocator allocator_;
  KeptTimes times_;
  Preallocations preallocations_;
  std::unordered_set<Ino> nameless_;  // since Open
  Ino tidied_;                        // nameless files up to here are gone, or in use
  bool is_tidy_ = false;              // no more of them is left from before Open
  bool has_given_up_ = true;          // extents that are to be freed; true until none is found
};

}  // namespace hexad::compute::files
