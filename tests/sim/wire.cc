#include "tests/sim/wire.h"

#include <array>
#include <string>
#include <utility>

#include "proto/fill_codec.h"
#include "proto/frame_codec.h"
#include "quorum/base/check.h"
#include "storage-node/log/chain_index.h"

namespace hexad::sim {

quorum::SegmentRequest ThroughTheWire(quorum::SegmentRequest request) {
  const std::array<quorum::SegmentRequest, 1> one{std::move(request)};
  auto back = proto::DecodeWriterFrame(proto::EncodeWriterFrame(one));
  INVARIANT(back.ok());
  INVARIANT(back->size() == 1);
  return std::move(back->front());
}

quorum::SegmentAnswer ThroughTheWire(quorum::SegmentAnswer answer) {
  const std::array<quorum::SegmentAnswer, 1> one{std::move(answer)};
  auto back = proto::DecodeNodeFrame(proto::EncodeNodeFrame(one));
  INVARIANT(back.ok());
  INVARIANT(back->size() == 1);
  return std::move(back->front());
}

quorum::FillAsk ThroughTheWire(const quorum::FillAsk& ask) {
  v1::FillAsk wire;
  proto::ToWire(ask, &wire);
  return proto::FromWire(wire).value();
}

quorum::FillAnswer ThroughTheWire(const quorum::FillAnswer& answer) {
  v1::FillPart wire;
  proto::ToWire(answer, &wire);
  return proto::FromWire(std::move(wire)).value();
}

quorum::SegmentRequest Corrupted(quorum::SegmentRequest request, uint64_t draw) {
  auto* append = std::get_if<quorum::Append>(&request);
  if (append == nullptr || append->boxcar.empty()) return request;
  std::string bytes(append->boxcar.view());
  bytes[draw % bytes.size()] ^= static_cast<char>(1 << (draw >> 32) % 8);
  append->boxcar = BytesRef::Own(std::move(bytes));
  return request;
}

// The first page of a part may have had newer versions in the part before.
void Garble(quorum::FillPart& part, uint64_t draw) {
  for (size_t i = 1; i < part.versions.size(); ++i) {
    auto& [page, version] = part.versions[i];
    if (page == storage_node::kChainPage) return;  // the index has no digests
    if (page == part.versions[i - 1].page || !version.is_image || version.bytes.empty()) continue;
    std::string bytes(version.bytes.view());
    bytes[draw % bytes.size()] ^= 1;
    version.bytes = BytesRef::Own(std::move(bytes));
    return;
  }
}

quorum::FillAnswer WithoutChecksums(quorum::FillAnswer answer) {
  if (auto* part = std::get_if<quorum::FillPart>(&answer)) {
    for (quorum::FilledVersion& filled : part->versions) filled.version.checksum = 0;
  }
  return answer;
}

}  // namespace hexad::sim
