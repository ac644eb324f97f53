// What a segment keeps beside its log: every value comes back as it was, and no shortened or
// lengthened one is taken for whole.
#include "storage-node/log/segment_state.h"

#include <string>

#include "gtest/gtest.h"
#include "quorum/base/hex.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

const TimelineId kTimeline{0xA};
const PgId kPg = quorum::MakePgId(kTimeline, 0);

quorum::Membership Members() {
  quorum::Membership members{kPg, MembershipEpoch(3), 4, {}};
  for (int i = 0; i < 6; ++i) {
    members.members.push_back(
        {NodeId("n" + std::to_string(i)), AzId(std::string(1, 'a' + i / 2)), Incarnation(70 + i)});
  }
  return members;
}

quorum::PgPath History() {
  return quorum::PgPath::Root(kTimeline)
      .Fork(EpochId{1, 5}, Lsn(), Lsn(1), Lsn())
      .Fork(EpochId{2, 6}, Lsn(900), Lsn(1901), Lsn(890));
}

// Encodes, decodes, compares; then every prefix, and one byte too many, must be DATA_LOSS.
template <class T, class Decode>
void RoundTrip(const T& value, Decode decode) {
  const std::string bytes = Encode(value);
  const auto back = decode(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_TRUE(*back == value);
  for (size_t length = 0; length < bytes.size(); ++length) {
    EXPECT_TRUE(absl::IsDataLoss(decode(bytes.substr(0, length)).status())) << length;
  }
  EXPECT_FALSE(decode(bytes + "x").ok());
  std::string newer = bytes;
  newer[0] = 5;
  EXPECT_TRUE(absl::IsDataLoss(decode(newer).status())) << "a newer format is refused by name";
}

TEST(SegmentState, ComesBackWholeOrNotAtAll) {
  RoundTrip(SegmentConfig{Members(), 8192, PageNo(64), 32}, DecodeConfig);
  RoundTrip(EpochId{7, 0xFEED}, DecodePromise);
  RoundTrip(History(), DecodePath);
  RoundTrip(CoalescedMark{Lsn(9), Lsn(4), {{Lsn(3), PageNo(2)}, {Lsn(8), PageNo(0)}}, 17, Lsn(9)},
            DecodeCoalesced);
  const CoalescedMark mark{Lsn(9), Lsn(4), {}, 17, Lsn(9)};
  std::string with_cleared_pages = Encode(mark);  // as older releases wrote it
  with_cleared_pages[0] = 4;
  AppendLe<uint32_t>(with_cleared_pages, 1);
  AppendLe<uint64_t>(with_cleared_pages, 7);
  AppendLe<uint64_t>(with_cleared_pages, 4100);
  EXPECT_EQ(DecodeCoalesced(with_cleared_pages).value(), mark);
  const CoalescedMark above_vdl{Lsn(9), Lsn(4), {}, 17, Lsn(8)};
  EXPECT_TRUE(absl::IsDataLoss(DecodeCoalesced(Encode(above_vdl)).status()));
  RoundTrip(NodeIdentity{ClusterId(5), {{NodeId("n1"), AzId("a"), Incarnation(9)}}},
            DecodeIdentity);
  NodeIdentity compacted{.cluster = ClusterId(5), .roster = {}, .healing = 7, .forgotten = 6};
  RoundTrip(compacted, DecodeIdentity);
  compacted.forgotten = 8;
  EXPECT_TRUE(absl::IsDataLoss(DecodeIdentity(Encode(compacted)).status()));
}

// What commit 5e8ccd4 stored: the third format, each branch with all of its steps.
constexpr char kThirdFormat[] =
    "03050000000a0000000000000000000000000000000000000001000000000000000000000000000000000a00"
    "0000000000000100000011000000000000000100000000000000bc02000000000000000a0000000000000002"
    "0000002200000000000000490d000000000000ac0d000000000000010a000000000000000300000033000000"
    "000000008813000000000000ec13000000000000010a00000000000000040000004400000000000000381800"
    "0000000000ffffffffffffffff00040000000000000000000000b202000000000000ac0d000000000000ec13"
    "00000000000002000000020000000a0000000000000000000000000000000000000001000000000000000000"
    "000000000000000a000000000000000100000011000000000000000100000000000000ffffffffffffffff00"
    "01000000000000000000000084030000000000007a0300000000000002000000220000000000000003000000"
    "0a0000000000000000000000000000000000000001000000000000000000000000000000000a000000000000"
    "000100000011000000000000000100000000000000bc02000000000000000a00000000000000020000002200"
    "000000000000490d000000000000ffffffffffffffff01020000000000000000000000b20200000000000010"
    "0e000000000000060e000000000000030000003300000000000000";

TEST(SegmentState, APathOfTheThirdFormatIsRead) {
  const quorum::PgPath one =
      quorum::PgPath::Root(kTimeline).Fork(EpochId{1, 0x11}, Lsn(), Lsn(1), Lsn());
  const quorum::PgPath two = *one.TryBacktrack(one, EpochId{2, 0x22}, {Lsn(700), Lsn(690)},
                                               Lsn(3401), {Lsn(900), Lsn(890)});
  const quorum::PgPath three = *two.TryBacktrack(two, EpochId{3, 0x33}, {Lsn(3500), Lsn(3500)},
                                                 Lsn(5000), {Lsn(3600), Lsn(3590)});
  const quorum::PgPath four = three.Fork(EpochId{4, 0x44}, Lsn(5100), Lsn(6200), Lsn(5100));
  const std::string stored = BytesOfHex(kThirdFormat).value();
  const auto read = DecodePath(stored);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, four);
  EXPECT_EQ(Encode(*read), Encode(four)) << "written anew, it is told shortly";
  for (size_t length = 0; length < stored.size(); ++length) {
    EXPECT_TRUE(absl::IsDataLoss(DecodePath(stored.substr(0, length)).status())) << length;
  }
}

