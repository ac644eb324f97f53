// --overlay: under a toy WAL engine, each block that the standby reads has the version at its replay
// position (I29). BaseMover, MoveBase, the overlay and the file system are the real ones.
//
// The toy standby skips a full-page image if its page is newer, where PostgreSQL restores it. So it
// inherits more pages that the primary's crash recovery can rewind.
#include <map>
#include <optional>
#include <set>

#include "files/overlay/core/base_mover.h"
#include "quorum/base/prng.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"
#include "tests/unit/compute/overlay/overlay_fixture.h"

namespace hexad::compute::overlay {
namespace {

using sim::StandaloneRun;

constexpr int kRelations = 4;
constexpr uint64_t kMaxBlocks = 5;
constexpr char kControlPath[] = "pg/global/pg_control";

struct Page {
  uint64_t lsn = 0;
  uint64_t content = 0;  // a hint raises the primary's LSN, but does not change this
};
using Relations = std::map<int, std::vector<Page>>;
using Block = std::pair<int, uint64_t>;

// Its LSN is its position in the WAL, from 1.
struct Record {
  enum class Kind : uint8_t { kUpdate, kCreate, kTruncate, kDrop, kNothing };
  Kind kind = Kind::kNothing;
  int relation = 0;
  uint64_t block = 0;            // kTruncate: the new length
  std::vector<Page> pages = {};  // kCreate copies these with their LSNs, like CREATE DATABASE
};

std::string PathOf(int relation) { return absl::StrCat("pg/base/1/", 100 + relation); }

void Apply(const Record& record, uint64_t lsn, Relations& relations) {
  if (record.kind == Record::Kind::kCreate) relations[record.relation] = record.pages;
  if (record.kind == Record::Kind::kTruncate) relations.at(record.relation).resize(record.block);
  if (record.kind == Record::Kind::kDrop) relations.erase(record.relation);
  if (record.kind != Record::Kind::kUpdate) return;
  std::vector<Page>& pages = relations.at(record.relation);
  pages.resize(std::max<size_t>(pages.size(), record.block + 1));
  pages[record.block] = {lsn, lsn};
}

template <class Blocks>
void ForgetFrom(Blocks& blocks, int relation, uint64_t first) {
  blocks.erase(blocks.lower_bound({relation, first}), blocks.lower_bound({relation + 1, 0}));
}

class Primary {
 public:
  explicit Primary(Prng& random) : random_(random) {
    for (int relation = 0; relation < kRelations; ++relation)
      Log({Record::Kind::kCreate, relation});
    Checkpoint();
  }

  bool is_up() const { return !recovered_to_.has_value(); }
  uint64_t Emit() { return Log({}); }

  void Update(Block block) {
    Log({Record::Kind::kUpdate, block.first, block.second});
    dirty_.insert(block);
  }
  void UpdateSome() {
    const auto& [relation, pages] = *Pick(relations);
    Update({relation, random_.Below(std::min<uint64_t>(pages.size() + 1, kMaxBlocks))});
  }
  void FlushSome() {
    std::set<Block>& blocks = random_.OneIn(8) ? unbuffered_ : dirty_;
    if (!blocks.empty()) Flush(*Pick(blocks));
  }
  void Checkpoint() {
    do {
      ContinueCheckpoint();
    } while (next_redo_.has_value());
  }
  void ContinueCheckpoint() {
    if (!next_redo_.has_value()) {
      next_redo_ = wal.size();
      to_flush_ = dirty_;
    } else if (!to_flush_.empty()) {
      Flush(*Pick(to_flush_));
    } else {
      redo = *std::exchange(next_redo_, std::nullopt);
      volume.Write(kControlPath, 0, ControlFileBytes(ServerState::kInProduction, redo));
    }
  }

  void ChangeSomeRelation() {
    const int relation = static_cast<int>(random_.Below(kRelations));
    if (!relations.contains(relation)) return Create(relation);
    std::vector<Page>& pages = relations[relation];
    const uint64_t block = random_.Below(pages.size() + 1);
    if (random_.OneIn(2) && block < pages.size() && pages[block].lsn > 0) {
      pages[block].lsn = Log({});  // a hint bit
      dirty_.insert({relation, block});
    } else if (random_.OneIn(3)) {
      Log({Record::Kind::kTruncate, relation, block});
    } else if (relations.size() > 1) {
      Log({Record::Kind::kDrop, relation});
      if (random_.OneIn(2)) Create(relation);
    }
  }

