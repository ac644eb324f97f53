// What the disks of a cluster hold after a loss, as plain data: all that a recovery plan is made of.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/fill_messages.h"
#include "quorum/node_messages.h"
#include "storage-node/log/chain_index.h"

namespace hexad::control {

struct SurveyedNode {
  NodeId node;
  AzId az;
  // Nothing: the node does not answer, or its disk belongs to another cluster.
  std::optional<quorum::DiskReport> report = {};
  std::map<std::string, quorum::RegisterState> registers = {};
  std::map<PgId, std::vector<quorum::TimelineSurvey>> timelines = {};  // of whole segments
};

inline const quorum::SegmentReport* FindSegment(const quorum::DiskReport& disk, PgId pg) {
  for (const quorum::SegmentReport& segment : disk.segments) {
    if (segment.membership.pg == pg) return &segment;
  }
  return nullptr;
}

// What a running writer knows to be on a write quorum.
struct WriterPosition {
  EpochId epoch;
  Lsn vdl;
  std::map<PgId, Lsn> pgcls = {};
};
using WriterPositions = std::map<TimelineId, WriterPosition>;

// One timeline in one surviving segment.
struct Copy {
  NodeId node;
  const quorum::Membership* membership = nullptr;  // the segment's own
  const quorum::TimelineSurvey* held = nullptr;
};

// The records of `history` in a copy, up to its SCL, in any order: all above `from`, and back to the
// last commit at or below `from`. The copy may have forgotten records below its GC floor.
using ReadRecords = std::function<absl::StatusOr<std::vector<storage_node::ChainRecord>>(
    const Copy& copy, const quorum::PgPath& history, Lsn from)>;

struct Survey {
  std::vector<SurveyedNode> nodes;
  std::vector<quorum::RosterNode> roster = {};
  WriterPositions writers = {};
  std::vector<std::string> expected = {};  // volumes that the cluster's folder remembers
  ReadRecords read_records = {};           // asked only about volumes without a read quorum
};

}  // namespace hexad::control
