#include "storage-node/store/rocksdb_batch.h"

#include <gtest/gtest.h>

#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

TEST(RocksDbBatchTest, ForgetsTheLogsOfDroppedTimelinesAndSegments) {
  const TemporaryDirectory temporary;
  const auto directory = StoreDirectory::Open(temporary.path()).value();
  const auto witness = StoreWitness::Open(directory->path(), /*fresh=*/true).value();
  const StoreOptions options = SmallStore();
  const auto database = RocksDbDatabase::Open(*directory, options, *witness,
                                              std::make_shared<PostponedCompactions>(options.now))
                            .value();
  DroppedLogs dropped;
  const auto apply = [&](const std::vector<StoreOp>& ops) {
    RocksDbBatch batch(*database, dropped, 0);
    for (const StoreOp& op : ops) batch.Add(op);
    batch.TakeOver(dropped);
  };
  for (const PgId pg : {PgId(1), PgId(2)}) {
    apply({DropLog{pg, TimelineId(1), Lsn(5)}, DropLog{pg, TimelineId(2), Lsn(5)}});
  }
  ASSERT_EQ(dropped.size(), 4U);
  apply({DropLog{PgId(1), TimelineId(3), Lsn(5)}, DropSegment{PgId(1)},
         DropTimeline{PgId(2), TimelineId(1)}});
  EXPECT_EQ(dropped, (DroppedLogs{{{PgId(2), TimelineId(2)}, Lsn(5)}}));
}

}  // namespace
}  // namespace hexad::storage_node