  void Crash() {
    dirty_.clear();
    to_flush_.clear();
    unbuffered_.clear();
    next_redo_.reset();
    recovered_to_ = redo;
    volume.Write(kControlPath, 0, ControlFileBytes(ServerState::kInCrashRecovery, redo));
  }
  // Every record has a full-page image, which may be older than the page.
  void ContinueRecovery() {
    if (*recovered_to_ == wal.size()) {
      recovered_to_.reset();
      return Checkpoint();
    }
    const Record& record = wal[(*recovered_to_)++];
    ChangeFiles(record);
    if (record.kind != Record::Kind::kUpdate) return;
    WritePage({record.relation, record.block}, {*recovered_to_, *recovered_to_});
  }

  ToyVolume volume;
  std::vector<Record> wal;
  Relations relations;
  uint64_t redo = 0;

 private:
  template <class Container>
  typename Container::iterator Pick(Container& all) {
    return std::next(all.begin(), static_cast<ptrdiff_t>(random_.Below(all.size())));
  }

  uint64_t Log(const Record& record) {
    wal.push_back(record);
    Apply(record, wal.size(), relations);
    ChangeFiles(record);
    if (record.kind == Record::Kind::kTruncate || record.kind == Record::Kind::kDrop) {
      for (auto* blocks : {&dirty_, &to_flush_, &unbuffered_}) {
        ForgetFrom(*blocks, record.relation, record.block);
      }
    }
    return wal.size();
  }
  void ChangeFiles(const Record& record) {
    if (record.kind == Record::Kind::kNothing) return;
    const std::string path = PathOf(record.relation);
    const uint64_t blocks = volume.Make(path).size / kBlockBytes;
    if (record.kind == Record::Kind::kUpdate) {
      volume.Resize(path, std::max(blocks, record.block + 1) * kBlockBytes);
    } else if (record.kind == Record::Kind::kTruncate) {
      volume.Resize(path, std::min(blocks, record.block) * kBlockBytes);
    } else {
      volume.Remove(path);
      if (record.kind == Record::Kind::kCreate) volume.Make(path);
    }
    for (uint64_t i = 0; i < record.pages.size(); ++i)
      WritePage({record.relation, i}, record.pages[i]);
  }
  // A copy, or an index build, whose pages no checkpoint flushes.
  void Create(int relation) {
    if (random_.OneIn(2))
      return (void)Log({Record::Kind::kCreate, relation, 0, Pick(relations)->second});
    Log({Record::Kind::kCreate, relation});
    for (uint64_t block = random_.Below(kMaxBlocks); block-- > 0;) {
      Log({Record::Kind::kUpdate, relation, block});
      unbuffered_.insert({relation, block});
    }
  }
  void WritePage(Block block, Page page) {
    volume.Write(PathOf(block.first), block.second * kBlockBytes,
                 RelationPage(page.lsn, page.content));
  }
  void Flush(Block block) {
    WritePage(block, relations.at(block.first).at(block.second));
    for (auto* blocks : {&dirty_, &to_flush_, &unbuffered_}) blocks->erase(block);
  }

  Prng& random_;
  std::set<Block> dirty_;
  std::set<Block> to_flush_;
  std::set<Block> unbuffered_;
  std::optional<uint64_t> next_redo_;
  std::optional<uint64_t> recovered_to_;
};

class Standby {
 public:
  // REQUIRES: only updates follow the primary's checkpoint.
  Standby(Primary& primary, StandaloneRun& run)
      : overlay(primary.volume.Snapshot()),
        check_(run),
        wal_(primary.wal),
        consistent_at_(wal_.size()) {
    for (; position < primary.redo; ++position) Apply(wal_[position], position + 1, expected_);
    while (position < consistent_at_) Replay();
  }

