#include "tests/sim/checkers/newest.h"

#include <algorithm>

namespace hexad::sim {

void NewestChecker::See(const Event& event) {
  if (const auto* moved = std::get_if<VdlMoved>(&event)) {
    if (moved->epoch >= last_backtrack_) acknowledged_ = std::max(acknowledged_, moved->vdl);
  } else if (const auto* back = std::get_if<BacktrackAsked>(&event)) {
    going_back_.insert(back->process);
  } else if (const auto* ended = std::get_if<BacktrackEnded>(&event)) {
    going_back_.erase(ended->process);
  } else if (const auto* begins = std::get_if<OpeningBegins>(&event)) {
    if (!going_back_.contains(begins->opener)) return;
    last_backtrack_ = std::max(last_backtrack_, begins->epoch);
    acknowledged_ = Lsn::None();
    owed_.clear();
  } else if (const auto* asked = std::get_if<NewestAsked>(&event)) {
    owed_[asked->reader] = acknowledged_;
  } else if (const auto* shown = std::get_if<NewestShown>(&event)) {
    const Lsn owed = owed_[shown->reader];
    Expect(shown->commit >= owed, "reader ", shown->reader, " takes LSN ", shown->commit.value(),
           " for the newest commit, but ", owed.value(), " was acknowledged before it asked");
  }
}

}  // namespace hexad::sim
