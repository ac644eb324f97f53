// When the SQL endpoint tells a client what: nothing that may yet be lost.
#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <future>

#include "tests/unit/expired_lease.h"
#include "tests/unit/raw_frames.h"
#include "tests/unit/sql_endpoint.h"

namespace hexad::compute::sql {
namespace {

using ::testing::HasSubstr;

class SqlDurableTest : public unit::SqlEndpointTest {
 protected:
  // A table, and a first row whose commit is ordered, and not durable yet.
  std::future<unit::PqAnswer> CommitOnItsWay(unit::PqClient& client) {
    client.Ask("create table t(id integer primary key)");
    volume_->durable_at_once = false;
    auto answer = std::async(std::launch::async,
                             [&client] { return client.Ask("insert into t values (1)"); });
    EXPECT_TRUE(volume_->AwaitWaiting(1));
    return answer;
  }
};

TEST_F(SqlDurableTest, ACommitIsAnsweredWhenItIsDurable) {
  const auto client = Client();
  auto answer = CommitOnItsWay(*client);
  EXPECT_EQ(answer.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  volume_->MakeDurable();
  EXPECT_EQ(answer.get().tag, "INSERT 0 1");
}

TEST_F(SqlDurableTest, ReadsNeedTheLeaseAndCommitsDoNot) {
  const auto lease = std::make_shared<unit::ExpiredLease>();
  volume_->writer_lease = lease;
  const auto client = Client();
  ASSERT_TRUE(client->Ask("create table t(id integer primary key)").ok());
  lease->renewals = 0;
  for (const char* write : {"insert into t values (1)", "begin", "update t set id = 2", "commit"}) {
    EXPECT_TRUE(client->Ask(write).ok()) << write;
  }
  EXPECT_EQ(lease->renewals, 0);
  lease->renewable = false;
  for (const char* query : {"select id from t", "select * from missing",
                            "delete from t where id = 9", "insert into t values (2)"}) {
    EXPECT_EQ(client->Ask(query).sqlstate, "40001") << query;
  }
  lease->renewable = true;
  EXPECT_EQ(client->Ask("select id from t").Text(), "2");
}

TEST_F(SqlDurableTest, ALeaseDoesNotConfirmRowsFromBeforeTheVolumeWasTakenBack) {
  std::atomic<uint64_t> back_to = 0;
  volume_->writer_lease = std::make_shared<unit::ExpiredLease>([&] {
    if (const uint64_t lsn = back_to.exchange(0); lsn != 0) volume_->GoBackTo(Lsn(lsn));
  });
  const auto client = Client();
  ASSERT_TRUE(client->Ask("create table t(id integer)").ok());
  const uint64_t empty = volume_->vdl().value();
  ASSERT_TRUE(client->Ask("insert into t values (1)").ok());
  const auto idle = Client();
  back_to = empty;
  EXPECT_EQ(client->Ask("select count(*) from t").sqlstate, "40001");
  EXPECT_EQ(client->Ask("select count(*) from t").Text(), "0");
  EXPECT_EQ(idle->Ask("select count(*) from t").Text(), "0");
  ASSERT_TRUE(client->Ask("insert into t values (1)").ok());
  EXPECT_TRUE(
      client->Ask("select hexad_backtrack((select '" + std::to_string(empty) + "' from t))").ok());
}

TEST_F(SqlDurableTest, ALostLeaseDoesNotInviteTheRetryOfACommit) {
  const auto lease = std::make_shared<unit::ExpiredLease>();
  volume_->writer_lease = lease;
  const auto client = Client();
  ASSERT_TRUE(client->Ask("create table t(id integer)").ok());
  lease->renewable = false;
  EXPECT_NE(client->Ask("begin; insert into t values (1); commit; select id from t").sqlstate,
            "40001");
  EXPECT_FALSE(client->connected());
}

TEST_F(SqlDurableTest, TheWritersPlaceIsFreeWhileACommitTravels) {
  const auto one = Client();
  const auto other = Client();
  auto first = CommitOnItsWay(*one);
  auto second =
      std::async(std::launch::async, [&] { return other->Ask("insert into t values (2)"); });
  ASSERT_TRUE(volume_->AwaitWaiting(2));
  volume_->MakeDurable();
  EXPECT_EQ(first.get().tag, "INSERT 0 1");
  EXPECT_EQ(second.get().tag, "INSERT 0 1");
}

TEST_F(SqlDurableTest, AReadShowsNothingThatIsNotDurable) {
  const auto one = Client();
  const auto other = Client();
  auto write = CommitOnItsWay(*one);
  EXPECT_EQ(other->Ask("select count(*) from t").Text(), "0");
  // In a transaction it sees the newest commit, and is answered when that is durable.
  auto read = std::async(std::launch::async, [&] {
    other->Ask("begin");
    return other->Ask("select count(*) from t");
  });
  ASSERT_TRUE(volume_->AwaitWaiting(2));
  volume_->MakeDurable();
  EXPECT_EQ(read.get().Text(), "1");
  EXPECT_EQ(write.get().tag, "INSERT 0 1");
}

// What it has changed, a transaction is told at once: the next statement need not wait for the
// commit before it. Rows, errors and its end are told when all that it saw is durable.
TEST_F(SqlDurableTest, InATransactionOnlyWhatShowsSomethingWaits) {
  const auto one = Client();
  one->Ask("create table t(id integer primary key)");
  one->Ask("insert into t values (1)");
  volume_->durable_at_once = false;
  for (const std::string last :
       {"select id from t where id = 7", "insert into t values (1)", "delete from t returning id",
        "rollback", "commit", "commit; begin; delete from t"}) {
    auto write = std::async(std::launch::async,
                            [&] { return one->Ask("insert or replace into t values (1)"); });
    ASSERT_TRUE(volume_->AwaitWaiting(1));
    const auto other = Client();
    other->Ask("begin");
    EXPECT_EQ(other->Ask("update t set id = 1").tag, "UPDATE 1") << "of what is not durable";
    auto answer = std::async(std::launch::async, [&] { return other->Ask(last); });
    EXPECT_TRUE(volume_->AwaitWaiting(2)) << last;
    volume_->MakeDurable();
    answer.get();
    EXPECT_EQ(write.get().tag, "INSERT 0 1");
  }
}

// The log may keep a commit back for those who stand in line behind it; not if the first of them
// waits for that commit.
TEST_F(SqlDurableTest, TheLogIsToldThatTheLineStands) {
  const auto one = Client();
  const auto other = Client();
  auto first = CommitOnItsWay(*one);
  EXPECT_EQ(volume_->stands(), 0) << "whoever has committed holds nobody up";
  other->Ask("begin");
  other->Ask("insert into t values (2)");
  auto read = std::async(std::launch::async, [&] { return other->Ask("select max(id) from t"); });
  ASSERT_TRUE(volume_->AwaitWaiting(2));
  EXPECT_EQ(volume_->stands(), 1);
  volume_->MakeDurable();
  EXPECT_EQ(read.get().Text(), "2");
  EXPECT_EQ(first.get().tag, "INSERT 0 1");
}

// SQLite has all pages by then: a volume that another writer has taken must still be asked.
TEST_F(SqlDurableTest, EveryTransactionAsksTheVolume) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(client->Ask("select * from t").ok());
  volume_->RefuseReads(MakeUserError(UserError::kFenced, "another writer has the volume"));
  EXPECT_EQ(client->Ask("select * from t").sqlstate, "57P01");
}

// As many bytes as the connection reads at first, and then the end of the stream.
TEST_F(SqlDurableTest, WhatAClientSaidLastIsDone) {
  using namespace std::string_literals;
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  std::string statement = "insert into t values (1)";
  statement.resize(506, ' ');
  Send(*client, "Q\0\0\x01\xff"s + statement + '\0');
  EXPECT_EQ(shutdown(PQsocket(client->raw()), SHUT_WR), 0);
  EXPECT_EQ(TakeAnswers(*client).types, "CZ");
  EXPECT_EQ(Client()->Ask("select count(*) from t").Text(), "1");
}

// A pipeline goes on behind its own COMMIT, whose answer waits.
TEST_F(SqlDurableTest, ASessionSeesWhatItHasCommitted) {
  using namespace std::string_literals;
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  volume_->durable_at_once = false;
  const auto run = [](std::string_view sql) { return unit::PortalOf(sql) + unit::Execute(0); };
  Send(*client, run("begin") + run("insert into t values (1)") + run("commit") +
                    run("select count(*) from t") + unit::Sync());
  EXPECT_TRUE(volume_->AwaitWaiting(1));
  volume_->MakeDurable();
  EXPECT_THAT(TakeAnswers(*client).text, HasSubstr("\0\1\0\0\0\1"s + "1"));
}

TEST_F(SqlDurableTest, AnUnknownCommitSaysSo) {
  const auto client = Client();
  auto answer = CommitOnItsWay(*client);
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kCommitUnknown, "no quorum confirmed it"));
  EXPECT_EQ(answer.get().sqlstate, "08007");
  volume_->MakeDurable();
  EXPECT_EQ(client->Ask("select count(*) from t").Text(), "1");
}

