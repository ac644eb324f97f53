// What is wrong with a cluster's folder, its processes, ports and limits, and what to do about it.
// Each check looks at one thing and adds findings; none changes anything.
#pragma once

#include <string>
#include <vector>

#include "control/status/picture.h"
#include "launcher/launcher.h"

namespace hexad::cli {

enum class Severity { kFine, kNote, kProblem };
const char* NameOf(Severity severity);

struct Finding {
  Severity severity = Severity::kProblem;
  std::string what;
  std::string why;
  std::string next;
};
using Findings = std::vector<Finding>;

void CheckPrograms(const launcher::Launcher& launcher, Findings& findings);
void CheckLimits(const launcher::Launcher& launcher, Findings& findings);
void CheckProcesses(const launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                    Findings& findings);
void CheckStrays(const launcher::Launcher& launcher, Findings& findings);
void CheckPorts(const launcher::Launcher& launcher, Findings& findings);
// Unhealthy copies, restored or deleted directories, votes, and timelines without a name.
void CheckHealth(const control::ClusterStatus& cluster, Findings& findings);
// Fills, PGs that wait, silent nodes, people's orders, and slow nodes.
void CheckRepairs(const control::ClusterStatus& cluster, Findings& findings);
void CheckVolumes(const control::ClusterStatus& cluster, Findings& findings);
void CheckServers(const control::ClusterStatus& cluster, Findings& findings);

// The last four, which hold for a cluster on hosts too.
void CheckStorage(const control::ClusterStatus& cluster, Findings& findings);
// Gives copies that are catching up a moment.
control::ClusterStatus LookForDoctor(const launcher::Launcher& launcher);

// Everything above, in that order.
Findings Examine(launcher::Launcher& launcher);

}  // namespace hexad::cli
