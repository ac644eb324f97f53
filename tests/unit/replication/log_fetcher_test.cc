// Which member a follower with a zone reads from.
#include "compute/follow/core/log_fetcher.h"

#include <gtest/gtest.h>

#include <string>

namespace hexad::follow {
namespace {

class FetcherInZoneB : public ::testing::Test {
 protected:
  FetcherInZoneB() {
    quorum::Manifest manifest;
    quorum::Membership& pg = manifest.pgs.emplace_back();
    for (const char* node : {"a1", "a2", "b1", "b2", "c1", "c2"}) {
      pg.members.push_back({NodeId(node), AzId(std::string(node, 1)), Incarnation(1)});
      fetcher_.OnNodeUp({NodeId(node), Incarnation(1)});
    }
    fetcher_.Start(manifest, {EpochId::Root(), Lsn(), Lsn::Max()});
  }

  // The zone of the member that gets the next waiting request. It responds with a higher VDL.
  char AskAndAdvance() {
    LogFetcher::Sends sends;
    fetcher_.Ask({.vdl = vdl_, .missing_below = Lsn()}, now_, sends);
    const quorum::Send& last = sends.at(sends.size() - 1);
    const auto& request = std::get<quorum::ReadLog>(last.request);
    EXPECT_TRUE(request.wait);
    vdl_ = vdl_.Next();
    const quorum::LogPart part{request.to, {}, false, quorum::LogNews{request.round, vdl_}};
    fetcher_.Take({last.node, part}, now_);
    return last.node.value().front();
  }

  LogFetcher fetcher_{{.timeline = TimelineId(1), .pace = {}, .zone = AzId("b")}};
  Instant now_;
  Lsn vdl_;
};

TEST_F(FetcherInZoneB, StaysThereWhileItsMembersRespondAndReturnsAfterAnOutage) {
  for (int i = 0; i < 6; ++i) EXPECT_EQ(AskAndAdvance(), 'b');
  for (const char* node : {"b1", "b2"}) fetcher_.OnNodeDown(NodeId(node));
  EXPECT_NE(AskAndAdvance(), 'b');
  fetcher_.OnNodeUp({NodeId("b1"), Incarnation(1)});
  EXPECT_NE(AskAndAdvance(), 'b');
  EXPECT_EQ(AskAndAdvance(), 'b');
}

}  // namespace
}  // namespace hexad::follow
