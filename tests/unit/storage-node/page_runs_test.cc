// Reads of consecutive pages that share one look at the store.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "storage-node/store/memory_segment_store.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

ReadPlan PlanToRead(uint32_t page, Lsn read_point = Lsn(9), PgId pg = PgId(1)) {
  ReadPlan plan;
  plan.envelope.pg = pg;
  plan.page = PageNo(page);
  plan.page_size = 4096;
  plan.read_point = read_point;
  plan.visible = {{TimelineId(1), Lsn(1), read_point}};
  return plan;
}

TEST(PageRuns, EndAtALongGapAnotherHistoryOrAnotherPg) {
  EXPECT_TRUE(Continues(PlanToRead(3), PlanToRead(4)));
  EXPECT_TRUE(Continues(PlanToRead(3), PlanToRead(7)));
  EXPECT_FALSE(Continues(PlanToRead(3), PlanToRead(8)));
  EXPECT_FALSE(Continues(PlanToRead(3), PlanToRead(3)));
  EXPECT_FALSE(Continues(PlanToRead(3), PlanToRead(4, Lsn(8))));
  EXPECT_FALSE(Continues(PlanToRead(3), PlanToRead(4, Lsn(9), PgId(2))));
}

TEST(PageRuns, AreReadTogetherAndSoAreAFewScatteredPages) {
  std::vector<ReadPlan> run;
  std::vector<ReadPlan> scattered;
  for (uint32_t i = 0; i < 40; ++i) {
    run.push_back(PlanToRead(i < 30 ? i : i + 4));
    scattered.push_back(PlanToRead(i * 7));
  }
  EXPECT_EQ(PlansReadTogether(run), 30U);
  EXPECT_EQ(PlansReadTogether(scattered), SegmentStore::kMaxCachedPages);
  scattered[3] = PlanToRead(21, Lsn(8));
  EXPECT_EQ(PlansReadTogether(scattered), 3U);
  scattered[1] = PlanToRead(7, Lsn(9), PgId(2));
  EXPECT_EQ(PlansReadTogether(scattered), 1U);
}

TEST(PageRuns, GiveEachPageItsOwnBytesOrError) {
  const std::vector<std::string> images = {std::string(4096, 'a'), "torn", std::string(4096, 'c')};
  StoreBatch batch;
  std::vector<ReadPlan> plans;
  for (uint32_t page = 0; page < images.size(); ++page) {
    batch.ops.emplace_back(PutVersion{PgId(1), PageNo(page), TimelineId(1), Lsn(page + 1),
                                      VersionKind::kImage, images[page]});
    plans.push_back(PlanToRead(page));
  }
  MemorySegmentStore store;
  ASSERT_TRUE(store.Write({&batch}, Durability::kSynced).ok());
  const auto read = RunReads(store, plans);
  ASSERT_EQ(read.size(), 3U);
  EXPECT_EQ(read[0].value().page.view(), images[0]);
  EXPECT_TRUE(absl::IsDataLoss(read[1].status()));
  EXPECT_EQ(read[2].value().page.view(), images[2]);
}

}  // namespace
}  // namespace hexad::storage_node
