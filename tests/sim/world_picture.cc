// The world in one line, and what happens to it in words.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tests/sim/world.h"

namespace hexad::sim {

std::string World::Picture() const {
  std::string text;
  for (NodeIndex n = 0; n < options_.nodes; ++n) {
    SimNode& node = fabric_->node(n);
    absl::StrAppend(&text, n == 0 ? "" : "  ");
    if (node.core() == nullptr) {
      absl::StrAppend(&text, harmed(n) ? "harmed" : "down");
      continue;
    }
    const auto segments = node.core()->Describe(node.process().now());
    absl::StrAppend(&text, node.process().paused() ? "paused " : "", harmed(n) ? "harmed " : "");
    if (segments.empty()) {
      absl::StrAppend(&text, "empty");
    } else {
      absl::StrAppend(&text, "e", segments.front().begun.number, "/",
                      segments.front().promised.number, " ", segments.front().scl.value());
    }
  }
  for (size_t slot = 0; slot < kWriters; ++slot) {
    if (computes_[slot]->down()) continue;
    absl::StrAppend(&text, " | ", computes_[slot]->Describe());
  }
  return text;
}

// Its last writer, and each copy of it.
std::string World::DescribeClone(const LiveClone& clone) {
  std::string text =
      cloner_->writers() == nullptr ? "no writer" : cloner_->writers()->Describe(clone);
  for (NodeIndex n = 0; n < options_.nodes; ++n) {
    if (core(n) == nullptr) continue;
    for (const auto& segment : core(n)->Describe(fabric_->node(n).process().now())) {
      if (segment.timeline != clone.named.timeline) continue;
      absl::StrAppend(&text, ", n", n + 1, " PG ", segment.pg.value(), " e", segment.begun.number,
                      "/", segment.promised.number, " ", segment.scl.value());
    }
  }
  return text;
}

std::string World::Describe(const Event& event) {
  if (const auto* found = std::get_if<RollbackFound>(&event)) {
    return absl::StrCat("n", found->node + 1, " is quarantined ",
                        found->served ? "after" : "before", " serving");
  }
  if (const auto* own = std::get_if<OfClone>(&event)) {
    const std::string what = Describe(*own->event);
    return what.empty() ? "" : absl::StrCat(absl::Hex(own->timeline.value()), ": ", what);
  }
  if (const auto* opened = std::get_if<EpochOpened>(&event)) {
    return absl::StrCat("process ", opened->writer, " has epoch ", opened->start->epoch.number,
                        " from VDL ", opened->start->vdl.value());
  }
  if (const auto* asked = std::get_if<BacktrackAsked>(&event)) {
    const auto* lsn = std::get_if<Lsn>(&asked->target);
    return absl::StrCat("process ", asked->process, " goes back to ",
                        lsn != nullptr
                            ? absl::StrCat("LSN ", lsn->value())
                            : absl::StrCat("time ", std::get<CommitTime>(asked->target).value()));
  }
  if (const auto* ended = std::get_if<BacktrackEnded>(&event)) {
    return absl::StrCat("process ", ended->process, " went back to LSN ", ended->forked_at.value(),
                        ": ", ended->status.ToString());
  }
  if (const auto* fenced = std::get_if<WriterFenced>(&event)) {
    return absl::StrCat("process ", fenced->writer, " is fenced, epoch ", fenced->epoch.number);
  }
  if (const auto* made = std::get_if<CloneMade>(&event)) {
    return absl::StrCat("clone ", absl::Hex(made->timeline.value()), " of ",
                        absl::Hex(made->parent.value()), " is made at ", made->forked_at.value());
  }
  if (const auto* failed = std::get_if<CloneFailed>(&event)) {
    return absl::StrCat("clone ", absl::Hex(failed->timeline.value()),
                        " failed: ", failed->why.ToString());
  }
  if (const auto* dropped = std::get_if<CloneDropped>(&event)) {
    return absl::StrCat("clone ", absl::Hex(dropped->timeline.value()), " is dropped");
  }
  if (const auto* ended = std::get_if<FillEnded>(&event)) {
    return absl::StrCat("n", ended->node + 1, ended->whole ? " is whole for" : " stops filling",
                        " PG ", ended->pg.value());
  }
  if (const auto* stopped = std::get_if<NodeStopped>(&event)) {
    return absl::StrCat("n", stopped->node + 1, " stops");
  }
  if (const auto* started = std::get_if<NodeStarted>(&event)) {
    return absl::StrCat("n", started->node + 1, " starts");
  }
  if (const auto* gave_up = std::get_if<OpeningGivenUp>(&event)) {
    return absl::StrCat("process ", gave_up->writer, " gives up: ", gave_up->why.ToString());
  }
  return "";
}

void World::Say(const std::string& what) {
  if (narrate_ == nullptr) return;
  const int64_t micros = scheduler_.now().nanos() / 1000;
  narrate_(absl::StrFormat("%4d.%06d  %-70s %s", micros / 1'000'000, micros % 1'000'000, what,
                           Picture()));
}

}  // namespace hexad::sim
