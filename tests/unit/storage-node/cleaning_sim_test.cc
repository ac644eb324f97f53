// A seeded simulation of ValueCatalog and CleaningPlan on a model of the index and the disk. Writes,
// readers, unlinks and power cuts run between any two steps of a cleaning. tests/sim/bugs plants
// bugs that it must catch.
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <utility>

#include "quorum/base/prng.h"
#include "storage-node/values/core/cleaning_plan.h"

namespace hexad::storage_node {
namespace {

class CleaningWorld {
 public:
  using Probes = std::map<std::string, int>;

  CleaningWorld(uint64_t seed, Probes& probes) : prng_(seed), probes_(probes) {}

  // Returns the first violation, or "".
  std::string Run() {
    for (int i = 0; i < 12 && violation_.empty(); ++i) {
      for (uint64_t n = prng_.Below(16); n > 0; --n) {
        WriteVersion();
        BackgroundStep();
      }
      Clean();
    }
    if (violation_.empty()) CheckLiveness();
    return violation_;
  }

 private:
  static constexpr ValueOwner kOwner{PgId(7), TimelineId(1)};
  static constexpr uint64_t kFileBytes = 256 << 10;
  static constexpr uint64_t kRecordBytes = 16 << 10;
  static constexpr uint64_t kKeys = 12;

  // The sum of a pointer's checksums stands for the value.
  using Pointers = std::map<uint64_t, ValuePointer>;
  struct Index {
    Pointers log;
    Pointers versions;
    ValueCatalog::Sizes lengths;
    std::map<uint64_t, uint64_t> expected;  // the versions' values; cleaning does not touch it
  };

  static uint64_t ValueOf(const ValuePointer& pointer) {
    uint64_t sum = 0;
    for (const ValueExtent& extent : pointer) sum += extent.checksum;
    return sum;
  }

  // ---- the checker

  void Require(bool holds, const char* violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }
  void RequireWithin(const Pointers& pointers, const ValueCatalog::Sizes& files, const char* what) {
    for (const auto& [key, pointer] : pointers) {
      for (const ValueExtent& extent : pointer) {
        const auto file = files.find({kOwner, extent.file});
        Require(file != files.end() && extent.offset + extent.length <= file->second, what);
      }
    }
  }
  void CheckIndex() {
    RequireWithin(index_.log, index_.lengths, "a boxcar is in a deleted file");
    RequireWithin(index_.versions, index_.lengths, "a version is in a deleted file");
    std::map<uint64_t, uint64_t> values;
    for (const auto& [key, pointer] : index_.versions) values[key] = ValueOf(pointer);
    Require(values == index_.expected, "a version has the wrong value");
  }
  void CheckDisk() {
    for (const Index& index : recoverable_) {
      RequireWithin(index.log, disk_, "a power cut could lose a boxcar");
      RequireWithin(index.versions, disk_, "a power cut could lose a version");
    }
    for (const auto& [pin, seen] : readers_) RequireWithin(seen, disk_, "a reader lost its file");
  }
  void CheckRoundFits(const ValueCatalog::Sizes& sources, const Pointers& counted,
                      CleaningSpace space) {
    uint64_t bytes = 0;
    for (const auto& [key, pointer] : counted) {
      const auto now = index_.versions.find(key);
      if (now == index_.versions.end() || now->second.front().file != pointer.front().file)
        continue;
      for (const ValueExtent& extent : pointer) {
        if (sources.contains({kOwner, extent.file})) bytes += extent.length;
      }
    }
    Require(
        !catalog_.cleaning() || bytes <= (sources.size() == 1 ? space.usable : space.above_reserve),
        "a round needs more space than there is");
  }
  void CheckLiveness() {
    quiet_ = true;
    while (!readers_.empty()) EndRead();
    index_.log.clear();
    Commit(Durability::kOrdered);
    for (int i = 0; unfinished_ || i == 0; ++i) {
      Require(i < 10, "cleaning never finishes");
      if (!violation_.empty()) return;
      Clean();
    }
    Unlink();
    uint64_t live = 0;
    uint64_t used = 0;
    for (const auto& [key, pointer] : index_.versions) live += ValueBytes(pointer);
    for (const auto& [id, bytes] : disk_) used += bytes;
    Require(used == catalog_.bytes(), "a file leaked");
    Require(used <= live * 3 / 2, "more than a third of the space is dead");
  }

