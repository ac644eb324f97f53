#include "quorum/log/record.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/log/apply_record.h"
#include "quorum/log/compressed_payload.h"
#include "quorum/log/record_layout.h"

namespace hexad::quorum {
namespace {

namespace layout = record_layout;

// A range's length field has 16 bits and a range is never empty, so 0 stands for the one length
// that does not fit: a whole page of the largest size.
constexpr size_t kMaxRangeBytes = size_t{1} << 16;
static_assert(kMaxPageSize == kMaxRangeBytes, "a range's offset and length must reach every byte");

absl::Status Refuse(const RecordView& record, const std::string& why) {
  return absl::InvalidArgumentError(
      absl::StrCat("record ", record.lsn.value(), " of page ", record.page.value(), ": ", why));
}

absl::Status CheckRanges(const RecordView& record, std::string_view payload, uint32_t page_size) {
  DeltaReader reader(payload);
  DeltaRange range;
  while (reader.Next(range)) {
    // The sum fits easily: both come from 16-bit fields.
    if (range.offset + range.bytes.size() > page_size) {
      return Refuse(record, absl::StrCat("delta range at ", range.offset, " of ",
                                         range.bytes.size(), " bytes leaves the page"));
    }
  }
  return reader.ok() ? absl::OkStatus() : Refuse(record, "delta range cut off");
}

absl::Status CheckShift(const RecordView& record, uint32_t page_size) {
  if (record.payload.size() < kShiftBytes) return Refuse(record, "shift cut off");
  const Shift shift = LoadShift(record.payload);
  if (shift.length == 0 || shift.from == shift.to) return Refuse(record, "shift of nothing");
  if (std::max(shift.from, shift.to) + shift.length > page_size) {
    return Refuse(record, absl::StrCat("shift of ", shift.length, " bytes from ", shift.from,
                                       " to ", shift.to, " leaves the page"));
  }
  return CheckRanges(record, record.payload.substr(kShiftBytes), page_size);
}

// REQUIRES: CheckRanges was OK.
void ApplyRanges(std::string_view payload, std::span<char> page) {
  DeltaReader reader(payload);
  DeltaRange range;
  while (reader.Next(range)) {
    INVARIANT(range.offset + range.bytes.size() <= page.size());
    std::memcpy(page.data() + range.offset, range.bytes.data(), range.bytes.size());
  }
  INVARIANT(reader.ok());
}

bool StartsWithWholePage(std::string_view ranges, size_t page_size) {
  DeltaRange first;
  return DeltaReader(ranges).Next(first) && first.bytes.size() == page_size;
}

absl::Status CheckCompressed(const RecordView& record, uint32_t page_size) {
  PayloadBuffer buffer;
  const std::optional<RecordView> plain = Expand(record, buffer);
  if (!plain.has_value()) return Refuse(record, "compressed payload does not expand");
  return CheckPayload(*plain, page_size);
}

void ApplyCompressed(const RecordView& record, std::span<char> page) {
  PayloadBuffer buffer;
  const std::optional<RecordView> plain = Expand(record, buffer);
  INVARIANT(plain.has_value());
  ApplyRecord(*plain, page);
}

}  // namespace

void EncodeRecord(const RecordView& record, std::string& out) {
  INVARIANT(!record.lsn.IsNone() && record.lsn < Lsn::Max());
  INVARIANT(record.volume_prev < record.lsn);
  INVARIANT(record.pg_prev < record.lsn);
  INVARIANT(record.page_prev < record.lsn);
  INVARIANT((record.flags & ~RecordFlags::kAll) == 0);
  INVARIANT(record.is_cpl() || record.commit_time == CommitTime());
  INVARIANT(record.payload.size() <= kMaxPayloadBytes);
  layout::Append(record, out);
}

absl::StatusOr<DecodedRecord> DecodeRecord(std::string_view bytes) {
  if (const char* fault = layout::FindFault(bytes)) {
    const Lsn lsn = bytes.size() < kRecordHeaderBytes ? Lsn::None() : layout::LoadLsn(bytes.data());
    return absl::InvalidArgumentError(absl::StrCat("record ", lsn.value(), ": ", fault));
  }
  return DecodedRecord{layout::Load(bytes.data()), layout::LoadSize(bytes.data())};
}

absl::Status CheckPayload(const RecordView& record, uint32_t page_size) {
  INVARIANT(IsValidPageSize(page_size));
  if (record.is_compressed) return CheckCompressed(record, page_size);
  switch (record.kind) {
    case RecordKind::kPageImage:
      if (record.payload.size() == page_size) return absl::OkStatus();
      return Refuse(record, absl::StrCat("image of ", record.payload.size(),
                                         " bytes for a page of ", page_size));
    case RecordKind::kDelta:
      if (record.payload.empty()) return Refuse(record, "delta without a range");
      return CheckRanges(record, record.payload, page_size);
    case RecordKind::kShift:
      return CheckShift(record, page_size);
    case RecordKind::kNewPage:
      return CheckRanges(record, record.payload, page_size);
    case RecordKind::kTruncate:
    case RecordKind::kNop:
      if (record.payload.empty()) return absl::OkStatus();
      return Refuse(record, "payload where none belongs");
  }
  return Refuse(record, "unknown kind");
}

void AppendDeltaRange(uint32_t offset, std::string_view bytes, std::string& payload) {
  INVARIANT(!bytes.empty() && bytes.size() <= kMaxRangeBytes);
  INVARIANT(offset < kMaxPageSize && offset + bytes.size() <= kMaxPageSize);
  AppendLe<uint16_t>(payload, static_cast<uint16_t>(offset));
  AppendLe<uint16_t>(payload, static_cast<uint16_t>(bytes.size()));  // 65,536 wraps to 0
  payload.append(bytes);
}

void AppendShift(const Shift& shift, std::string& payload) {
  INVARIANT(shift.length > 0 && shift.from != shift.to);
  INVARIANT(std::max(shift.from, shift.to) + shift.length <= kMaxPageSize);
  AppendLe<uint16_t>(payload, static_cast<uint16_t>(shift.from));
  AppendLe<uint16_t>(payload, static_cast<uint16_t>(shift.to));
  AppendLe<uint16_t>(payload, static_cast<uint16_t>(shift.length));
}

Shift LoadShift(std::string_view payload) {
  INVARIANT(payload.size() >= kShiftBytes);
  return {LoadLe<uint16_t>(payload.data()), LoadLe<uint16_t>(payload.data() + 2),
          LoadLe<uint16_t>(payload.data() + 4)};
}

bool DeltaReader::Next(DeltaRange& range) {
  if (!ok_ || rest_.empty()) return false;
  if (rest_.size() < kDeltaRangeHeaderBytes) return ok_ = false;
  const size_t stored = LoadLe<uint16_t>(rest_.data() + sizeof(uint16_t));
  const size_t length = stored == 0 ? kMaxRangeBytes : stored;
  if (rest_.size() - kDeltaRangeHeaderBytes < length) return ok_ = false;
  range.offset = LoadLe<uint16_t>(rest_.data());
  range.bytes = rest_.substr(kDeltaRangeHeaderBytes, length);
  rest_.remove_prefix(kDeltaRangeHeaderBytes + length);
  return true;
}

void ApplyRecord(const RecordView& record, std::span<char> page) {
  if (record.is_compressed) return ApplyCompressed(record, page);
  switch (record.kind) {
    case RecordKind::kPageImage:
      INVARIANT(record.payload.size() == page.size());
      record.payload.copy(page.data(), page.size());
      return;
    case RecordKind::kDelta:
      return ApplyRanges(record.payload, page);
    case RecordKind::kShift: {
      const Shift shift = LoadShift(record.payload);
      INVARIANT(std::max(shift.from, shift.to) + shift.length <= page.size());
      std::memmove(page.data() + shift.to, page.data() + shift.from, shift.length);
      return ApplyRanges(record.payload.substr(kShiftBytes), page);
    }
    case RecordKind::kNewPage:
      if (!StartsWithWholePage(record.payload, page.size())) std::ranges::fill(page, '\0');
      return ApplyRanges(record.payload, page);
    case RecordKind::kTruncate:
      std::ranges::fill(page, '\0');
      return;
    case RecordKind::kNop:
      return;
  }
  INVARIANT(false && "a checked record has a known kind");
}

void ApplyRecord(const RecordView& record, std::string& page) {
  ApplyRecord(record, std::span<char>(page));
}

bool IsValidPageSize(uint64_t page_size) {
  return page_size >= kMinPageSize && page_size <= kMaxPageSize && std::has_single_bit(page_size);
}

}  // namespace hexad::quorum
