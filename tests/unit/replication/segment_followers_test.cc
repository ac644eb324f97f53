// ReadLog, kept log and digests on one node.
#include <gtest/gtest.h>

#include "quorum/whole_page.h"
#include "storage-node/core/follow/followed_log.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

class FollowedSegment : public ::testing::Test {
 protected:
  FollowedSegment() {
    node.options.coalesce_at_bytes = 1;
    node.Start().IgnoreError();
    node.Open();
  }

  quorum::ReadLog From(uint64_t after) const {
    quorum::ReadLog read;
    read.to = node.To(Epoch(1));
    read.round = 7;
    read.after = Lsn(after);
    read.up_to = Lsn::Max();
    read.max_bytes = quorum::kMaxLogPartBytes;
    return read;
  }
  quorum::ReadLog Waiting(uint64_t after, uint64_t vdl) const {
    quorum::ReadLog read = From(after);
    read.wait = true;
    read.vdl = Lsn(vdl);
    return read;
  }
  // The answers to followers among the effects of this input.
  std::vector<quorum::LogPart> PartsAfter(const NodeInput& input) {
    std::vector<quorum::LogPart> parts;
    for (NodeEffect& effect : node.Do(input)) {
      if (const auto* fetch = std::get_if<ServeFetch>(&effect)) {
        parts.push_back(PartOf(fetch->plan, RunLog(node.store, fetch->plan).value()));
      } else if (const auto* reply = std::get_if<Reply>(&effect)) {
        if (const auto* part = std::get_if<quorum::LogPart>(&reply->answer)) parts.push_back(*part);
      }
    }
    return parts;
  }
  std::vector<quorum::LogPart> Send(quorum::SegmentRequest request) {
    return PartsAfter(RequestReceived{kConn, std::move(request)});
  }
  Lsn FirstStored() { return quorum::HeaderOf(Send(From(0)).at(0).boxcars.at(0).view()).first_lsn; }

  // Three records, which are durable, coalesced, and on every peer.
  void Write(Lsn pgmrpl = Lsn()) {
    const Lsn last = last_.Plus(3);
    for (size_t i = 1; i < node.roster.size(); ++i) {
      node.Do(GossipAsked{CallId(3), {node.To(Epoch(1)), node.roster[i].node, last}});
    }
    Send(node.Append(node.Box(Epoch(1), last_.Next(), 3, last_), last, pgmrpl));
    last_ = last;
    while (!node.coalesces.empty()) node.RunCoalesce();
  }
  void Keep() {
    quorum::ReadLog keep = From(0);
    keep.keep_log = true;
    Send(keep);
  }

  NodeUnderTest node;

 private:
  Lsn last_;
};

TEST_F(FollowedSegment, AWaitingRequestIsAnsweredByLogAndByAVdl) {
  EXPECT_TRUE(Send(Waiting(0, 0)).empty());
  auto parts = Send(node.Append(node.Box(Epoch(1), Lsn(1), 3, Lsn())));
  ASSERT_EQ(parts.size(), 1u);
  EXPECT_EQ(parts[0].boxcars.size(), 1u);
  EXPECT_EQ(parts[0].news->round, 7u);

  EXPECT_TRUE(Send(Waiting(3, 0)).empty());
  parts = Send(node.Tell(Epoch(1), Lsn(3)));
  ASSERT_EQ(parts.size(), 1u);
  EXPECT_EQ(parts[0].news->vdl_heard, Lsn(3));
  EXPECT_TRUE(Send(node.Tell(Epoch(1), Lsn(3))).empty()) << "each request is answered once";
}

TEST_F(FollowedSegment, AWaitingRequestEndsWithANewEpochWithTimeOrWithItsStream) {
  Send(Waiting(0, 0));
  node.now = node.now + Duration::Seconds(1);
  EXPECT_EQ(PartsAfter(Tick{}).size(), 1u);

  Send(Waiting(0, 0));
  node.Do(StreamClosed{kConn});
  node.now = node.now + Duration::Seconds(1);
  EXPECT_TRUE(PartsAfter(Tick{}).empty());

  Send(Waiting(0, 0));
  const auto parts = Send(node.BeginOf(node.First().Fork(Epoch(2), Lsn(), Lsn(100), Lsn())));
  ASSERT_EQ(parts.size(), 1u);
  EXPECT_EQ(parts[0].from.epoch, Epoch(2));
}

TEST_F(FollowedSegment, ABoxcarAboveTheLimitIsOnlyAnnounced) {
  Send(node.Append(node.Box(Epoch(1), Lsn(1), 3, Lsn())));
  quorum::ReadLog small = From(0);
  small.max_bytes = 100;
  const quorum::LogPart part = Send(small).at(0);
  EXPECT_TRUE(part.boxcars.empty());
  EXPECT_TRUE(part.more);
  EXPECT_EQ(part.news->next, Lsn(1));
}

TEST_F(FollowedSegment, CoalescedLogIsDroppedUnlessItIsKept) {
  Write();
  EXPECT_TRUE(Send(From(0)).at(0).boxcars.empty());
  Keep();
  Write();
  EXPECT_EQ(FirstStored(), Lsn(4));
}

TEST_F(FollowedSegment, KeptLogGoesBelowTheFloorButNotTheBoxcarThatSpansIt) {
  Keep();
  Write();
  Write();
  Write(/*pgmrpl=*/Lsn(5));
  EXPECT_EQ(FirstStored(), Lsn(4));
}

TEST_F(FollowedSegment, KeptLogExpires) {
  Keep();
  Write();
  node.Tick(FollowedLog::kKeptFor);
  while (!node.coalesces.empty()) node.RunCoalesce();
  Write();
  EXPECT_TRUE(Send(From(0)).at(0).boxcars.empty());
}

TEST_F(FollowedSegment, ALowDiskKeepsNoLog) {
  Keep();
  node.Do(DiskSpaceChanged{true});
  node.Tick();
  while (!node.coalesces.empty()) node.RunCoalesce();
  Write();
  EXPECT_TRUE(Send(From(0)).at(0).boxcars.empty());
}

TEST_F(FollowedSegment, ARestartedNodeKeepsLogUntilFollowersHaveHadTimeToAsk) {
  node.options.hold_grace = quorum::kHoldTtl;
  ASSERT_TRUE(node.Start().ok());
  Write();
  EXPECT_EQ(FirstStored(), Lsn(1));
}

TEST_F(FollowedSegment, ADigestIsThePagesChecksum) {
  Write();
  const auto digest_of = [&](PageNo page) {
    quorum::ReadPage read = node.ReadOf(Epoch(1), page, Lsn(3), Lsn(3));
    read.takes_any_form = read.digest_only = true;
    const auto sent = node.Do(ReadAsked{CallId(9), read});
    const auto digest = RunRead(node.store, std::get<ServeRead>(sent.at(0)).plan).value();
    EXPECT_EQ(digest.form, quorum::PageForm::kDigest);
    return LoadLe<uint64_t>(digest.page.view().data());
  };
  const auto page = node.Read(node.ReadOf(Epoch(1), PageNo(1), Lsn(3), Lsn(3))).value();
  EXPECT_EQ(digest_of(PageNo(1)), quorum::PageChecksum(page.page.view()));
  EXPECT_NE(digest_of(PageNo(1)), 0u);
  EXPECT_EQ(digest_of(PageNo(2)), 0u);
}

}  // namespace
}  // namespace hexad::storage_node
