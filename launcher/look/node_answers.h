// What the nodes answered to one look. A process that looks several times a second keeps the answers,
// because asking costs it and the nodes far more than anything else in a look.
#pragma once

#include <chrono>
#include <utility>
#include <vector>

#include "launcher/admin_client.h"
#include "launcher/picture.h"

namespace hexad::launcher {

struct NodeAnswers {
  // Asks the nodes whose processes run. Descriptions that are younger than a second are kept, unless a
  // process has started, stopped or ended. Names are kept longer while they fit the segments.
  void Update(Launcher& launcher, const std::vector<NodePicture>& nodes, Millis patience);

  AdminClient::Descriptions said;  // as the record's nodes
  AdminClient::Names names;

  std::vector<std::pair<pid_t, NodeState>> processes;
  std::chrono::steady_clock::time_point described_at;
  std::chrono::steady_clock::time_point named_at;
};

}  // namespace hexad::launcher
