#include "compute/follow/core/tail_watch.h"

#include <gtest/gtest.h>

namespace hexad::follow {
namespace {

Instant AtSecond(int second) { return Instant() + Duration::Seconds(second); }

backtrack::OpenedReadOnly SurveyAt(Lsn read_point, Lsn unconfirmed_to = Lsn::None()) {
  backtrack::OpenedReadOnly snapshot;
  snapshot.read_point = read_point;
  snapshot.unconfirmed_to = unconfirmed_to;
  return snapshot;
}

TEST(TailWatch, NeedsASurveyOnlyWhileTheVdlStandsBelowTheLog) {
  TailWatch tail;
  tail.OnLog(Lsn(5), AtSecond(1));
  tail.OnLog(Lsn(9), AtSecond(2));
  EXPECT_EQ(tail.survey_at(), AtSecond(1) + TailWatch::kGrace);
  EXPECT_EQ(tail.complete_until(), AtSecond(1));
  tail.OnVdl(Lsn(5), AtSecond(3));
  EXPECT_EQ(tail.survey_at(), AtSecond(3) + TailWatch::kGrace);
  tail.OnVdl(Lsn(9), AtSecond(4));
  EXPECT_EQ(tail.survey_at(), Instant::Never());
  EXPECT_EQ(tail.complete_until(), Instant::Never());
}

TEST(TailWatch, LogThatWasNotAcknowledgedIsNoLagButMayYetBeConfirmed) {
  TailWatch tail;
  tail.OnLog(Lsn(9), AtSecond(1));
  tail.OnSurvey(SurveyAt(Lsn(5)), /*epoch_is_new=*/false, AtSecond(2));
  EXPECT_EQ(tail.survey_at(), AtSecond(2) + TailWatch::kRecheck);
  EXPECT_EQ(tail.complete_until(), Instant::Never());
  EXPECT_FALSE(tail.is_in_doubt());
}

TEST(TailWatch, AnUnconfirmedCommitIsInDoubtOnceItsWriterIsGone) {
  TailWatch tail;
  backtrack::OpenedReadOnly snapshot = SurveyAt(Lsn(5), Lsn(9));
  snapshot.has_writer = true;
  tail.OnSurvey(snapshot, /*epoch_is_new=*/true, AtSecond(1));
  EXPECT_FALSE(tail.is_in_doubt());
  EXPECT_EQ(tail.survey_at(), AtSecond(1) + TailWatch::kGrace);
  snapshot.has_writer = false;
  tail.OnSurvey(snapshot, /*epoch_is_new=*/false, AtSecond(2));
  EXPECT_TRUE(tail.is_in_doubt());
  tail.OnSurvey(SurveyAt(Lsn(9)), /*epoch_is_new=*/false, AtSecond(3));
  EXPECT_FALSE(tail.is_in_doubt());
  EXPECT_EQ(tail.survey_at(), Instant::Never());
}

// A host that loses power closes no connection, so its writer counts as heard for some seconds.
TEST(TailWatch, AWriterThatWasHeardVouchesOnlyForThePast) {
  TailWatch tail;
  tail.OnLog(Lsn(9), AtSecond(10));
  backtrack::OpenedReadOnly snapshot = SurveyAt(Lsn(5), Lsn(9));
  snapshot.has_writer = true;
  tail.OnSurvey(snapshot, /*epoch_is_new=*/false, AtSecond(11));
  EXPECT_EQ(tail.complete_until(), AtSecond(10));
  tail.OnSurvey(snapshot, /*epoch_is_new=*/false, AtSecond(20));
  EXPECT_EQ(tail.complete_until(), AtSecond(17));
}

}  // namespace
}  // namespace hexad::follow
