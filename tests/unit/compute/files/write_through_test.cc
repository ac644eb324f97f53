#include "files/mount/write_through.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <thread>

namespace hexad::compute::files {
namespace {

bool MariadbWaitsFor(std::string_view name, uint64_t offset, uint64_t size) {
  return WriteThrough("mariadb", getpid()).CoversWrite(name, {gettid(), Ino(2), offset, size});
}

TEST(WriteThroughRules, CommitsAndPageWritesOfInnodbDoNotWait) {
  for (const char* name : {"ib_logfile0", "#ib_redo12", "ibdata1", "undo001", "undo_002", "t.ibd",
                           "binlog.000007", "bin.1200001", "aria_log.00000001", "master.info"}) {
    EXPECT_FALSE(MariadbWaitsFor(name, 700, 90)) << name;
  }
  EXPECT_FALSE(MariadbWaitsFor("ML_140213", 32768, 32768));
  const WritePart direct{.thread = gettid(), .file = Ino(2), .kind = WritePart::Kind::kDirect};
  EXPECT_FALSE(WriteThrough("mysql", getpid()).CoversWrite("system", direct));
}

TEST(WriteThroughRules, RowsAndUnknownFilesWait) {
  for (const char* name : {"db.opt", "t.MYD", "t.CSV", "undo.CSV", "ibdata1.MYD", "t.new", "t."}) {
    EXPECT_TRUE(MariadbWaitsFor(name, 8192, 8192)) << name;
  }
  EXPECT_TRUE(MariadbWaitsFor("t.MAD", 7, 5));
}

TEST(WriteThroughRules, TheHeaderOfAnIndexWaitsForItsPages) {
  EXPECT_FALSE(MariadbWaitsFor("t.MAD", 0, 8192));
  EXPECT_FALSE(MariadbWaitsFor("t.MAI", 8192, 8192));
  EXPECT_FALSE(MariadbWaitsFor("t.MYI", 1024, 1024));
  EXPECT_TRUE(MariadbWaitsFor("t.MAI", 0, 171));
  EXPECT_TRUE(MariadbWaitsFor("t.MYI", 0, 1024));
}

TEST(WriteThroughRules, CoverOnlyTheThreadsOfTheServer) {
  const WriteThrough rules("mysql", getpid());
  std::thread([&rules] { EXPECT_TRUE(rules.CoversMetadata(gettid())); }).join();
  EXPECT_FALSE(rules.CoversMetadata(getppid()));
  EXPECT_FALSE(rules.CoversMetadata(0));
}

TEST(WriteThroughRules, DependOnTheEngine) {
  const WriteThrough redis("redis", getpid());
  EXPECT_TRUE(redis.CoversMetadata(gettid()));
  EXPECT_FALSE(redis.CoversWrite("appendonly.aof.1.incr.aof", {gettid(), Ino(2), 0, 30}));
  EXPECT_FALSE(WriteThrough("postgres", getpid()).CoversMetadata(gettid()));
  EXPECT_FALSE(WriteThrough("", getpid()).CoversMetadata(gettid()));
}

}  // namespace
}  // namespace hexad::compute::files
