// Decides whether a cluster's level may rise (docs/guides/upgrades.md). A pure function of what the nodes said.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/caller.h"
#include "proto/release.h"

namespace hexad::control {

struct NodeRelease {
  std::string id;
  std::string error =
      {};  // not empty: it did not respond as this cluster's node; the rest is unknown
  std::string version = {};
  uint32_t level = 0;
  uint32_t max_level = 0;
};

struct UpgradeView {
  std::vector<NodeRelease> nodes;
  std::vector<proto::Caller> callers;  // those that may still run
  proto::Release own;                  // of this program, which is a caller too
};

enum class UpgradeState : uint8_t {
  kCurrent,  // every node is at the target
  kReady,    // the level may rise
  kBlocked,
};
const char* NameOf(UpgradeState state);

struct UpgradePlan {
  UpgradeState state = UpgradeState::kBlocked;
  uint32_t level = 0;   // the highest that a node stores, which the others will learn; 0: unknown
  uint32_t target = 0;  // the highest that any process speaks
  std::vector<std::string> blockers = {};
  // All blockers are callers without a connection. If they have exited, the nodes soon forget them.
  bool may_clear_by_itself = false;
};

UpgradePlan PlanUpgrade(const UpgradeView& view);

// "mount shop on h1".
std::string CallerText(const proto::Caller& caller);

}  // namespace hexad::control
