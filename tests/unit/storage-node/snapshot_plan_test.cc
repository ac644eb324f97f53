// Which peer a rebuild takes its snapshot from.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "storage-node/core/rebuild/snapshot.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

// Only the first source gives the chain index, which may be corrupt there.
TEST(SnapshotPlanning, RetriesReachEverySourceWhicheverAnswersFirst) {
  NodeUnderTest node;
  const SegmentTimelines here(node.options.node, {node.Members(), kTestPageSize, PageNo(0), 16},
                              {});
  WantedTimeline wanted;
  wanted.path = node.First();
  wanted.id = wanted.path.path.timeline();
  for (const int member : {1, 2}) {
    Holder& holder = wanted.holders.emplace_back();
    holder.member = member;
    holder.node = NodeId(absl::StrCat("peer", member));
    holder.told.begun = wanted.path;
  }
  std::set<NodeId> tried;
  for (const size_t attempt : {1, 2}) {
    tried.insert(PlanSnapshot(wanted, Survey(), here, attempt).value().sources.front());
    std::ranges::reverse(wanted.holders);
  }
  EXPECT_EQ(tried.size(), 2u);
}

}  // namespace
}  // namespace hexad::storage_node
