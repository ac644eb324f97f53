// A PG of six node cores without gossip, whose last member is ordered to rebuild copies.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <set>

#include "storage-node/work/fill_runner.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {

class RebuildPg : public testing::Test {
 protected:
  static constexpr int kMember = 5;
  static constexpr uint32_t kPageCount = 6;
  static constexpr TimelineId kParent{0xA};
  static constexpr TimelineId kChild{0xB};

  RebuildPg() {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      NodeUnderTest& added = nodes_[i];
      added.options.node = added.roster[i].node;
      added.options.az = added.roster[i].az;
      added.options.incarnation = added.roster[i].incarnation;
      added.options.coalesce_at_bytes = 1 << 20;
      added.options.fill = {.pages_at_once = 2, .part_bytes = 200};
      EXPECT_TRUE(added.Start().ok());
      added.Form();
    }
  }

  NodeUnderTest& node(int i) { return nodes_.at(static_cast<size_t>(i)); }
  NodeUnderTest& member() { return node(kMember); }
  PgId pg() { return member().pg; }
  quorum::Envelope To(TimelineId timeline = kParent) {
    return {timeline, pg(), timeline == kParent ? path_.path.epoch() : clone_epoch_,
            MembershipEpoch(1)};
  }

  // --- what happens on the nodes that are up
  void ForEachUp(const std::function<void(NodeUnderTest&)>& act) {
    for (int i = 0; i <= kMember; ++i) {
      if (!down_.contains(i)) act(node(i));
    }
  }
  void Send(const quorum::SegmentRequest& request) {
    ForEachUp([&](NodeUnderTest& up) { EXPECT_EQ(Reason(up.Ask(request)), std::nullopt); });
  }
  quorum::Manifest ManifestOf(TimelineId timeline, Lsn retained_from) {
    quorum::Manifest manifest;
    manifest.timeline = timeline;
    manifest.name = absl::StrCat("v", timeline.value());
    manifest.retained_from = retained_from;
    manifest.pgs.push_back(member().Members());
    return manifest;
  }
  void Begin(quorum::PgPath path) {
    path_ = std::move(path);
    last_ = path_.fork_tail();
    Send(quorum::Begin{To(), path_, ManifestOf(kParent, floor_)});
  }
  void CreateVolume() {
    Send(member().Create());
    Begin(member().First());
    WriteAllPages();
  }
  quorum::Append NextAppend(uint32_t page) {
    const Lsn first = std::max(last_.Next(), path_.path.newest().first_lsn);
    const quorum::Boxcar boxcar = node(0).Box(To().epoch, first, 10, last_, PageNo(page));
    return {To(), std::exchange(last_, boxcar.header.last_lsn), floor_, boxcar.bytes};
  }
  void WriteAllPages() {
    for (uint32_t page = 0; page < kPageCount; ++page) Send(NextAppend(page));
    Send(quorum::Append{To(), last_, floor_, {}});
  }
  // They also delete the log, as if every peer had it.
  void CoalesceAll() {
    ForEachUp([&](NodeUnderTest& up) {
      up.options.coalesce_at_bytes = 1;
      ASSERT_TRUE(up.Start().ok());
      up.Ask(quorum::Append{To(), last_, floor_, {}});
      up.Tick();
      while (!up.coalesces.empty()) up.RunCoalesce();
      const StoreBatch drop{{DropLog{pg(), kParent, last_}}};
      ASSERT_TRUE(up.store.Write({&drop}, Durability::kSynced).ok());
      up.options.coalesce_at_bytes = 1 << 20;
      ASSERT_TRUE(up.Start().ok());
    });
  }
  void Clone(TimelineId clone) {
    Send(quorum::CreateTimeline{To(clone), path_.TryClone(clone, {last_, last_}).value(),
                                ManifestOf(clone, last_)});
  }
  DropSegmentsAsked DropOf(TimelineId timeline) {
    return {CallId(4), member().cluster, timeline, {pg()}};
  }
  void Corrupt(int i, uint32_t page) {
    for (const VersionPlace& at : node(i).store.VersionPlaces()) {
      if (at.page == PageNo(page))
        node(i).store.CorruptVersion(at.pg, at.page, at.timeline, at.lsn);
    }
  }

  // --- the member, one effect at a time
  void Give(const NodeInput& input) {
    for (NodeEffect& effect : member().Step(input)) effects_.push_back(std::move(effect));
  }
  static quorum::FillAnswer Serve(const NodeUnderTest& at, const FillPlan& plan) {
    auto part = RunFill(at.store, plan);
    if (part.ok()) return *std::move(part);
    return quorum::Refused{plan.envelope, quorum::RefusalReason::kDamaged, {}, {}, "corrupt"};
  }
  std::optional<quorum::FillAnswer> AnswerOf(const AskFill& ask) {
    const int peer = ask.peer.value().back() - '1';
    if (down_.contains(peer) || times_out_(peer, ask.ask)) return std::nullopt;
    if (std::holds_alternative<quorum::AskVersions>(ask.ask.what)) ++page_requests_;
    const NodeEffect effect = node(peer).Do(FillAsked{CallId(3), ask.ask}).back();
    if (const auto* refused = std::get_if<CallRefused>(&effect)) return refused->refused;
    quorum::FillAnswer answer = Serve(node(peer), std::get<ServeFill>(effect).plan);
    auto* part = std::get_if<quorum::FillPart>(&answer);
    const bool asks_for_log = std::holds_alternative<quorum::AskLog>(ask.ask.what);
    if (asks_for_log && has_damaged_log_.contains(peer)) {
      quorum::FillPart damaged;
      damaged.boxcars = {BytesRef::Own("no boxcar")};
      return damaged;
    }
    if (part != nullptr) forge_(peer, *part);
    if (part != nullptr && part->boxcars.size() > boxcars_per_part_) {
      part->boxcars.resize(boxcars_per_part_);
      part->more = true;
    }
    return answer;
  }
  void RepeatOrder() {
    for (int i = 0; i < kMember; ++i) {
      node(i).Tick(Duration::Millis(250));
      while (!node(i).coalesces.empty()) node(i).RunCoalesce();
    }
    member().now = member().now + Duration::Millis(250);
    const quorum::PgShape shape{kTestPageSize, PageNo(0), 16};
    Give(RebuildAsked{CallId(2), {member().cluster, member().Members(), shape, ordered_}});
  }
  void Turn() {
    if (effects_.empty()) return RepeatOrder();
    const NodeEffect effect = std::move(effects_.front());
    effects_.pop_front();
    if (const auto* persist = std::get_if<Persist>(&effect)) {
      ++writes_;
      if (member().store.Write({&persist->batch}, Durability::kSynced).ok()) {
        return Give(Persisted{persist->ticket});
      }
      Give(NotPersisted{persist->ticket});
    } else if (const auto* ask = std::get_if<AskFill>(&effect)) {
      Give(FillAnswered{ask->question, AnswerOf(*ask)});
    } else if (const auto* check = std::get_if<CheckFill>(&effect)) {
      Give(FillAnswered{check->question, Serve(member(), check->plan)});
    } else if (const auto* job = std::get_if<Coalesce>(&effect)) {
      Give(Coalesced{job->ticket, RunCoalesce(member().store, job->plan).status()});
    }
  }
  void Crash() {
    effects_.clear();
    member().store.CutPower();
    ASSERT_TRUE(member().Start().ok());
  }
  // True once all ordered copies are healthy.
  bool Rebuild(int turns = 2000) {
    const auto healthy = [&] {
      return std::ranges::all_of(ordered_, [&](TimelineId id) { return IsHealthy(id); });
    };
    for (; turns > 0 && !healthy(); --turns) Turn();
    return healthy();
  }

  // --- observations
  quorum::SegmentReport Report(int i = kMember) {
    const auto segments = node(i).core->Report(node(i).now, true).segments;
    return segments.empty() ? quorum::SegmentReport() : segments.front();
  }
  std::optional<quorum::CopyReport> CopyAt(int i, TimelineId timeline = kParent) {
    const auto page = node(i).core->Copies({pg(), TimelineId(timeline.value() - 1)}, node(i).now);
    if (!page.ok() || page->copies.empty() || page->copies[0].timeline != timeline)
      return std::nullopt;
    return page->copies[0];
  }
  bool IsHealthy(TimelineId timeline) {
    const auto copy = CopyAt(kMember, timeline);
    return copy.has_value() && !copy->incomplete && copy->damage == quorum::CopyDamage::kNone &&
           quorum::HasLogOf(*copy, CopyAt(0, timeline).value());
  }
  std::string Page(int i, TimelineId timeline, uint32_t page, Lsn at) {
    std::string text = "refused";
    for (NodeEffect& effect :
         node(i).Step(ReadAsked{CallId(9), {To(timeline), PageNo(page), at, at}})) {
      if (const auto* serve = std::get_if<ServeRead>(&effect)) {
        const auto read = node(i).Serve(serve->plan);
        if (!read.ok()) return read.status().ToString();
        text = read->page.view().substr(0, read->page.view().find('\0'));
      } else if (i == kMember) {
        effects_.push_back(std::move(effect));
      }
    }
    return text;
  }
  void ExpectPages(TimelineId timeline, Lsn at) {
    for (uint32_t page = 0; page < kPageCount; ++page) {
      ASSERT_TRUE(Page(0, timeline, page, at).starts_with("lsn ")) << page;
      ASSERT_EQ(Page(kMember, timeline, page, at), Page(0, timeline, page, at)) << page;
    }
  }

  quorum::PgPath path_;
  EpochId clone_epoch_ = EpochId::Root();
  Lsn last_;
  Lsn floor_;
  std::set<int> down_;
  std::vector<TimelineId> ordered_ = {kParent};
  std::deque<NodeEffect> effects_;
  size_t boxcars_per_part_ = SIZE_MAX;
  std::set<int> has_damaged_log_;
  std::function<bool(int, const quorum::FillAsk&)> times_out_ = [](int, const auto&) {
    return false;
  };
  std::function<void(int, quorum::FillPart&)> forge_ = [](int, quorum::FillPart&) {};
  int page_requests_ = 0;
  int writes_ = 0;

 private:
  std::array<NodeUnderTest, 6> nodes_;
};

}  // namespace hexad::storage_node
