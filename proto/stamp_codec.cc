#include "proto/stamp_codec.h"

#include "proto/parts_codec.h"

namespace hexad::proto {
namespace {

void StampsToWire(const quorum::DiskStamps& stamps, v1::DiskStamps* out) {
  out->set_node(stamps.node.value());
  out->set_incarnation(stamps.disk.value());
  for (const quorum::Stamp stamp : stamps.history) {
    v1::DiskStamps::Stamp* wire = out->add_history();
    wire->set_run(stamp.run);
    wire->set_counter(stamp.counter);
  }
}

absl::Status StampsFromWire(const v1::DiskStamps& wire, quorum::DiskStamps& out) {
  out.node = NodeId(wire.node());
  out.disk = Incarnation(wire.incarnation());
  uint64_t last = 0;
  for (const v1::DiskStamps::Stamp& stamp : wire.history()) {
    if (stamp.run() == 0 || stamp.counter() <= last ||
        out.history.size() == quorum::kMaxStampRuns) {
      return absl::InvalidArgumentError("a stamp history is too long, unordered or lacks a run id");
    }
    last = stamp.counter();
    out.history.push_back({stamp.run(), stamp.counter()});
  }
  return CheckName("a stamp's node", wire.node());
}

}  // namespace

void ToWire(const quorum::StampExchange& message, v1::StampExchange* out) {
  out->set_cluster(message.cluster.value());
  StampsToWire(message.sender, out->mutable_sender());
  for (const quorum::DiskStamps& disk : message.receiver) StampsToWire(disk, out->add_receiver());
}

absl::StatusOr<quorum::StampExchange> FromWire(const v1::StampExchange& wire) {
  quorum::StampExchange message;
  message.cluster = ClusterId(wire.cluster());
  absl::Status status = StampsFromWire(wire.sender(), message.sender);
  for (int i = 0; status.ok() && i < wire.receiver_size(); ++i) {
    status = StampsFromWire(wire.receiver(i), message.receiver.emplace_back());
  }
  if (!status.ok()) return status;
  return message;
}

}  // namespace hexad::proto
