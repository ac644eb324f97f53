#include "files/core/allocator.h"

#include <algorithm>
#include <cerrno>
#include <string>

#include "files/core/key.h"
#include "quorum/base/bytes.h"

namespace hexad::compute::files {
namespace {

constexpr size_t kMostKept = 64;      // files that grow at the same time
constexpr int kMostLookedAt = 8;      // free runs, for one that is long enough
constexpr uint32_t kLongEnough = 16;  // pages: better than to use more of the volume

Key FreePrefix() { return {kNobody, KeyKind::kFreePages}; }

std::string CountValue(uint32_t count) {
  std::string value;
  AppendLe<uint32_t>(value, count);
  return value;
}

void PutFree(Tree& tree, PageRun run) {
  if (run.count() > 0) tree.Put(FreePrefix().Add(run.end).view(), CountValue(run.count()));
}

// A run that stands in the tree, with its end behind `page`. Nothing: only the volume's end is free.
std::optional<PageRun> StoredBehind(Tree& tree, uint32_t page) {
  const Key prefix = FreePrefix();
  const auto item = tree.FindFrom(Key(prefix).Add(page + 1).view());
  if (!item.has_value()) return std::nullopt;
  const auto end = NumberBehind<uint32_t>(prefix, item->key);
  if (!end.has_value()) return std::nullopt;
  const uint32_t count = item->value.size() == 4 ? LoadLe<uint32_t>(item->value.data()) : 0;
  if (count > 0 && count < *end && *end < tree.transaction().superblock.end) {
    return PageRun{*end - count, *end};
  }
  tree.transaction().FailDamaged(PageNo(*end), "ends a free run that cannot be");
  return std::nullopt;
}

}  // namespace

std::optional<PageRun> Allocator::FreeFrom(Tree& tree, uint32_t from) {
  const auto stored = StoredBehind(tree, from);
  if (stored.has_value() || !tree.transaction().ok()) return stored;
  const uint32_t end = tree.transaction().superblock.end;
  const auto most =
      static_cast<uint32_t>(std::min<uint64_t>(tree.transaction().most_pages(), UINT32_MAX));
  if (std::max(end, from) >= most) return std::nullopt;
  return PageRun{end, most};
}

std::optional<PageRun> Allocator::OpenFrom(Tree& tree, uint32_t from, Ino file) const {
  for (;;) {
    auto run = FreeFrom(tree, from);
    if (!run.has_value()) return std::nullopt;
    run->first = std::max(run->first, from);
    for (const Kept& kept : kept_) {
      if (kept.file == file || kept.run.end <= run->first) continue;
      if (kept.run.first > run->first) {
        run->end = std::min(run->end, kept.run.first);
      } else {
        run->end = run->first;  // its first page is kept for another file
        from = std::max(from, kept.run.end);
      }
    }
    if (run->first < run->end) return run;
  }
}

std::optional<PageRun> Allocator::Choose(Tree& tree, const Request& request) {
  if (request.behind != 0) {
    const auto run = OpenFrom(tree, request.behind, request.file);
    if (run.has_value() && run->first == request.behind) return run;
  }
  std::optional<PageRun> longest;
  bool has_begun_again = next_ == 0;
  uint32_t from = next_;
  for (int i = 0; i < kMostLookedAt; ++i) {
    const auto run = OpenFrom(tree, from, request.file);
    if (!run.has_value() || run->first >= tree.transaction().superblock.end) {
      if (has_begun_again) break;
      has_begun_again = true;
      from = 0;
      continue;
    }
    if (!longest.has_value() || run->count() > longest->count()) longest = run;
    if (run->count() >= request.pages) break;
    from = run->end;
  }
  const uint32_t enough = std::min(request.pages, kLongEnough);
  if (!longest.has_value() || longest->count() < enough) {
    const auto at_end = OpenFrom(tree, tree.transaction().superblock.end, request.file);
    if (at_end.has_value()) return at_end;
  }
  if (longest.has_value()) next_ = longest->first;
  return longest;
}

PageRun Allocator::Take(Tree& tree, const Request& request) {
  Transaction& transaction = tree.transaction();
  auto chosen = Choose(tree, request);
  if (!chosen.has_value() && transaction.ok()) {
    kept_.clear();
    chosen = Choose(tree, request);
  }
  if (!chosen.has_value()) transaction.Fail(ENOSPC);
  if (!transaction.ok()) return {};
  const PageRun taken{chosen->first, chosen->first + std::min(chosen->count(), request.pages)};
  if (!transaction.Use(taken.count())) return {};
  Superblock& superblock = transaction.superblock;
  if (taken.first >= superblock.end) {
    // The tree may need a run for itself: the end moves first.
    const PageRun between{superblock.end, taken.first};
    superblock.end = taken.end;
    PutFree(tree, between);
  } else {
    const auto whole = StoredBehind(tree, taken.first);
    if (!whole.has_value()) return {};
    PutFree(tree, {whole->first, taken.first});
    if (taken.end < whole->end) {
      PutFree(tree, {taken.end, whole->end});
    } else {
      tree.Erase(FreePrefix().Add(whole->end).view());
    }
  }
  if (!transaction.ok()) return {};
  Keep(request.file, {taken.end, taken.end + std::min(request.ahead, chosen->end - taken.end)});
  return taken;
}

void Allocator::Keep(Ino file, PageRun run) {
  std::erase_if(kept_, [&](const Kept& kept) { return kept.file == file; });
  if (run.count() == 0) return;
  if (kept_.size() == kMostKept) kept_.erase(kept_.begin());
  kept_.push_back({file, run});
}

void Allocator::GiveBack(Tree& tree, PageRun run) {
  Transaction& transaction = tree.transaction();
  Superblock& superblock = transaction.superblock;
  if (run.first == 0 || run.end > superblock.end) {
    return transaction.FailDamaged(PageNo(run.first), "is given back, and was never in use");
  }
  transaction.Release(PageNo(run.first), run.count());
  transaction.Unuse(run.count());
  const std::optional<PageRun> next = StoredBehind(tree, run.first);
  if (next.has_value() && next->first < run.end) {
    return transaction.FailDamaged(PageNo(next->first), "is in use, and counts as free");
  }
  const Key before = FreePrefix().Add(run.first);
  const auto left = tree.Find(before.view());
  if (left.has_value() && left->size() == 4) {
    run.first -= std::min(LoadLe<uint32_t>(left->data()), run.first - 1);
    tree.Erase(before.view());
  }
  if (run.end == superblock.end) {
    superblock.end = run.first;
  } else {
    PutFree(tree, {run.first, next.has_value() && next->first == run.end ? next->end : run.end});
  }
}

}  // namespace hexad::compute::files
