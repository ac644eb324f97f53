// Nodes are replaced, wiped and brought back again and again, under a writer that is always there.
// In the middle of a repair the filling node, a source or the deciders are killed, or a volume is
// cloned or goes back. Nothing acknowledged is lost, and every node loses its place at least once.
//
// One round through the nodes by default. HEXAD_LONG=1 runs 200 cycles; HEXAD_SEED chooses them.
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/chaos/steady_load.h"
#include "control/repair/repair_cost.h"
#include "control/repair/repairs.h"
#include "launcher/repair/empty_folder.h"
#include "quorum/base/prng.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

class RepairCycles : public testing::Test {
 protected:
  using Words = std::vector<std::string>;
  enum class Kind { kWipe, kReplace, kOldDisk, kReturn };
  enum class Middle { kKillFilling, kKillSource, kKillDeciders, kClone, kBacktrack, kNothing };

  static constexpr int kLongCycles = 200;
  static constexpr int kProveEvery = 25;
  static constexpr int kKeptClones = 2;
  static constexpr int kBenchSegments = 12;  // two PGs
  static constexpr uint64_t kSomeMtrs = 20;

  void SetUp() override;
  void Cycle(int number);
  void Prove();
  void ProveNamesAndRows();
  std::vector<std::string> NotHappened() const;
  void Report(int cycles) const;
  bool AllWereReplaced() { return replaced_.size() == cluster_.launcher().record().nodes.size(); }
  void StartLoad() {
    load_ = std::make_unique<chaos::SteadyLoad>(
        cluster_.launcher(),
        chaos::SteadyLoad::Options{.ack_log = AckLog(), .depth = "1", .pages = "128"});
  }

  const bool long_ = std::getenv("HEXAD_LONG") != nullptr;

 private:
  std::string AckLog() const { return absl::StrCat(cluster_.folder().root(), "/acks-", proofs_); }
  nlohmann::json Do(Words words) {
    words.emplace_back("--json");
    const Outcome outcome = cluster_.Run(words, 90);
    EXPECT_EQ(outcome.exit_code, 0) << absl::StrJoin(words, " ") << ": " << outcome.Said();
    return outcome.Json();
  }
  void Kill(const std::string& name) { EXPECT_EQ(cluster_.launcher().Kill({name}), kOk); }
  void Start(const std::string& name) { EXPECT_EQ(cluster_.launcher().Start({name}), kOk); }
  compute::RepairState Look() { return repairs_->repairer().Look(); }
  template <class Deck>
  auto Draw(std::vector<Deck>& deck, int kinds);

  std::string ChooseVictim(const compute::RepairState& now);
  void RunDisturbed(const Words& verb);
  void Disturb(Middle middle, const quorum::Membership& changing);
  void PutOldDiskBack(const std::string& node);
  void LeaveAndReturn(const std::string& node, bool has_spare);
  void AddRow();
  void Clone();
  void DropOldClone();
  void ExpectRows(const std::string& volume);

  const absl::Status kOk;
  ScratchCluster cluster_;
  std::optional<control::Repairs> repairs_;  // only looks: the verbs and the compute decide
  std::unique_ptr<chaos::SteadyLoad> load_;
  Prng prng_{std::getenv("HEXAD_SEED") == nullptr
                 ? 1
                 : std::strtoull(std::getenv("HEXAD_SEED"), nullptr, 10)};
  std::vector<Kind> kinds_;
  std::vector<Middle> middles_;
  std::map<std::string, int> replaced_;  // by node
  std::map<std::string, int> happened_;
  std::map<std::string, int> rows_ = {{"main", 0}};  // of each SQL volume
  bool bench_is_cloned_ = false;
  int proofs_ = 0;
  uint64_t acked_ = 0;
};

