// The fixture of fill_test.cc: seven node cores, with the learner's effects run one at a time.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <set>

#include "quorum/sets/membership_change.h"
#include "storage-node/work/fill_runner.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {

// Six members with pages and some log above them, and a seventh node that has joined the cluster.
class FillTest : public testing::Test {
 protected:
  using Membership = quorum::Membership;
  using RefusalReason = quorum::RefusalReason;

  static constexpr uint32_t kPages = 12;
  static constexpr int kRecordsOfPage = 10;
  static constexpr int kLeaving = 5;
  static constexpr int kJoining = 6;
  static constexpr Lsn kCoalesced{uint64_t{kPages} * kRecordsOfPage};
  static constexpr Lsn kFloor{30};
  static constexpr TimelineId kClone{0xB};
  static constexpr TimelineId kEarlier{0xC};

  FillTest() {
    for (int i = 0; i <= kJoining; ++i) AddNode(i);
    membership_ = node(0).Members();
    for (uint32_t page = 0; page < kPages; ++page) Write(PageNo(page), kRecordsOfPage);
    for (int i = 0; i < kJoining; ++i) {
      node(i).Ask(node(i).Tell(Epoch(1), last_, kFloor));
      node(i).Tick();
      while (!node(i).coalesces.empty()) node(i).RunCoalesce();
      node(i).options.coalesce_at_bytes = 1 << 20;
      EXPECT_TRUE(node(i).Start().ok());
    }
    Write(PageNo(3), 5);
  }

  NodeUnderTest& node(int i) { return *nodes_[static_cast<size_t>(i)]; }
  NodeUnderTest& joining() { return node(kJoining); }

  void AddNode(int i) {
    NodeUnderTest& added = *nodes_.emplace_back(std::make_unique<NodeUnderTest>());
    added.options.node = NodeId("n" + std::to_string(i + 1));
    added.options.az = added.roster[static_cast<size_t>(std::min(i, kLeaving))].az;
    added.options.incarnation = Incarnation(static_cast<uint64_t>(100 + i));
    added.options.fill = {.pages_at_once = 2, .part_bytes = 1};
    ASSERT_TRUE(added.Start().ok());
    if (i < kJoining) return added.Open();
    added.Do(FormAsked{CallId(1), added.cluster, added.roster, /*joins=*/true});
  }

  quorum::Envelope To(EpochId epoch = Epoch(1)) {
    return {node(0).timeline, node(0).pg, epoch, membership_.epoch};
  }
  void Write(PageNo page, int records) {
    const quorum::Boxcar boxcar = node(0).Box(Epoch(1), last_.Next(), records, last_, page);
    last_ = boxcar.header.last_lsn;
    for (int i = 0; i < kJoining; ++i) {
      if (!away_.contains(i)) node(i).Ask(quorum::Append{To(), last_, kFloor, boxcar.bytes});
    }
  }

  void Install(Membership next, bool let_go = false) {
    membership_ = std::move(next);
    for (int i = 0; i <= kJoining; ++i) {
      if (away_.contains(i)) continue;
      const quorum::PgShape shape{kTestPageSize, PageNo(0), 16};
      Queue(node(i).Do(InstallAsked{CallId(2), {node(i).cluster, membership_, shape, let_go}}));
    }
  }
  void StartFilling() {
    const NodeOptions& g = joining().options;
    Install(quorum::StartFilling(membership_, kLeaving, {g.node, g.az, g.incarnation}).value());
  }
  void CountBoth() { Install(quorum::CountBoth(membership_, kLeaving)); }

