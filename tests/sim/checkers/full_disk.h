// I11: a disk that has no space for new log still stores what leads out of that state: the log that
// volume recovery copies, promises, manifests and drops.
#pragma once

#include <algorithm>

#include "tests/sim/checker.h"

namespace hexad::sim {

class FullDiskChecker : public Checker {
 public:
  std::string name() const override { return "I11 full disk"; }
  void See(const Event& event) override {
    const auto* refused = std::get_if<BatchRefused>(&event);
    if (refused == nullptr) return;
    const bool adds_data = std::ranges::any_of(refused->batch->ops, [](const auto& op) {
      return std::holds_alternative<storage_node::PutBoxcar>(op) ||
             std::holds_alternative<storage_node::PutVersion>(op);
    });
    Expect(adds_data, "disk ", refused->node, " has no space for metadata or a drop");
    Expect(!refused->for_recovery, "disk ", refused->node, " has no space for volume recovery");
  }
};

}  // namespace hexad::sim
