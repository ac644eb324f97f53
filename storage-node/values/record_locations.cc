#include "storage-node/values/record_locations.h"

#include <algorithm>

#include "quorum/base/checksum.h"
#include "quorum/log/boxcar.h"
#include "quorum/log/short_boxcar.h"

namespace hexad::storage_node {

void RecordLocations::Add(const PutBoxcar& boxcar, const ValueExtent& stored) {
  // More than a full hot log has. It is reached when log is kept for a peer that is down.
  constexpr size_t kMaxRecords = 300'000;
  const std::string_view bytes = boxcar.bytes.view();
  if (quorum::IsShortBoxcar(bytes)) return;  // its records have another encoding
  std::vector<Location> records;
  for (size_t at = quorum::kBoxcarHeaderBytes; at < bytes.size();) {
    const auto decoded = quorum::DecodeRecord(bytes.substr(at));
    if (!decoded.ok()) return;
    if (decoded->size >= kMinValueBytes) {
      records.emplace_back(decoded->record.lsn,
                           ValueExtent{stored.file, stored.offset + at, decoded->size,
                                       Checksum(bytes.substr(at, decoded->size))});
    }
    at += decoded->size;
  }
  if (records.empty()) return;
  const absl::MutexLock lock(&mutex_);
  if (count_ > kMaxRecords) {
    boxcars_.clear();
    count_ = bytes_ = 0;
  }
  std::vector<Location>& known = boxcars_[{{boxcar.pg, boxcar.timeline}, boxcar.first_lsn}];
  count_ = count_ - known.size() + records.size();
  for (const auto& [lsn, extent] : known) bytes_ -= extent.length;
  for (const auto& [lsn, extent] : records) bytes_ += extent.length;
  known = std::move(records);
}

void RecordLocations::Drop(const DropLog& drop) {
  const ValueOwner owner{drop.pg, drop.timeline};
  const absl::MutexLock lock(&mutex_);
  const auto end = boxcars_.lower_bound({owner, drop.below});
  for (auto it = boxcars_.lower_bound({owner, Lsn::None()}); it != end; it = boxcars_.erase(it)) {
    count_ -= it->second.size();
    for (const auto& [lsn, extent] : it->second) bytes_ -= extent.length;
  }
}

uint64_t RecordLocations::bytes() const {
  const absl::MutexLock lock(&mutex_);
  return bytes_;
}

std::optional<ValuePointer> RecordLocations::Find(const ValueOwner& owner,
                                                  std::string_view records) const {
  ValuePointer pointer;
  do {
    const auto decoded = quorum::DecodeRecord(records);
    if (!decoded.ok() || decoded->size < kMinValueBytes) return std::nullopt;
    const auto extent = FindRecord(owner, decoded->record.lsn);
    if (!extent || extent->length != decoded->size ||
        extent->checksum != Checksum(records.substr(0, decoded->size))) {
      return std::nullopt;
    }
    pointer.push_back(*extent);
    records.remove_prefix(decoded->size);
  } while (!records.empty());
  return pointer;
}

std::optional<ValueExtent> RecordLocations::FindRecord(const ValueOwner& owner, Lsn lsn) const {
  const absl::MutexLock lock(&mutex_);
  auto boxcar = boxcars_.upper_bound({owner, lsn});
  if (boxcar == boxcars_.begin()) return std::nullopt;
  --boxcar;
  if (boxcar->first.first != owner) return std::nullopt;
  const auto record = std::ranges::lower_bound(boxcar->second, lsn, {}, &Location::first);
  if (record == boxcar->second.end() || record->first != lsn) return std::nullopt;
  return record->second;
}

}  // namespace hexad::storage_node
