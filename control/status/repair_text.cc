#include "control/status/repair_text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"
#include "process/messages/quantities.h"

namespace hexad::control {
namespace {

const char* AwaitedThing(RepairWait::For what) {
  switch (what) {
    case RepairWait::For::kDisk:
      return " for a disk";
    case RepairWait::For::kQuorum:
      return " for a write quorum";
    case RepairWait::For::kRecover:
      return " for hexad recover";
    case RepairWait::For::kOther:
      return "";
  }
  return "";
}

}  // namespace

std::string FillText(const NodePicture& node) {
  const FillPicture& fill = *node.filling;
  std::string text = absl::StrCat(node.id, " is rebuilding ", node.pgs_to_fill, " of ",
                                  process::Count(node.pgs, "PG"), ", ", fill.percent, " %");
  if (!fill.trouble.empty()) return absl::StrCat(text, ", stalled: ", fill.trouble);
  if (fill.bytes_per_s != 0) absl::StrAppend(&text, ", ", process::Bytes(fill.bytes_per_s), "/s");
  if (fill.left_s) absl::StrAppend(&text, ", ", process::Roughly(*fill.left_s * 1'000), " left");
  return text;
}

std::vector<WaitText> WaitsInWords(const ClusterStatus& cluster) {
  std::vector<WaitText> texts;
  for (const RepairWait& wait : cluster.waits) {
    const auto alike = [&wait](const RepairWait& other) {
      return other.what == wait.what && other.node == wait.node && other.why == wait.why;
    };
    if (std::ranges::any_of(texts, alike, &WaitText::first)) continue;
    const auto count = std::ranges::count_if(cluster.waits, alike);
    std::string who =
        count == 1 ? absl::StrCat("PG ", wait.name, " waits") : absl::StrCat(count, " PGs wait");
    if (wait.name.empty()) who = "Repairs wait";
    texts.push_back({wait, who + AwaitedThing(wait.what)});
  }
  return texts;
}

std::string RepairText(const ClusterStatus& cluster) {
  std::vector<std::string> sentences;
  for (const NodePicture& node : cluster.nodes) {
    if (node.filling) sentences.push_back(FillText(node) + ".");
  }
  for (const WaitText& wait : WaitsInWords(cluster)) {
    sentences.push_back(absl::StrCat(wait.what, ": ", wait.first.why, "."));
  }
  std::vector<std::string> abstaining;
  std::vector<std::string> silent;
  const NodePicture* next = nullptr;
  for (const NodePicture& node : cluster.nodes) {
    if (node.abstains) abstaining.push_back(node.id);
    if (!node.replaced_in_ms) continue;
    silent.push_back(node.id);
    if (next == nullptr || *node.replaced_in_ms < *next->replaced_in_ms) next = &node;
  }
  if (!abstaining.empty()) {
    sentences.push_back(absl::StrCat(absl::StrJoin(abstaining, ", "),
                                     abstaining.size() == 1 ? " has" : " have",
                                     " no vote on cluster metadata yet."));
  }
  if (next != nullptr) {
    sentences.push_back(
        absl::StrCat(absl::StrJoin(silent, ", "), silent.size() == 1 ? " has been" : " have been",
                     " unreachable for ", process::Roughly(next->silent_ms),
                     "; a repair is due in ", process::Roughly(*next->replaced_in_ms), "."));
  }
  return absl::StrJoin(sentences, " ");
}

std::string SpreadingText(const ClusterStatus& cluster) {
  using State = compute::SpreadStatus::State;
  const compute::SpreadStatus spread = cluster.spread.value_or(compute::SpreadStatus());
  if (spread.state == State::kOff && !cluster.lopsided) return "";
  std::string text = absl::StrCat(process::Count(spread.moves_left, "segment"), " to move; ",
                                  Describe(spread), ".");
  const std::string command = process::Command({"node", "spread"});
  if (spread.state == State::kOff || spread.state == State::kStopped) text += "  Next: " + command;
  if (spread.state == State::kNodeDown) text += "  To continue without it: " + command;
  return text;
}

SlowText SlowInWords(const NodePicture& node) {
  const std::string own = process::Micros(node.slow->us);
  const std::string peers = process::Micros(node.slow->peers_us);
  if (node.slow->of == Slowness::Of::kDisk) {
    return {"disk", node.id + " has a slow disk",
            absl::StrCat("a synced write takes ", own, ", on its peers ", peers)};
  }
  return {"acks", node.id + " or its link is slow",
          absl::StrCat("its acks reach the writer after ", own, ", its peers' after ", peers)};
}

}  // namespace hexad::control
