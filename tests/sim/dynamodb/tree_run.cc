#include <algorithm>
#include <array>

#include "tests/sim/dynamodb/runs.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

class TreeWorld {
 public:
  TreeWorld(uint64_t seed, sim::StandaloneRun& run) : prng_(seed), run_(run) {}

  absl::Status Run() {
    ASSIGN_OR_RETURN(const PageId root, Tree::Create(pager_));
    pager_.Keep();
    Tree tree(pager_, root);
    for (int step = 1; step <= 2000 && !run_.failed(); ++step) {
      // It grows and shrinks in turn.
      RETURN_IF_ERROR(Change(tree, prng_.Below(10) < (step / 500 % 2 == 0 ? 8U : 1U)));
      if (prng_.OneIn(8)) pages_.Commit(pager_.TakeChanges());
      if (prng_.OneIn(40)) RETURN_IF_ERROR(CompareRange(tree));
      if (step % 250 == 0) RETURN_IF_ERROR(AuditPages(pager_, {root}));
    }
    run_.Note(Instant(), "the tree has ", model_.size(), " entries in ", pages_.pages.size(),
              " pages");
    for (bool is_gone = false; !is_gone;) {
      ASSIGN_OR_RETURN(is_gone, tree.DropSome());
    }
    return AuditPages(pager_, {});
  }

 private:
  std::string DrawKey() {
    return std::string(padding_, '\xff') + OrderedInteger(prng_.Below(next_key_));
  }

  absl::Status Change(Tree& tree, bool puts) {
    const std::string key = puts && prng_.OneIn(append_odds_)
                                ? std::string(padding_, '\xff') + OrderedInteger(next_key_++)
                                : DrawKey();
    const auto filler = static_cast<char>(prng_.Next());
    const std::string value(prng_.Below(prng_.OneIn(20) ? 30'000 : value_bytes_), filler);
    ASSIGN_OR_RETURN(const auto old, tree.Get(key));
    ASSIGN_OR_RETURN(const bool existed, puts ? tree.Put(key, value) : tree.Erase(key));
    run_.Expect(model_.contains(key) ? existed && old == model_[key] : !existed && !old,
                "the tree has a wrong entry");
    if (prng_.OneIn(10)) {
      pager_.Undo();
      return absl::OkStatus();
    }
    pager_.Keep();
    model_.erase(key);
    if (puts) model_[key] = value;
    return absl::OkStatus();
  }

  absl::Status CompareRange(Tree& tree) {
    const KeyRange range{DrawKey(), prng_.OneIn(3) ? "" : DrawKey(), prng_.OneIn(2)};
    std::vector<std::pair<std::string_view, std::string_view>> expected(model_.begin(),
                                                                        model_.end());
    std::erase_if(expected, [&](const auto& entry) { return !range.Contains(entry.first); });
    if (range.backward) std::ranges::reverse(expected);
    size_t next = 0;
    const auto compare = [&](std::string_view key, std::string_view value) {
      if (next == expected.size()) return false;
      return expected[next++] == std::pair(key, value);
    };
    ASSIGN_OR_RETURN(const bool all_match, tree.Scan(range, compare));
    run_.Expect(all_match && next == expected.size(), "a scan of the tree is wrong");
    return absl::OkStatus();
  }

  Prng prng_;
  sim::StandaloneRun& run_;
  const size_t padding_ = prng_.OneIn(2) ? 0 : prng_.Below(2080);  // long keys make a deep tree
  const size_t value_bytes_ = size_t{16} << prng_.Below(9);
  const uint32_t append_odds_ = prng_.OneIn(3) ? 1 : 20;
  uint64_t next_key_ = 1 + prng_.Below(400);
  MemoryTables pages_;
  Pager pager_{pages_};
  std::map<std::string, std::string> model_;
};

}  // namespace

void RunTree(uint64_t seed, sim::StandaloneRun& run) {
  const absl::Status status = TreeWorld(seed, run).Run();
  run.Expect(status.ok(), status.message());
}

}  // namespace hexad::dynamodb