  void Replay() {
    if (position == wal_.size()) return;
    const Record& record = wal_[position];
    const std::string path = PathOf(record.relation);
    if (record.kind == Record::Kind::kUpdate) {
      const Block block{record.relation, record.block};
      for (uint64_t next = overlay.SizeOf(path) / kBlockBytes; next <= record.block; ++next) {
        Write({record.relation, next}, {});
      }
      if (Read(block).lsn <= position) dirty_[block] = {position + 1, position + 1};
    } else if (record.kind == Record::Kind::kCreate) {
      overlay.InoOf(path);
      for (uint64_t i = 0; i < record.pages.size(); ++i)
        Write({record.relation, i}, record.pages[i]);
    } else if (record.kind != Record::Kind::kNothing) {
      ForgetFrom(dirty_, record.relation, record.block);
      const int error = record.kind == Record::Kind::kDrop
                            ? overlay.Remove(path)
                            : overlay.Resize(overlay.InoOf(path), record.block * kBlockBytes);
      check_.Expect(error == 0, "a drop or truncation has error ", error);
    }
    Apply(record, ++position, expected_);
  }
  bool Evict(Prng& random) {
    if (dirty_.empty()) return false;
    const auto evicted = dirty_.extract(
        std::next(dirty_.begin(), static_cast<ptrdiff_t>(random.Below(dirty_.size()))));
    Write(evicted.key(), evicted.mapped());
    return true;
  }
  void ReadAll() {
    for (const auto& [relation, pages] : expected_) {
      check_.Expect(overlay.SizeOf(PathOf(relation)) == pages.size() * kBlockBytes, "relation ",
                    relation, " has the wrong size");
      for (uint64_t block = 0; block < pages.size(); ++block) Read({relation, block});
    }
  }

  ToyOverlay overlay;
  uint64_t position = 0;

 private:
  Page Read(Block block) {
    if (dirty_.contains(block)) return dirty_[block];
    const auto bytes = overlay.tree.Read(overlay.InoOf(PathOf(block.first)),
                                         block.second * kBlockBytes, kBlockBytes);
    const bool is_read = bytes.ok() && bytes.value.size() == kBlockBytes;
    if (!check_.Expect(is_read, "a read has error ", bytes.error)) return {};
    const Page page{PageLsn(bytes.value).value(), LoadLe<uint64_t>(&bytes.value[8])};
    if (position < consistent_at_) return page;
    const std::vector<Page>& pages = expected_.at(block.first);
    const uint64_t content = block.second < pages.size() ? pages[block.second].content : 0;
    check_.Expect(page.lsn <= position && bytes.value == RelationPage(page.lsn, content), "at LSN ",
                  position, ", block ", block.second, " of relation ", block.first, " has version ",
                  page.content, " instead of ", content);
    return page;
  }
  void Write(Block block, Page page) {
    const int error =
        overlay.tree.Write(overlay.InoOf(PathOf(block.first)), block.second * kBlockBytes,
                           RelationPage(page.lsn, page.content));
    check_.Expect(error == 0, "a write has error ", error);
  }

  StandaloneRun& check_;
  const std::vector<Record>& wal_;
  const uint64_t consistent_at_;
  Relations expected_;
  std::map<Block, Page> dirty_;
};

class Simulation {
 public:
  Simulation(uint64_t seed, StandaloneRun& run) : check_(run), random_(seed) {
    for (int i = 0; i < 20; ++i) primary_.UpdateSome();
    primary_.Checkpoint();
    for (int i = 0; i < 30; ++i) {
      primary_.UpdateSome();
      primary_.FlushSome();
    }
    standby_.emplace(primary_, check_);
    base_redo_ = WalLsn(primary_.redo);
  }

  void RunWithFaults() {
    const uint64_t crash_every = 10 << random_.Below(6);
    const uint64_t checkpoint_every = 1 << random_.Below(5);
    const uint64_t ddl_every = 2 << random_.Below(4);
    const uint64_t work_every = 1 << random_.Below(4);
    for (int step = 0; step < 300 && !check_.failed(); ++step) {
      if (!primary_.is_up()) {
        for (uint64_t n = random_.Below(6); n > 0 && !primary_.is_up(); --n)
          primary_.ContinueRecovery();
      } else if (random_.OneIn(crash_every)) {
        check_.Note(now_, "the primary crashes at LSN ", primary_.wal.size());
        primary_.Crash();
      } else {
        if (random_.OneIn(work_every)) primary_.UpdateSome();
        if (random_.OneIn(2)) primary_.FlushSome();
        if (random_.OneIn(ddl_every)) primary_.ChangeSomeRelation();
        if (random_.OneIn(checkpoint_every)) primary_.ContinueCheckpoint();
      }
      for (uint64_t n = random_.Below(4); n > 0; --n) standby_->Replay();
      if (random_.OneIn(2)) standby_->Evict(random_);
      // Like a client that retries, it keeps a candidate from a crash recovery until the primary is up.
      if (random_.OneIn(2) && (primary_.is_up() || !held_in_recovery_)) Supervise();
    }
  }

