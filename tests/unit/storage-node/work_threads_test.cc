// The bound of the queue.
#include "storage-node/host/work_threads.h"

#include <gtest/gtest.h>

namespace hexad::storage_node {
namespace {

TEST(WorkThreads, ARunOfPagesTakesAPlaceForEachPage) {
  WorkThreads nobody({.name = "none", .threads = 0, .max_queue = 100});
  EXPECT_TRUE(nobody.Post([] {}, 64));
  EXPECT_TRUE(nobody.Post([] {}, 64));
  EXPECT_FALSE(nobody.Post([] {}));
}

TEST(WorkThreads, WorkGivesItsPlacesBack) {
  WorkThreads one({.name = "one"});
  EXPECT_TRUE(one.Post([] {}, 64));
  one.Stop();
  EXPECT_EQ(one.queued(), 0U);
}

}  // namespace
}  // namespace hexad::storage_node
