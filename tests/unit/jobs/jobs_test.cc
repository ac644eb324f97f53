// The job registers' values, who runs a job, and what people are told about it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/jobs/job_text.h"
#include "control/jobs/job_claim.h"
#include "control/jobs/job_codec.h"
#include "control/status/job_health.h"
#include "launcher/jobs/host_files.h"

namespace hexad::control {
namespace {

using quorum::VolumeRole;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kNowS = 1'800'000'000;  // 2027-01-15T08:00:00Z

CommitTime Ago(double seconds) {
  return CommitTime(kNowS * 1'000'000 - static_cast<int64_t>(seconds * 1e6));
}
Instant At(int64_t seconds) { return Instant() + Duration::Seconds(1000 + seconds); }

JobSpec Backup() {
  const backup::ArchiveLocation location{.url = "s3://bucket/prod",
                                         .key_file = "/home/a b/pg.key",
                                         .credentials_file = "/home/credentials"};
  return {"pg", TimelineId(UINT64_MAX), BackupSpec{"series-1", location}, 7, "home"};
}

JobSpec Mirror() {
  return {"pg", TimelineId(3), MirrorSpec{{{"east", "/srv/east", "/srv/east/admin"}}}, 7};
}

JobReport Healthy(const std::string& runner = kLocalRunner) {
  return {.revision = 7,
          .runner = runner,
          .reported_at = Ago(1),
          .phase = JobPhase::kRunning,
          .position = quorum::LogPosition{TimelineId(3), Lsn(9), Ago(2), Lsn(11)},
          .current_at = Ago(1.6),
          .retention = Duration::Seconds(3600),
          .backup = {.series = "series-1",
                     .has_base = true,
                     .restorable_from = Ago(86'400.5),
                     .verified_at = Ago(3 * 3600)}};
}

JobReport InPhase(JobPhase phase, const std::string& runner) {
  JobReport report = Healthy(runner);
  report.phase = phase;
  return report;
}

// --- values

JobReport FullReport() {
  JobReport report = Healthy();
  report.copy = {1, 2, 3};
  report.mirror = {VolumeRole::kDemoted, 4, "east", 5, "down"};
  return report;
}

TEST(JobCodec, ValuesSurviveARoundTrip) {
  for (const JobSpec& spec : {Backup(), Mirror()}) {
    EXPECT_EQ(DecodeJobSpec(spec.id(), EncodeJobSpec(spec)).value(), spec);
  }
  for (const JobReport& report : {JobReport(), FullReport()}) {
    EXPECT_EQ(DecodeJobReport(EncodeJobReport(report)).value(), report);
  }
}

TEST(JobCodec, SettingsIgnoreWhetherTheServerRuns) {
  const ServerSpec stopped{
      .generation = 1, .engine = "postgres", .port = 5, .options = {"-c", "a"}};
  ServerSpec running = stopped;
  running.generation = 9;
  running.stopped = false;
  EXPECT_EQ(DecodeSettings(EncodeSettings(running)).value(), stopped);
  EXPECT_EQ(DecodeSettings("").value(), std::nullopt);
  EXPECT_TRUE(
      absl::IsDataLoss(DecodeSettings(R"({"engine":"x","port":-1,"options":[]})").status()));
}

TEST(JobCodec, ReportsCannotControlATerminalOrFillARegister) {
  JobReport report = Healthy();
  report.error = "\x1b[2J\xff" + std::string(100'000, 'x');
  const std::string error = DecodeJobReport(EncodeJobReport(report)).value().error;
  EXPECT_TRUE(error.starts_with(" [2J"));
  EXPECT_LT(error.size(), 2'000U);
}

TEST(JobCodec, NamesCannotLeaveTheirDirectory) {
  JobSpec backup = Backup();
  std::get<BackupSpec>(backup.work).series = "../other";
  JobSpec mirror = Mirror();
  std::get<MirrorSpec>(mirror.work).peers[0].label = "a/../../writer";
  for (const JobSpec& spec : {backup, mirror}) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeJobSpec(spec.id(), EncodeJobSpec(spec)).status()));
  }
}

// Every prefix, and every field missing or replaced by each kind of JSON value.
std::vector<std::string> Mutations(const std::string& value) {
  const auto whole = nlohmann::json::parse(value);
  const auto hostile = nlohmann::json::parse(
      R"([null, true, -1, 0, 1e300, 7999999999999999, 18446744073709551615, "", "\u001b", [], {}])");
  std::vector<std::string> all = {std::string(30'000, '[') + std::string(30'000, ']')};
  for (size_t size = 0; size < value.size(); ++size) all.push_back(value.substr(0, size));
  const auto fields = whole.flatten();
  for (const auto& field : fields.items()) {
    const nlohmann::json::json_pointer leaf(field.key());
    for (const auto& replacement : hostile) {
      for (const auto& pointer : {leaf, leaf.parent_pointer()}) {
        auto changed = whole;
        changed[pointer] = replacement;
        all.push_back(changed.dump());
      }
    }
    auto without = whole;
    without[leaf.parent_pointer()].erase(leaf.back());
    all.push_back(without.dump());
  }
  return all;
}

TEST(JobCodec, HostileValuesAreRefusedOrCanBeShown) {
  int accepted = 0;
  const auto show = [&accepted](const JobStatus& job) {
    ++accepted;
    const JobsPicture jobs{.all = {job}, .read_at = Ago(0)};
    EXPECT_EQ(DescribeJob(job, jobs).summary.find('\x1b'), std::string::npos);
    EXPECT_EQ(cli::JobsJson(jobs).size(), 1U);
  };
  for (const JobSpec& spec : {Backup(), Mirror()}) {
    for (const std::string& value : Mutations(EncodeJobSpec(spec))) {
      const auto decoded = DecodeJobSpec(spec.id(), value);
      ASSERT_TRUE(decoded.ok() || absl::IsDataLoss(decoded.status())) << value;
      if (decoded.ok()) show({spec.id(), decoded, InPhase(JobPhase::kUnable, "h1")});
    }
    for (const std::string& value : Mutations(EncodeJobReport(FullReport()))) {
      const auto decoded = DecodeJobReport(value);
      ASSERT_TRUE(decoded.ok() || absl::IsDataLoss(decoded.status())) << value;
      if (decoded.ok()) show({spec.id(), spec, *decoded});
    }
  }
  EXPECT_GT(accepted, 50);
}

TEST(MirrorPeers, KeepTheirLabelsApart) {
  MirrorSpec spec;
  spec.PutFirst({"prod", "/a/prod"});
  spec.PutFirst({"prod", "/b/prod"});
  spec.PutFirst({"renamed", "/a/prod", "/tls"});
  EXPECT_THAT(spec.peers, ElementsAre(Peer{"prod", "/a/prod", "/tls"}, Peer{"prod-2", "/b/prod"}));
}

// --- who runs a job

TEST(JobClaim, TakesAJobThatNobodyHasAtOnce) {
  const std::vector<std::optional<JobReport>> vacant = {std::nullopt, Healthy("h1"),
                                                        InPhase(JobPhase::kStopped, "h2"),
                                                        InPhase(JobPhase::kUnable, "h2")};
  for (const auto& report : vacant) {
    JobClaim claim("h1");
    claim.Observe(report, At(0));
    EXPECT_TRUE(claim.IsOpen(/*able=*/true));
    EXPECT_TRUE(claim.MayReplace(report, /*able=*/true));
  }
}

TEST(JobClaim, TakesOverOnlyOnceTheReportsHaveStopped) {
  JobClaim claim("h1");
  JobReport theirs = InPhase(JobPhase::kFailing, "h2");
  for (int second = 0; second <= 60; second += 5) {
    theirs.reported_at = Ago(86'400 - second);  // its clock is a day behind
    claim.Observe(theirs, At(second));
    EXPECT_FALSE(claim.IsOpen(true));
    EXPECT_FALSE(claim.MayReplace(theirs, true));
  }
  claim.Observe(theirs, At(71));
  EXPECT_FALSE(claim.IsOpen(true));
  claim.Observe(theirs, At(72));
  EXPECT_TRUE(claim.MayReplace(theirs, true));
  EXPECT_FALSE(claim.MayReplace(Healthy("h2"), true)) << "it has reported again";
  EXPECT_FALSE(claim.MayReplace(Healthy("h3"), true)) << "a third runner was faster";
}

TEST(JobClaim, AnOwnerYieldsToItsSuccessor) {
  JobClaim claim("h1");
  claim.Observe(Healthy("h1"), At(0));
  claim.Observe(Healthy("h1"), At(60));
  EXPECT_FALSE(claim.MayReplace(Healthy("h2"), true));
}

TEST(JobClaim, RunnersWithoutTheFilesDoNotTakeTurns) {
  JobClaim claim("h1");
  claim.Observe(InPhase(JobPhase::kUnable, "h2"), At(0));
  EXPECT_FALSE(claim.IsOpen(/*able=*/false));
  claim.Observe(InPhase(JobPhase::kUnable, "h2"), At(12));
  EXPECT_TRUE(claim.IsOpen(/*able=*/false));
}

TEST(JobReports, ComeRarelyWhenIdleAndAtOnceAfterAChange) {
  JobReport next = Healthy();
  next.reported_at = next.current_at = Ago(0);
  EXPECT_EQ(ReportInterval(Healthy(), next), Duration::Seconds(5));
  next.position->lsn = Lsn(10);
  EXPECT_EQ(ReportInterval(Healthy(), next), Duration::Seconds(2));
  next.phase = JobPhase::kFailing;
  EXPECT_LT(ReportInterval(Healthy(), next), Duration::Seconds(1));
}

TEST(JobReports, KeepTheLastVerificationWithinASeries) {
  JobSpec spec = Backup();
  spec.revision = 8;
  const JobReport first = FirstReport(spec, Healthy());
  EXPECT_EQ(first.backup.verified_at, Healthy().backup.verified_at);
  EXPECT_FALSE(first.backup.has_base) << "the new run has not checked it";
  std::get<BackupSpec>(spec.work).series = "series-2";
  EXPECT_EQ(FirstReport(spec, Healthy()).backup, BackupReport{.series = "series-2"});
}

// --- texts

JobHealth Describe(const JobSpec& spec, const std::optional<JobReport>& report,
                   std::optional<ProcessState> runner = ProcessState::kUp) {
  return DescribeJob({spec.id(), spec, report}, {.read_at = Ago(0), .runner = runner});
}

TEST(JobHealth, AHealthyBackup) {
  const JobHealth text = Describe(Backup(), Healthy());
  EXPECT_EQ(text.summary,
            "Backup of pg: 0.6 s behind, back to 2027-01-14T08:00:00Z, no gaps, verified 3 h ago");
  EXPECT_THAT(text.problems, IsEmpty());
  EXPECT_THAT(text.notes, IsEmpty());
}

TEST(JobHealth, NoStaleReportIsHealthy) {
  JobReport old = Healthy();
  old.reported_at = Ago(16);
  JobReport future = Healthy();
  future.reported_at = Ago(-16);
  JobReport outdated = Healthy();
  outdated.revision = 6;
  for (const JobHealth& text :
       {Describe(Backup(), old), Describe(Backup(), future), Describe(Backup(), outdated),
        Describe(Backup(), std::nullopt), Describe(Backup(), Healthy(), ProcessState::kDown),
        Describe(Backup(), Healthy(), ProcessState::kPaused),
        Describe(Backup(), InPhase(JobPhase::kStopped, "h1"), std::nullopt)}) {
    EXPECT_TRUE(text.summary.starts_with("Backup of pg: down")) << text.summary;
    EXPECT_EQ(text.problems.size(), 1U);
  }
}

TEST(JobHealth, ALaggingBackupSaysWhenAGapBegins) {
  JobReport report = Healthy();
  report.current_at = Ago(600);
  report.waiting_for = "a read quorum";
  JobHealth text = Describe(Backup(), report);
  EXPECT_EQ(text.state, "stalled");
  EXPECT_THAT(text.problems.at(0).why,
              testing::ContainsRegex("a read quorum.*gap begins in 50 min"));

  JobSpec hourly = Backup();
  std::get<BackupSpec>(hourly.work).every = Duration::Seconds(3600);
  EXPECT_THAT(Describe(hourly, report).problems, IsEmpty());

  report.phase = JobPhase::kFailing;
  report.error = "the bucket is full";
  report.current_at = Ago(7200);
  text = Describe(Backup(), report);
  EXPECT_THAT(text.problems.at(0).why, testing::ContainsRegex("is full.*gap begins there"));
}

TEST(JobHealth, DamageIsAProblemAndAGapIsANote) {
  JobReport report = Healthy();
  report.backup.gaps = 2;
  report.backup.problem = "log/1 is damaged";
  const JobHealth text = Describe(Backup(), report);
  EXPECT_THAT(text.summary, HasSubstr("2 gaps, damage found 3 h ago"));
  EXPECT_THAT(text.problems.at(0).why, HasSubstr("log/1"));
  EXPECT_EQ(text.notes.at(0).what, "the backup of pg has 2 gaps");
}

TEST(JobHealth, MirrorsShowTheirRoleAndTerm) {
  JobReport report = Healthy("h2");
  report.mirror = {.role = VolumeRole::kMirror, .term = 3, .source = "east"};
  EXPECT_EQ(Describe(Mirror(), report).summary,
            "Mirror of pg: mirror at term 3, follows east, 0.6 s behind, on h2");
  report.mirror = {.role = VolumeRole::kPrimary, .term = 4, .peer_error = "east: down"};
  EXPECT_THAT(Describe(Mirror(), report).problems, IsEmpty());
  EXPECT_EQ(Describe(Mirror(), report).notes.at(0).why, "east: down");
  report.mirror.role = VolumeRole::kDemoted;
  EXPECT_EQ(Describe(Mirror(), report).problems.at(0).what, "volume pg is demoted");
}

// --- hosts

TEST(HostFiles, NoPathOfASpecIsOpenedOnAHost) {
  const auto at = launcher::WithHostFiles(Backup(), "/jobs").backup()->location;
  EXPECT_EQ(at.key_file, "/jobs/backup-pg/key");
  EXPECT_EQ(at.credentials_file, "/jobs/backup-pg/credentials");
  EXPECT_EQ(launcher::WithHostFiles(Mirror(), "/jobs").mirror()->peers[0],
            (Peer{"east", "/jobs/mirror-pg/east/topology.toml", "/jobs/mirror-pg/east"}));
  EXPECT_THAT(std::string(launcher::CheckHostFiles(Backup(), "/no-jobs").message()),
              HasSubstr("/no-jobs/backup-pg/key"));
}

TEST(HostFiles, CommandsCopyAWritersKeyAndNotTheAdministrators) {
  EXPECT_EQ(launcher::CopyCommands(Backup(), {"h1"}).at(0),
            "ssh root@h1 install -D -m 600 /dev/stdin /etc/hexad/jobs/backup-pg/key "
            "< '/home/a b/pg.key'");
  const std::vector<std::string> commands = launcher::CopyCommands(Mirror(), {"h1"});
  EXPECT_THAT(commands.at(0), HasSubstr("cert writer mirror --out /srv/east/clients/mirror-pg"));
  EXPECT_THAT(commands.back(),
              HasSubstr("mirror-pg/east/tls.key < /srv/east/clients/mirror-pg/tls.key"));
}

}  // namespace
}  // namespace hexad::control