// While there is no write quorum, its commits stay in doubt, and everybody who knew of them may be
// gone.
TEST_F(SqlDurableTest, WhoComesWhileACommitIsInDoubtCanRead) {
  auto client = Client();
  auto answer = CommitOnItsWay(*client);
  volume_->GiveUpOnWhatWaits(MakeUserError(UserError::kCommitUnknown, "no quorum confirmed it"));
  answer.get();
  const int socket = dup(PQsocket(client->raw()));
  client.reset();
  char byte = 0;
  while (read(socket, &byte, 1) > 0) {  // until the endpoint has let go of it
  }
  close(socket);
  EXPECT_EQ(Client()->Ask("select count(*) from t").Text(), "0");
}

TEST_F(SqlDurableTest, WithoutAWriteQuorumACommitIsRefused) {
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  volume_->RefuseNext(MakeUserError(UserError::kReadOnly, "no write quorum"));
  EXPECT_EQ(client->Ask("insert into t values (1)").sqlstate, "25006");
  EXPECT_EQ(client->Ask("insert into t values (1)").tag, "INSERT 0 1");
}

// Frames that libpq does not send: a statement whose rows are not all asked for.
TEST_F(SqlDurableTest, AWriteOfWhichOneRowIsTakenIsAnsweredWhenItIsDurable) {
  const std::string insert = unit::PortalOf("insert into t values (1), (2) returning id") +
                             unit::Execute(1) + unit::Sync();
  const auto client = Client();
  client->Ask("create table t(id integer primary key)");
  volume_->RefuseNext(MakeUserError(UserError::kReadOnly, "no write quorum"));
  Send(*client, insert);
  EXPECT_THAT(TakeAnswers(*client).text, HasSubstr("25006"));
  volume_->durable_at_once = false;
  Send(*client, insert);
  EXPECT_TRUE(volume_->AwaitWaiting(1));
  EXPECT_FALSE(AnswersWithin(*client, 20)) << "told before it is durable";
  volume_->MakeDurable();
  EXPECT_EQ(TakeAnswers(*client).types, "12DsZ");
  EXPECT_EQ(Client()->Ask("select count(*) from t").Text(), "2");
}

}  // namespace
}  // namespace hexad::compute::sql
