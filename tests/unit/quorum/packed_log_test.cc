// Compressed payloads and short boxcars (docs/reference/log-format.md): they mean what the plain forms mean, and
// damage to them is refused.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

#include "quorum/base/hex.h"
#include "quorum/base/prng.h"
#include "quorum/log/compressed_payload.h"
#include "quorum/log/short_boxcar.h"

namespace hexad::quorum {
namespace {

constexpr uint32_t kPackedPageSize = 4096;
constexpr EpochId kPackedEpoch{2, 0xc1a1};

BoxcarBuilder NewBuilder() { return {TimelineId(0x71), PgId(0x96), kPackedEpoch}; }

RecordView CommitAt(uint64_t lsn, RecordKind kind, std::string_view payload) {
  RecordView record;
  record.lsn = Lsn(lsn);
  record.volume_prev = record.pg_prev = record.page_prev = Lsn(lsn - 1);
  record.page = PageNo(7);
  record.epoch_number = kPackedEpoch.number;
  record.kind = kind;
  record.flags = RecordFlags::kAll;
  record.commit_time = CommitTime(1'700'000'000'000'000);
  record.payload = payload;
  return record;
}

Boxcar LoneCommit(std::string_view bytes) {
  std::string payload;
  AppendDeltaRange(16, bytes, payload);
  BoxcarBuilder builder = NewBuilder();
  builder.Add(CommitAt(1901, RecordKind::kDelta, payload));
  return builder.Seal(Lsn(1900), Lsn(850));
}

std::string Noise(Prng& prng, size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(prng.Next());
  return bytes;
}

// Its numbers have any length, and its LSNs any distance.
Boxcar DrawBoxcar(Prng& prng) {
  const auto number = [&prng] { return prng.Next() >> (8 + prng.Below(56)); };
  BoxcarBuilder builder = NewBuilder();
  const uint64_t attached = number();
  uint64_t last = attached;
  for (uint64_t left = 1 + prng.Below(9); left > 0; --left) {
    const std::string payload = Noise(prng, prng.Below(200));
    const auto kind = static_cast<RecordKind>(1 + prng.Below(6));
    RecordView record = CommitAt(last + 1 + number(), kind, payload);
    record.pg_prev = Lsn(std::exchange(last, record.lsn.value()));
    record.volume_prev = Lsn(prng.Below(last));
    record.page_prev = Lsn(prng.Below(last));
    record.page = PageNo(static_cast<uint32_t>(number()));
    record.flags = static_cast<uint8_t>(prng.Below(4));
    record.is_compressed = prng.OneIn(2);
    record.commit_time = CommitTime(record.is_cpl() ? static_cast<int64_t>(prng.Next()) : 0);
    builder.Add(record);
  }
  return builder.Seal(Lsn(prng.Below(attached + 1)), Lsn(prng.Next()));
}

bool Decodes(std::string bytes) { return DecodeBoxcar(BytesRef::Own(std::move(bytes))).ok(); }

TEST(ShortBoxcar, KeepsItsStoredBytes) {
  const Boxcar boxcar = LoneCommit("hexad");
  const std::string checksum(boxcar.bytes.view().substr(0, 8));
  EXPECT_EQ(
      Shorten(boxcar).view(),
      checksum +
          BytesOfHex("73"                                                // the mark
                     "71000000000000009600000000000000a1c1000000000000"  // timeline, PG, claimant
                     "0201ed0e0001019b08"                                // epoch, count, five LSNs
                     "320101010700401e18240a0600"                        // the record's header
                     "09100005006865786164")
              .value());
}

TEST(ShortBoxcar, DecodesToThePlainForm) {
  Prng prng(1);
  for (int round = 0; round < 2000; ++round) {
    const Boxcar boxcar = DrawBoxcar(prng);
    const BytesRef sent = Shorten(boxcar);
    ASSERT_TRUE(IsShortBoxcar(sent.view()));
    ASSERT_EQ(HeaderOf(sent.view()).last_lsn, boxcar.header.last_lsn);
    const auto decoded = DecodeBoxcar(sent);
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    ASSERT_EQ(decoded->bytes, boxcar.bytes);
  }
}

TEST(ShortBoxcar, IsNotMadeForLongPayloads) {
  const Boxcar boxcar = LoneCommit(std::string(2000, 'x'));
  EXPECT_EQ(Shorten(boxcar), boxcar.bytes);
}

TEST(ShortBoxcar, IsRefusedWithAnyBitFlippedOrAnotherLength) {
  const std::string sent(Shorten(LoneCommit("hexad")).view());
  for (size_t bit = 0; bit < 8 * sent.size(); ++bit) {
    std::string damaged = sent;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(Decodes(damaged)) << "bit " << bit;
  }
  for (size_t size = 0; size < sent.size(); ++size) {
    EXPECT_FALSE(Decodes(sent.substr(0, size))) << size << " bytes";
  }
  EXPECT_FALSE(Decodes(sent + '\0'));
}

TEST(ShortBoxcar, HoldsNoMoreThanThePlainForm) {
  BoxcarBuilder builder = NewBuilder();
  for (uint64_t lsn = 2; builder.Fits(0); ++lsn) builder.Add(CommitAt(lsn, RecordKind::kNop, {}));
  std::string full(Shorten(builder.Seal(Lsn(1), Lsn(1))).view());
  EXPECT_TRUE(Decodes(full));
  full.back() = 100;  // the last payload's length
  EXPECT_FALSE(PlainOfShort(full + std::string(100, 'x')).has_value());
}

TEST(CompressedPayload, ChangesAPageAsThePlainOneDoes) {
  Prng prng(2);
  const std::string image = Noise(prng, 1000) + std::string(kPackedPageSize - 1000, 'x');
  std::string ranges;
  AppendDeltaRange(5, image.substr(500, 3000), ranges);
  for (const RecordView& plain :
       {CommitAt(9, RecordKind::kPageImage, image), CommitAt(9, RecordKind::kDelta, ranges),
        CommitAt(9, RecordKind::kNewPage, ranges)}) {
    PayloadBuffer buffer;
    std::string encoded;
    EncodeRecord(Compress(plain, buffer), encoded);
    EXPECT_LT(encoded.size(), plain.payload.size() / 2);
    const auto decoded = DecodeRecord(encoded);
    ASSERT_TRUE(decoded.ok());
    ASSERT_TRUE(CheckPayload(decoded->record, kPackedPageSize).ok());
    std::string expected(kPackedPageSize, 'o');
    std::string page = expected;
    ApplyRecord(plain, expected);
    ApplyRecord(decoded->record, page);
    EXPECT_EQ(page, expected);
  }
}

TEST(CompressedPayload, IsNotMadeOfShortOrRandomBytes) {
  Prng prng(3);
  PayloadBuffer buffer;
  for (const std::string& payload : {std::string(500, 'x'), Noise(prng, kMaxPayloadBytes)}) {
    const RecordView record = Compress(CommitAt(9, RecordKind::kDelta, payload), buffer);
    EXPECT_FALSE(record.is_compressed);
    EXPECT_EQ(record.payload, payload);
  }
}

TEST(CompressedPayload, IsCheckedAfterItIsExpanded) {
  PayloadBuffer buffer;
  const std::string two_pages(size_t{2} * kPackedPageSize, 'x');
  const RecordView record = Compress(CommitAt(9, RecordKind::kPageImage, two_pages), buffer);
  ASSERT_TRUE(record.is_compressed);
  EXPECT_EQ(CheckPayload(record, kPackedPageSize).message(),
            "record 9 of page 7: image of 8192 bytes for a page of 4096");
}

TEST(CompressedPayload, IsRefusedIfItExpandsToNothingOrTooMuch) {
  // One letter, a match that repeats it a million times, and the five letters that end a block.
  const std::string bomb = BytesOfHex("1f780100").value() + std::string(4000, '\xff') +
                           BytesOfHex("00507878787878").value();
  for (const std::string& payload : {std::string(), std::string(1, '\0'), bomb}) {
    RecordView record = CommitAt(9, RecordKind::kNewPage, payload);
    record.is_compressed = true;
    EXPECT_EQ(CheckPayload(record, kPackedPageSize).message(),
              "record 9 of page 7: compressed payload does not expand");
  }
}

// LZ4 takes a match at distance 0, which its format forbids. Six nodes must still make one page of it.
TEST(CompressedPayload, ShowsNothingOfItsBuffer) {
  const std::string block = BytesOfHex("1e610000c0").value() + std::string(12, 'b');
  RecordView record = CommitAt(9, RecordKind::kDelta, block);
  record.is_compressed = true;
  PayloadBuffer buffer;
  buffer.fill('?');
  EXPECT_EQ(Expand(record, buffer).value_or(record).payload.find('?'), std::string_view::npos);
}

}  // namespace
}  // namespace hexad::quorum
