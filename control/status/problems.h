// Decides what is wrong with a cluster, and whether it is healthy. `hexad status`, `hexad doctor`
// and the console print these problems, and have no rules of their own.
//
// The functions are pure. What only this machine can find out is gathered first, into
// ClusterStatus::diagnoses, or doctor adds it to the list: taken ports, missing programs, clocks.
#pragma once

#include <cstdint>

#include "control/status/picture.h"

namespace hexad::control {

// For a view that shows some parts of the list in its own tables.
enum class Topic : uint8_t {
  kProcesses,  // nodes and computes that do not work
  kStorage,    // unhealthy copies, disk space, restored directories, votes, orphaned timelines
  kRepairs,    // rebuilds, PGs that wait, held, drained and slow nodes
  kVolumes,    // that take no writes
  kServices,   // database servers, replicas, DynamoDB, backups and mirrors
};
Problems FindProblems(const ClusterStatus& cluster, Topic topic);
// Of all topics, in that order.
Problems FindProblems(const ClusterStatus& cluster);

// There is not even a note: a cluster that is stopped, or rebuilds a disk, is not healthy.
bool IsHealthy(const ClusterStatus& cluster);

// For reports that keep their notes in a list of their own.
void AppendProblems(Problems& to, const Problems& problems, const Problems& notes = {});

const char* NameOf(process::Severity severity);  // "note" or "problem"

}  // namespace hexad::control
