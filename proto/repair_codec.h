// A node's reports and a repair's orders (quorum/node_messages.h) as messages.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/node.pb.h"
#include "quorum/node_messages.h"

namespace hexad::proto {

using WireVoters = google::protobuf::RepeatedPtrField<v1::Voter>;

// A membership as bytes: the value of the register "members/<PG>", too.
std::string EncodeMembership(const quorum::Membership& membership);
absl::StatusOr<quorum::Membership> DecodeMembership(const std::string& bytes);

void ToWire(const std::vector<quorum::Voter>& voters, WireVoters* out);
void ToWire(const quorum::DiskReport& report, v1::NodeDescription* out);
void ToWire(const quorum::InstallMembership& order, v1::InstallMembershipRequest* out);
void ToWire(const quorum::RebuildCopies& order, v1::RebuildCopiesRequest* out);
void ToWire(const quorum::DropCopies& order, v1::DropSegmentsRequest* out);
void ToWire(const quorum::DiscardDisk& order, v1::DiscardDiskRequest* out);
void ToWire(const quorum::RegisterFloors& floors, v1::RegisterFloors* out);
void ToWire(const quorum::RaiseFloor& order, v1::RaiseFloorRequest* out);
void ToWire(const quorum::Reform& order, v1::ReformRequest* out);
void ToWire(const quorum::ExpireHistory& order, v1::ExpireHistoryRequest* out);

// INVALID_ARGUMENT names what cannot be.
absl::StatusOr<std::vector<quorum::Voter>> FromWire(const WireVoters& wire);
absl::StatusOr<quorum::DiskReport> FromWire(const v1::NodeDescription& wire);
absl::StatusOr<quorum::InstallMembership> FromWire(const v1::InstallMembershipRequest& wire);
absl::StatusOr<quorum::RebuildCopies> FromWire(const v1::RebuildCopiesRequest& wire);
absl::StatusOr<quorum::DiscardDisk> FromWire(const v1::DiscardDiskRequest& wire);
quorum::RegisterFloors FromWire(const v1::RegisterFloors& wire);
absl::StatusOr<quorum::RaiseFloor> FromWire(const v1::RaiseFloorRequest& wire);
absl::StatusOr<quorum::Reform> FromWire(const v1::ReformRequest& wire);
absl::StatusOr<quorum::ExpireHistory> FromWire(const v1::ExpireHistoryRequest& wire);

}  // namespace hexad::proto
