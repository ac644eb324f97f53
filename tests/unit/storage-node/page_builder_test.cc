// Pages from a page store and a hot log, against a dumb twin that applies every record from the
// first on: any floors, any truncates, coalescings cut short at any write.
#include "storage-node/log/page_builder.h"

#include <rapidcheck.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "quorum/whole_page.h"
#include "storage-node/log/short_page.h"
#include "storage-node/log/timeline_log.h"
#include "storage-node/store/memory_segment_store.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

using quorum::PgPath;
using quorum::RecordKind;

constexpr uint32_t kPageSize = 4096;
constexpr uint32_t kPages = 3;
const TimelineId kTimeline{0xA};
const PgId kPg = quorum::MakePgId(kTimeline, 0);
const EpochId kEpoch{1, 1};

PgPath History() { return PgPath::Root(kTimeline).Fork(kEpoch, Lsn(), Lsn(1), Lsn()); }

struct Written {
  RecordKind kind = RecordKind::kNop;
  PageNo page;
  uint32_t offset = 0;
  std::string bytes;
  quorum::Shift shift{};  // before the bytes
};

bool HasRange(const Written& w) {
  return w.kind == RecordKind::kDelta || w.kind == RecordKind::kShift ||
         (w.kind == RecordKind::kNewPage && !w.bytes.empty());
}

// Writes as often as it may, until a crash after `writes`.
struct ManyWrites : PageOutput {
  MemorySegmentStore& store;
  size_t writes;
  bool crashed = false;

  ManyWrites(MemorySegmentStore& to, size_t left) : store(to), writes(left) {}
  void MayEndWrite() override {
    if (!batch.ops.empty() && !crashed) {
      crashed = writes == 0;
      if (!crashed) RC_ASSERT(store.Write({&batch}, Durability::kOrdered).ok());
      if (!crashed) --writes;
    }
    batch.ops.clear();
  }
};

// A segment of three pages in one timeline, and what was ever written to it.
struct World {
  MemorySegmentStore store;
  std::unique_ptr<TimelineLog> log =
      std::make_unique<TimelineLog>(kTimeline, History(), CoalescedMark{});
  std::vector<Written> written;  // record i has LSN i + 1
  std::vector<quorum::Boxcar> boxcars;
  CoalescedMark stored_mark;
  std::map<PageNo, Lsn> tails;
  Lsn pgmrpl;
  std::vector<quorum::Inherited> forks;

  Lsn last() const { return Lsn(written.size()); }

  void Append(const std::vector<Written>& records) {
    quorum::BoxcarBuilder builder(kTimeline, kPg, kEpoch);
    for (const Written& w : records) {
      quorum::RecordView record;
      record.lsn = last().Next();
      record.volume_prev = record.pg_prev = last();
      record.page = w.page;
      record.epoch_number = kEpoch.number;
      record.kind = w.kind;
      record.flags = quorum::RecordFlags::kAll;
      record.commit_time = CommitTime(1);
      std::string payload;
      if (w.kind == RecordKind::kPageImage) payload = w.bytes;
      if (w.kind == RecordKind::kShift) quorum::AppendShift(w.shift, payload);
      if (HasRange(w)) quorum::AppendDeltaRange(w.offset, w.bytes, payload);
      record.payload = payload;
      const bool anew = w.kind == RecordKind::kNewPage;
      if (!payload.empty() && !anew) record.page_prev = tails[w.page];
      builder.Add(record);
      written.push_back(w);
      if (!payload.empty() || anew) tails[w.page] = last();
    }
    boxcars.push_back(builder.Seal(Lsn(), Lsn()));
    RC_ASSERT(log->Load(boxcars.back()) == TimelineLog::Fit::kNew);
    log->HearVdl(kEpoch, last());
  }

  // The process dies: memory goes, the store stays.
  void Restart() {
    log = std::make_unique<TimelineLog>(kTimeline, History(), stored_mark);
    log->KeepFor(forks);
    for (const auto& boxcar : boxcars) {
      if (boxcar.header.last_lsn > stored_mark.up_to) log->Load(boxcar);
    }
    log->HearVdl(kEpoch, last());
  }

