#include "quorum/log/short_boxcar.h"

#include <cstdint>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/log/boxcar_layout.h"
#include "quorum/log/record_layout.h"

namespace hexad::quorum {
namespace {

constexpr char kShortMark = 's';  // where the plain form's magic begins with 'H'
constexpr size_t kShortPrefixBytes = boxcar_layout::kMagic + 1;

// A record's first byte: its kind, then its flags, then whether it is compressed.
constexpr unsigned kKindMask = 0x0f;
constexpr unsigned kFlagsShift = 4;
constexpr unsigned kCompressedBit = 0x80;

// Distances wrap around, so that any two LSNs have one.
void AppendDistance(std::string& out, Lsn low, Lsn high) {
  AppendVarint(out, high.value() - low.value());
}
Lsn ReadAbove(ByteReader& reader, Lsn low) { return Lsn(low.value() + reader.Varint()); }
Lsn ReadBelow(ByteReader& reader, Lsn high) { return Lsn(high.value() - reader.Varint()); }

void AppendShortHeader(const BoxcarHeader& header, std::string& out) {
  AppendLe(out, header.timeline.value());
  AppendLe(out, header.pg.value());
  AppendLe(out, header.epoch.claimant);
  AppendVarint(out, header.epoch.number);
  AppendVarint(out, header.record_count);
  AppendVarint(out, header.first_lsn.value());
  AppendDistance(out, header.first_lsn, header.last_lsn);
  for (const Lsn below : {header.pg_prev, header.vdl, header.pgmrpl}) {
    AppendDistance(out, below, header.first_lsn);
  }
}

std::optional<BoxcarHeader> ReadShortHeader(ByteReader& reader) {
  BoxcarHeader header;
  header.timeline = TimelineId(reader.Int<uint64_t>());
  header.pg = PgId(reader.Int<uint64_t>());
  header.epoch.claimant = reader.Int<uint64_t>();
  const uint64_t epoch = reader.Varint();
  const uint64_t count = reader.Varint();
  header.first_lsn = Lsn(reader.Varint());
  header.last_lsn = ReadAbove(reader, header.first_lsn);
  header.pg_prev = ReadBelow(reader, header.first_lsn);
  header.vdl = ReadBelow(reader, header.first_lsn);
  header.pgmrpl = ReadBelow(reader, header.first_lsn);
  if (!reader.ok() || epoch > UINT32_MAX || count > UINT32_MAX) return std::nullopt;
  header.epoch.number = static_cast<uint32_t>(epoch);
  header.record_count = static_cast<uint32_t>(count);
  return header;
}

void AppendShortRecord(const RecordView& record, std::string& out) {
  const unsigned first = static_cast<unsigned>(record.kind) |
                         (unsigned{record.flags} << kFlagsShift) |
                         (record.is_compressed ? kCompressedBit : 0);
  AppendLe(out, static_cast<uint8_t>(first));
  AppendDistance(out, record.pg_prev, record.lsn);
  AppendDistance(out, record.volume_prev, record.lsn);
  AppendDistance(out, record.page_prev, record.lsn);
  AppendVarint(out, record.page.value());
  if (record.is_cpl()) AppendLe(out, record.commit_time.value());
  AppendVarint(out, record.payload.size());
  out.append(record.payload);
}

std::optional<RecordView> ReadShortRecord(ByteReader& reader, Lsn pg_prev, uint32_t epoch_number) {
  const unsigned first = reader.Int<uint8_t>();
  RecordView record;
  record.kind = static_cast<RecordKind>(first & kKindMask);
  record.flags = static_cast<uint8_t>((first & ~kCompressedBit) >> kFlagsShift);
  record.is_compressed = (first & kCompressedBit) != 0;
  record.epoch_number = epoch_number;
  record.pg_prev = pg_prev;
  record.lsn = ReadAbove(reader, pg_prev);
  record.volume_prev = ReadBelow(reader, record.lsn);
  record.page_prev = ReadBelow(reader, record.lsn);
  const uint64_t page = reader.Varint();
  if (record.is_cpl()) record.commit_time = CommitTime(reader.Int<int64_t>());
  record.payload = reader.Bytes(reader.Varint());
  if (!reader.ok() || page > UINT32_MAX) return std::nullopt;
  record.page = PageNo(static_cast<uint32_t>(page));
  return record;
}

size_t PlainHeaderBytes(const BoxcarHeader& header) {
  return kBoxcarHeaderBytes + (kRecordHeaderBytes * header.record_count);
}

}  // namespace

BytesRef Shorten(const Boxcar& boxcar) {
  if (PlainHeaderBytes(boxcar.header) < boxcar.size() / 8) return boxcar.bytes;
  std::string bytes;
  bytes.reserve(boxcar.size());
  bytes.append(boxcar.bytes.view().substr(0, boxcar_layout::kMagic));
  bytes.push_back(kShortMark);
  AppendShortHeader(boxcar.header, bytes);
  RecordCursor cursor(boxcar);
  for (RecordView record; cursor.Next(record);) AppendShortRecord(record, bytes);
  INVARIANT(bytes.size() < boxcar.size());
  return BytesRef::Own(std::move(bytes));
}

bool IsShortBoxcar(std::string_view bytes) {
  return bytes.size() >= kShortPrefixBytes && bytes[boxcar_layout::kMagic] == kShortMark;
}

std::optional<BoxcarHeader> HeaderOfShort(std::string_view bytes) {
  INVARIANT(IsShortBoxcar(bytes));
  ByteReader reader(bytes.substr(kShortPrefixBytes));
  return ReadShortHeader(reader);
}

std::optional<std::string> PlainOfShort(std::string_view bytes) {
  INVARIANT(IsShortBoxcar(bytes));
  if (bytes.size() > kMaxBoxcarBytes) return std::nullopt;
  ByteReader reader(bytes.substr(kShortPrefixBytes));
  const std::optional<BoxcarHeader> header = ReadShortHeader(reader);
  if (!header.has_value() || PlainHeaderBytes(*header) > kMaxBoxcarBytes) return std::nullopt;
  std::string plain;
  plain.reserve(PlainHeaderBytes(*header) + reader.remaining());
  plain.append(bytes.substr(0, boxcar_layout::kMagic));
  plain.resize(kBoxcarHeaderBytes);
  Lsn previous = header->pg_prev;
  for (uint32_t i = 0; i < header->record_count; ++i) {
    const auto record = ReadShortRecord(reader, previous, header->epoch.number);
    if (!record.has_value()) return std::nullopt;
    record_layout::Append(*record, plain);
    previous = record->lsn;
  }
  if (!reader.AtEnd() || plain.size() > kMaxBoxcarBytes) return std::nullopt;
  boxcar_layout::StoreHeader(*header, plain.size() - kBoxcarHeaderBytes, plain.data());
  return plain;
}

}  // namespace hexad::quorum
