// Database servers on several hosts: what candidates report, and what commands and status make of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "servers/commands/switchover.h"
#include "servers/hosts/host_router.h"
#include "servers/hosts/host_spec.h"
#include "servers/hosts/log_relay.h"
#include "servers/hosts/server_needs.h"
#include "servers/pool/console_response.h"
#include "servers/reports/server_picture.h"

namespace hexad::control {
namespace {

using servers::ServerReport;

class HostServers : public testing::Test {
 protected:
  using Phase = servers::ServerPhase;

  static ServerReport Host(const std::string& name, Phase phase, uint32_t epoch = 0) {
    return {.name = name, .phase = phase, .generation = 2, .epoch = epoch};
  }
  static ServerReport FailedHost(const std::string& name, Phase phase = Phase::kFailed) {
    ServerReport host = Host(name, phase);
    host.failure = {"no start on " + name, "why", "next"};
    return host;
  }
  static proto::Caller CallerOf(const ServerReport& host, uint64_t idle_ms = 0) {
    return {.kind = servers::kCandidateCaller,
            .volume = "db",
            .name = host.name,
            .state = servers::EncodeCandidate(host),
            .idle_ms = idle_ms};
  }
  // "wait", "done" or the error's code.
  std::string Verdict(const std::vector<ServerReport>& hosts, int64_t waited_ms) {
    servers::ServerView view = servers::ViewOnHosts("db", spec_, hosts);
    view.min_epoch = 5;
    view.expected_reports = 2;
    elapsed_.AdvanceTo(Duration::Millis(waited_ms), view);
    const auto start = AssessServer(view, elapsed_).start;
    if (!start) return "wait";
    return start->code == absl::StatusCode::kOk ? "done" : absl::StatusCodeToString(start->code);
  }
  VolumePicture StatusOf(const std::vector<ServerReport>& hosts) const {
    VolumePicture volume{.name = "db", .epoch = 5};
    servers::AddServerOnHosts(spec_, hosts, volume);
    return volume;
  }