  // ---- the rest of the store

  void Commit(Durability durability) {
    if (durability == Durability::kSynced) recoverable_.clear();
    recoverable_.push_back(index_);
    CheckIndex();
  }
  ValueExtent Append(ValueFileId& open, uint64_t length, uint64_t value) {
    if (!catalog_.IsUsable(open) || catalog_.states().at(open).sealed || prng_.OneIn(4))
      open = catalog_.Add(kOwner);
    const uint64_t end = index_.lengths[open] = disk_[open] += length;
    catalog_.SetSize(open, end);
    return {open.number, end - length, length, value};
  }
  void WriteBoxcar() {
    records_.push_back(Append(log_file_, kRecordBytes, prng_.Next()));
    index_.log[++lsn_] = {records_.back()};
    Commit(Durability::kSynced);
  }
  void WriteVersion() {
    catalog_.NoteVersionWrite(kOwner, kOwner);
    ValuePointer pointer;
    for (; !records_.empty() && prng_.OneIn(2); records_.pop_front()) {
      if (catalog_.IsUsable({kOwner, records_.front().file})) pointer.push_back(records_.front());
    }
    if (pointer.empty()) pointer = {Append(version_file_, kRecordBytes, prng_.Next())};
    const uint64_t key = prng_.Below(kKeys);
    index_.versions[key] = pointer;
    index_.expected[key] = ValueOf(pointer);
    const uint64_t dropped = prng_.Below(2 * kKeys);
    index_.versions.erase(dropped);
    index_.expected.erase(dropped);
    Commit(Durability::kOrdered);
  }
  void DropAll() {
    catalog_.NoteVersionWrite(kOwner, kOwner);
    index_ = {};
    Commit(Durability::kSynced);
    for (const auto& [id, state] : catalog_.List(kOwner, kOwner)) catalog_.Retire({id});
  }
  void EndRead() {
    std::swap(readers_[prng_.Below(readers_.size())], readers_.back());
    const size_t before = catalog_.Unpinned().size();
    const bool wakes = catalog_.Unpin(readers_.back().first);
    readers_.pop_back();
    if (catalog_.Unpinned().size() == before) return;
    ++probes_["a file waited for a reader"];
    Require(wakes, "nothing wakes the unlinking thread");
  }
  void Unlink() {
    for (const ValueFileId& id : catalog_.Unpinned()) {
      disk_.erase(id);
      catalog_.Forget(id);
      CheckDisk();
    }
  }
  void CutPower() {
    index_ = recoverable_[prng_.Below(recoverable_.size())];
    Commit(Durability::kSynced);
    readers_.clear();
    records_.clear();
    log_file_ = version_file_ = {};
    catalog_ = {};
    ++power_cuts_;
    Require(catalog_.Load(index_.lengths, disk_).empty(), "a file is missing after a power cut");
    if (!catalog_.Unpinned().empty()) ++probes_["a power cut left an orphan"];
  }
  void BackgroundStep() {
    const uint64_t percent = prng_.Below(100);
    if (percent < 25) return WriteBoxcar();
    if (percent < 45) return Unlink();
    if (percent < 50) return WriteVersion();
    if (percent < 53) return CutPower();
    if (percent < 54) return DropAll();
    if (percent < 70) {
      index_.log.erase(index_.log.begin(), index_.log.upper_bound(lsn_ - prng_.Below(2)));
      Commit(Durability::kOrdered);
    } else if (percent < 80) {
      readers_.emplace_back(catalog_.Pin(), prng_.OneIn(2) ? index_.log : index_.versions);
    } else if (!readers_.empty()) {
      EndRead();
    }
  }

  // ---- ValueCleaner

