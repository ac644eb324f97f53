#include "storage-node/core/stamps/stamp_record.h"

#include <algorithm>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

constexpr uint8_t kStampFormat = 1;
// More than one, because a node may start on an empty directory before its backup is restored.
constexpr int kStampedDisksPerNode = 3;
constexpr size_t kMaxStampedDisks = 1024;

void AppendStamp(std::string& out, quorum::Stamp stamp) {
  AppendLe(out, stamp.run);
  AppendVarint(out, stamp.counter);
}

void AppendStamps(std::string& out, const quorum::StampHistory& history) {
  INVARIANT(history.size() <= quorum::kMaxStampRuns);
  AppendLe(out, static_cast<uint8_t>(history.size()));
  for (const quorum::Stamp stamp : history) AppendStamp(out, stamp);
}

void AppendPeerId(std::string& out, const NodeId& node) {
  INVARIANT(node.value().size() <= UINT8_MAX);
  AppendLe(out, static_cast<uint8_t>(node.value().size()));
  out += node.value();
}

quorum::Stamp ReadStamp(ByteReader& in) { return {in.Int<uint64_t>(), in.Varint()}; }

quorum::StampHistory ReadStamps(ByteReader& in) {
  quorum::StampHistory history(in.Int<uint8_t>());
  for (quorum::Stamp& stamp : history) stamp = ReadStamp(in);
  return history;
}

NodeId ReadPeerId(ByteReader& in) { return NodeId(std::string(in.Bytes(in.Int<uint8_t>()))); }

}  // namespace

bool IncludesStamp(const quorum::StampHistory& history, quorum::Stamp stamp) {
  const auto last = std::ranges::find(history, stamp.run, &quorum::Stamp::run);
  if (last != history.end()) return stamp.counter <= last->counter;
  return history.size() == quorum::kMaxStampRuns && stamp.counter < history.front().counter;
}

void StampRecord::AddStamp(uint64_t run) {
  INVARIANT(run != 0 && !rollback.has_value());
  const quorum::Stamp last = own.empty() ? quorum::Stamp() : own.back();
  if (last.run == run) own.pop_back();
  if (own.size() == quorum::kMaxStampRuns) own.erase(own.begin());
  own.push_back({run, last.counter + 1});
}

bool StampRecord::Remember(const quorum::DiskStamps& peer) {
  if (peer.history.empty()) return false;
  for (quorum::DiskStamps& known : peers) {
    if (known.node != peer.node || known.disk != peer.disk) continue;
    if (known == peer || !IncludesStamp(peer.history, known.history.back())) return false;
    known = peer;
    return true;
  }
  if (std::ranges::count(peers, peer.node, &quorum::DiskStamps::node) >= kStampedDisksPerNode) {
    peers.erase(std::ranges::find(peers, peer.node, &quorum::DiskStamps::node));
  }
  if (peers.size() >= kMaxStampedDisks) peers.erase(peers.begin());
  peers.push_back(peer);
  return true;
}

std::string Encode(const StampRecord& record) {
  std::string out;
  AppendLe(out, kStampFormat);
  AppendLe(out, record.cluster.value());
  AppendStamps(out, record.own);
  AppendStamp(out, record.served);
  const quorum::Rollback rollback = record.rollback.value_or(quorum::Rollback());
  INVARIANT(record.rollback.has_value() == (rollback.witness != NodeId()));
  AppendPeerId(out, rollback.witness);
  AppendLe(out, static_cast<uint8_t>(rollback.served));
  AppendLe(out, static_cast<uint32_t>(record.peers.size()));
  for (const quorum::DiskStamps& peer : record.peers) {
    AppendPeerId(out, peer.node);
    AppendLe(out, peer.disk.value());
    AppendStamps(out, peer.history);
  }
  return out;
}

absl::StatusOr<StampRecord> DecodeStampRecord(std::string_view bytes) {
  ByteReader in(bytes);
  const auto format = in.Int<uint8_t>();
  StampRecord record{ClusterId(in.Int<uint64_t>()), ReadStamps(in), ReadStamp(in)};
  const quorum::Rollback rollback{ReadPeerId(in), in.Int<uint8_t>() != 0};
  if (rollback.witness != NodeId()) record.rollback = rollback;
  bool valid = format == kStampFormat && record.own.size() <= quorum::kMaxStampRuns;
  for (auto left = in.Int<uint32_t>(); left > 0 && valid; --left) {
    record.peers.push_back({ReadPeerId(in), Incarnation(in.Int<uint64_t>()), ReadStamps(in)});
    const size_t runs = record.peers.back().history.size();
    valid = runs > 0 && runs <= quorum::kMaxStampRuns;
  }
  if (valid && in.AtEnd()) return record;
  return absl::DataLossError(
      "the stamp record is unreadable; upgrade this node, or rebuild it with hexad wipe");
}

}  // namespace hexad::storage_node