  // Carries out `writes` writes of a coalescing; cut short, the process dies.
  void Coalesce(size_t writes) {
    log->HearPgmrpl(pgmrpl);
    auto plan = log->PlanCoalesce();
    if (!plan.has_value()) return;
    plan->pg = kPg;
    plan->page_size = kPageSize;
    const CoalescedMark before = log->MarkBefore(*plan);
    const CoalescedMark after = log->MarkAfter(*plan);
    log->CoalesceStarted(*plan);
    if (writes-- == 0) return Restart();
    stored_mark = before;
    ManyWrites out(store, writes);
    for (const PageWork& work : GroupByPage(*plan)) {
      const auto folded =
          CoalescePage(*plan, work, {store.ReadVersions(kPg, work.page, plan->head)}, out);
      RC_ASSERT(folded.ok());
      out.MayEndWrite();
      if (out.crashed) return Restart();
    }
    if (out.writes == 0) return Restart();
    stored_mark = after;
    log->CoalesceDone(plan->up_to);
  }

  void Sweep() {
    CoalescePlan plan = log->PlanSweep();
    plan.pg = kPg;
    plan.page_size = kPageSize;
    stored_mark = log->MarkBefore(plan);
    log->CoalesceStarted(plan);
    RC_ASSERT(RunCoalesce(store, plan).ok());
  }

  std::string Read(PageNo page, Lsn read_point) const {
    ReadPlan plan;
    plan.page = page;
    plan.page_size = kPageSize;
    plan.read_point = read_point;
    log->PlanRead(History().path, read_point, plan);
    const auto versions = store.ReadVersions(kPg, page, plan.visible);
    RC_ASSERT(versions.ok());
    const auto built = BuildPage(plan, *versions);
    if (!built.ok()) RC_FAIL(built.status().ToString());
    plan.takes_any_form = true;
    for (const auto& answer : {ShortHotPage(plan), ShortStoredPage(plan, *versions)}) {
      if (!answer.has_value()) continue;
      RC_ASSERT(answer->page_lsn == built->page_lsn);
      RC_ASSERT(quorum::WholePage(*answer, page, kPageSize).value().page.view() ==
                built->page.view());
    }
    return std::string(built->page.view());
  }

  std::string Twin(PageNo page, Lsn read_point) const {
    std::string bytes(kPageSize, '\0');
    for (size_t i = 0; i < read_point.value(); ++i) {
      const Written& w = written[i];
      if (w.kind == RecordKind::kTruncate && w.page <= page) bytes.assign(kPageSize, '\0');
      if (w.page != page) continue;
      if (w.kind == RecordKind::kPageImage) bytes = w.bytes;
      if (w.kind == RecordKind::kNewPage) bytes.assign(kPageSize, '\0');
      const std::string moved = bytes.substr(w.shift.from, w.shift.length);
      bytes.replace(w.shift.to, w.shift.length, moved);
      if (HasRange(w)) bytes.replace(w.offset, w.bytes.size(), w.bytes);
    }
    return bytes;
  }
};

Written AnyRecord() {
  Written w;
  const int draw = *rc::gen::inRange(0, 20);
  w.page = PageNo(*rc::gen::inRange<uint32_t>(0, kPages));
  const char letter = static_cast<char>('a' + *rc::gen::inRange(0, 26));
  if (draw == 0) {
    w.kind = RecordKind::kTruncate;
  } else if (draw == 1) {
    w.kind = RecordKind::kPageImage;
    w.bytes.assign(kPageSize, letter);
  } else if (draw == 2) {
    w.kind = RecordKind::kNewPage;
    w.offset = *rc::gen::inRange<uint32_t>(0, kPageSize / 2);
    w.bytes.assign(*rc::gen::element<size_t>(0, 0, 10, kPageSize / 2), letter);
  } else if (draw > 3) {
    w.kind = draw < 8 ? RecordKind::kShift : RecordKind::kDelta;
    if (draw < 8) w.shift = {100, 98 + 4 * (draw % 2u), kPageSize * 3 / 4};
    w.offset = *rc::gen::inRange<uint32_t>(0, kPageSize * 3 / 4);
    w.bytes.assign(*rc::gen::inRange<size_t>(1, kPageSize / 4), letter);
  }
  return w;
}