  // As `hexad recover` does when only the first nodes are left.
  void StartFillingFromSurvivors(int survivors) {
    for (int i = survivors; i < kJoining; ++i) away_.insert(i);
    const NodeOptions& g = joining().options;
    membership_ = node(0).Members();
    membership_.epoch = MembershipEpoch(1000);
    membership_.members[kLeaving] = {g.node, g.az, g.incarnation};
    quorum::InstallMembership order{node(0).cluster, membership_, {kTestPageSize, PageNo(0), 16}};
    for (int i = 0; i < survivors; ++i) node(i).Do(InstallAsked{CallId(2), order});
    order.fill_from = static_cast<uint32_t>(survivors);
    Queue(joining().Do(InstallAsked{CallId(2), order}));
  }
  void FillFromSurvivors(int survivors) {
    StartFillingFromSurvivors(survivors);
    ASSERT_TRUE(Progress().has_value());
    ASSERT_TRUE(BecomeWhole()) << Progress()->trouble;
  }
  void FillFromOneSurvivor() {
    FillFromSurvivors(1);
    EXPECT_EQ(joining().core->Describe(joining().now).at(0).scl, last_);
  }
  void BeginAtSurvivor(const quorum::PgPath& path) {
    ASSERT_TRUE(std::holds_alternative<quorum::Begun>(
        node(0).Ask(quorum::Begin{To(Epoch(2)), path, std::nullopt})));
  }

  void Queue(std::vector<NodeEffect> effects) {
    for (NodeEffect& effect : effects) waiting_.push_back(std::move(effect));
  }
  std::optional<quorum::FillAnswer> AnswerOf(const AskFill& ask) {
    const int peer = ask.peer.value().back() - '1';
    if (away_.contains(peer) || times_out_(peer, ask.ask)) return std::nullopt;
    const NodeEffect effect = node(peer).Do(FillAsked{CallId(3), ask.ask}).back();
    if (const auto* refused = std::get_if<CallRefused>(&effect)) return refused->refused;
    auto part = RunFill(node(peer).store, std::get<ServeFill>(effect).plan);
    if (!part.ok()) return quorum::Refused{ask.ask.to, RefusalReason::kDamaged, {}, {}, "corrupt"};
    if (!part->versions.empty()) sources_.insert(peer);
    forge_(peer, *part);
    return *std::move(part);
  }
  // Carries out one effect of the joining node, or lets time pass.
  void Turn() {
    for (const Coalesce& job : std::exchange(joining().coalesces, {})) {
      const absl::Status ran = RunCoalesce(joining().store, job.plan).status();
      Queue(joining().Do(Coalesced{job.ticket, ran}));
    }
    if (waiting_.empty()) {
      joining().now = joining().now + Duration::Millis(100);
      return Queue(joining().Do(Tick{}));
    }
    const NodeEffect effect = std::move(waiting_.front());
    waiting_.pop_front();
    if (const auto* ask = std::get_if<AskFill>(&effect)) {
      Queue(joining().Do(FillAnswered{ask->question, AnswerOf(*ask)}));
    } else if (const auto* check = std::get_if<CheckFill>(&effect)) {
      const auto part = RunFill(joining().store, check->plan);
      const quorum::Refused corrupt{
          check->plan.envelope, quorum::RefusalReason::kDamaged, {}, {}, "corrupt"};
      Queue(joining().Do(part.ok() ? FillAnswered{check->question, *part}
                                   : FillAnswered{check->question, corrupt}));
    }
  }
  bool RunUntil(const std::function<bool()>& done, int turns = 2000) {
    for (; turns > 0 && !done(); --turns) Turn();
    return done();
  }
  std::optional<quorum::FillProgress> Progress() {
    return joining().core->Report(joining().now, true).segments.at(0).fill;
  }
  bool CatchUp() {
    return RunUntil([&] { return Progress().value_or(quorum::FillProgress()).caught_up; });
  }
  bool BecomeWhole() {
    return RunUntil([&] { return !Progress().has_value(); });
  }
  void Replace() {
    StartFilling();
    ASSERT_TRUE(CatchUp());
    CountBoth();
    ASSERT_TRUE(BecomeWhole());
  }

