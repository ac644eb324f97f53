// The codec: what goes in comes out, the hand-written frames are the generated ones byte for byte,
// and the log's bytes are shared and not copied.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "proto/answer_codec.h"
#include "proto/frame_codec.h"
#include "proto/node_codec.h"
#include "proto/parts_codec.h"
#include "proto/read_codec.h"
#include "proto/request_codec.h"
#include "proto/run_codec.h"
#include "proto/scrub_codec.h"
#include "proto/wire.h"
#include "tests/unit/codec_generators.h"

namespace hexad::proto {
namespace {

using testing::AnyAnswer;
using testing::AnyBoxcars;
using testing::AnyBytes;
using testing::AnyEnvelope;
using testing::AnyLsn;
using testing::AnyPath;
using testing::AnyRefused;
using testing::AnyRequest;
using testing::AnyRequests;
using testing::AnyU64;
using testing::Below;
using testing::Flat;
using ::testing::HasSubstr;

// The structs have no ==; two are the same if their messages are.
template <class Wire, class Message>
std::string BytesOf(const Message& message) {
  Wire wire;
  ToWire(message, &wire);
  return wire.SerializeAsString();
}

RC_GTEST_PROP(WriterFrame, IsTheGeneratedEncodingByteForByte, ()) {
  const auto requests = AnyRequests();
  v1::WriterFrame generated;
  for (const auto& request : requests) ToWire(request, generated.add_requests());
  RC_ASSERT(Flat(EncodeWriterFrame(requests)) == generated.SerializeAsString());
}

RC_GTEST_PROP(WriterFrame, RoundTrip, ()) {
  const auto requests = AnyRequests();
  const auto decoded = DecodeWriterFrame(EncodeWriterFrame(requests));
  RC_ASSERT(decoded.ok());
  RC_ASSERT(decoded->size() == requests.size());
  for (size_t i = 0; i < requests.size(); ++i) {
    RC_ASSERT((*decoded)[i].index() == requests[i].index());
    RC_ASSERT(BytesOf<v1::SegmentRequest>((*decoded)[i]) ==
              BytesOf<v1::SegmentRequest>(requests[i]));
  }
}

RC_GTEST_PROP(NodeFrame, RoundTripAndGeneratedEncoding, ()) {
  std::vector<quorum::SegmentAnswer> answers(static_cast<size_t>(Below(6)));
  v1::NodeFrame generated;
  for (auto& answer : answers) {
    answer = AnyAnswer();
    ToWire(answer, generated.add_answers());
  }
  const grpc::ByteBuffer frame = EncodeNodeFrame(answers);
  RC_ASSERT(Flat(frame) == generated.SerializeAsString());
  const auto decoded = DecodeNodeFrame(frame);
  RC_ASSERT(decoded.ok());
  RC_ASSERT(decoded->size() == answers.size());
  for (size_t i = 0; i < answers.size(); ++i) {
    RC_ASSERT((*decoded)[i].index() == answers[i].index());
    RC_ASSERT(BytesOf<v1::SegmentAnswer>((*decoded)[i]) == BytesOf<v1::SegmentAnswer>(answers[i]));
  }
}

// Senders close their frames by it: eight times a full frame is refused at the other end.
RC_GTEST_PROP(Frames, RoughBytesAreNoLessThanAThird, ()) {
  const quorum::SegmentAnswer answer = AnyAnswer();
  RC_ASSERT(EncodeNodeFrame({&answer, 1}).Length() <= 3 * RoughBytes(answer));
  const quorum::SegmentRequest request = AnyRequest();
  RC_ASSERT(EncodeWriterFrame({&request, 1}).Length() <= 3 * RoughBytes(request));
}

// The hot log's limit counts boxcars: one that kept a frame of others alive would cost more.
TEST(WriterFrame, OnlyALargePartOfAFrameKeepsItInMemory) {
  const auto append = [](size_t bytes) {
    return quorum::Append{{}, Lsn(), Lsn(), BytesRef::Own(std::string(bytes, 'x'))};
  };
  const std::vector<quorum::SegmentRequest> requests = {append(200), append(60'000)};
  const std::string flat = Flat(EncodeWriterFrame(requests));
  const BytesRef frame = BytesRef::Own(flat);
  const auto decoded = DecodeWriterFrame(frame);
  ASSERT_TRUE(decoded.ok());
  const auto lies_in_frame = [&](size_t i) {
    const char* at = std::get<quorum::Append>((*decoded)[i]).boxcar.view().data();
    return at >= frame.view().data() && at < frame.view().data() + frame.size();
  };
  EXPECT_FALSE(lies_in_frame(0));
  EXPECT_TRUE(lies_in_frame(1)) << "and is not copied twice";
}

// What an older or newer encoder may legally write differently still means the same.
RC_GTEST_PROP(WriterFrame, FieldsInAnotherOrderGoToTheGeneratedParser, ()) {
  const quorum::Append append{AnyEnvelope(), AnyLsn(), AnyLsn(), AnyBytes()};
  v1::SegmentRequest wire;
  ToWire(quorum::SegmentRequest(append), &wire);
  std::string body;  // append first, then a field of the future, then the envelope
  for (const auto& [tag, part] : {std::pair(BytesTag(9), wire.append().SerializeAsString()),
                                  std::pair(BytesTag(99), std::string("later")),
                                  std::pair(BytesTag(1), wire.to().SerializeAsString())}) {
    AppendVarint(tag, body);
    AppendVarint(part.size(), body);
    body += part;
  }
  std::string frame;
  AppendVarint(BytesTag(7), frame);  // a frame's field of the future
  AppendVarint(0, frame);
  AppendVarint(BytesTag(1), frame);
  AppendVarint(body.size(), frame);
  const auto decoded = DecodeWriterFrame(BytesRef::Own(frame + body));
  RC_ASSERT(decoded.ok());
  RC_ASSERT(decoded->size() == 1u);
  RC_ASSERT(BytesOf<v1::SegmentRequest>(decoded->front()) == wire.SerializeAsString());
}

TEST(Read, ARunWhoseFieldsDisagreeIsRefused) {
  const quorum::PageRead page{Lsn(1), Lsn(2), BytesRef::Own("abc"), 3, quorum::PageForm::kRecord};
  quorum::Refused refused;
  refused.reason = quorum::RefusalReason::kOutOfRange;
  refused.has_expired = true;
  v1::ReadRunAnswer sound;
  ToWire(std::vector<ReadAnswer>{page, refused, page}, &sound);
  EXPECT_TRUE(FromWire(sound.refused().at(1)).value().has_expired);
  const auto last = std::get<quorum::PageRead>(FromWire(v1::ReadRunAnswer(sound)).value().at(2));
  EXPECT_EQ(std::tuple(last.page_lsn, last.scl, last.page.view(), last.pages_seen, last.form),
            std::tuple(page.page_lsn, page.scl, page.page.view(), page.pages_seen, page.form));
  std::vector<v1::ReadRunAnswer> damaged(5, sound);
  damaged[0].set_sizes(1, 4);
  damaged[1].set_sizes(1, 2);
  damaged[2].add_page_lsns(1);
  damaged[3].set_forms(0, v1::PageRead::WHOLE);
  (*damaged[4].mutable_refused())[9] = sound.refused().at(1);
  for (v1::ReadRunAnswer& wire : damaged) EXPECT_FALSE(FromWire(std::move(wire)).ok());
}

TEST(Read, ShortFormsCrossTheWireAndUnknownOnesAreRefused) {
  quorum::ReadPage read;
  read.takes_any_form = true;
  v1::ReadPageRequest request;
  ToWire(read, &request);
  EXPECT_TRUE(FromWire(request).takes_any_form);
  v1::ReadPageAnswer wire;
  ToWire(quorum::PageRead{Lsn(1), Lsn(1), {}, 0, quorum::PageForm::kZeros}, &wire);
  EXPECT_EQ(wire.page().form(), v1::PageRead::ZEROS);
  EXPECT_EQ(std::get<quorum::PageRead>(FromWire(v1::ReadPageAnswer(wire)).value()).form,
            quorum::PageForm::kZeros);
  wire.mutable_page()->set_form(static_cast<v1::PageRead::Form>(257));
  EXPECT_FALSE(FromWire(std::move(wire)).ok());
}

TEST(Read, TheRootEpochOfAReadPointDiffersFromNone) {
  using Written = std::optional<EpochId>;
  for (const Written& epoch : {Written(), Written(EpochId::Root()), Written(EpochId{3, 7})}) {
    quorum::ReadPage read;
    read.written_in = epoch;
    v1::ReadPageRequest wire;
    ToWire(read, &wire);
    ASSERT_TRUE(wire.ParseFromString(wire.SerializeAsString()));
    EXPECT_EQ(FromWire(wire).written_in, epoch);
  }
}

RC_GTEST_PROP(Read, RoundTrip, ()) {
  const quorum::ReadPage read{AnyEnvelope(), PageNo(testing::AnyU32()), AnyLsn(), AnyLsn(),
                              *rc::gen::arbitrary<bool>()};
  v1::ReadPageRequest wire;
  ToWire(read, &wire);
  RC_ASSERT(BytesOf<v1::ReadPageRequest>(FromWire(wire)) == wire.SerializeAsString());
  RC_ASSERT(FromWire(wire).complete_to == read.complete_to);

  const ReadAnswer answer = testing::AnyBool()
                                ? ReadAnswer(quorum::PageRead{
                                      AnyLsn(), AnyLsn(), BytesRef::Own(std::string(8192, 'p')), 7})
                                : ReadAnswer(AnyRefused({}));
  v1::ReadPageAnswer answer_wire;
  ToWire(answer, &answer_wire);
  const std::string bytes = answer_wire.SerializeAsString();
  const auto decoded = FromWire(std::move(answer_wire));
  RC_ASSERT(decoded.ok());
  RC_ASSERT(BytesOf<v1::ReadPageAnswer>(*decoded) == bytes);
}

RC_GTEST_PROP(Gossip, RoundTrip, ()) {
  const quorum::GossipAsk ask{AnyEnvelope(), NodeId("n-3"), AnyLsn(), std::nullopt, AnyU64()};
  v1::GossipAsk wire;
  ToWire(ask, &wire);
  const auto decoded_ask = FromWire(wire);
  RC_ASSERT(decoded_ask.ok());
  RC_ASSERT(BytesOf<v1::GossipAsk>(*decoded_ask) == wire.SerializeAsString());

  const GossipAnswer answer =
      testing::AnyBool()
          ? GossipAnswer(quorum::GossipFill{AnyEnvelope(), AnyPath(), AnyLsn(), AnyLsn(),
                                            AnyBoxcars(), testing::AnyBool(), testing::AnyBool()})
          : GossipAnswer(AnyRefused(AnyEnvelope()));
  v1::GossipFill fill_wire;
  ToWire(answer, &fill_wire);
  const std::string bytes = fill_wire.SerializeAsString();
  const auto decoded = FromWire(std::move(fill_wire));
  RC_ASSERT(decoded.ok());
  RC_ASSERT(BytesOf<v1::GossipFill>(*decoded) == bytes);
}

TEST(GossipSummary, NeedsExactlyItsNumberOfBuckets) {
  quorum::GossipSummary summary;
  summary.buckets.back() = 7;
  v1::GossipSummary wire;
  EXPECT_FALSE(FromWire(wire).ok());
  ToWire(summary, &wire);
  EXPECT_EQ(FromWire(wire).value().buckets, summary.buckets);
  wire.add_buckets(1);
  EXPECT_FALSE(FromWire(wire).ok());
}

RC_GTEST_PROP(Scrub, RoundTrip, ()) {
  quorum::ScrubAsk ask{AnyEnvelope(), PageNo(7), 64, AnyLsn(), testing::AnyBool(), AnyLsn()};
  v1::ScrubAsk wire;
  ToWire(ask, &wire);
  RC_ASSERT(BytesOf<v1::ScrubAsk>(FromWire(wire)) == wire.SerializeAsString());

  using State = quorum::PageDigest::State;
  quorum::ScrubFill fill;
  fill.from = AnyEnvelope();
  for (const State state : {State::kWhole, State::kDamaged, State::kInheritedDamage}) {
    fill.digests.push_back({state, AnyLsn(), AnyU64()});
  }
  fill.coalesced = AnyLsn();
  fill.gc_floor = AnyLsn();
  fill.versions.push_back({AnyLsn(), testing::AnyBool(), BytesRef::Own(testing::AnyText())});
  const ScrubAnswer answer =
      testing::AnyBool() ? ScrubAnswer(fill) : ScrubAnswer(AnyRefused(AnyEnvelope()));
  v1::ScrubFill fill_wire;
  ToWire(answer, &fill_wire);
  const std::string bytes = fill_wire.SerializeAsString();
  const auto decoded = FromWire(std::move(fill_wire));
  RC_ASSERT(decoded.ok());
  RC_ASSERT(BytesOf<v1::ScrubFill>(*decoded) == bytes);
}

TEST(Scrub, APageInNoKnownStateIsRefused) {
  for (const int state : {0, 5}) {
    v1::ScrubFill wire;
    wire.add_digests()->set_state(static_cast<v1::PageDigest::State>(state));
    EXPECT_EQ(FromWire(std::move(wire)).status().code(), absl::StatusCode::kInvalidArgument);
  }
}

RC_GTEST_PROP(Registers, RoundTrip, ()) {
  quorum::RegisterState state{
      {AnyU64() >> 2, AnyU64()}, {AnyU64() >> 2, AnyU64()}, testing::AnyText()};
  if (state.accepted > state.promised) std::swap(state.accepted, state.promised);
  v1::RegisterState wire;
  ToWire(state, &wire);
  const auto decoded = FromWire(wire);
  RC_ASSERT(decoded.ok());
  RC_ASSERT(*decoded == state);
}

// ---- sharing ------------------------------------------------------------------------------------

TEST(WriterFrameTest, ALargeBoxcarIsSharedByEveryStreamsFrame) {
  const BytesRef boxcar = BytesRef::Own(std::string(16 * 1024, 'x'));
  const std::vector<quorum::SegmentRequest> requests = {quorum::Append{{}, Lsn(1), Lsn(1), boxcar}};
  for (int stream = 0; stream < 6; ++stream) {
    std::vector<grpc::Slice> slices;
    ASSERT_TRUE(EncodeWriterFrame(requests).Dump(&slices).ok());
    ASSERT_EQ(slices.size(), 2u);
    EXPECT_EQ(static_cast<const void*>(slices[1].begin()), boxcar.view().data());
  }
}

TEST(WriterFrameTest, ADecodedBoxcarIsAViewIntoTheFrameAndKeepsItAlive) {
  const std::vector<quorum::SegmentRequest> requests = {
      quorum::Append{{}, Lsn(7), Lsn(6), BytesRef::Own(std::string(2000, 'x'))}};
  const std::string bytes = Flat(EncodeWriterFrame(requests));
  BytesRef kept;
  {
    const BytesRef frame = BytesRef::Own(bytes);
    const auto decoded = DecodeWriterFrame(frame);
    ASSERT_TRUE(decoded.ok());
    kept = std::get<quorum::Append>(decoded->front()).boxcar;
    EXPECT_GE(kept.view().data(), frame.view().data());
    EXPECT_LE(kept.view().data() + kept.size(), frame.view().data() + frame.size());
  }
  EXPECT_EQ(kept.view(), std::string(2000, 'x'));
}

TEST(WriterFrameTest, ABuilderStopsAtAFullFrameAndStartsOver) {
  WriterFrameBuilder builder;
  EXPECT_TRUE(builder.empty());
  const quorum::SegmentRequest big =
      quorum::Append{{}, Lsn(1), Lsn(1), BytesRef::Own(std::string(600 * 1024, 'x'))};
  builder.Add(big);
  EXPECT_FALSE(builder.full());
  builder.Add(big);
  EXPECT_TRUE(builder.full());
  EXPECT_EQ(DecodeWriterFrame(builder.Take())->size(), 2u);
  EXPECT_TRUE(builder.empty());
  builder.Add(quorum::Poll{});
  EXPECT_EQ(DecodeWriterFrame(builder.Take())->size(), 1u);
}

// A link counts the bytes of its boxcars only; with their envelopes they may make more than a full
// frame.
TEST(WriterFrameTest, EnvelopesMayMakeAFrameLargerThanFull) {
  const quorum::Envelope to{TimelineId(1), PgId(2), EpochId{3, 4}, MembershipEpoch(1)};
  const quorum::SegmentRequest small =
      quorum::Append{to, Lsn(1), Lsn(1), BytesRef::Own(std::string(300, 'x'))};
  const std::vector<quorum::SegmentRequest> many(kFullFrameBytes / 300, small);
  const auto decoded = DecodeWriterFrame(EncodeWriterFrame(many));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->size(), many.size());
}

}  // namespace
}  // namespace hexad::proto
