// The checker of files, with histories that it accepts and ones that it must refuse.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sim/checkers/files.h"

namespace hexad::sim {
namespace {

using testing::HasSubstr;
using Scope = compute::files::Scope;
using Twin = compute::files::Twin;

FileOperation Make(const std::string& name) {
  return {.kind = FileOperation::Kind::kMake, .at = {"", name}, .to = {}};
}
FileOperation Write(const std::string& name, uint64_t pattern) {
  return {.kind = FileOperation::Kind::kWrite,
          .at = {"", name},
          .to = {},
          .size = 100,
          .pattern = pattern};
}

constexpr TimelineId kClone(0xC1);

// A volume, its clones, and what their mounts do. Mount n runs in process n under epoch n.
class FilesHistory {
 public:
  // Makes the file system, and an empty file "a" as operation 1, committed at LSN 10.
  FilesHistory() {
    Mount(1, 0);
    Done(1, Make("a"));
    Commit(1, 10);
  }

  // Starts an epoch at `lsn`, as a recovery or a backtrack does.
  void Recover(uint64_t mount, uint64_t lsn) {
    quorum::WriterStart start;
    start.epoch = EpochOf(mount);
    start.vdl = Lsn(lsn);
    Report(EpochOpened{mount, &start});
    Report(FilesMounted{mount, mount});
  }
  void Mount(uint64_t mount, uint64_t lsn) {
    Recover(mount, lsn);
    See(lsn, files, mount);
  }
  // Later events belong to the clone.
  void Clone(TimelineId clone, uint64_t lsn) {
    checker_.See(CloneMade{clone, timeline, nullptr, Lsn(lsn)});
    timeline = clone;
  }
  void Done(uint64_t mount, const FileOperation& operation) {
    Report(FileDone{mount, &operation});
    EXPECT_TRUE(Do(operation, files, TimeOf({mount, ++done_[mount]})).ok());
  }
  void Commit(uint64_t mount, uint64_t lsn) {
    Report(MtrIssued{mount, EpochOf(mount), Lsn(lsn), Lsn(lsn), nullptr, CommitTime()});
  }
  void Synced(uint64_t mount, uint64_t number, uint64_t vdl, Scope scope = Scope::kAll) {
    Report(FilesSynced{mount, number, Lsn(vdl), scope});
  }
  // Returns the files afterwards.
  Twin WriteAndSync(uint64_t mount, uint64_t lsn) {
    Done(mount, Write("a", mount + lsn));
    Commit(mount, lsn);
    Synced(mount, done_[mount], lsn);
    return files;
  }
  void See(uint64_t lsn) { See(lsn, files); }
  // `mount`: of who writes and has just come.
  void See(uint64_t lsn, Twin found, uint64_t mount = 0, const std::string& problem = "") {
    std::vector<FileSeen> all;
    LookAtFiles([&](auto operation) { return operation(found); }, all);
    Report(FilesSeen{9, Lsn(lsn), mount, &all, &problem});
  }
  void Read(uint64_t mount, uint64_t number, const std::string& bytes) {
    Report(FileRead{mount, number, compute::files::Ino(2), 0, 100, &bytes});
  }
  std::string failure() const { return checker_.failure().value_or("accepted"); }

  Twin files{TimeOf({1, 0})};
  TimelineId timeline = kVolume;

 private:
  static EpochId EpochOf(uint64_t mount) { return {static_cast<uint32_t>(mount), {}}; }
  void Report(const Event& event) {
    checker_.See(timeline == kVolume ? event : Event(OfClone{timeline, &event}));
  }

