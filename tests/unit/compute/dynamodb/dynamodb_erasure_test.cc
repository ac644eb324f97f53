// Clones and backups get whole pages, so a page must keep nothing of what was deleted or replaced.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "compute/dynamodb/tables/jobs.h"
#include "quorum/base/prng.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

using Markers = std::set<std::string>;
constexpr size_t kMarkerBytes = 8;

// "<", six letters and ">". Other bytes of a page are most unlikely to look like that.
std::string NewMarker(Prng& prng) {
  std::string marker = "<";
  while (marker.size() + 1 < kMarkerBytes) marker += static_cast<char>('a' + prng.Below(26));
  return marker + ">";
}

std::string MarkedText(Prng& prng, uint64_t max_markers) {
  const std::string marker = NewMarker(prng);
  std::string text = marker;
  for (uint64_t more = prng.Below(max_markers); more > 0; --more) text += marker;
  return text;
}

void CollectMarkers(std::string_view bytes, Markers& markers) {
  std::string_view last;
  for (size_t at = bytes.find('<'); at != std::string_view::npos; at = bytes.find('<', at + 1)) {
    const std::string_view found = bytes.substr(at, kMarkerBytes);
    if (found == last || found.size() < kMarkerBytes || found.back() != '>') continue;
    if (!std::ranges::all_of(found.substr(1, kMarkerBytes - 2),
                             [](char c) { return c >= 'a' && c <= 'z'; })) {
      continue;
    }
    last = found;
    markers.emplace(found);
  }
}

// The markers in the pages that `live` does not have.
Markers LeftoverMarkers(const MemoryTables& tables,
                        const std::map<std::string, std::string>& live) {
  Markers stored;
  Markers expected;
  for (const auto& [id, page] : tables.pages) CollectMarkers(page, stored);
  for (const auto& [key, value] : live) CollectMarkers(key + value, expected);
  std::erase_if(stored, [&](const std::string& marker) { return expected.contains(marker); });
  return stored;
}

class ErasedTree {
 public:
  explicit ErasedTree(uint64_t seed) : prng_(seed) {}

  void Change(bool puts) {
    const auto near = model_.lower_bound(padding_ + NewMarker(prng_));
    const bool is_new = near == model_.end() || (puts && !prng_.OneIn(3));
    std::string key = is_new ? padding_ + NewMarker(prng_) : near->first;
    // Neighbours share a marker, so that separators have whole ones.
    if (is_new && near != model_.end() && prng_.OneIn(2))
      key = near->first.substr(0, padding_.size() + kMarkerBytes);
    if (is_new) key += NewMarker(prng_);
    if (puts) {
      model_[key] = MarkedText(prng_, prng_.OneIn(20) ? 3000 : value_markers_);
      ASSERT_EQ(tree_.Put(key, model_[key]).value(), !is_new);
    } else {
      ASSERT_EQ(tree_.Erase(key).value(), model_.erase(key) == 1);
    }
  }

  void Check() {
    Commit();
    ASSERT_EQ(LeftoverMarkers(tables_, model_), Markers());
    for (const auto& [key, value] : model_) ASSERT_TRUE(tree_.Get(key).value() == value);
    if (!model_.empty()) CheckSeparators(root_);
  }

  void Drop() {
    for (bool is_gone = false; !is_gone;) is_gone = tree_.DropSome().value();
    Commit();
    ASSERT_EQ(LeftoverMarkers(tables_, {}), Markers());
  }

 private:
  void Commit() {
    pager_.Keep();
    tables_.Commit(pager_.TakeChanges());
  }

  // Returns the first key below the page.
  std::string_view CheckSeparators(PageId page) {
    const Node node(tables_.pages.at(page));
    if (node.is_leaf()) return node.At(0).key;
    EXPECT_TRUE(node.At(0).key.empty()) << "page " << page;
    for (size_t i = 1; i < node.size(); ++i)
      EXPECT_TRUE(CheckSeparators(node.ChildAt(i)).starts_with(node.At(i).key)) << "page " << page;
    return CheckSeparators(node.ChildAt(0));
  }

