// docs/internals/protocol.md, "what is durable before which answer", row by row; and the refusals.
#include "storage-node/log/meta_keys.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

using quorum::PgPath;
using quorum::RefusalReason;

// --- what is durable before which answer ---------------------------------------------------------

// Steps a request: it must ask for a write and say nothing. Then: the answer comes with Persisted.
struct Row {
  StoreBatch batch;
  quorum::SegmentAnswer answer;
};
Row Watch(NodeUnderTest& node, quorum::SegmentRequest request) {
  Row row;
  auto effects = node.Step(RequestReceived{kConn, std::move(request)});
  EXPECT_EQ(effects.size(), 1u);
  if (effects.size() != 1 || !std::holds_alternative<Persist>(effects[0])) {
    ADD_FAILURE() << "answered before anything was durable";
    return row;
  }
  row.batch = std::get<Persist>(effects[0]).batch;
  const auto sent = node.CarryOut(std::move(effects));
  EXPECT_EQ(sent.size(), 1u);
  row.answer = std::get<Reply>(sent.at(0)).answer;
  return row;
}

std::vector<std::string> MetaKeys(const StoreBatch& batch) {
  std::vector<std::string> keys;
  for (const StoreOp& op : batch.ops) {
    if (const auto* put = std::get_if<PutMeta>(&op)) keys.push_back(put->key);
  }
  return keys;
}

TEST(DurableFirst, CreateSegment) {
  NodeUnderTest node;
  node.Form();
  const Row row = Watch(node, node.Create());
  EXPECT_EQ(MetaKeys(row.batch),
            (std::vector<std::string>{ConfigKey(node.pg), PathKey(node.pg, node.timeline)}));
  EXPECT_TRUE(std::holds_alternative<quorum::Created>(row.answer));
}

TEST(DurableFirst, Seal) {
  NodeUnderTest node;
  node.Open();
  const Row row = Watch(node, quorum::Seal{node.To(Epoch(2))});
  EXPECT_EQ(MetaKeys(row.batch), std::vector<std::string>{PromiseKey(node.pg, node.timeline)});
  EXPECT_TRUE(std::holds_alternative<quorum::Promised>(row.answer));
  ASSERT_TRUE(node.Start().ok());
  EXPECT_EQ(Reason(node.Ask(node.Tell(Epoch(1), Lsn()))), RefusalReason::kStaleEpoch);
}

TEST(DurableFirst, TakeInventoryAlongAHistoryThatWasNewHere) {
  NodeUnderTest node;
  node.Open();
  node.Ask(quorum::Seal{node.To(Epoch(3))});
  const PgPath parent = node.First().Fork(Epoch(2), Lsn(), Lsn(2000), Lsn());
  const Row row = Watch(node, quorum::TakeInventory{node.To(Epoch(3)), parent, std::nullopt});
  EXPECT_EQ(MetaKeys(row.batch), std::vector<std::string>{PathKey(node.pg, node.timeline)});
  EXPECT_TRUE(std::holds_alternative<quorum::InventoryTaken>(row.answer));
}

TEST(DurableFirst, Refill) {
  NodeUnderTest node;
  node.Open();
  const auto boxcar = node.Box(Epoch(1), Lsn(1), 2, Lsn());
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  const Row row = Watch(node, quorum::Refill{node.To(Epoch(2)), node.First(), {boxcar.bytes}});
  ASSERT_EQ(row.batch.ops.size(), 1u);
  EXPECT_EQ(std::get<PutBoxcar>(row.batch.ops[0]).first_lsn, Lsn(1));
  EXPECT_EQ(std::get<quorum::Refilled>(row.answer).scl, Lsn(2));
}

