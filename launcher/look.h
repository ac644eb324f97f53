// The status of a local cluster: that of control/status/look.h, plus pids, mounts and injected faults.
#pragma once

#include <functional>

#include "control/status/look.h"
#include "control/status/slack.h"
#include "launcher/local_cluster.h"
#include "process/wait.h"

namespace hexad::launcher {

struct CollectOptions {
  process::Millis patience = control::kLookTimeout;  // for each response
  // Also finds processes whose files in pids/ are lost. It looks at every process of the machine.
  bool search_processes = true;
  control::NodeAnswers* kept = nullptr;  // a cache, for a caller that looks often
};
control::ClusterStatus CollectStatus(const LocalCluster& local, const CollectOptions& options = {});

// control::LookUntil, with these pictures.
control::ClusterStatus LookUntil(
    const LocalCluster& local, const std::function<bool(const control::ClusterStatus&)>& acceptable,
    process::Millis timeout = control::kCatchUpTimeout);

}  // namespace hexad::launcher
