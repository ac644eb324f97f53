// The calls of a recovery to the storage nodes of a folder. They name no cluster by themselves, as
// the nodes belong to two clusters for a while. Only nodes that run in the folder are asked.
// Blocking; one thread at a time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/recovery/survey.h"
#include "launcher/cluster_dir.h"
#include "proto/node.grpc.pb.h"
#include "proto/segment.grpc.pb.h"

namespace hexad::launcher::recovery {

class Disks {
 public:
  explicit Disks(const ClusterDir& dir);

  // Of the nodes that answer, with their segments.
  absl::StatusOr<std::map<NodeId, quorum::DiskReport>> Reports();
  // Disks of other clusters than these count as lost. The survey reads through this object.
  absl::StatusOr<Survey> TakeSurvey(const std::vector<ClusterId>& clusters);

  absl::Status Form(const NodeId& node, const v1::FormRequest& request);
  absl::Status Order(const NodeId& node, const quorum::Reform& order);
  absl::Status Order(const NodeId& node, const quorum::RaiseFloor& order);
  absl::Status Order(const NodeId& node, const quorum::InstallMembership& order);
  // A register that holds a higher ballot keeps it.
  absl::Status Accept(const NodeId& node, const v1::AcceptRegisterRequest& request);
  absl::Status Drop(const NodeId& node, const v1::DropSegmentsRequest& request);

 private:
  struct Stubs {
    std::unique_ptr<v1::NodeService::Stub> node;
    std::unique_ptr<v1::SegmentService::Stub> segments;
  };

  absl::Status ReadRegisters(SurveyedNode& node);
  absl::StatusOr<quorum::FillPart> Ask(const NodeId& node, const quorum::FillAsk& ask);
  // The copy's CoalescedMark as it is now.
  absl::StatusOr<std::string> MarkOf(const Copy& copy);
  using Records = std::vector<storage_node::ChainRecord>;
  absl::StatusOr<Records> ReadRecords(const Copy& copy, const quorum::PgPath& history, Lsn from);
  // These two add what the page store's chain index lists, and what the log holds.
  absl::Status ReadIndex(const Copy& copy, quorum::AskVersions ask, Lsn from, Records& records);
  absl::Status ReadLog(const Copy& copy, quorum::AskLog ask, Records& records);

  const ClusterDir& dir_;
  std::map<NodeId, Stubs> stubs_;
};

}  // namespace hexad::launcher::recovery