// The boxcar is here, but perhaps not yet on the disk: the answer waits for its turn all the same.
TEST(DurableFirst, RefillOfWhatIsOnItsWay) {
  NodeUnderTest node;
  node.Open();
  const auto boxcar = node.Box(Epoch(1), Lsn(1), 2, Lsn());
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  const quorum::Refill refill{node.To(Epoch(2)), node.First(), {boxcar.bytes}};
  const auto first = node.Step(RequestReceived{kConn, refill});
  const auto second = node.Step(RequestReceived{kConn, refill});
  ASSERT_EQ(second.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<Persist>(second[0]));
  node.CarryOut(first);
  const auto told = node.CarryOut(second);
  EXPECT_EQ(std::get<quorum::Refilled>(std::get<Reply>(told.at(0)).answer).scl, Lsn(2));
}

TEST(DurableFirst, Begin) {
  NodeUnderTest node;
  node.Form();
  node.Ask(node.Create());
  const Row row = Watch(node, node.BeginOf(node.First()));
  EXPECT_EQ(MetaKeys(row.batch), (std::vector<std::string>{PromiseKey(node.pg, node.timeline),
                                                           PathKey(node.pg, node.timeline)}));
  EXPECT_TRUE(std::holds_alternative<quorum::Begun>(row.answer));
}

TEST(DurableFirst, Append) {
  NodeUnderTest node;
  node.Open();
  const Row row = Watch(node, node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  ASSERT_EQ(row.batch.ops.size(), 1u);
  EXPECT_EQ(std::get<PutBoxcar>(row.batch.ops[0]).first_lsn, Lsn(1));
  EXPECT_EQ(std::get<quorum::Ack>(row.answer).scl, Lsn(2));
}

TEST(DurableFirst, Register) {
  NodeUnderTest node;
  node.Form();
  const auto effects =
      node.Step(RegisterAsked{CallId(2), node.cluster, "v", quorum::Ballot{1, 1}, std::nullopt});
  ASSERT_EQ(effects.size(), 1u);
  const auto told = node.CarryOut(effects);
  EXPECT_TRUE(std::get<RegisterDone>(told.at(0)).granted);
}

// --- a full disk ---------------------------------------------------------------------------------

TEST(DiskFull, TakesBackWhatWasOnlyInMemory) {
  NodeUnderTest node;
  node.Open();
  const auto boxcar = node.Box(Epoch(1), Lsn(1), 2, Lsn());
  node.store.SetFull(true);
  EXPECT_EQ(Reason(node.Ask(node.Append(boxcar))), RefusalReason::kDiskFull);
  node.store.SetFull(false);
  EXPECT_EQ(std::get<quorum::Ack>(node.Ask(node.Append(boxcar))).scl, Lsn(2));
}

// --- refusing starts earlier than promising ------------------------------------------------------

// Refused at once, but the promise is named only when a crash cannot take it back: a writer that is
// told of a higher promise stops for ever.
TEST(Seal, RefusesAtOnceAndNamesItsPromiseOnlyWhenDurable) {
  NodeUnderTest node;
  node.Open();
  const auto seal = node.Step(RequestReceived{kConn, quorum::Seal{node.To(Epoch(2))}});
  const auto append = node.Append(node.Box(Epoch(1), Lsn(1), 1, Lsn()));
  auto refused = node.Ask(append);
  EXPECT_EQ(Reason(refused), RefusalReason::kOverloaded);
  EXPECT_EQ(std::get<quorum::Refused>(refused).promised, Epoch(1));
  node.CarryOut(seal);
  refused = node.Ask(append);
  EXPECT_EQ(Reason(refused), RefusalReason::kStaleEpoch);
  EXPECT_EQ(std::get<quorum::Refused>(refused).promised, Epoch(2));
}

// --- refusals ------------------------------------------------------------------------------------

TEST(Refusals, OneForEachWrongEnvelope) {
  NodeUnderTest node;
  EXPECT_EQ(Reason(node.Ask(node.Create())), RefusalReason::kAmnesiac) << "belongs to no cluster";
  node.Form();
  EXPECT_EQ(Reason(node.Ask(quorum::Poll{node.To(Epoch(1))})), RefusalReason::kUnknownSegment);
  node.Ask(node.Create());
  const auto append = node.Append(node.Box(Epoch(1), Lsn(1), 1, Lsn()));
  EXPECT_EQ(Reason(node.Ask(append)), RefusalReason::kNeedsBegin);
  node.Ask(node.BeginOf(node.First()));
  auto wrong = append;
  wrong.to.membership_epoch = MembershipEpoch(2);
  EXPECT_EQ(Reason(node.Ask(wrong)), RefusalReason::kStaleMembership);
  wrong = append;
  wrong.to.timeline = TimelineId(0xF);
  EXPECT_EQ(Reason(node.Ask(wrong)), RefusalReason::kUnknownSegment);
  wrong = append;
  wrong.to.epoch = EpochId::Root();
  EXPECT_EQ(Reason(node.Ask(wrong)), RefusalReason::kStaleEpoch);
  wrong = append;
  wrong.boxcar = BytesRef::Own("no boxcar");
  EXPECT_EQ(Reason(node.Ask(wrong)), RefusalReason::kBadRequest);
  EXPECT_EQ(Reason(node.Ask(quorum::TakeInventory{node.To(Epoch(2)), node.First(), std::nullopt})),
            RefusalReason::kNotPromised);
  EXPECT_EQ(Reason(node.Ask(quorum::Seal{node.To(Epoch(1))})), RefusalReason::kStaleEpoch);
  EXPECT_EQ(Reason(node.Ask(append)), std::nullopt) << "and nothing of it did any harm";
}

TEST(Refusals, OfAnotherDiskAndAnotherShape) {
  NodeUnderTest node;
  node.Form();
  auto create = node.Create();
  create.membership.members[0].incarnation = Incarnation(999);
  EXPECT_EQ(Reason(node.Ask(create)), RefusalReason::kAmnesiac);
  create = node.Create();
  create.page_size = 5000;
  EXPECT_EQ(Reason(node.Ask(create)), RefusalReason::kBadRequest);
  node.Ask(node.Create(4));
  EXPECT_EQ(Reason(node.Ask(node.Create(8))), RefusalReason::kBadRequest);
}

TEST(Refusals, OfReadsOutsideWhatIsHere) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  const auto reason = [&](const quorum::ReadPage& read) {
    const auto sent = node.Do(ReadAsked{CallId(3), read});
    const auto* refused = std::get_if<CallRefused>(&sent.at(0));
    return refused == nullptr ? std::nullopt : std::optional(refused->refused.reason);
  };
  EXPECT_EQ(reason(node.ReadOf(Epoch(1), PageNo(1), Lsn(2), Lsn(2))), std::nullopt);
  EXPECT_EQ(reason(node.ReadOf(Epoch(1), PageNo(1), Lsn(3), Lsn(3))), RefusalReason::kOutOfRange);
  EXPECT_EQ(reason(node.ReadOf(Epoch(1), PageNo(16), Lsn(2), Lsn(2))), RefusalReason::kOutOfRange);
  EXPECT_EQ(reason(node.ReadOf(Epoch(2), PageNo(1), Lsn(2), Lsn(2))), RefusalReason::kNeedsBegin);
}