  servers::StartElapsed elapsed_;
  ServerSpec spec_{.generation = 2, .engine = "postgres", .port = 7432, .stopped = false};
};

TEST_F(HostServers, TheDefaultRangeHoldsTheMostClones) {
  servers::ServerRequest request{
      .engine = "postgres", .volume = "", .endpoint = {.pause_after_ms = 1'000}};
  const ServerSpec clone{.origin = "db", .clone_id = 1};
  std::map<std::string, ServerSpec> all;
  for (size_t i = 0; i < servers::kMaxServedClones; ++i) {
    request.volume = std::to_string(i);
    const ServerSpec spec =
        servers::PlanServerOnHosts(clone, request, all, {.random = 77 * i}).value();
    EXPECT_FALSE(servers::SharesPort(request.volume, spec, all));
    EXPECT_TRUE(servers::CheckPermitted({{{"db", "postgres"}}}, request.volume, spec).ok());
    all[request.volume] = spec;
  }
  request.volume = "more";
  EXPECT_TRUE(servers::SharesPort("more", all["7"], all));
  const auto refusal = [&] {
    return process::ProblemOf(servers::PlanServerOnHosts(clone, request, all).status());
  };
  EXPECT_THAT(refusal().why, testing::HasSubstr("100 clones"));
  all["7"].stopped = true;
  EXPECT_THAT(refusal().what, testing::HasSubstr("no port is left"));
}

TEST_F(HostServers, ALongReportIsShortenedAndStillDecodes) {
  ServerReport host = Host("h1", Phase::kServing, 7);
  const std::string long_text = "\x1b[2J\xff" + std::string(5'000, '\1');
  host.failure = host.incident = {"what", long_text, long_text};
  host.notice = long_text;
  const proto::Caller caller = CallerOf(host);
  EXPECT_LE(caller.state.size(), proto::kMaxCallerStateBytes);
  const ServerReport decoded = servers::DecodeCandidate(caller).value_or(ServerReport());
  EXPECT_EQ(decoded.phase, Phase::kServing);
  EXPECT_EQ(decoded.generation, 2);
  EXPECT_EQ(decoded.epoch, 7);
  EXPECT_EQ(decoded.failure.what, "what");
  EXPECT_THAT(decoded.failure.why, testing::StartsWith(" [2J"));
}

TEST_F(HostServers, NeedsThatDoNotFitAreLeftOutButNeverShortened) {
  const std::string path(90, '/');
  ServerReport host = Host("h1", Phase::kServing);
  host.fitness = {.bundle = 3, .needs = servers::ServerNeeds{"10.11", std::vector(500, path)}};
  const servers::ServerNeeds needs = servers::DecodeCandidate(CallerOf(host))
                                         .value_or(ServerReport())
                                         .fitness.value_or(servers::HostFitness())
                                         .needs.value_or(servers::ServerNeeds());
  EXPECT_EQ(needs.version, "10.11");
  EXPECT_GT(needs.files.size(), 10);
  EXPECT_THAT(needs.files, testing::Each(path));
}

TEST_F(HostServers, AnUnfitStandbyIsAProblemAndNoTargetOfASwitchover) {
  std::vector hosts = {Host("h1", Phase::kServing, 5), Host("h2", Phase::kStandby)};
  const auto refusal = [&](const std::string& host) {
    return process::ProblemOf(servers::CheckSwitchover(spec_, hosts, host)).why;
  };
  hosts[0].fitness = hosts[1].fitness = servers::HostFitness();
  EXPECT_TRUE(servers::CheckSwitchover(spec_, hosts, "h2").ok());
  EXPECT_EQ(refusal("h3"), "no candidate of that name responds");
  hosts[1].fitness = {.obstacle = process::Problem{"", "it lacks x", ""}};
  EXPECT_EQ(refusal("h2"), "it lacks x");
  const ServerStatus status = StatusOf(hosts).server_status;
  EXPECT_EQ(status.supervisors.at(1).phase, "unfit");
  EXPECT_EQ(status.problems.at(0).what, "h2 is not fit to run postgres on volume db");
  EXPECT_EQ(status.standby_problems.at("h2"), status.problems.at(0));
}

TEST_F(HostServers, ASickHostGivesUpOnlyForAHostThatCanServe) {
  ServerReport unfit = Host("h2", Phase::kStandby);
  unfit.fitness = {.obstacle = process::Problem{"", "its disk hangs too", ""}};
  std::vector peers = {unfit, FailedHost("h3", Phase::kStandby), Host("h4", Phase::kIdle)};
  EXPECT_FALSE(servers::HasSuccessor(peers, spec_));
  peers.push_back(Host("h5", Phase::kStandby));
  EXPECT_TRUE(servers::HasSuccessor(peers, spec_));
}

TEST_F(HostServers, AServerNeedsItsProgramItsPluginsAndTheFilesThatItReads) {
  const servers::MappedCode code = servers::ParseMappedCode(
      "1-2 r-xp 0 fe:00 1   /usr/sbin/mariadbd (deleted)\n"
      "2-3 rw-s 0 00:01 2   /dev/zero (deleted)\n"
      "3-4 r-xp 0 fe:00 3   /opt/my plugins/audit.so\n"
      "4-5 r-xp 0 fe:00 4   /usr/lib/x86_64-linux-gnu/libssl.so.3\n"
      "5-6 r-xp 0 00:00 0   [vdso]\n");
  EXPECT_THAT(code.files, testing::ElementsAre("/opt/my plugins/audit.so", "/usr/sbin/mariadbd"));
  EXPECT_EQ(code.replaced, "/usr/sbin/mariadbd");
  EXPECT_THAT(
      servers::FilesInOptions(servers::Postgres(), {"-c", "config_file=/etc/a", "-c",
                                                    "log_directory=/b", "-c", "ident_file=c/d"}),
      testing::ElementsAre("/etc/a"));
}

TEST_F(HostServers, OnlyRedisOpensTheDataOfAnOlderVersion) {
  using servers::FindUnmetNeed;
  EXPECT_EQ(servers::ParseEngineVersion("Redis server v=7.0.15 malloc=jemalloc-5.3.0"), "7.0");
  EXPECT_EQ(servers::ParseEngineVersion("mariadbd  Ver 10.11.6-MariaDB-0+deb12u1"), "10.11");
  EXPECT_FALSE(FindUnmetNeed(servers::Redis(), "10.0", {"7.0"}));
  EXPECT_TRUE(FindUnmetNeed(servers::Redis(), "7.0", {"8.0"}));
  EXPECT_FALSE(FindUnmetNeed(servers::Mariadb(), "10.11", {"10.11"}));
  EXPECT_TRUE(FindUnmetNeed(servers::Mariadb(), "11.8", {"10.11"}));
}

TEST_F(HostServers, MalformedReportsAreIgnored) {
  proto::Caller caller = CallerOf(FailedHost("h1"));
  const std::string valid = caller.state;
  for (size_t i = 0; i < valid.size(); ++i) {
    caller.state = valid.substr(0, i);
    EXPECT_FALSE(servers::DecodeCandidate(caller).has_value()) << caller.state;
  }
  const std::map<std::string, std::string> edits = {{"\"failed\"", "\"dancing\""},
                                                    {":2", ":1e300"},
                                                    {":0", ":-1"},
                                                    {"\"why\",", ""},
                                                    {"\"next\"", "[]"}};
  for (const auto& [from, to] : edits) {
    caller.state = std::string(valid).replace(valid.find(from), from.size(), to);
    EXPECT_FALSE(servers::DecodeCandidate(caller).has_value()) << caller.state;
  }
}

TEST_F(HostServers, SilentAndReplacedProcessesAreLeftOut) {
  proto::Caller other_volume = CallerOf(Host("h3", Phase::kServing));
  other_volume.volume = "other";
  const auto hosts = servers::CandidatesOf(
      {CallerOf(Host("h1", Phase::kServing), 3'500), CallerOf(Host("h2", Phase::kServing), 900),
       CallerOf(Host("h2", Phase::kStandby), 100), other_volume},
      "db");
  ASSERT_EQ(hosts.size(), 1);
  EXPECT_EQ(hosts[0].name, "h2");
  EXPECT_EQ(hosts[0].phase, Phase::kStandby);
}

TEST_F(HostServers, AFencedOrOutdatedServerDoesNotEndTheWait) {
  const ServerReport standby = Host("h2", Phase::kStandby);
  ServerReport outdated = Host("h1", Phase::kServing, 5);
  outdated.generation = 1;
  EXPECT_EQ(Verdict({Host("h1", Phase::kServing, 4), standby}, 0), "wait");
  EXPECT_EQ(Verdict({outdated, standby}, 10), "wait");
  EXPECT_EQ(Verdict({Host("h1", Phase::kServing, 5), Host("h2", Phase::kStarting, 6)}, 20), "wait");
  EXPECT_EQ(Verdict({Host("h1", Phase::kServing, 5), standby}, 30), "done");
}

TEST_F(HostServers, MissingStandbysAreAwaitedBriefly) {
  EXPECT_EQ(Verdict({Host("h1", Phase::kStarting, 5)}, 100'000), "wait");
  EXPECT_EQ(Verdict({Host("h1", Phase::kServing, 5)}, 102'999), "wait");
  EXPECT_EQ(Verdict({Host("h1", Phase::kServing, 5)}, 103'000), "done");
}

TEST_F(HostServers, AStartFailsOnlyOnceEveryHostHasFailed) {
  ServerReport earlier = FailedHost("h2");
  earlier.generation = 1;
  EXPECT_EQ(Verdict({FailedHost("h1"), Host("h2", Phase::kStandby)}, 0), "wait");
  EXPECT_EQ(Verdict({FailedHost("h1"), earlier}, 10), "wait");
  EXPECT_EQ(Verdict({FailedHost("h1"), FailedHost("h2", Phase::kStandby)}, 20),
            "FAILED_PRECONDITION");
}

TEST_F(HostServers, TheWaitEndsWithoutCandidatesOrProgress) {
  EXPECT_EQ(Verdict({}, 4'999), "wait");
  EXPECT_EQ(Verdict({}, 5'000), "NOT_FOUND");
  EXPECT_EQ(Verdict({Host("h1", Phase::kStandby)}, 19'999), "wait");
  EXPECT_EQ(Verdict({Host("h1", Phase::kStandby)}, 20'000), "UNAVAILABLE");
}

TEST_F(HostServers, StatusNamesTheActiveHost) {
  const VolumePicture volume =
      StatusOf({Host("h1", Phase::kServing, 4), Host("::1", Phase::kServing, 5),
                Host("h3", Phase::kStandby)});
  EXPECT_EQ(volume.server_status.state, ServerState::kUp);
  EXPECT_EQ(volume.server_address, "[::1]:7432");
  EXPECT_FALSE(volume.server_status.supervisors.at(0).active);
  EXPECT_TRUE(volume.server_status.problems.empty());
  EXPECT_TRUE(volume.server_status.notes.empty());
}

TEST_F(HostServers, StatusReportsWhatIsNotServedOrCannotFailOver) {
  const ServerStatus fenced = StatusOf({Host("h1", Phase::kServing, 4)}).server_status;
  EXPECT_EQ(fenced.state, ServerState::kDown);
  EXPECT_EQ(fenced.problems.size(), 1);
  EXPECT_THAT(StatusOf({}).server_status.problems.at(0).next,
              testing::ContainsRegex("init --serve [a-z]+:db"));
  const ServerStatus alone =
      StatusOf({Host("h1", Phase::kServing, 5), FailedHost("h2")}).server_status;
  EXPECT_EQ(alone.problems.at(0).what, "no start on h2");
  EXPECT_THAT(alone.notes.at(0).what, testing::EndsWith("has no standby"));
  spec_.stopped = true;
  EXPECT_TRUE(StatusOf({}).server_status.problems.empty());
}

TEST_F(HostServers, StatusNamesAMountThatNoCandidateReports) {
  VolumePicture volume{.name = "db", .mounted_at = "/mnt", .mount = proto::Caller{.host = "h9"}};
  servers::AddServerOnHosts(spec_, {Host("h1", Phase::kStandby)}, volume);
  EXPECT_EQ(volume.server_status.state, ServerState::kUnsupervised);
  EXPECT_THAT(volume.server_status.problems.at(0).why, testing::HasSubstr("at /mnt on h9"));
}

TEST_F(HostServers, ANewServerGetsAPortOfItsOwn) {
  servers::ServerRequest request{.engine = "postgres", .volume = "copy"};
  EXPECT_EQ(servers::PlanServerOnHosts({}, request, {}).value().port, 7432);
  EXPECT_EQ(servers::PlanServerOnHosts({}, request, {{"db", spec_}}).value().port, 7433);
  request.port = 7432;
  EXPECT_TRUE(absl::IsFailedPrecondition(
      servers::PlanServerOnHosts({}, request, {{"db", spec_}}).status()));
  request.volume = "db";
  EXPECT_EQ(servers::PlanServerOnHosts(spec_, request, {{"db", spec_}}).value(), spec_);
  request.engine = "redis";
  EXPECT_TRUE(absl::IsFailedPrecondition(servers::PlanServerOnHosts(spec_, request, {}).status()));
}

TEST_F(HostServers, AnOptionWithAPasswordIsRefusedAndNotShown) {
  servers::ServerRequest request{.engine = "redis", .volume = "db"};
  request.options.set = {"--maxclients", "50"};
  EXPECT_EQ(servers::PlanServerOnHosts({}, request, {}).value().options, request.options.set);
  request.options.set = {"--masterauth", "hunter2"};
  const absl::Status refused = servers::PlanServerOnHosts({}, request, {}).status();
  EXPECT_EQ(process::ExitCodeOf(refused), process::ExitCode::kUsage);
  EXPECT_THAT(std::string(refused.message()),
              testing::AllOf(testing::HasSubstr("masterauth"),
                             testing::Not(testing::HasSubstr("hunter2"))));
}

TEST_F(HostServers, OnlyOptionsWithCredentialsAreRefused) {
  const auto accepts = [](const std::string& engine, const std::vector<std::string>& words) {
    return servers::PlanServerOnHosts(
               {}, {.engine = engine, .volume = "db", .options = {.set = words}}, {})
        .ok();
  };
  EXPECT_TRUE(
      accepts("redis", {"--maxmemory-policy", "allkeys-lru", "--notify-keyspace-events", "Ex"}));
  EXPECT_TRUE(accepts("redis", {"--user", "app", "on", "~*", "+@read", "--masterauth", ""}));
  EXPECT_TRUE(
      accepts("mariadb", {"--key-buffer-size=1M", "--init-file=", "--ssl-key=/etc/key.pem"}));
  EXPECT_TRUE(accepts(
      "postgres", {"-c", "pg_stat_statements.max=100", "--authentication_timeout=5", "-c",
                   "shared_preload_libraries=passwordcheck", "-c", "archive_command=cp %p /a"}));
  EXPECT_FALSE(accepts("redis", {"--user", "app", "on", ">x"}));
  EXPECT_FALSE(accepts("redis", {"--requirepass", "1234"}));
  EXPECT_FALSE(accepts("redis", {"--masterauth x"}));
  EXPECT_FALSE(accepts("mariadb", {"--report-password=x"}));
  EXPECT_FALSE(accepts("mariadb", {"--s3-secret-key=x"}));
  EXPECT_FALSE(accepts("postgres", {"-c", "primary_conninfo=host=a password = x"}));
  EXPECT_FALSE(accepts("postgres", {"-c", "archive_command=curl -T %p ftp://me:x@archive/"}));
  EXPECT_FALSE(accepts("postgres", {"--app.JWT_SECRET=x"}));
}

TEST_F(HostServers, TheLogIsRelayedLineByLineAndOnce) {
  const std::string path = testing::TempDir() + "relayed-" + std::to_string(getpid());
  std::vector<std::string> lines;
  servers::LogRelay relay(path, [&lines](const std::string& line) { lines.push_back(line); });
  EXPECT_FALSE(relay.Relay());
  std::ofstream(path, std::ios::app) << "one\ntw";
  EXPECT_TRUE(relay.Relay());
  EXPECT_THAT(lines, testing::ElementsAre("one"));
  std::ofstream(path, std::ios::app) << "o\nthree";
  EXPECT_THAT(relay.Finish(), testing::EndsWith("three"));
  std::ofstream(path, std::ios::app) << std::string(100, '\0') << "next run\n";
  EXPECT_EQ(relay.Finish(), "next run");
  EXPECT_THAT(lines, testing::ElementsAre("one", "two", "three", "next run"));
}

class HostEndpoints : public HostServers {
 protected:
  HostEndpoints() { spec_.endpoint = {.pause_after_ms = 1'000, .server_port = 7600}; }

  static ServerReport Peer(Phase phase, uint32_t epoch = 0,
                           const servers::CandidateEndpoint& endpoint = {}) {
    ServerReport peer = Host("h" + std::to_string(epoch), phase, epoch);
    peer.endpoint = endpoint;
    peer.endpoint->port = 7601;
    return servers::DecodeCandidate(CallerOf(peer)).value_or(ServerReport());
  }
  servers::HostRouter::Decision Step(const std::optional<std::vector<ServerReport>>& peers,
                                     bool has_waiting_client = false) {
    return router_.Step({spec_, peers, own_, has_waiting_client}, now_);
  }

  const std::vector<ServerReport> paused_ = {Peer(Phase::kIdle, 0, {.has_served = true})};
  servers::HostRouter router_;
  std::optional<servers::Upstream> own_;
  process::Millis now_{1};
};

TEST_F(HostEndpoints, ClientsGoToTheNewestServerOnceItIsReady) {
  EXPECT_EQ(Step({{Peer(Phase::kServing, 5), Peer(Phase::kServing, 4)}}).upstream,
            (servers::Upstream{"h5", 7601, 5}));
  EXPECT_FALSE(Step({{Peer(Phase::kServing, 5), Peer(Phase::kStarting, 6)}}).upstream);
  EXPECT_FALSE(Step({{Peer(Phase::kStopping, 6)}}).upstream);
  spec_.generation = 3;  // its server is about to restart
  EXPECT_FALSE(Step({{Peer(Phase::kServing, 8)}}).upstream);
}

TEST_F(HostEndpoints, AStaleReportMakesNoLoop) {
  own_ = {.port = 7600, .epoch = 6};
  EXPECT_EQ(Step({{Peer(Phase::kServing, 5)}}).upstream, own_);
  own_.reset();
  EXPECT_FALSE(Step({{Peer(Phase::kServing, 5)}}).upstream);
  EXPECT_TRUE(Step({{Peer(Phase::kServing, 7)}}).upstream);
  now_ += servers::HostRouter::kOwnEpochKeptFor;  // the volume may have been created again
  EXPECT_TRUE(Step({{Peer(Phase::kServing, 1)}}).upstream);
}

TEST_F(HostEndpoints, APausedServerStartsOnlyForAClientOrNewSettings) {
  EXPECT_FALSE(Step(std::nullopt).may_start);
  EXPECT_FALSE(Step(paused_).may_start);
  EXPECT_TRUE(Step(paused_, /*has_waiting_client=*/true).may_start);
  EXPECT_TRUE(Step(paused_).may_start) << "the client has given up, and will retry";
  now_ += servers::HostRouter::kWakeOutlivesClient;
  EXPECT_FALSE(Step(paused_).may_start);
  const ServerReport wanting = Peer(Phase::kFailed, 0, {.wants_server = true});
  EXPECT_TRUE(Step({{wanting}}).may_start);
  EXPECT_FALSE(Step({{wanting, Peer(Phase::kStarting, 5)}}).may_start);
  spec_.generation = spec_.adjusted_in = 3;
  spec_.adjusted_from = 2;
  EXPECT_FALSE(Step(paused_).may_start);
  spec_.generation = 4;
  EXPECT_TRUE(Step(paused_).may_start);
}

TEST_F(HostEndpoints, AFailedWakeIsRetriedUntilSomeHostServes) {
  Step(paused_);
  router_.NoteFailedStart();
  EXPECT_TRUE(Step(paused_).wants_server);
  Step({{Peer(Phase::kServing, 5)}});
  EXPECT_FALSE(Step(paused_).wants_server);
}

TEST_F(HostEndpoints, AServerIsPausedOnlyIfItHasServedAndNobodyWantsIt) {
  const ServerStatus paused = StatusOf(paused_).server_status;
  EXPECT_EQ(paused.state, ServerState::kPaused);
  EXPECT_TRUE(paused.problems.empty());
  EXPECT_EQ(StatusOf({}).server_status.state, ServerState::kDown);
  EXPECT_EQ(StatusOf({Peer(Phase::kIdle)}).server_status.state, ServerState::kDown);
  const ServerReport wanting = Peer(Phase::kStandby, 0, {.has_served = true, .wants_server = true});
  EXPECT_EQ(StatusOf({wanting}).server_status.problems.size(), 1);
}

TEST_F(HostEndpoints, InternalPortsCollideWithNoOther) {
  const servers::ServerRequest request{
      .engine = "postgres", .volume = "copy", .port = 7602, .endpoint = {.pool = true}};
  const ServerSpec spec = servers::PlanServerOnHosts({}, request, {{"db", spec_}}).value();
  EXPECT_EQ(spec.endpoint.server_port, 7601);
  EXPECT_EQ(spec.endpoint.pooled_port, 7603);
}

TEST(PoolConsole, AResponseIsDecodedOnceCompleteAndDamageCrashesNothing) {
  const auto message = [](char type, const std::string& body) {
    return type + std::string(3, '\0') + static_cast<char>(body.size() + 4) + body;
  };
  const std::string two("\0\2", 2);
  const std::string after_name(19, '\0');
  const std::string response = message('T', two + "a" + after_name + "b" + after_name) +
                               message('D', two + std::string("\xff\xff\xff\xff\0\0\0\1x", 9)) +
                               message('Z', "I");
  const absl::StatusOr<servers::ConsoleRows> incomplete = absl::UnknownError("");
  EXPECT_EQ(servers::ParseConsoleResponse(response).value_or(incomplete).value(),
            (servers::ConsoleRows{{{"b", "x"}}}));
  EXPECT_TRUE(absl::IsFailedPrecondition(
      servers::ParseConsoleResponse(message('E', "no")).value_or(incomplete).status()));
  std::mt19937 random(1);
  for (size_t i = 0; i < response.size(); ++i) {
    EXPECT_FALSE(servers::ParseConsoleResponse(response.substr(0, i)).has_value());
    for (int round = 0; round < 100; ++round) {
      std::string damaged = response;
      damaged[i] = static_cast<char>(random());
      const auto rows = servers::ParseConsoleResponse(damaged).value_or(incomplete);
      EXPECT_LE(rows.value_or(servers::ConsoleRows()).size(), 2);
    }
  }
}

}  // namespace
}  // namespace hexad::control