TEST(PageBuilder, EveryReadPointFromTheFloorOnIsWhatTheTwinSays) {
  EXPECT_TRUE(rc::check("coalescings that a crash cuts short, floors that rise, forks, sweeps", [] {
    World world;
    const int rounds = *rc::gen::inRange(1, 8);
    for (int round = 0; round < rounds; ++round) {
      for (int boxcar = *rc::gen::inRange(1, 4); boxcar > 0; --boxcar) {
        std::vector<Written> records;
        for (int i = *rc::gen::inRange(1, 20); i > 0; --i) records.push_back(AnyRecord());
        world.Append(records);
      }
      world.pgmrpl =
          std::max(world.pgmrpl, Lsn(*rc::gen::inRange<uint64_t>(0, world.last().value() + 1)));
      if (*rc::gen::arbitrary<bool>()) {
        const Lsn at(*rc::gen::inRange(world.log->gc_floor().value(), world.last().value() + 1));
        world.forks.push_back({History(), {at, at}});
        world.log->KeepFor(world.forks);
      }
      world.Coalesce(*rc::gen::inRange<size_t>(0, 20));
      if (*rc::gen::arbitrary<bool>()) world.Sweep();
      for (const quorum::Inherited& fork : world.forks) {
        for (uint32_t page = 0; page < kPages; ++page) {
          RC_ASSERT(world.Read(PageNo(page), fork.end.at) == world.Twin(PageNo(page), fork.end.at));
        }
      }
      world.log->CheckInvariants();
      RC_ASSERT(world.stored_mark.gc_floor <= world.log->gc_floor());
      for (Lsn at = world.log->gc_floor(); at <= world.last(); at = at.Next()) {
        for (uint32_t page = 0; page < kPages; ++page) {
          RC_ASSERT(world.Read(PageNo(page), at) == world.Twin(PageNo(page), at));
        }
      }
    }
  }));
}

TEST(PageBuilder, AClearedPageTakesNoStorageBelowTheFloor) {
  EXPECT_TRUE(rc::check("once", [] {
    World world;
    const auto write = [&](RecordKind kind, std::string bytes) {
      world.Append({Written{kind, PageNo(1), 0, std::move(bytes)}});
      world.pgmrpl = world.last();
      world.Coalesce(100);
    };
    write(RecordKind::kPageImage, std::string(kPageSize, 'x'));
    const auto stored = [&] {
      return *world.store.ReadVersions(kPg, PageNo(1), {{kTimeline, Lsn::First(), Lsn::Max()}});
    };
    RC_ASSERT(stored().back().bytes.size() == quorum::kRecordHeaderBytes + kPageSize);
    write(RecordKind::kNewPage, "");
    RC_ASSERT(stored().size() == 1U);
    RC_ASSERT(stored().back().bytes.empty());
    write(RecordKind::kDelta, "again");
    RC_ASSERT(world.Read(PageNo(1), world.last()).substr(0, 6) == std::string("again\0", 6));
  }));
}

TEST(PageBuilder, WorkIsGroupedByPageInTheOrderOfTheLog) {
  EXPECT_TRUE(rc::check("any pages, small numbers and large", [] {
    CoalescePlan plan;
    plan.timeline = kTimeline;
    std::map<PageNo, std::vector<Lsn>> twin;
    Lsn lsn;
    for (int boxcar = *rc::gen::inRange(0, 4); boxcar > 0; --boxcar) {
      quorum::BoxcarBuilder builder(kTimeline, kPg, kEpoch);
      for (int i = *rc::gen::inRange(1, 40); i > 0; --i) {
        quorum::RecordView record;
        record.volume_prev = record.pg_prev = lsn;
        record.lsn = lsn = lsn.Next();
        record.epoch_number = kEpoch.number;
        record.page = PageNo(*rc::gen::oneOf(rc::gen::inRange<uint32_t>(0, 5),
                                             rc::gen::inRange<uint32_t>(0, 0xffffffff)));
        record.kind = *rc::gen::arbitrary<bool>() ? RecordKind::kDelta : RecordKind::kNop;
        builder.Add(record);
        if (record.kind == RecordKind::kDelta) twin[record.page].push_back(record.lsn);
      }
      plan.boxcars.push_back(builder.Seal(Lsn(), Lsn()));
    }
    plan.visible = {{kTimeline, Lsn::First(), Lsn::Max()}};
    const PlanWork work = GroupByPage(plan);
    std::map<PageNo, std::vector<Lsn>> grouped;
    for (const PageWork& page : work) {
      const bool rises = grouped.empty() || grouped.rbegin()->first < page.page;
      RC_ASSERT(rises);
      for (const PageRecord& record : page.records) {
        RC_ASSERT(quorum::DecodeRecord(record.bytes)->record.lsn == record.lsn);
        grouped[page.page].push_back(record.lsn);
      }
    }
    RC_ASSERT(grouped == twin);
  }));
}