TEST(SegmentState, RegisterAndManifest) {
  const quorum::RegisterState state{{3, 4}, {2, 1}, "value"};
  const auto back = DecodeRegister(Encode(state));
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(back->promised, state.promised);
  EXPECT_EQ(back->accepted, state.accepted);
  EXPECT_EQ(back->value, state.value);
  quorum::Manifest manifest;
  manifest.timeline = kTimeline;
  manifest.name = "volume";
  manifest.page_size = 4096;
  manifest.pages_per_pg = 16;
  manifest.geometry_epoch = GeometryEpoch(2);
  manifest.retention = {1234, 5678};
  manifest.retained_from = Lsn(77);
  manifest.written_in = EpochId{1, 5};
  manifest.pgs = {Members()};
  const std::string bytes = Encode(manifest);
  const auto read = DecodeManifest(bytes);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(*read == manifest);
  for (size_t length = 0; length < bytes.size(); ++length) {
    EXPECT_FALSE(DecodeManifest(bytes.substr(0, length)).ok()) << length;
  }
}

// A count that lies allocates nothing and is refused.
TEST(SegmentState, ALyingCountIsRefused) {
  std::string bytes = Encode(CoalescedMark{Lsn(9), Lsn(4), {}, 0, Lsn(9)});
  for (size_t i = bytes.size() - 4; i < bytes.size(); ++i) bytes[i] = '\xFF';
  EXPECT_TRUE(absl::IsDataLoss(DecodeCoalesced(bytes).status()));
}

TEST(SegmentState, KeysNameWhatTheyHold) {
  const auto kind = [](const std::string& key) { return ParseMetaKey(key)->kind; };
  EXPECT_EQ(kind(ConfigKey(kPg)), MetaKind::kConfig);
  EXPECT_EQ(kind(PromiseKey(kPg, kTimeline)), MetaKind::kPromise);
  EXPECT_EQ(kind(PathKey(kPg, kTimeline)), MetaKind::kPath);
  EXPECT_EQ(kind(ManifestKey(kPg, kTimeline)), MetaKind::kManifest);
  EXPECT_EQ(kind(CoalescedKey(kPg, kTimeline)), MetaKind::kCoalesced);
  EXPECT_EQ(kind(RegisterKey("volume/a")), MetaKind::kRegister);
  EXPECT_EQ(ParseMetaKey(RegisterKey("volume/a"))->register_key, "volume/a");
  EXPECT_EQ(ParseMetaKey(PathKey(kPg, kTimeline))->timeline, kTimeline);
  EXPECT_EQ(ParseMetaKey(PathKey(kPg, kTimeline))->pg, kPg);
  for (const char* wrong : {"", "pg/", "pg/12/config", "q/1", "n/other"}) {
    EXPECT_FALSE(ParseMetaKey(wrong).ok()) << wrong;
  }
  EXPECT_FALSE(ParseMetaKey(PathKey(kPg, kTimeline) + "s").ok());
}

}  // namespace
}  // namespace hexad::storage_node
