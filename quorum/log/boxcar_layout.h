// Where the fields of a boxcar header stand. Private to the codecs of the plain and the short form;
// docs/reference/log-format.md is the prose.
#pragma once

#include "quorum/base/bytes.h"
#include "quorum/log/boxcar.h"

namespace hexad::quorum::boxcar_layout {

inline constexpr size_t kChecksum = 0;        // u64 over all that follows it
inline constexpr size_t kMagic = 8;           // u32
inline constexpr size_t kRecordCount = 12;    // u32
inline constexpr size_t kTimeline = 16;       // u64
inline constexpr size_t kPg = 24;             // u64
inline constexpr size_t kFirstLsn = 32;       // u64
inline constexpr size_t kLastLsn = 40;        // u64
inline constexpr size_t kPgPrev = 48;         // u64
inline constexpr size_t kEpochClaimant = 56;  // u64
inline constexpr size_t kEpochNumber = 64;    // u32
inline constexpr size_t kBodyBytes = 68;      // u32, all that follows the header
inline constexpr size_t kVdl = 72;            // u64
inline constexpr size_t kPgmrpl = 80;         // u64
inline constexpr size_t kCovered = kMagic;    // where the checksum's cover begins
static_assert(kPgmrpl + sizeof(uint64_t) == kBoxcarHeaderBytes);

inline Lsn LoadLsnAt(const char* from) { return Lsn(LoadLe<uint64_t>(from)); }
inline void StoreLsnAt(char* to, Lsn lsn) { StoreLe<uint64_t>(to, lsn.value()); }

// REQUIRES: kBoxcarHeaderBytes at `from`.
inline BoxcarHeader LoadHeader(const char* from) {
  BoxcarHeader header;
  header.timeline = TimelineId(LoadLe<uint64_t>(from + kTimeline));
  header.pg = PgId(LoadLe<uint64_t>(from + kPg));
  header.epoch.number = LoadLe<uint32_t>(from + kEpochNumber);
  header.epoch.claimant = LoadLe<uint64_t>(from + kEpochClaimant);
  header.first_lsn = LoadLsnAt(from + kFirstLsn);
  header.last_lsn = LoadLsnAt(from + kLastLsn);
  header.pg_prev = LoadLsnAt(from + kPgPrev);
  header.vdl = LoadLsnAt(from + kVdl);
  header.pgmrpl = LoadLsnAt(from + kPgmrpl);
  header.record_count = LoadLe<uint32_t>(from + kRecordCount);
  return header;
}

// All but the checksum.
inline void StoreHeader(const BoxcarHeader& header, size_t body_bytes, char* to) {
  StoreLe<uint32_t>(to + kMagic, kBoxcarMagic);
  StoreLe<uint32_t>(to + kRecordCount, header.record_count);
  StoreLe<uint64_t>(to + kTimeline, header.timeline.value());
  StoreLe<uint64_t>(to + kPg, header.pg.value());
  StoreLsnAt(to + kFirstLsn, header.first_lsn);
  StoreLsnAt(to + kLastLsn, header.last_lsn);
  StoreLsnAt(to + kPgPrev, header.pg_prev);
  StoreLe<uint64_t>(to + kEpochClaimant, header.epoch.claimant);
  StoreLe<uint32_t>(to + kEpochNumber, header.epoch.number);
  StoreLe<uint32_t>(to + kBodyBytes, static_cast<uint32_t>(body_bytes));
  StoreLsnAt(to + kVdl, header.vdl);
  StoreLsnAt(to + kPgmrpl, header.pgmrpl);
}

}  // namespace hexad::quorum::boxcar_layout
