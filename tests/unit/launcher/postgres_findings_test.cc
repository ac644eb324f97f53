// What Hexad reads from a PostgreSQL's process titles and files, and whom it logs in as.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "servers/checks/wal_findings.h"
#include "servers/engines/superuser.h"
#include "servers/reports/candidates.h"

namespace hexad::launcher {
namespace {

class PostgresFindings : public testing::Test {
 protected:
  static constexpr uint64_t kRedo = uint64_t{8} << 30;

  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad-findings-XXXXXX";
    data_ = mkdtemp(pattern.data());
    Write("global/pg_control", std::string(40, '\0') + BytesOf(kRedo));
  }
  void TearDown() override { std::filesystem::remove_all(data_); }

  template <class Number>
  static std::string BytesOf(Number number) {
    std::string bytes(sizeof number, '\0');
    std::memcpy(bytes.data(), &number, sizeof number);
    return bytes;
  }
  void Write(const std::string& name, const std::string& bytes) const {
    const std::filesystem::path path = data_ + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << bytes;
  }
  void WriteSlot(const std::string& name, uint32_t format, uint64_t restart_lsn,
                 uint64_t next_field = 0) const {
    Write("pg_replslot/" + name + "/state", BytesOf(uint64_t{0x1051CA1}) + BytesOf(format) +
                                                std::string(84, '\0') + BytesOf(restart_lsn) +
                                                BytesOf(next_field));
  }
  std::string Slots() const {
    servers::ServerFindings findings;
    servers::CheckReplicationSlots(data_, "it", findings);
    std::string text;
    for (const process::Problem& story : findings.problems) text += "problem: " + story.what + ";";
    for (const process::Problem& story : findings.notes) text += "note: " + story.what + ";";
    return text;
  }
  bool ArchiverHasProblem(servers::PostgresProcess archiver) const {
    servers::ServerFindings findings;
    servers::CheckArchiver(data_, archiver, "it", findings);
    return !findings.problems.empty();
  }

  std::string data_;
};

TEST_F(PostgresFindings, OnlyPhysicalWalSendersAndArchiversTakeWal) {
  using enum servers::PostgresProcess;
  const std::vector<std::pair<std::string, servers::PostgresProcess>> titles = {
      {"postgres: walsender app 10.0.0.1(5) streaming 0/3000148", kWalSender},
      {"postgres: 15/main: walsender app [local] sending backup \"nightly\"", kWalSender},
      {"postgres: walsender app shop 10.0.0.1(5) START_REPLICATION", kUndecided},
      {"postgres: walsender postgres 127.0.0.1(5) startup", kUndecided},
      {"/usr/lib/postgresql/15/bin/postgres", kUndecided},
      {"", kUndecided},
      {"postgres: archiver", kArchiver},
      {"postgres: archiver last was 000000010000000000000001", kArchiver},
      {"postgres: archiver   failed on 000000010000000000000001", kFailedArchiver},
      {"postgres: archiver shop 127.0.0.1(5) idle", kOther},
      {"postgres: app streaming 127.0.0.1(5) idle", kOther},
      {"postgres: walreceiver streaming 0/3000148", kOther}};
  for (const auto& [title, kind] : titles)
    EXPECT_EQ(servers::ClassifyPostgresTitle(title), kind) << title;
}

TEST_F(PostgresFindings, ASlotIsANoteAndThenAProblemAsItHoldsMoreWal) {
  WriteSlot("unused", 2, 0);
  WriteSlot("ahead", 5, kRedo + 1);
  WriteSlot("near", 5, kRedo - (64 << 20) + 1);
  WriteSlot("hexad_replica_1_a", 5, 1);
  EXPECT_EQ(Slots(), "");
  WriteSlot("slow", 2, kRedo - (64 << 20));
  EXPECT_EQ(Slots(), "note: it keeps 64 MiB of WAL for replication slot slow;");
  WriteSlot("stuck", 3, kRedo - (1 << 30));
  EXPECT_EQ(Slots(), "problem: it keeps 1024 MiB of WAL for replication slots stuck, slow;");
}

TEST_F(PostgresFindings, EachFormatMarksALostSlotInItsOwnWay) {
  WriteSlot("logical_of_12", 2, kRedo, kRedo);
  WriteSlot("padded", 5, kRedo, uint64_t{1} << 32);
  EXPECT_EQ(Slots(), "");
  WriteSlot("a", 2, 0, uint64_t{1} << 32);
  WriteSlot("b", 3, 1, 2);
  for (const char* name : {"c", "d", "e"}) WriteSlot(name, 5, 0, 1);
  EXPECT_EQ(Slots(), "problem: it has lost WAL or rows of replication slots a, b, c and 2 more;");
}

TEST_F(PostgresFindings, IgnoresFilesThatAreNoSlots) {
  Write("pg_replslot/short/state", "x");
  Write("pg_replslot/other/state", std::string(200, 'x'));
  WriteSlot("future", 6, 1, 1);
  WriteSlot("it's", 5, 1, 1);
  EXPECT_EQ(Slots(), "");
}

TEST_F(PostgresFindings, AnArchiverHasAProblemIfItFailedOrAFileIsOverdue) {
  Write("pg_wal/archive_status/000000010000000000000001.done", "");
  EXPECT_FALSE(ArchiverHasProblem(servers::PostgresProcess::kFailedArchiver));
  const std::string ready = "pg_wal/archive_status/000000010000000000000002.ready";
  Write(ready, "");
  EXPECT_TRUE(ArchiverHasProblem(servers::PostgresProcess::kFailedArchiver));
  EXPECT_FALSE(ArchiverHasProblem(servers::PostgresProcess::kArchiver));
  std::filesystem::last_write_time(
      data_ + "/" + ready, std::filesystem::file_time_type::clock::now() - std::chrono::hours(1));
  EXPECT_TRUE(ArchiverHasProblem(servers::PostgresProcess::kArchiver));
  EXPECT_FALSE(ArchiverHasProblem(servers::PostgresProcess::kOther));
}

TEST_F(PostgresFindings, ACandidatesReportCarriesThemWithinItsSize) {
  servers::ServerReport host;
  const std::string text(1'000, 'x');
  host.findings = {.problems = std::vector<process::Problem>(3, {text, text, text}),
                   .notes = {{"what", "why", "next"}}};
  const std::string state = servers::EncodeCandidate(host);
  EXPECT_LE(state.size(), proto::kMaxCallerStateBytes);
  proto::Caller caller;
  caller.kind = servers::kCandidateCaller;
  caller.state = state;
  const servers::ServerFindings findings = servers::DecodeCandidate(caller).value().findings;
  EXPECT_EQ(findings.problems.size(), 3U);
  EXPECT_EQ(findings.notes.at(0).next, "next");
}

TEST_F(PostgresFindings, TheSuperusersNameStaysTextInAPrintedCommand) {
  EXPECT_EQ(servers::ConnectAsSuperuser(servers::Postgres(), data_, 7),
            servers::Postgres().connect(7));
  Write("superuser", "a b@$(c)");
  EXPECT_EQ(servers::ConnectAsSuperuser(servers::Postgres(), data_, 7),
            "psql postgresql://a%20b%40%24%28c%29@127.0.0.1:7/postgres");
  EXPECT_THAT(servers::HelloAsSuperuser(servers::Postgres(), data_),
              testing::HasSubstr("a b@$(c)"));
  EXPECT_EQ(servers::HelloAsSuperuser(servers::Redis(), data_), servers::Redis().hello);
}

}  // namespace
}  // namespace hexad::launcher