  // Once every page is checkpointed, only pg_control is local, and one base is held.
  void Settle() {
    has_faults_ = false;
    while (!primary_.is_up()) primary_.ContinueRecovery();
    for (const auto& [relation, pages] : Relations(primary_.relations)) {
      for (uint64_t block = 0; block < pages.size(); ++block) primary_.Update({relation, block});
    }
    for (int round = 0; round < 3; ++round) {
      primary_.Emit();
      primary_.Checkpoint();
      primary_.Checkpoint();
      for (const int before = moves; moves == before && !check_.failed(); Supervise()) {
        while (standby_->position < primary_.wal.size()) standby_->Replay();
        while (standby_->Evict(random_)) {
        }
      }
    }
    check_.Expect(standby_->overlay.store->bytes() == kBlockBytes,
                  "checkpointed blocks stay local");
    std::erase_if(bases_, [](const std::weak_ptr<Base>& base) { return base.expired(); });
    check_.Expect(bases_.size() == 1, bases_.size(), " bases are held");
  }

  int moves = 0;
  uint64_t dropped = 0;

 private:
  void Supervise() {
    now_ = std::max(now_, mover_.deadline()) + Duration::Seconds(random_.OneIn(3) ? 200 : 0);
    switch (mover_.Next(now_)) {
      case BaseMover::Action::kHold:
        return Hold();
      case BaseMover::Action::kEmitMessage:
        return primary_.is_up() ? mover_.Emitted(WalLsn(primary_.Emit()), now_)
                                : mover_.Failed(now_);
      case BaseMover::Action::kReadReplay:
        return mover_.Replayed(WalLsn(standby_->position), now_);
      case BaseMover::Action::kMove:
        return Move();
      case BaseMover::Action::kNone:
        check_.Expect(false, "the mover is idle at its deadline");
    }
  }
  void Hold() {
    // During a move the standby writes blocks, and some reads of the base fail.
    candidate_ = primary_.volume.Snapshot([this] {
      if (is_moving_) standby_->Evict(random_);
      return !(is_moving_ && has_faults_ && random_.OneIn(50));
    });
    bases_.push_back(candidate_);
    held_in_recovery_ = !primary_.is_up();
    next_ino_ = standby_->overlay.tree.next_ino();
    const ControlFile control = ReadControlFile(*candidate_, kToyData).value();
    mover_.Held({Lsn(bases_.size()), control, control.redo > base_redo_}, now_);
  }
  void Move() {
    const WalLsn redo = mover_.candidate().control.redo;
    is_moving_ = true;
    const auto freed = MoveBase(standby_->overlay.tree, {candidate_, next_ino_, redo, WalLsn(),
                                                         mover_.message(), kToyData});
    is_moving_ = false;
    standby_->ReadAll();
    if (!freed.ok()) {
      check_.Expect(has_faults_, "a move fails: ", freed.status().ToString());
      return mover_.Failed(now_);
    }
    check_.Note(now_, "the base moves at replay position ", standby_->position, ", and frees ",
                *freed);
    ++moves;
    dropped += *freed;
    base_redo_ = redo;
    mover_.Moved(now_);
  }

  StandaloneRun& check_;
  Prng random_;
  Primary primary_{random_};
  std::optional<Standby> standby_;
  Instant now_;
  BaseMover mover_{now_};
  std::shared_ptr<Base> candidate_;
  std::vector<std::weak_ptr<Base>> bases_;
  Ino next_ino_;
  WalLsn base_redo_;
  bool held_in_recovery_ = false;
  bool is_moving_ = false;
  bool has_faults_ = true;
};

sim::Verdict RunOverlay(uint64_t seed, const sim::World::Narrate& narrate,
                        sim::CaseCounts& counts) {
  StandaloneRun run("I29 overlay", narrate);
  Simulation simulation(seed, run);
  simulation.RunWithFaults();
  counts["moves"] += static_cast<uint64_t>(simulation.moves);
  counts["freed"] += simulation.dropped;
  if (!run.failed()) simulation.Settle();
  return run.verdict();
}

}  // namespace
}  // namespace hexad::compute::overlay

namespace hexad::sim {

SimOptions DrawOverlayOptions(uint64_t seed) {
  const auto run = [](const SimOptions& options, const FaultPlan&, const World::Narrate& narrate) {
    CaseCounts counts;
    return compute::overlay::RunOverlay(options.seed, narrate, counts);
  };
  return StandaloneOptions(seed, {"--overlay", run});
}

void CountOverlayCases(uint64_t seed, CaseCounts& counts) {
  compute::overlay::RunOverlay(seed, nullptr, counts);
}

}  // namespace hexad::sim