// Every kind comes once, in a random order, before one comes again.
template <class Deck>
auto RepairCycles::Draw(std::vector<Deck>& deck, int kinds) {
  for (int kind = deck.empty() ? 0 : kinds; kind < kinds; ++kind) {
    deck.push_back(static_cast<Deck>(kind));
  }
  std::swap(deck[prng_.Below(deck.size())], deck.back());
  const Deck drawn = deck.back();
  deck.pop_back();
  return drawn;
}

// AZ a never has a spare node, so its nodes are replaced by their own new disks.
void RepairCycles::SetUp() {
  ASSERT_FALSE(HasFailure());
  Do({"node", "add", "n7", "--az", "c"});
  if (long_) Do({"node", "add", "n8", "--az", "b"});
  ASSERT_TRUE(cluster_.launcher().Lock().ok()) << "it reads the new record";
  Do({"volume", "create", "bench", "--pages-per-pg", "64", "--retention", "2s"});
  Do({"sql", "create table t(id int primary key)"});
  auto repairs = control::Repairs::Connect(cluster_.launcher().cluster());
  ASSERT_TRUE(repairs.ok()) << repairs.status();
  repairs_.emplace(*std::move(repairs));
}

// A node that holds segments; of those one that was replaced least often.
std::string RepairCycles::ChooseVictim(const compute::RepairState& now) {
  std::set<std::string> holders;
  for (const compute::PgHealth& pg : now.health.pgs) {
    for (const quorum::Member& member : pg.membership.members) holders.insert(member.node.value());
  }
  Words victims(holders.begin(), holders.end());
  Words spared = victims;
  std::erase_if(spared, [&](const std::string& node) { return replaced_.contains(node); });
  if (!spared.empty()) victims = spared;
  return victims.at(prng_.Below(victims.size()));
}

void RepairCycles::AddRow() {
  Do({"sql", absl::StrCat("insert into t values (", ++rows_["main"], ")")});
}

void RepairCycles::ExpectRows(const std::string& volume) {
  const nlohmann::json said = Do({"sql", volume, "-c", "select count(*) as n from t"});
  EXPECT_NE(said.dump().find(absl::StrCat("{\"n\":", rows_.at(volume), "}")), std::string::npos)
      << volume << " should have " << rows_.at(volume) << " rows: " << said;
}

// A drop needs every member, so it waits for the end of a cycle.
void RepairCycles::DropOldClone() {
  if (!happened_.contains("clones")) return;
  const std::string old = absl::StrCat("clone-", happened_["clones"] - kKeptClones);
  if (!rows_.contains(old)) return;
  ExpectRows(old);
  Do({"volume", "drop", old, "--force"});
  rows_.erase(old);
}

// The newest clones of main stay. A clone of the bench holds its log, so it goes at the next proof.
void RepairCycles::Clone() {
  const std::string name = absl::StrCat("clone-", happened_["clones"]);
  Do({"clone", "main", name});
  rows_[name] = rows_["main"];
  if (!std::exchange(bench_is_cloned_, true)) Do({"clone", "bench", "snapshot"});
}

void RepairCycles::Disturb(Middle middle, const quorum::Membership& changing) {
  const quorum::Replacement& change = changing.replacing.front();
  const size_t source = (change.leaving + 1 + prng_.Below(5)) % changing.copies();
  const auto kill = [&](const std::string& name, const char* what) {
    Kill(name);
    std::this_thread::sleep_for(std::chrono::milliseconds(prng_.Below(100)));
    Start(name);
    ++happened_[what];
  };
  switch (middle) {
    case Middle::kKillFilling:
      return kill(changing.members[change.joining].node.value(), "kills of the filling node");
    case Middle::kKillSource:
      return kill(changing.members[source].node.value(), "kills of a source");
    case Middle::kKillDeciders:
      return kill(launcher::kCompute, "kills of all deciders");
    case Middle::kClone:
      ++happened_["clones"];
      return Clone();
    case Middle::kBacktrack: {
      const control::ClusterStatus picture = cluster_.Look();
      const auto main = std::ranges::find(picture.volumes, "main", &control::VolumePicture::name);
      ASSERT_NE(main, picture.volumes.end());
      Do({"sql", "delete from t"});
      Do({"backtrack", "main", "--to", absl::StrCat(main->vdl)});
      ++happened_["backtracks"];
      return;
    }
    case Middle::kNothing:
      return;
  }
}