// A record that claims to follow one that is not here: never a page, always an error.
TEST(PageBuilder, AHoleInThePagesHistoryIsDataLoss) {
  quorum::RecordView record;
  record.lsn = Lsn(5);
  record.volume_prev = record.pg_prev = Lsn(4);
  record.page_prev = Lsn(3);
  record.kind = RecordKind::kDelta;
  std::string payload;
  quorum::AppendDeltaRange(0, "text", payload);
  record.payload = payload;
  std::string bytes;
  quorum::EncodeRecord(record, bytes);
  ReadPlan plan;
  plan.page_size = kPageSize;
  plan.visible = {{kTimeline, Lsn(1), Lsn(9)}};
  plan.hot.push_back({kTimeline, Lsn(5), BytesRef::Own(bytes)});
  EXPECT_TRUE(absl::IsDataLoss(BuildPage(plan, {}).status()));
  // A page whose beginning was lost after a truncate must not begin with what came next.
  plan.truncated_at = Lsn(2);
  EXPECT_TRUE(absl::IsDataLoss(BuildPage(plan, {}).status()));
  plan.truncated_at = Lsn(3);
  EXPECT_TRUE(BuildPage(plan, {}).ok());
  plan.truncated_at = Lsn();
  const PageVersion at3{kTimeline, Lsn(3), VersionKind::kImage,
                        BytesRef::Own(std::string(kPageSize, 'x'))};
  EXPECT_TRUE(BuildPage(plan, {at3}).ok());
  const PageVersion torn{kTimeline, Lsn(3), VersionKind::kImage, BytesRef::Own("short")};
  EXPECT_TRUE(absl::IsDataLoss(BuildPage(plan, {torn}).status()));
}

// Of a dropped parent only clones read on: its head is empty, and what is stored of a page is not
// asked for along it.
TEST(PageBuilder, WhatADroppedParentKeepsIsNotMerged) {
  quorum::BoxcarBuilder builder(kTimeline, kPg, kEpoch);
  Lsn prev(4);  // in the page store already
  std::string payload;
  quorum::AppendDeltaRange(0, std::string(kPageSize / 2, 'x'), payload);
  for (uint64_t lsn = 5; lsn <= 8; ++lsn) {
    quorum::RecordView record;
    record.lsn = Lsn(lsn);
    record.volume_prev = record.pg_prev = record.page_prev = prev;
    record.epoch_number = kEpoch.number;
    record.kind = RecordKind::kDelta;
    record.payload = payload;
    builder.Add(record);
    prev = record.lsn;
  }
  CoalescePlan plan;
  plan.pg = kPg;
  plan.timeline = kTimeline;
  plan.page_size = kPageSize;
  plan.floor = plan.up_to = Lsn(8);
  plan.visible = {{kTimeline, Lsn(1), Lsn(8)}};
  plan.boxcars = {builder.Seal(Lsn(), Lsn())};
  PageOutput out;
  const PlanWork work = GroupByPage(plan);
  const absl::Status folded = CoalescePage(plan, *work.begin(), {std::vector<PageVersion>()}, out);
  EXPECT_TRUE(folded.ok()) << folded;
  ASSERT_EQ(out.batch.ops.size(), 1u);
  EXPECT_EQ(std::get<PutVersion>(out.batch.ops[0]).kind, VersionKind::kRun);
}

}  // namespace
}  // namespace hexad::storage_node