  // The clone forks at the volume's end, above the members' marks. Then the volume is dropped.
  void CloneAndDropTheParent(int i, bool with_clone = true) {
    if (with_clone) {
      quorum::CreateTimeline create{
          ToClone(), node(i).First().TryClone(kClone, {last_, last_}).value(), quorum::Manifest()};
      create.manifest.emplace().timeline = kClone;
      create.manifest->name = "clone";
      create.manifest->retained_from = last_;
      create.manifest->pgs.push_back(membership_);
      ASSERT_TRUE(std::holds_alternative<quorum::Created>(node(i).Ask(create)));
    } else {
      quorum::CreateTimeline other{
          ToClone(), node(i).First().TryClone(kEarlier, {kFloor, kFloor}).value(), std::nullopt};
      other.to.timeline = kEarlier;
      ASSERT_TRUE(std::holds_alternative<quorum::Created>(node(i).Ask(other)));
    }
    node(i).Do(DropSegmentsAsked{CallId(4), node(i).cluster, node(i).timeline, {node(i).pg}});
  }
  void CloneAt(int i) {
    const auto root = node(i).First().TryClone(kClone, {last_, last_}).value();
    ASSERT_EQ(Reason(node(i).Ask(quorum::CreateTimeline{ToClone(), root, {}})), std::nullopt);
  }
  // The members then store a version of the clone that needs the parent's page.
  void CloneAndCoalesceADelta(PageNo page) {
    const auto root = node(0).First().TryClone(kClone, {last_, last_}).value();
    const auto begun = root.Fork(Epoch(1), last_, last_.Next(), last_);
    const TimelineId parent = std::exchange(node(0).timeline, kClone);
    const quorum::Envelope to = To();
    const quorum::Boxcar boxcar = node(0).Box(Epoch(1), last_.Next(), 1, last_, page);
    node(0).timeline = parent;
    for (int i = 0; i < kJoining; ++i) {
      node(i).options.coalesce_at_bytes = 1;
      ASSERT_TRUE(node(i).Start().ok());
      CloneAt(i);
      ASSERT_EQ(Reason(node(i).Ask(quorum::Begin{to, begun, std::nullopt})), std::nullopt);
      node(i).Ask(quorum::Append{to, last_.Next(), last_, boxcar.bytes});
      for (node(i).Tick(); !node(i).coalesces.empty(); node(i).Tick()) node(i).RunCoalesce();
    }
  }
  quorum::Envelope ToClone() { return {kClone, node(0).pg, EpochId::Root(), membership_.epoch}; }
  void ExpectSameClone(int reference) {
    for (uint32_t page = 0; page < kPages; ++page) {
      const quorum::ReadPage read{ToClone(), PageNo(page), last_, last_};
      const auto copied = joining().Read(read);
      ASSERT_TRUE(copied.ok()) << copied.status();
      EXPECT_EQ(copied->page.view(), node(reference).Read(read).value().page.view()) << page;
    }
  }

  // Expires all history, and returns the member's GC floor after the next sweep.
  Lsn Collect(int i) {
    node(i).Ask(quorum::Append{To(), last_, last_, {}});
    node(i).Sweep();
    return node(i).core->Describe(node(i).now).at(0).gc_floor;
  }

  absl::StatusOr<std::string> Page(int i, uint32_t page, Lsn at) {
    const auto read = node(i).Read({To(), PageNo(page), at, at});
    if (!read.ok()) return read.status();
    return std::string(read->page.view());
  }
  // At every read point that is retained.
  void ExpectSamePages(int reference = 0) {
    for (uint32_t page = 0; page < kPages; ++page) {
      for (Lsn at = kFloor; at <= last_; at = at.Plus(at.Plus(7) < last_ ? 7 : 1)) {
        ASSERT_EQ(Page(kJoining, page, at).value_or("refused"), Page(reference, page, at).value())
            << page << " " << at;
      }
    }
  }

  Membership membership_;
  Lsn last_;
  std::set<int> away_;
  std::set<int> sources_;
  std::deque<NodeEffect> waiting_;
  std::function<void(int, quorum::FillPart&)> forge_ = [](int, quorum::FillPart&) {};
  std::function<bool(int, const quorum::FillAsk&)> times_out_ = [](int, const auto&) {
    return false;
  };

 private:
  std::vector<std::unique_ptr<NodeUnderTest>> nodes_;
};

}  // namespace hexad::storage_node