// Found by the simulator. Epoch 2 forked at 2 and has begun elsewhere; this segment was sealed,
// holds more of epoch 1 than that, and does not know the fork.
TEST(Read, OfASealedEpochIsServedAlongItsParentOnlyIfTheReaderSaysThatItHasNotBegun) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(3), 2, Lsn(2))));
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  node.Ask(quorum::TakeInventory{node.To(Epoch(2)), node.First(), std::nullopt});
  quorum::ReadPage read = node.ReadOf(Epoch(2), PageNo(1), Lsn(2005), Lsn(2));
  auto sent = node.Do(ReadAsked{CallId(3), read});
  ASSERT_TRUE(std::holds_alternative<CallRefused>(sent.at(0))) << "it would show LSN 4";
  EXPECT_EQ(std::get<CallRefused>(sent.at(0)).refused.reason, RefusalReason::kNeedsBegin);
  read.read_point = Lsn(2);
  read.sealed = true;
  const auto page = node.Read(read);
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(page->page_lsn, Lsn(2));
}

// Found by the simulator. The recovery died after its seal, and no writer may ever come again.
TEST(Read, OfASealedEpochNeedsNoInventoryIfTheEpochOfTheReadPointHasBegunHere) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  // Other segments may have promised more.
  for (const EpochId claimed : {Epoch(2), Epoch(3)}) {
    quorum::ReadPage read = node.ReadOf(claimed, PageNo(1), Lsn(2), Lsn(2));
    read.sealed = true;
    read.written_in = Epoch(1);
    const auto page = node.Read(read);
    ASSERT_TRUE(page.ok()) << page.status();
    EXPECT_EQ(page->page_lsn, Lsn(2));
  }
}

