#include "cli/repair_text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

const char* AwaitedThing(control::RepairWait::For what) {
  switch (what) {
    case control::RepairWait::For::kDisk:
      return " for a disk";
    case control::RepairWait::For::kQuorum:
      return " for a write quorum";
    case control::RepairWait::For::kRecover:
      return " for hexad recover";
    case control::RepairWait::For::kOther:
      return "";
  }
  return "";
}

}  // namespace

std::string Roughly(uint64_t ms) {
  const uint64_t seconds = (ms + 500) / 1'000;
  if (seconds < 90) return absl::StrCat(seconds, " s");
  const uint64_t minutes = (seconds + 30) / 60;
  return minutes < 120 ? absl::StrCat(minutes, " min") : absl::StrCat((minutes + 30) / 60, " h");
}

std::string FillText(const control::NodePicture& node) {
  const control::FillPicture& fill = *node.filling;
  std::string text = absl::StrCat(node.id, " is rebuilding ", node.pgs_to_fill, " of ",
                                  Count(node.pgs, "PG"), ", ", fill.percent, " %");
  if (!fill.trouble.empty()) return absl::StrCat(text, ", stalled: ", fill.trouble);
  if (fill.bytes_per_s != 0) absl::StrAppend(&text, ", ", Bytes(fill.bytes_per_s), "/s");
  if (fill.left_s) absl::StrAppend(&text, ", ", Roughly(*fill.left_s * 1'000), " left");
  return text;
}

std::vector<WaitText> WaitsInWords(const control::ClusterStatus& cluster) {
  std::vector<WaitText> texts;
  for (const control::RepairWait& wait : cluster.waits) {
    const auto alike = [&wait](const control::RepairWait& other) {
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

std::string RepairText(const control::ClusterStatus& cluster) {
  std::vector<std::string> sentences;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.filling) sentences.push_back(FillText(node) + ".");
  }
  for (const WaitText& wait : WaitsInWords(cluster)) {
    sentences.push_back(absl::StrCat(wait.what, ": ", wait.first.why, "."));
  }
  std::vector<std::string> abstaining;
  std::vector<std::string> silent;
  const control::NodePicture* next = nullptr;
  for (const control::NodePicture& node : cluster.nodes) {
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
    sentences.push_back(absl::StrCat(absl::StrJoin(silent, ", "),
                                     silent.size() == 1 ? " has been" : " have been",
                                     " unreachable for ", Roughly(next->silent_ms),
                                     "; a repair is due in ", Roughly(*next->replaced_in_ms), "."));
  }
  return absl::StrJoin(sentences, " ");
}

std::string SpreadingText(const control::ClusterStatus& cluster) {
  using State = compute::SpreadStatus::State;
  const compute::SpreadStatus spread = cluster.spread.value_or(compute::SpreadStatus());
  if (spread.state == State::kOff && !cluster.lopsided) return "";
  std::string text =
      absl::StrCat(Count(spread.moves_left, "segment"), " to move; ", Describe(spread), ".");
  const std::string command = process::Command({"node", "spread"});
  if (spread.state == State::kOff || spread.state == State::kStopped) text += "  Next: " + command;
  if (spread.state == State::kNodeDown) text += "  To continue without it: " + command;
  return text;
}

SlowText SlowInWords(const control::NodePicture& node) {
  const std::string own = Micros(node.slow->us);
  const std::string peers = Micros(node.slow->peers_us);
  if (node.slow->of == control::Slowness::Of::kDisk) {
    return {"disk", node.id + " has a slow disk",
            absl::StrCat("a synced write takes ", own, ", on its peers ", peers)};
  }
  return {"acks", node.id + " or its link is slow",
          absl::StrCat("its acks reach the writer after ", own, ", its peers' after ", peers)};
}

}  // namespace hexad::cli