void RepairCycles::RunDisturbed(const Words& verb) {
  const Middle middle = Draw(middles_, static_cast<int>(Middle::kNothing) + (long_ ? 1 : 0));
  SCOPED_TRACE(absl::StrCat(absl::StrJoin(verb, " "), ", disturbance ", static_cast<int>(middle)));
  std::optional<BackgroundHexad> doomed;
  std::future<nlohmann::json> ended;
  if (middle == Middle::kKillDeciders) {
    Words words = verb;
    words.insert(words.end(), {"--dir", cluster_.folder().cluster()});
    doomed.emplace(words, cluster_.folder().root() + "/verb.log");
  } else {
    ended = std::async(std::launch::async, [this, verb] { return Do(verb); });
  }
  const auto runs = [&] {
    return doomed ? doomed->running()
                  : ended.wait_for(std::chrono::milliseconds(0)) != std::future_status::ready;
  };
  std::optional<quorum::Membership> changing;
  while (!changing && runs()) {
    for (const compute::PgHealth& pg : Look().health.pgs) {
      if (!pg.membership.replacing.empty()) changing = pg.membership;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  if (changing) {
    std::this_thread::sleep_for(std::chrono::milliseconds(prng_.Below(100)));
    EXPECT_TRUE(cluster_.launcher().dir().Lock().ok()) << "the verb has started its node";
    doomed.reset();
    Disturb(middle, *changing);
  } else {
    middles_.push_back(middle);  // the repair was over too soon
  }
  if (ended.valid()) {
    EXPECT_EQ(ended.get().value("finished", false), true);
  }
}

// The old disk has missed commits, memberships and ballots. Its successor is lost in turn.
void RepairCycles::PutOldDiskBack(const std::string& node) {
  Kill(node);
  const auto old = launcher::SetDataAside(cluster_.launcher(), node);
  ASSERT_TRUE(old.ok()) << old.status();
  RunDisturbed({"wipe", node});
  cluster_.AwaitWhole();
  AddRow();
  Kill(node);
  const std::string folder = cluster_.launcher().dir().data_folder(node);
  std::filesystem::remove_all(folder);
  std::filesystem::rename(*old, folder);
  Start(node);
}

// It comes back while a replacement is under way, or without one.
void RepairCycles::LeaveAndReturn(const std::string& node, bool has_spare) {
  Kill(node);
  if (has_spare) Do({"replace", node, "--no-wait"});
  AddRow();
  Start(node);
  if (!has_spare) return;
  const Outcome cancel = cluster_.Run({"replace", node, "--cancel"});
  EXPECT_TRUE(cancel.exit_code == 0 || cancel.err.find("nothing to cancel") != std::string::npos)
      << cancel.Said();
}

void RepairCycles::Cycle(int number) {
  ASSERT_TRUE(load_->AwaitMore(kSomeMtrs, 40)) << cluster_.Run({"status"}).out;
  const compute::RepairState before = Look();
  const std::string node = ChooseVictim(before);
  const bool has_spare = control::CostOfMove(before, {.node = node}).impossible.ok();
  Kind kind = Draw(kinds_, static_cast<int>(Kind::kReturn) + 1);
  if (has_spare && !happened_.contains("replacements")) kind = Kind::kReplace;
  if (kind == Kind::kReplace && !has_spare) kind = Kind::kWipe;
  SCOPED_TRACE(absl::StrCat("cycle ", number, ": ", node, ", kind ", static_cast<int>(kind)));
  AddRow();
  if (kind == Kind::kWipe) RunDisturbed({"wipe", node});
  if (kind == Kind::kOldDisk) PutOldDiskBack(node);
  if (kind == Kind::kReturn) LeaveAndReturn(node, has_spare);
  if (kind == Kind::kReplace) {
    const bool dead = prng_.Below(2) == 0;
    if (dead) Kill(node);
    RunDisturbed(dead ? Words{"replace", node} : Words{"replace", node, "--force"});
    if (dead) Start(node);
  }
  cluster_.AwaitWhole();
  DropOldClone();
  ++happened_[std::array{"wipes", "replacements", "old disks put back",
                         "returns"}[static_cast<size_t>(kind)]];
  if (kind == Kind::kReturn) return;
  ++replaced_[node];
  if (kind == Kind::kOldDisk) return;  // it may have been filled anew
  for (const compute::PgHealth& pg : Look().health.pgs) {
    const auto was = std::ranges::find(before.health.pgs, pg.membership.pg,
                                       [](const auto& old) { return old.membership.pg; });
    if (was == before.health.pgs.end()) continue;
    EXPECT_FALSE(pg.membership.IndexOf(NodeId(node), control::DiskOf(before.health, node)));
  }
}

void RepairCycles::Prove() {
  EXPECT_TRUE(load_->AwaitMore(kSomeMtrs, 40));
  for (const chaos::WriterEnd& end : load_->TakeEnds())
    ADD_FAILURE() << "the writer ended: " << end.why;
  load_.reset();
  const nlohmann::json found = Do({"verify", "bench", "--ack-log", AckLog()});
  EXPECT_EQ(found.value("segments", 0), kBenchSegments);
  EXPECT_EQ(found.value("present", 0), found.value("acked", -1)) << found;
  acked_ += found.value("acked", uint64_t{0});
  ++proofs_;
  if (!std::exchange(bench_is_cloned_, false)) return;
  EXPECT_EQ(Do({"verify", "snapshot"}).value("segments", 0), kBenchSegments);
  Do({"volume", "drop", "snapshot", "--force"});
}

// A new compute has only the nodes' disks to find them on.
void RepairCycles::ProveNamesAndRows() {
  Do({"restart", "compute"});
  for (const auto& [volume, rows] : rows_) {
    ExpectRows(volume);
    EXPECT_EQ(Do({"verify", volume}).value("segments", 0), 6) << volume;
  }
  EXPECT_EQ(cluster_.Look().volumes.size(), rows_.size() + 1);
  cluster_.AwaitWhole();
}

// A repair that is over too soon is not disturbed, so the number of cycles that this takes varies.
std::vector<std::string> RepairCycles::NotHappened() const {
  std::vector<std::string> kinds = {"kills of the filling node",
                                    "kills of a source",
                                    "kills of all deciders",
                                    "clones",
                                    "backtracks",
                                    "replacements",
                                    "old disks put back"};
  std::erase_if(kinds, [this](const std::string& kind) { return happened_.contains(kind); });
  return kinds;
}

void RepairCycles::Report(int cycles) const {
  const auto counts = absl::PairFormatter(" ");
  std::cout << cycles << " cycles: " << absl::StrJoin(happened_, ", ", counts)
            << "\nreplaced: " << absl::StrJoin(replaced_, ", ", counts) << "\n"
            << proofs_ << " proofs: " << acked_ << " acknowledged MTRs\n";
}

TEST_F(RepairCycles, LoseNothingWhileEveryNodeIsReplaced) {
  StartLoad();
  int cycles = 0;
  while (!HasFailure() &&
         (!AllWereReplaced() || !NotHappened().empty() || (long_ && cycles < kLongCycles))) {
    Cycle(++cycles);
    ASSERT_LT(cycles, 2 * kLongCycles) << "some node never holds a segment, or these never happen: "
                                       << absl::StrJoin(NotHappened(), ", ");
    if (HasFailure() || cycles % kProveEvery != 0) continue;
    Prove();
    std::cout << "proved after " << cycles << " cycles" << std::endl;
    StartLoad();
  }
  if (!HasFailure()) Prove();
  if (!HasFailure()) ProveNamesAndRows();
  Report(cycles);
}

}  // namespace
}  // namespace hexad::cluster_test