  // Lets other threads run. False if the cleaner does not come back.
  bool Yield() {
    const int before = power_cuts_;
    while (!quiet_ && prng_.OneIn(2)) BackgroundStep();
    return power_cuts_ == before && violation_.empty();
  }
  bool YieldAndValidate() {
    if (!Yield()) return false;
    if (!catalog_.cleaning()) ++probes_["a write ended a cleaning"];
    return catalog_.cleaning().has_value();
  }
  void Clean() {
    CleaningPlan plan(catalog_.BeginCleaning(kOwner), kFileBytes, prng_.OneIn(2));
    if (!Yield()) return;
    const Pointers counted = index_.versions;
    for (const auto& [key, pointer] : counted) plan.CountVersion(pointer);
    if (!Yield()) return;
    for (const auto& [lsn, pointer] : index_.log) plan.CountBoxcar(pointer);
    if (!Yield()) return;
    plan.PickVictims([&](const ValueFileId& id, uint64_t bytes) {
      const bool sealed = catalog_.Seal(id, bytes);
      if (!sealed) ++probes_["a victim changed"];
      return sealed;
    });
    while (Delete(plan.TakeDeletion())) {
      CleaningSpace space;
      if (!quiet_ && prng_.OneIn(2)) {
        space.above_reserve = prng_.Below(8 * kRecordBytes);
        space.usable = space.above_reserve + prng_.Below(4 * kRecordBytes);
      }
      const ValueCatalog::Sizes sources = plan.NextRound(space);
      if (sources.empty()) break;
      CheckRoundFits(sources, counted, space);
      if (!CopyRound(plan, counted)) return;
    }
    unfinished_ = plan.IsUnfinished();
    if (unfinished_) ++probes_["a cleaning was unfinished"];
  }
  bool CopyRound(CleaningPlan& plan, const Pointers& counted) {
    const Pointers scanned = prng_.OneIn(2) ? counted : index_.versions;
    for (const auto& [key, pointer] : scanned) {
      if (!plan.MustCopy(pointer)) continue;
      if (!YieldAndValidate()) return false;
      if (!quiet_ && prng_.OneIn(20)) {
        ++probes_["a version was unreadable"];
        continue;
      }
      if (pointer.front().file != pointer.back().file) ++probes_["a copy read two files"];
      RequireWithin({{key, pointer}}, disk_, "the cleaner read an unlinked file");
      index_.versions[key] = {Append(version_file_, ValueBytes(pointer), ValueOf(pointer))};
      Commit(Durability::kOrdered);
      plan.Copied(pointer);
    }
    return true;
  }
  bool Delete(const FileDeletion& deletion) {
    if (deletion.files.empty()) return true;
    if (!YieldAndValidate()) return false;
    for (const StoreOp& op : deletion.batch.ops)
      index_.lengths.erase(*ParseValueFileKey(std::get<DropMeta>(op).key));
    Commit(deletion.durability);
    catalog_.Retire(deletion.files);
    return true;
  }

  Prng prng_;
  Probes& probes_;
  std::string violation_;
  bool quiet_ = false;
  bool unfinished_ = false;  // the last cleaning
  int power_cuts_ = 0;
  uint64_t lsn_ = 1;

  ValueCatalog::Sizes disk_;
  Index index_;
  std::vector<Index> recoverable_{index_};  // the last synced state, and each one since

  ValueCatalog catalog_;
  ValueFileId log_file_;
  ValueFileId version_file_;
  std::deque<ValueExtent> records_;  // not yet coalesced
  std::vector<std::pair<uint64_t, Pointers>> readers_;
};

TEST(CleaningSim, LosesNoValueAndLeaksNoFile) {
  const uint64_t seeds = std::getenv("HEXAD_LONG") == nullptr ? 100 : 10'000;
  CleaningWorld::Probes probes;
  for (uint64_t seed = 1; seed <= seeds; ++seed)
    ASSERT_EQ(CleaningWorld(seed, probes).Run(), "") << "seed " << seed;
  EXPECT_EQ(probes.size(), 7U) << "reached only " << testing::PrintToString(probes);
}

}  // namespace
}  // namespace hexad::storage_node
