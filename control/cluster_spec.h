// The addresses and identity of a cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "quorum/base/types.h"
#include "quorum/sets/membership.h"
#include "topology/topology.h"

namespace hexad::control {

// A compute process. Any of them may be the writer: AdminClient::Writer says which one is.
struct ComputeRecord {
  std::string id;
  std::string az;  // empty: the compute of a cluster without standbys lies in no AZ
  std::string address = {};
  std::string metrics = {};
  std::string sql = {};
};

struct ClusterSpec {
  std::string source;  // the directory or cluster file, for messages
  topology::Topology topology;
  std::vector<ComputeRecord> computes;  // may be empty: a cluster file lists none
  std::string sql_volume;               // the computes' default database
  bool formed = false;
  ClusterId id;
  std::vector<quorum::RosterNode> roster;
  int64_t repair_after_ms = 0;  // 0: the default
};

}  // namespace hexad::control
