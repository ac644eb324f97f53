#include "process/mount_table.h"

#include <gtest/gtest.h>
#include <sys/sysmacros.h>

namespace hexad::process {
namespace {

TEST(MountTableTest, FindsTheTopmostMountAtAnEscapedPath) {
  const MountTable table(
      "31 40 0:52 / /my\\0401\\134files rw shared:1 master:2 - fuse.hexad v rw\n"
      "truncated -\n"
      "40 1 0:30 / /my\\0401\\134files rw - tmpfs below rw\n");
  const auto top = table.At("/my 1\\files");
  ASSERT_TRUE(top.has_value());
  EXPECT_TRUE(top->is_hexad());
  EXPECT_EQ(top->source, "v");
  EXPECT_FALSE(table.At("/my").has_value());
  EXPECT_TRUE(table.Find(31, makedev(0, 52)).has_value());
  EXPECT_FALSE(table.Find(31, makedev(0, 30)).has_value());
}

}  // namespace
}  // namespace hexad::process
