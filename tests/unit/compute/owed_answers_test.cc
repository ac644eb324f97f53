// A stream stops reading only while its node owes nothing: otherwise a commit would wait for a timer.
#include "compute/io/owed_answers.h"

#include <gtest/gtest.h>

namespace hexad::compute {
namespace {

constexpr EpochId kEpoch{1, 1};

quorum::Envelope To(uint64_t pg) { return {TimelineId(1), PgId(pg), kEpoch, MembershipEpoch(1)}; }

quorum::Append AppendOf(uint64_t pg, uint64_t lsn) {
  quorum::RecordView record;
  record.lsn = Lsn(lsn);
  record.epoch_number = kEpoch.number;
  quorum::BoxcarBuilder builder(TimelineId(1), PgId(pg), kEpoch);
  builder.Add(record);
  return {To(pg), Lsn(), Lsn(), builder.Seal(Lsn(), Lsn()).bytes};
}

quorum::Ack AckOf(uint64_t pg, uint64_t scl) { return {To(pg), Lsn(scl)}; }

TEST(OwedAnswers, EveryBoxcarOfEveryPgHasToBeAcknowledged) {
  OwedAnswers owed;
  EXPECT_FALSE(owed.none()) << "nothing was heard yet";
  owed.Sent(AppendOf(7, 1));
  owed.Sent(AppendOf(8, 2));
  owed.Sent(AppendOf(7, 3));
  owed.Sent(AppendOf(7, 1));  // once more
  owed.Received(AckOf(7, 1));
  owed.Received(AckOf(8, 2));
  EXPECT_FALSE(owed.none());
  owed.Received(AckOf(7, 3));
  EXPECT_TRUE(owed.none());
  owed.Sent(quorum::Append{To(7), Lsn(3), Lsn(), BytesRef()});
  EXPECT_TRUE(owed.none()) << "nobody waits for the answer to a heartbeat";
}

TEST(OwedAnswers, AnAckAnswersNoOtherQuestion) {
  OwedAnswers owed;
  owed.Sent(AppendOf(7, 1));
  owed.Sent(quorum::Poll{To(7)});
  owed.Received(AckOf(7, 1));
  EXPECT_FALSE(owed.none());
  owed.Received(quorum::Created{To(7)});
  EXPECT_FALSE(owed.none()) << "an opening asks many questions";
  owed.Received(AckOf(7, 1));
  EXPECT_TRUE(owed.none());
}

}  // namespace
}  // namespace hexad::compute
