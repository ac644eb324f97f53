#include "proto/scrub_codec.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/parts_codec.h"

namespace hexad::proto {
namespace {

using State = quorum::PageDigest::State;

bool IsState(int value) {
  return value >= static_cast<int>(State::kWhole) && value <= static_cast<int>(State::kHole);
}

}  // namespace

void ToWire(const quorum::PageDigest& digest, v1::PageDigest* out) {
  out->set_state(static_cast<v1::PageDigest::State>(digest.state));
  out->set_page_lsn(digest.page_lsn.value());
  out->set_checksum(digest.checksum);
}

void ToWire(const quorum::StoredVersion& version, v1::StoredVersion* out) {
  out->set_lsn(version.lsn.value());
  out->set_is_image(version.is_image);
  out->set_is_record(version.is_record);
  out->set_checksum(version.checksum);
  out->set_bytes(version.bytes.view().data(), version.bytes.size());
}

absl::StatusOr<quorum::PageDigest> FromWire(const v1::PageDigest& wire) {
  if (!IsState(wire.state())) {
    return absl::InvalidArgumentError(absl::StrCat("a page in state ", wire.state()));
  }
  return quorum::PageDigest{static_cast<State>(wire.state()), Lsn(wire.page_lsn()),
                            wire.checksum()};
}

quorum::StoredVersion TakeVersion(v1::StoredVersion& wire) {
  return {Lsn(wire.lsn()), wire.is_image(), BytesRef::Own(std::move(*wire.mutable_bytes())),
          wire.is_record(), wire.checksum()};
}

void ToWire(const std::vector<quorum::ForkPoint>& forks, WireForks* out) {
  for (const quorum::ForkPoint& fork : forks) {
    v1::ForkPoint* wire = out->Add();
    wire->set_at(fork.at.value());
    wire->set_tail(fork.tail.value());
  }
}

std::vector<quorum::ForkPoint> FromWire(const WireForks& wire) {
  std::vector<quorum::ForkPoint> forks;
  for (const v1::ForkPoint& fork : wire) forks.push_back({Lsn(fork.at()), Lsn(fork.tail())});
  return forks;
}

void ToWire(const quorum::ScrubAsk& ask, v1::ScrubAsk* out) {
  ToWire(ask.to, out->mutable_to());
  out->set_first_page(ask.first_page.value());
  out->set_page_count(ask.page_count);
  out->set_at(ask.at.value());
  out->set_with_versions(ask.with_versions);
  out->set_coalesced(ask.coalesced.value());
  ToWire(ask.forks, out->mutable_forks());
}

void ToWire(const ScrubAnswer& answer, v1::ScrubFill* out) {
  ToWire(std::visit([](const auto& in) { return in.from; }, answer), out->mutable_from());
  if (const auto* refused = std::get_if<quorum::Refused>(&answer)) {
    ToWire(*refused, out->mutable_refused());
    return;
  }
  const auto& fill = std::get<quorum::ScrubFill>(answer);
  for (const quorum::PageDigest& digest : fill.digests) ToWire(digest, out->add_digests());
  out->set_coalesced(fill.coalesced.value());
  out->set_gc_floor(fill.gc_floor.value());
  for (const quorum::StoredVersion& version : fill.versions) ToWire(version, out->add_versions());
}

quorum::ScrubAsk FromWire(const v1::ScrubAsk& wire) {
  quorum::ScrubAsk ask;
  ask.to = FromWire(wire.to());
  ask.first_page = PageNo(wire.first_page());
  ask.page_count = wire.page_count();
  ask.at = Lsn(wire.at());
  ask.with_versions = wire.with_versions();
  ask.coalesced = Lsn(wire.coalesced());
  ask.forks = FromWire(wire.forks());
  return ask;
}

absl::StatusOr<ScrubAnswer> FromWire(v1::ScrubFill&& wire) {
  const quorum::Envelope from = FromWire(wire.from());
  if (wire.has_refused()) {
    auto refused = FromWire(wire.refused());
    if (!refused.ok()) return refused.status();
    refused->from = from;
    return *std::move(refused);
  }
  quorum::ScrubFill fill;
  fill.from = from;
  for (const v1::PageDigest& digest : wire.digests()) {
    const auto decoded = FromWire(digest);
    if (!decoded.ok()) return decoded.status();
    fill.digests.push_back(*decoded);
  }
  fill.coalesced = Lsn(wire.coalesced());
  fill.gc_floor = Lsn(wire.gc_floor());
  for (v1::StoredVersion& version : *wire.mutable_versions()) {
    fill.versions.push_back(TakeVersion(version));
  }
  return fill;
}

}  // namespace hexad::proto