  Prng prng_;
  const std::string padding_ = std::string(prng_.OneIn(2) ? 0 : prng_.Below(2000), '.');  // deep
  const uint64_t value_markers_ = uint64_t{4} << prng_.Below(7);
  MemoryTables tables_;
  Pager pager_{tables_};
  const PageId root_ = Tree::Create(pager_).value();
  Tree tree_{pager_, root_};
  std::map<std::string, std::string> model_;
};

TEST(DynamodbErasure, ATreeKeepsOnlyItsEntries) {
  for (uint64_t seed = 1; seed <= 16 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ErasedTree tree(seed);
    Prng prng(~seed);
    for (int step = 1; step <= 1500 && !HasFailure(); ++step) {
      tree.Change(prng.Below(10) < (step / 500 % 2 == 0 ? 9U : 2U));  // it grows and shrinks
      if (step % 100 == 0) tree.Check();
    }
    tree.Drop();
  }
}

TEST(DynamodbErasure, ADeletionAlsoZeroesWhatAnOlderReleaseLeftInItsPage) {
  std::string page(kTablePageBytes, '\0');
  WriteNode(page, NodeKind::kLeaf, std::vector<Cell>{{"a", "kept"}, {"b", "deleted"}});
  page.replace(1000, 5, "older");
  EraseCell(page, 1);
  std::string expected(kTablePageBytes, '\0');
  WriteNode(expected, NodeKind::kLeaf, std::vector<Cell>{{"a", "kept"}});
  EXPECT_TRUE(page == expected);
}

void FinishJobs(MemoryTables& tables) {
  for (bool had_work = true; had_work;) {
    had_work = false;
    const auto step = [&](Store& store) -> absl::StatusOr<std::string> {
      const std::vector<Job> jobs = ListJobs(store).value();
      for (const Job& job : jobs) had_work |= RunJobStep(store, job, 64).value();
      return "";
    };
    ASSERT_TRUE(tables.Run(step).ok());
  }
}

TEST(DynamodbErasure, ItemsLeaveNothingInTheirTableOrItsIndex) {
  MemoryTables tables;
  const auto call = [&](const char* operation, const std::string& rest) {
    const auto result = tables.Call(operation, Concat(R"({"TableName": "abc")", rest, "}"));
    ASSERT_TRUE(result.ok()) << result.status();
  };
  call("CreateTable", R"(, "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "N"},
      {"AttributeName": "s", "AttributeType": "S"}, {"AttributeName": "g", "AttributeType": "S"}],
    "GlobalSecondaryIndexes": [{"IndexName": "by_g", "Projection": {"ProjectionType": "ALL"},
      "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "g", "KeyType": "RANGE"}]}])");
  Prng prng(1);
  std::map<std::string, std::string> items;
  for (int step = 1; step <= 1000; ++step) {
    const auto near = items.lower_bound(NewMarker(prng));
    const std::string sort = near == items.end() || prng.OneIn(2) ? NewMarker(prng) : near->first;
    const std::string key = Concat(R"("p": {"N": "1"}, "s": {"S": ")", sort, R"("})");
    if (prng.OneIn(3)) {
      items.erase(sort);
      call("DeleteItem", Concat(R"(, "Key": {)", key, "}"));
    } else {
      const std::string value = MarkedText(prng, prng.OneIn(20) ? 3000 : 40);
      items[sort] = Concat(R"("g": {"S": ")", NewMarker(prng), R"("}, "v": {"S": ")", value, "\"}");
      call("PutItem", Concat(R"(, "Item": {)", key, ", ", items[sort], "}"));
    }
    if (step % 100 != 0) continue;
    ASSERT_EQ(LeftoverMarkers(tables, items), Markers()) << "step " << step;
  }
  EXPECT_NE(LeftoverMarkers(tables, {}), Markers());
  call("DeleteTable", "");
  FinishJobs(tables);
  EXPECT_EQ(LeftoverMarkers(tables, {}), Markers());
}

}  // namespace
}  // namespace hexad::dynamodb