  FilesChecker checker_;
  std::map<uint64_t, uint64_t> done_;  // by mount
};

TEST(Files, WhatIsNotSyncedIsThereOrNot) {
  for (const bool there : {true, false}) {
    FilesHistory h;
    h.Synced(1, 1, 10);
    const Twin before = h.files;
    h.Done(1, Write("a", 7));
    if (!there) h.files = before;
    h.Commit(1, 20);
    h.Mount(2, 20);
    h.Done(2, Write("a", 8));
    h.Commit(2, 30);
    h.See(30);
    EXPECT_EQ(h.failure(), "accepted");
  }
}

TEST(Files, WhatWasSyncedIsThere) {
  for (const bool told_first : {true, false}) {
    FilesHistory h;
    const Twin before = h.files;
    h.Done(1, Write("a", 7));
    h.Commit(1, 15);
    h.Commit(1, 20);
    if (told_first) h.Synced(1, 2, 15);
    h.See(20, before);
    if (!told_first) h.Synced(1, 2, 15);
    EXPECT_THAT(h.failure(), HasSubstr("told that operation 2 of mount 1 is durable"));
  }
}

TEST(Files, AnOperationIsThereWithAllThatWasDoneBefore) {
  FilesHistory h;
  Twin torn = h.files;
  h.Done(1, Write("a", 7));
  const FileOperation next = Make("b");
  h.Done(1, next);
  EXPECT_TRUE(Do(next, torn, TimeOf({1, 3})).ok());
  h.Commit(1, 20);
  h.See(20, torn);
  EXPECT_THAT(h.failure(), HasSubstr("finds /a at LSN 20"));
}

TEST(Files, EachByteCounts) {
  FilesHistory h;
  h.Done(1, Write("a", 7));
  h.Commit(1, 20);
  h.See(20);
  EXPECT_EQ(h.failure(), "accepted");
  h.files.files[compute::files::Ino(2)].bytes[99] ^= 1;
  h.See(20);
  EXPECT_THAT(h.failure(), HasSubstr("its bytes differ from 99 on"));
}

TEST(Files, NothingGoesBack) {
  FilesHistory h;
  const Twin before = h.files;
  h.Done(1, Write("a", 7));
  h.Commit(1, 20);
  h.Commit(1, 30);
  h.See(20);
  h.See(10, before);
  EXPECT_EQ(h.failure(), "accepted");
  h.See(30, before);
  EXPECT_THAT(h.failure(), HasSubstr("at LSN 20 the newest was operation 2 of mount 1"));
}

TEST(Files, OneReadPointHasOneState) {
  FilesHistory h;
  const Twin before = h.files;
  h.Done(1, Write("a", 7));
  h.Commit(1, 20);
  h.See(20, before);
  h.See(20);
  EXPECT_THAT(h.failure(), HasSubstr("at LSN 20 the newest was operation 1"));
}

TEST(Files, AClientReadsWhatWasWrittenLast) {
  FilesHistory h;
  h.Done(1, Write("a", 7));
  h.Read(1, 1, "");
  h.Read(1, 2, BytesOf(Write("a", 7)));
  EXPECT_EQ(h.failure(), "accepted");
  h.Read(1, 2, BytesOf(Write("a", 8)));
  EXPECT_THAT(h.failure(), HasSubstr("reads other bytes"));
}

TEST(Files, AFileSystemIsNeverDamaged) {
  FilesHistory h;
  h.See(20, h.files, 0, "page 7 is no sound page of the tree");
  EXPECT_THAT(h.failure(), HasSubstr("page 7 is no sound page"));
}

TEST(Files, AReadPointIsACommit) {
  FilesHistory h;
  h.See(11);
  EXPECT_THAT(h.failure(), HasSubstr("LSN 11, which is not a commit"));
}

// Operation 2 fills "a" with 100 bytes. Operation 3, deferrable, replaces the first 60. LSN 20 follows it.
struct DeferredFiles : testing::Test, FilesHistory {
  DeferredFiles() {
    Done(1, Write("a", 7));
    old_bytes = bytes();
    Done(1, Deferrable(0, 60, 8));
    Commit(1, 20);
  }
  static FileOperation Deferrable(uint64_t offset, uint64_t size, uint64_t pattern) {
    FileOperation write = Write("a", pattern);
    write.offset = offset;
    write.size = size;
    write.writing = compute::files::Writing::kDeferrable;
    return write;
  }
  std::string& bytes() { return files.files[compute::files::Ino(2)].bytes; }
  void Restore(size_t offset, size_t size) {
    bytes().replace(offset, size, old_bytes, offset, size);
  }

