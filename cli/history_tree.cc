#include "cli/history_tree.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "cli/format.h"

namespace hexad::cli {
namespace {

EpochNode& ChildOf(EpochNode& parent, uint32_t epoch) {
  const auto child = std::find_if(parent.children.begin(), parent.children.end(),
                                  [&](const EpochNode& node) { return node.epoch == epoch; });
  if (child != parent.children.end()) return *child;
  parent.children.push_back(EpochNode{.epoch = epoch});
  return parent.children.back();
}

using Steps = std::vector<const v1::HistoryStep*>;

// Each history with the steps that it shares with one before it: first the visible one, then the
// branches.
std::vector<Steps> WholeHistories(const v1::History& history) {
  std::vector<Steps> whole(1);
  for (const v1::HistoryStep& step : history.steps()) whole.front().push_back(&step);
  for (const v1::HistoryBranch& branch : history.branches()) {
    const Steps& parent = whole[std::min<size_t>(branch.parent(), whole.size() - 1)];
    const size_t shared = std::min<size_t>(branch.shared(), parent.size());
    Steps steps(parent.begin(), parent.begin() + static_cast<ptrdiff_t>(shared));
    for (const v1::HistoryStep& step : branch.steps()) steps.push_back(&step);
    whole.push_back(std::move(steps));
  }
  return whole;
}

EpochBegan HowItBegan(const v1::HistoryStep& before, const v1::HistoryStep& step) {
  if (step.timeline() != before.timeline()) return EpochBegan::kCloned;
  // The root, epoch 0, stands for a volume that nobody has opened yet.
  if (before.epoch_number() == 0) return EpochBegan::kCreated;
  return step.backtracked() ? EpochBegan::kWentBack : EpochBegan::kRestarted;
}

// Walks one history down the tree, adding what is not there yet. Returns its newest epoch.
EpochNode* AddHistory(EpochNode& root, const Steps& steps, uint64_t end, bool visible) {
  EpochNode* at = &root;
  uint64_t reached = 0;
  for (size_t i = 0; i < steps.size(); ++i) {
    const v1::HistoryStep& step = *steps[i];
    if (i > 0) at = &ChildOf(*at, step.epoch_number());
    const uint64_t last = i + 1 == steps.size() ? end : step.last_lsn();
    at->epoch = step.epoch_number();
    if (i > 0) at->how = HowItBegan(*steps[i - 1], step);
    at->timeline = step.timeline();
    at->began_us = step.began_ms() * 1'000;
    at->first_lsn = step.first_lsn();
    at->forked_at = reached;
    if (last >= step.first_lsn()) {
      at->last_lsn = std::max(at->last_lsn, last);
      reached = last;
    }
    if (visible) at->visible_to = reached;
  }
  return at;
}

// The LSNs that a history takes from each epoch: the last, by the first. Empty epochs are omitted.
using Ranges = std::map<uint64_t, uint64_t>;

Ranges RangesOf(const Steps& steps, uint64_t end) {
  Ranges ranges;
  for (const v1::HistoryStep* step : steps) {
    const uint64_t last = std::min(step->last_lsn(), end);
    if (last >= step->first_lsn()) ranges[step->first_lsn()] = last;
  }
  return ranges;
}

bool Contains(const Ranges& ranges, uint64_t lsn) {
  const auto above = ranges.upper_bound(lsn);
  return above != ranges.begin() && lsn <= std::prev(above)->second;
}

// Finds where the branch leaves the visible history.
void SetFork(const Ranges& ranges, const Ranges& visible, HiddenBranch& branch) {
  for (const auto& [first, last] : ranges) {
    branch.first_lsn = first;
    const auto shared = visible.find(first);
    if (shared == visible.end()) return;
    branch.forked_at = std::min(last, shared->second);
    branch.first_lsn = branch.forked_at + 1;
    if (branch.forked_at < last) return;
  }
}

std::string Extent(const EpochNode& node) {
  if (node.last_lsn < node.first_lsn) return "no commits";
  return absl::StrCat(Thousands(node.first_lsn), " to ", Thousands(node.last_lsn));
}

std::string Remark(const EpochNode& node) {
  std::string text;
  if (node.forked_at > 0) absl::StrAppend(&text, ", forks at ", Thousands(node.forked_at));
  const bool cut = node.visible_to.has_value() && *node.visible_to < node.last_lsn;
  if (cut) absl::StrAppend(&text, ", visible to ", Thousands(*node.visible_to));
  if (!node.visible_to.has_value()) text += ", not visible";
  if (node.left_by > 0) absl::StrAppend(&text, ", left by epoch ", node.left_by);
  return text;
}

void DrawInto(const EpochNode& node, const std::string& indent, bool last, bool root,
              std::vector<std::string>& lines) {
  const char* mark = node.visible_to.has_value() ? "* " : "  ";
  const std::string branch = root ? "" : last ? "└─ " : "├─ ";
  lines.push_back(
      absl::StrCat(mark, indent, branch, "epoch ", node.epoch, "   ", Extent(node), Remark(node)));
  const std::string below = absl::StrCat(indent, root ? "" : last ? "   " : "│  ");
  for (size_t i = 0; i < node.children.size(); ++i) {
    DrawInto(node.children[i], below, i + 1 == node.children.size(), false, lines);
  }
}

}  // namespace

EpochNode TreeOf(const v1::History& history, uint64_t vdl) {
  EpochNode root;
  const std::vector<Steps> whole = WholeHistories(history);
  for (int i = 0; i < history.branches_size(); ++i) {
    const v1::HistoryBranch& branch = history.branches(i);
    AddHistory(root, whole[static_cast<size_t>(i) + 1], branch.end(), false)->left_by =
        branch.left_by();
  }
  AddHistory(root, whole.front(), vdl, true);
  // Who returns to the end of a branch leaves nothing on it, but went back all the same.
  for (const v1::HistoryBranch& branch : history.branches()) {
    ForEach(root, [&](EpochNode& node) {
      if (node.timeline != whole.front().back()->timeline()) return;
      const bool left = node.epoch == branch.left_by() && node.how == EpochBegan::kRestarted;
      if (left) node.how = EpochBegan::kWentBack;
    });
  }
  return root;
}

std::vector<HiddenBranch> HiddenBranchesOf(const v1::History& history, uint64_t vdl) {
  const std::vector<Steps> whole = WholeHistories(history);
  const Ranges visible = RangesOf(whole.front(), vdl);
  Ranges later = visible;  // of all states since the branch at hand
  std::vector<HiddenBranch> hidden;
  for (size_t i = whole.size() - 1; i > 0; --i) {
    const v1::HistoryBranch& branch = history.branches(static_cast<int>(i) - 1);
    const Ranges ranges = RangesOf(whole[i], branch.end());
    if (ranges.empty() || branch.end() < history.retained_from()) continue;
    if (Contains(later, branch.end())) continue;
    hidden.push_back({.left_by = branch.left_by(),
                      .epoch = whole[i].back()->epoch_number(),
                      .last_lsn = branch.end()});
    SetFork(ranges, visible, hidden.back());
    for (const auto& [first, last] : ranges) later[first] = std::max(later[first], last);
  }
  return hidden;
}

HiddenBranch BranchLeftBy(const v1::History& history, uint64_t vdl, uint64_t lsn) {
  const std::vector<Steps> whole = WholeHistories(history);
  const Ranges visible = RangesOf(whole.front(), vdl);
  Ranges kept;
  for (int i = 0; i < std::ssize(whole) && !Contains(kept, lsn); ++i) {
    const uint64_t end = i == 0 ? vdl : history.branches(i - 1).end();
    kept = RangesOf(whole[static_cast<size_t>(i)], std::min(lsn, end));
  }
  HiddenBranch left{.last_lsn = vdl};
  SetFork(visible, kept, left);
  for (const auto& [first, last] : visible) {
    if (last >= left.first_lsn) left.records += last - std::max(first, left.first_lsn) + 1;
  }
  return left;
}

const char* NameOf(EpochBegan how) {
  switch (how) {
    case EpochBegan::kCreated:
      return "create";
    case EpochBegan::kCloned:
      return "clone";
    case EpochBegan::kWentBack:
      return "backtrack";
    case EpochBegan::kRestarted:
      return "restart";
  }
  return "";
}

std::vector<std::string> DrawText(const EpochNode& root) {
  std::vector<std::string> lines;
  DrawInto(root, "", true, true, lines);
  return lines;
}

std::string DrawSvg(const EpochNode& root, const std::string& title) {
  constexpr int kWidth = 960;
  constexpr int kLane = 34;
  constexpr int kLeft = 120;
  constexpr int kTop = 56;
  uint64_t newest = 1;
  int lanes = 0;
  ForEach(root, [&](const EpochNode& node) {
    newest = std::max(newest, node.last_lsn);
    ++lanes;
  });
  const auto x = [&](uint64_t lsn) {
    return kLeft + static_cast<int>(static_cast<double>(lsn) / static_cast<double>(newest) *
                                    (kWidth - kLeft - 40));
  };
  std::string svg = absl::Substitute(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"$0\" height=\"$1\" "
      "font-family=\"sans-serif\" font-size=\"12\">\n"
      "<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n"
      "<text x=\"16\" y=\"28\" font-size=\"16\">$2</text>\n",
      kWidth, kTop + lanes * kLane + 20, title);
  int lane = 0;
  const auto line = [&](uint64_t from, uint64_t to, int y, const char* colour, int width) {
    absl::StrAppend(&svg,
                    absl::Substitute("<line x1=\"$0\" y1=\"$1\" x2=\"$2\" y2=\"$1\" "
                                     "stroke=\"$3\" stroke-width=\"$4\"/>\n",
                                     x(from), y, std::max(x(to), x(from) + 2), colour, width));
  };
  std::function<void(const EpochNode&, int)> draw = [&](const EpochNode& node, int parent_y) {
    const int y = kTop + lane++ * kLane;
    if (node.forked_at > 0) {
      absl::StrAppend(&svg, absl::Substitute("<path d=\"M $0 $1 L $0 $2 L $3 $2\" fill=\"none\" "
                                             "stroke=\"#888\" stroke-dasharray=\"3 3\"/>\n",
                                             x(node.forked_at), parent_y, y, x(node.first_lsn)));
    }
    if (node.last_lsn >= node.first_lsn) line(node.first_lsn, node.last_lsn, y, "#c4c4c4", 6);
    if (node.visible_to.has_value() && *node.visible_to >= node.first_lsn) {
      line(node.first_lsn, *node.visible_to, y, "#1668a8", 6);
    }
    absl::StrAppend(&svg,
                    absl::Substitute("<text x=\"16\" y=\"$0\">epoch $1</text>\n"
                                     "<text x=\"$2\" y=\"$3\" fill=\"#555\">$4</text>\n",
                                     y + 4, node.epoch, x(node.first_lsn), y - 6, Extent(node)));
    for (const EpochNode& child : node.children) draw(child, y);
  };
  draw(root, kTop);
  return svg + "</svg>\n";
}

}  // namespace hexad::cli
