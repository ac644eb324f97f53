// A clone's rebuild reaches a healthy source, whatever failed before and in between.
#include <gtest/gtest.h>

#include <tuple>
#include <utility>

#include "storage-node/log/chain_index.h"
#include "tests/unit/storage-node/rebuild_pg.h"

namespace hexad::storage_node {
namespace {

// The member has missed the clone and collected its fork, so each attempt copies the parent again.
// After an outage of all peers, two return. Parameters: the bad one, and the outage's seconds.
class MissedClone : public RebuildPg, public testing::WithParamInterface<std::tuple<int, int>> {
 protected:
  static constexpr uint32_t kOwnPage = kPageCount;

  void SetUp() override {
    CreateVolume();
    down_ = {kMember};
    Clone(kChild);
    fork_ = last_;
    clone_epoch_ = Epoch(1);
    ForEachUp([&](NodeUnderTest& up) { CoalesceARecordOfChild(up); });
    down_.clear();
    WriteAllPages();
    floor_ = last_;
    CoalesceAll();
    ordered_ = {kChild};
    down_ = {0, 1, 2, 3, 4};
    const Instant end = member().now + Duration::Seconds(std::get<1>(GetParam()));
    while (member().now < end) Turn();
    down_ = {2, 3, 4};
  }
  void ExpectRebuilt() {
    ASSERT_TRUE(Rebuild(10'000)) << Report().rebuild.trouble;
    ExpectPages(kChild, fork_.Next());
    EXPECT_EQ(member().store.VersionPlaces(), node(0).store.VersionPlaces());
  }

  const int bad_peer_ = std::get<0>(GetParam());

 private:
  void CoalesceARecordOfChild(NodeUnderTest& up) {
    const quorum::Envelope to = To(kChild);
    const quorum::PgPath root = path_.TryClone(kChild, {fork_, fork_}).value();
    const auto usual = std::exchange(up.options.coalesce_at_bytes, 1);
    ASSERT_TRUE(up.Start().ok());
    up.timeline = kChild;
    const quorum::Boxcar boxcar = up.Box(to.epoch, fork_.Next(), 1, fork_, PageNo(kOwnPage));
    up.timeline = kParent;
    up.Ask(quorum::Begin{to, root.Fork(to.epoch, fork_, fork_.Next(), fork_), std::nullopt});
    ASSERT_EQ(Reason(up.Ask(quorum::Append{to, fork_.Next(), fork_, boxcar.bytes})), std::nullopt);
    for (up.Tick(); !up.coalesces.empty(); up.Tick()) up.RunCoalesce();
    up.options.coalesce_at_bytes = usual;
    ASSERT_TRUE(up.Start().ok());
  }

  Lsn fork_;
};

TEST_P(MissedClone, IsRebuiltBesideAPeerWithDamagedChainIndexes) {
  Corrupt(bad_peer_, kChainPage.value());
  ExpectRebuilt();
}

TEST_P(MissedClone, IsRebuiltAlthoughItsParentFailsAfterEachAttempt) {
  bool parent_fails = false;
  times_out_ = [&](int peer, const quorum::FillAsk& ask) {
    if (!std::holds_alternative<quorum::AskVersions>(ask.what)) return false;
    if (ask.to.timeline == kParent) return std::exchange(parent_fails, false);
    parent_fails = peer == bad_peer_;
    return parent_fails;
  };
  ExpectRebuilt();
}

// The delay doubles, so these outages end after different numbers of failures.
INSTANTIATE_TEST_SUITE_P(, MissedClone,
                         testing::Combine(testing::Values(0, 1),
                                          testing::Values(0, 1, 2, 4, 8, 16, 32)));

}  // namespace
}  // namespace hexad::storage_node