// The recovery of epoch 2 died before its promise was stored here.
TEST(FindCommit, NeedsNoPromiseIfItNamesItsHistory) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  const quorum::FindCommit along_own{node.To(Epoch(2)), {}, Lsn(2), Lsn(2)};
  EXPECT_EQ(Reason(node.Ask(along_own)), RefusalReason::kNeedsBegin);
  const quorum::FindCommit named{node.To(Epoch(2)), node.First(), Lsn(2), Lsn(2)};
  const auto effects = node.Do(RequestReceived{kConn, named});
  const auto found = RunFind(node.store, std::get<ServeFind>(effects.at(0)).plan).value();
  EXPECT_EQ(found.before.value().lsn, Lsn(2));
}

// Epoch 2 forked at 2 and wrote 2005 to another PG. This segment missed it, and still holds 3 and 4.
TEST(Read, OfASealedEpochIsRefusedAlongAnOlderHistoryThanTheReadPoints) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(3), 2, Lsn(2))));
  node.Ask(quorum::Seal{node.To(Epoch(3))});
  quorum::ReadPage read = node.ReadOf(Epoch(3), PageNo(1), Lsn(2005), Lsn(2));
  read.sealed = true;
  for (const auto& written_in : {std::optional(Epoch(2)), std::optional<EpochId>()}) {
    read.written_in = written_in;
    const auto sent = node.Do(ReadAsked{CallId(3), read});
    ASSERT_TRUE(std::holds_alternative<CallRefused>(sent.at(0))) << "it would show LSN 4";
    EXPECT_EQ(std::get<CallRefused>(sent.at(0)).refused.reason, RefusalReason::kNeedsBegin);
  }
}

// Found by the simulator. Epoch 2 went back to 2 and wrote 2001; epoch 3 is sealed here and returns
// to the branch: whoever reads the sealed volume reads the head, and the branch ends where it was
// left although more of epoch 1 is here.
TEST(Read, OfASealedEpochIsServedAlongTheHeadAlsoWhileABranchIsAskedAbout) {
  NodeUnderTest node;
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 2, Lsn())));
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(3), 4, Lsn(2))));
  const PgPath second = *node.First().TryBacktrack(node.First(), Epoch(2), {Lsn(2), Lsn(2)},
                                                   Lsn(2001), {Lsn(4), Lsn(4)});
  node.Ask(quorum::Begin{node.To(Epoch(2)), second, std::nullopt});
  node.page_tail[PageNo(1)] = Lsn(2);
  node.Ask(node.Append(node.Box(Epoch(2), Lsn(2001), 1, Lsn(2))));
  node.Ask(quorum::Seal{node.To(Epoch(3))});
  const auto taken = std::get<quorum::InventoryTaken>(
      node.Ask(quorum::TakeInventory{node.To(Epoch(3)), second, Epoch(2)}));
  EXPECT_EQ(taken.history, Epoch(1));
  EXPECT_EQ(taken.inventory.scl, Lsn(4));
  for (const auto& record : taken.inventory.records) EXPECT_LE(record.lsn, Lsn(4));
  EXPECT_EQ(Reason(node.Ask(quorum::TakeInventory{node.To(Epoch(3)), second, Epoch(9)})),
            RefusalReason::kBadRequest);
  quorum::ReadPage read = node.ReadOf(Epoch(3), PageNo(1), Lsn(2001), Lsn(2001));
  read.sealed = true;
  const auto page = node.Read(read);
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(page->page_lsn, Lsn(2001));
}

}  // namespace
}  // namespace hexad::storage_node