  std::string old_bytes;
};

TEST_F(DeferredFiles, AnOrderedSyncMayLeaveAWriteBehind) {
  Synced(1, 3, 20, Scope::kOrdered);
  Commit(1, 30);
  See(30);
  Restore(0, 60);
  See(20);
  EXPECT_EQ(failure(), "accepted");
}

TEST_F(DeferredFiles, AFullSyncLeavesNoneBehind) {
  Synced(1, 3, 20);
  Restore(0, 60);
  See(20);
  EXPECT_THAT(failure(), HasSubstr("LSN 20 lacks operation 3 of mount 1"));
}

TEST_F(DeferredFiles, AWriteIsNotTorn) {
  Restore(0, 30);
  See(20);
  EXPECT_THAT(failure(), HasSubstr("its bytes differ from 32 on"));  // from those without the write
}

TEST_F(DeferredFiles, AWriteDoesNotDisappear) {
  See(20);
  Commit(1, 30);
  Restore(0, 60);
  See(30);
  EXPECT_THAT(failure(), HasSubstr("LSN 20 has operation 3 of mount 1, a deferred write"));
}

TEST_F(DeferredFiles, OverlappingWritesMayBeMissingTogether) {
  Done(1, Deferrable(40, 40, 9));
  Done(1, Deferrable(0, 16, 7));  // the old bytes: it looks as if it were there
  Commit(1, 30);
  Restore(0, 100);
  See(30);
  EXPECT_EQ(failure(), "accepted");
}

TEST_F(DeferredFiles, AWriteIsThereIfALaterChangeOfItsBytesIs) {
  Done(1, {.kind = FileOperation::Kind::kResize, .at = {"", "a"}, .to = {}, .offset = 50});
  Commit(1, 30);
  Restore(0, 50);
  See(30);
  EXPECT_THAT(failure(), HasSubstr("its bytes differ from 0 on"));
}

TEST_F(DeferredFiles, AWriteThatExtendsItsFileIsThere) {
  Done(1, Deferrable(100, 20, 9));
  Commit(1, 30);
  bytes().replace(100, 20, 20, '\0');
  See(30);
  EXPECT_THAT(failure(), HasSubstr("its bytes differ from 100 on"));
}

TEST_F(DeferredFiles, ALostWriteDoesNotReturn) {
  const std::string new_bytes = bytes();
  Restore(0, 60);
  Mount(2, 20);
  Synced(2, 0, 20);
  Done(2, Make("b"));
  Commit(2, 30);
  See(30);
  EXPECT_EQ(failure(), "accepted");
  bytes() = new_bytes;
  See(30);
  EXPECT_THAT(failure(), HasSubstr("its bytes differ from 0 on"));
}

// Operations 1, 2 and 3 of mount 1 are committed at LSNs 10, 20 and 30. Each test forks at 20.
struct ForkedFiles : testing::Test, FilesHistory {
  ForkedFiles() { files = at_20; }

  const Twin at_10 = files;
  const Twin at_20 = WriteAndSync(1, 20);
  const Twin at_30 = WriteAndSync(1, 30);
};

TEST_F(ForkedFiles, ABacktrackDropsSyncedWritesAndCanBeUndone) {
  See(30, at_30);
  Mount(2, 20);
  See(40, WriteAndSync(2, 40));
  files = at_30;
  Mount(3, 30);
  See(50, WriteAndSync(3, 50));
  EXPECT_EQ(failure(), "accepted");
}

TEST_F(ForkedFiles, ABacktrackKeepsNothingAfterItsTarget) {
  files = at_30;
  Mount(2, 20);
  EXPECT_THAT(failure(), HasSubstr("3 of mount 1, which is not in the history of LSN 20"));
}

TEST_F(ForkedFiles, ABacktrackLosesNothingBeforeItsTarget) {
  files = at_10;
  Mount(2, 20);
  EXPECT_THAT(failure(), HasSubstr("operation 2 of mount 1 is durable"));
}

TEST_F(ForkedFiles, AnUndoneWriteDoesNotReturn) {
  Mount(2, 20);
  Commit(2, 40);
  See(40, at_30);
  EXPECT_THAT(failure(), HasSubstr("3 of mount 1, which is not in the history of LSN 40"));
}

TEST_F(ForkedFiles, AMountDoesNotBuildOnAnUndoneWrite) {
  Recover(2, 20);
  files = at_30;
  See(30, files, /*mount=*/2);
  See(40, WriteAndSync(2, 40));
  EXPECT_THAT(failure(), HasSubstr("3 of mount 1, which is not in the history of LSN 40"));
}

TEST_F(ForkedFiles, ParentAndCloneDifferAtTheSameLsn) {
  Clone(kClone, 20);
  Mount(2, 20);
  See(30, WriteAndSync(2, 30));
  timeline = kVolume;
  See(30, at_30);
  EXPECT_EQ(failure(), "accepted");
}

TEST_F(ForkedFiles, ACloneOfACloneInheritsSyncedWrites) {
  Clone(kClone, 20);
  Clone(TimelineId(0xC2), 20);
  See(20, at_10);
  EXPECT_THAT(failure(), HasSubstr("operation 2 of mount 1 is durable"));
}

TEST_F(ForkedFiles, ACloneKeepsItsOwnSyncedWrites) {
  Clone(kClone, 20);
  Mount(2, 20);
  WriteAndSync(2, 30);
  See(30, at_20);
  EXPECT_THAT(failure(), HasSubstr("1 of mount 2 is durable; at LSN 30 of clone c1"));
}

TEST_F(ForkedFiles, ACloneDoesNotSeeItsParentsLaterWrites) {
  Clone(kClone, 20);
  Mount(2, 20);
  Commit(2, 30);
  See(30, at_30);
  EXPECT_THAT(failure(), HasSubstr("not in the history of LSN 30 of clone c1"));
}

TEST_F(ForkedFiles, AParentDoesNotSeeItsClonesWrites) {
  Clone(kClone, 20);
  Mount(2, 20);
  WriteAndSync(2, 30);
  timeline = kVolume;
  See(30);
  EXPECT_THAT(failure(), HasSubstr("1 of mount 2, which is not in the history of LSN 30"));
}

}  // namespace
}  // namespace hexad::sim
