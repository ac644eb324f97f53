// The real engines with Serving::secrets_dir. Their recipes run in a plain directory, in private mount
// and network namespaces whose only interface is loopback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pwd.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "launcher/machine/process.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "servers/engines/engine.h"
#include "servers/engines/probe.h"
#include "servers/engines/renewal.h"
#include "servers/engines/serve_script.h"

namespace hexad::launcher {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr char kHostileSecret[] = R"(s3cret' "q" \n $(id) `id`;#%:*)";
constexpr char kOwnAddress[] = "192.0.2.1";
constexpr char kIdleAddress[] = "192.0.2.2";  // nothing is routed there

class ServersTls : public testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0 || unshare(CLONE_NEWNS | CLONE_NEWNET) != 0) {
      GTEST_SKIP() << "it needs root, and its own namespaces";
    }
    ASSERT_EQ(mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    ASSERT_EQ(mount("none", "/run", "tmpfs", 0, "mode=755"), 0);
    const mode_t mask = umask(022);
    for (const char* path :
         {servers::kServerFolder, servers::kServerTemporary, "/run/test/temporary"}) {
      std::filesystem::create_directories(path);
    }
    umask(mask);
    serving_ = {.volume = "shop",
                .user = "",
                .temporary = "/run/test/temporary",
                .recipe_dir = "/run/test/" + std::string(120, 'r'),
                .port = 7000,
                .secrets_dir = "/run/test/the admin's $dir"};
    Must(absl::StrCat("ip link set lo up && ip address add ", kOwnAddress, "/32 dev lo && mkdir ",
                      process::Quoted(serving_.secrets_dir), " && chmod 700 /run/test"));
    MakeAuthority("ca");
    Issue("first");
    SetPassword(kHostileSecret);
  }
  void TearDown() override {
    if (server_) Stop();
    if (HasFailure()) std::cerr << Log();
  }

  // Returns stdout and stderr, after "failed: " if the command failed.
  static std::string Shell(const std::string& line) {
    FILE* run = popen(absl::StrCat("cd /run/test && { ", line, "\n} 2>&1 </dev/null").c_str(), "r");
    std::array<char, 4096> read{};
    std::string output;
    while (fgets(read.data(), read.size(), run) != nullptr) output += read.data();
    return absl::StrCat(pclose(run) == 0 ? "" : "failed: ", absl::StripAsciiWhitespace(output));
  }
  static void Must(const std::string& line) { ASSERT_THAT(Shell(line), Not(Fails())) << line; }
  static testing::Matcher<std::string> Fails(const std::string& text = "") {
    return testing::AllOf(testing::StartsWith("failed: "), HasSubstr(text));
  }
  template <typename Condition>
  static bool Eventually(Condition holds) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(120);
    while (!holds()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
  }
  static std::string Log() { return process::ReadFile("/run/test/log").value_or(""); }

  std::string InSecrets(const std::string& line) const {
    return absl::StrCat("cd ", process::Quoted(serving_.secrets_dir), " && umask 077 && ", line);
  }
  void MakeAuthority(const std::string& name) {
    Must(InSecrets(absl::StrCat("openssl req -x509 ", kNewKey, " -subj /CN=", name, " -keyout ",
                                name, ".key -out ", name, ".crt")));
  }
  void Issue(const std::string& name, const std::string& authority = "ca", int days = 2) {
    Must(InSecrets(absl::StrCat(
        "openssl req -new ", kNewKey, " -subj /CN=", name, " -addext subjectAltName=IP:",
        kOwnAddress, " -keyout tls.key | openssl x509 -req -copy_extensions copy -CA ", authority,
        ".crt -CAkey ", authority, ".key -days ", days, " -out tls.crt")));
  }
  void SetPassword(const std::string& password) {
    std::ofstream(serving_.secrets_dir + "/password") << password << "\n";
    std::ofstream(serving_.secrets_dir + "/pgpass")
        << "*:*:*:postgres:" << absl::StrReplaceAll(password, {{"\\", "\\\\"}, {":", "\\:"}})
        << "\n";
    Must(InSecrets("chmod 600 password pgpass"));
  }

  void Use(servers::Engine engine) {
    engine_ = std::move(engine);
    serving_.user = getpwnam(engine_.user.c_str()) != nullptr ? engine_.user : "nobody";
  }
  // Returns whether the server serves; false if it exited.
  bool Start() {
    const std::vector<std::string> command = servers::CommandToServe(engine_, serving_).value();
    std::ofstream(servers::LineageFile(serving_.recipe_dir)) << "1 false false\n";
    std::vector<std::string> tied = {"/usr/bin/setpriv", "--pdeathsig", "KILL"};
    tied.insert(tied.end(), command.begin(), command.end());
    server_ =
        Spawn({.argv = tied, .log_file = "/run/test/log", .directory = servers::kServerFolder})
            .value();
    EXPECT_TRUE(Eventually([this] { return HasExited() || Serves(); }));
    return !HasExited();
  }
  // Without secrets: the state that an import or a backtrack may bring.
  void PrepareLocally(const std::string& input) {
    const std::string secrets_dir = std::exchange(serving_.secrets_dir, "");
    ASSERT_TRUE(Start());
    Must(absl::StrCat("printf '%s\\n' ", process::Quoted(input), " | ",
                      engine_.connect(serving_.port)));
    Stop();
    serving_.secrets_dir = secrets_dir;
  }
  void Stop() {
    Signal(*server_, engine_.stop_signal).IgnoreError();  // it may have exited
    if (!Eventually([this] { return HasExited(); })) {
      ADD_FAILURE() << "it did not stop; killing it: " << Signal(*server_, SIGKILL);
    }
    server_.reset();
  }
  bool HasExited() const { return StateOf(*server_) == ProcessState::kDown; }
  bool Serves() const {
    servers::ServerProbe probe(engine_, serving_);
    std::optional<servers::Greeting> greeting;
    Eventually([&] { return (greeting = probe.Poll()).has_value(); });
    return greeting == servers::Greeting::kServes;
  }
  std::string Connect(std::vector<std::string> hosts = {kOwnAddress}) const {
    return engine_.connect_tls({std::move(hosts), serving_.port, serving_.secrets_dir});
  }
  std::string Refusal() const {
    return process::ProblemOf(servers::RecipeRefusal(engine_, serving_)).why;
  }

  void ExpectPasswordHidden() {
    EXPECT_THAT(Log(), Not(HasSubstr("s3cret")));
    EXPECT_EQ(
        Shell(absl::StrCat("! grep -rls 's3cre[t]' /run/hexad ", serving_.recipe_dir, " /proc/",
                           server_->pid, "/cmdline /proc/", server_->pid, "/environ")),
        "");
  }
  // `protocol` tells openssl how to start TLS.
  void ExpectRenewal(const std::string& protocol) {
    const auto presents = [&](const std::string& name) {
      return Shell(absl::StrCat("openssl s_client -connect ", kOwnAddress, ":", serving_.port, " ",
                                protocol, " 2>&1 | grep -q '^subject=.*", name, "'"))
          .empty();
    };
    EXPECT_EQ(servers::RenewCertificate(engine_, serving_), absl::OkStatus());
    Issue("expired", "ca", -1);
    EXPECT_THAT(process::ProblemOf(servers::RenewCertificate(engine_, serving_)).why,
                HasSubstr("expired"));
    EXPECT_TRUE(presents("first"));
    Issue("second");
    EXPECT_EQ(servers::RenewCertificate(engine_, serving_), absl::OkStatus());
    EXPECT_TRUE(Eventually([&] { return presents("second"); }));
    EXPECT_FALSE(HasExited());
  }
  void ExpectExposureNotice(std::vector<std::string> options) {
    serving_.options = std::move(options);
    const std::string secrets_dir = std::exchange(serving_.secrets_dir, "");
    ASSERT_TRUE(Start());
    EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir),
                Contains(HasSubstr("other machines can")));
    Stop();
    serving_.secrets_dir = secrets_dir;
  }

  static constexpr char kNewKey[] = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  servers::Engine engine_ = servers::Redis();
  servers::Serving serving_;
  std::optional<ProcessIdentity> server_;
};

TEST_F(ServersTls, NamesTheCauseOfAnUnusableSecret) {
  const auto expect_refusal = [this](const std::string& file, const std::string& cause) {
    const absl::Status status = servers::CommandToServe(engine_, serving_).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << file << ": " << cause;
    EXPECT_THAT(process::ProblemOf(status).why, HasSubstr("/" + file));
    EXPECT_THAT(process::ProblemOf(status).why, HasSubstr(cause));
  };
  MakeAuthority("foreign");
  for (const auto& [file, damage, cause] : std::vector<std::array<std::string, 3>>{
           {"tls.crt", "rm $f", "No such file"},
           {"tls.crt", ": >$f", "empty"},
           {"tls.crt", "head -n 4 saved >$f", "is damaged"},
           {"tls.crt", "head -n 4 saved >>$f", "is damaged"},
           {"tls.crt", "truncate -s 2M $f", "larger than"},
           {"tls.key", "cp foreign.key $f", "is not the key of"},
           {"tls.key", "openssl pkey -in saved -aes128 -passout pass:word -out $f", "unencrypted"},
           {"ca.crt", "echo text >$f", "is damaged"},
           {"password", "rm $f", "No such file"},
           {"password", "echo >$f", "empty"},
           {"password", "echo two >>$f", "one line"},
           {"password", "printf %0257d 0 >$f", "at most 256"}}) {
    Must(InSecrets(absl::StrCat("f=", file, " && cp $f saved && ", damage)));
    expect_refusal(file, cause);
    Must(InSecrets("mv saved " + file));
  }
  EXPECT_EQ(servers::CommandToServe(engine_, serving_).status(), absl::OkStatus());
  Issue("old", "ca", -1);
  expect_refusal("tls.crt", "expired on");
  Issue("other", "foreign");
  expect_refusal("tls.crt", "does not verify against ca.crt");
}

TEST_F(ServersTls, Postgres) {
  Use(servers::Postgres());
  if (!engine_.IsInstalled()) GTEST_SKIP() << engine_.install;
  PrepareLocally(R"(CREATE ROLE open LOGIN; CREATE ROLE app LOGIN PASSWORD 'app';
    ALTER ROLE postgres PASSWORD 'old' VALID UNTIL '2001-01-01';
    ALTER SYSTEM SET ssl = off; ALTER SYSTEM SET log_statement = 'all';
    ALTER SYSTEM SET hba_file = '/run/hexad/volume/postgres/data/pg_hba.conf';
    COPY (SELECT 'host all all all trust') TO '/run/hexad/volume/postgres/data/pg_hba.conf';)");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
  ExpectExposureNotice({"-c", "listen_addresses=*"});
  ASSERT_TRUE(Start());
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir),
              Contains(HasSubstr("password: listen_addresses")));
  EXPECT_EQ(Shell(Connect({kIdleAddress, kOwnAddress}) + " -XAtc 'SELECT 42'"), "42");
  for (const char* host : {"127.0.0.1", kOwnAddress}) {
    const auto log_in = [host](const std::string& words) {
      return Shell(absl::StrCat("psql -XwAtc 'SELECT 1' 'dbname=postgres port=7000 host=", host,
                                " ", words, "'"));
    };
    EXPECT_EQ(log_in("user=app password=app"), "1");
    EXPECT_THAT(log_in("user=app password=app sslmode=disable"), Fails("no encryption"));
    EXPECT_THAT(log_in("user=postgres"), Fails("no password supplied"));
    EXPECT_THAT(log_in("user=postgres password=old"), Fails("authentication failed"));
    EXPECT_THAT(log_in("user=open password=any"), Fails("authentication failed"));
  }
  EXPECT_THAT(Shell(Connect() + " -Xc \"COPY (SELECT 1) TO '/proc/self/fd/9/pg_hba.conf'\""),
              Fails("Permission denied"));
  ExpectRenewal("-starttls postgres");
  ExpectPasswordHidden();
  EXPECT_THAT(Log(), Not(HasSubstr("SCRAM-SHA-256$")));

  // After a crash, this change is only in the WAL.
  Must(Connect() + " -Xc \"ALTER ROLE postgres PASSWORD 'changed'\"");
  ASSERT_EQ(Signal(*server_, SIGQUIT), absl::OkStatus());
  Stop();
  ASSERT_TRUE(Start());
  EXPECT_EQ(Shell(Connect() + " -XAtc 'SELECT 42'"), "42");
}

TEST_F(ServersTls, Mariadb) {
  Use(servers::Mariadb());
  if (!engine_.IsInstalled()) GTEST_SKIP() << engine_.install;
  PrepareLocally(
      R"(CREATE USER open, ''@localhost, ''@'%', root@'192.0.2.%', app IDENTIFIED BY 'app',
    either IDENTIFIED VIA mysql_native_password OR unix_socket;
    CREATE ROLE staff; GRANT staff TO app; ALTER USER root@localhost IDENTIFIED BY 'old';)");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
  ExpectExposureNotice({"--bind-address=0.0.0.0"});
  for (const auto& [option, cause] : std::vector<std::array<std::string, 2>>{
           {"--skip-grant-tables", "skip-grant-tables"}, {"--init-file=/dev/null", "init-file"}}) {
    serving_.options = {option};
    ASSERT_FALSE(Start());
    EXPECT_THAT(Refusal(), HasSubstr(cause));
  }
  serving_.options = {"--skip-ssl",
                      "--require-secure-transport=OFF",
                      "--bind-address=127.0.0.1",
                      "--general-log",
                      "--log-bin=binlog",
                      "--skip-name-resolve"};
  ASSERT_TRUE(Start());
  EXPECT_EQ(Shell(Connect({kIdleAddress, kOwnAddress}) + " -Ne 'SELECT 42'"), "42");
  for (const char* host : {"127.0.0.1", kOwnAddress}) {
    const auto log_in = [host](const std::string& words) {
      return Shell(absl::StrCat("mariadb --no-defaults -Ne 'SET ROLE staff; SELECT 1' -P 7000 -h ",
                                host, " --skip-ssl-verify-server-cert ", words));
    };
    EXPECT_EQ(log_in("--ssl -u app -papp"), "1");
    EXPECT_THAT(log_in("--skip-ssl -u app -papp"), Fails("ERROR"));
    for (const char* login :
         {"root", "root -pold", "anybody", "open", "either", "hexad-supervisor"}) {
      EXPECT_THAT(log_in(absl::StrCat("--ssl -u ", login)), Fails("Access denied")) << login;
    }
  }
  ExpectRenewal("-starttls mysql");
  ExpectPasswordHidden();
  Stop();

  // If the accounts cannot be changed, the old password must not stay valid.
  Must("cd /run/hexad/volume/mariadb/data/mysql && chmod a-w global_priv.MA?");
  EXPECT_FALSE(Start());
}

TEST_F(ServersTls, Redis) {
  Use(servers::Redis());
  if (!engine_.IsInstalled()) GTEST_SKIP() << engine_.install;
  PrepareLocally(R"(ACL SETUSER open on nopass +@all
    ACL SETUSER app on >app +@all
    CONFIG SET protected-mode no
    CONFIG REWRITE)");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
  ExpectExposureNotice({"--bind", "127.0.0.1", kOwnAddress});
  serving_.options = {"--cluster-enabled", "yes"};
  ASSERT_FALSE(Start());
  EXPECT_THAT(Refusal(), HasSubstr("cluster-enabled"));
  serving_.options = {"--requirepass", "old", "--tls-port", "0", "--user", "given", "on", "NoPass"};
  ASSERT_TRUE(Start());
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir),
              Contains(HasSubstr("a password: open given")));
  EXPECT_EQ(Shell(Connect() + " SET key 42"), "OK");
  for (const char* host : {"127.0.0.1", kOwnAddress}) {
    const auto send = [host](const std::string& words) {
      return Shell(absl::StrCat("redis-cli -e -p 7000 -h ", host, " ", words));
    };
    EXPECT_EQ(send("--tls --insecure AUTH app app"), "OK");
    EXPECT_THAT(send("AUTH app app"), Fails());
    EXPECT_THAT(send("--tls --insecure GET key"), Fails("NOAUTH"));
    for (const char* login : {"old", "open any", "given any", "hexad-supervisor any"}) {
      EXPECT_THAT(send(absl::StrCat("--tls --insecure AUTH ", login)), Fails("WRONGPASS")) << login;
    }
  }
  ExpectRenewal("");
  // Redis reports that it is loading only after a login, so the probe must get past NOAUTH.
  EXPECT_THAT(Shell(Connect() + " INFO commandstats"),
              testing::ContainsRegex("cmdstat_ping:calls=[1-9]"));
  ExpectPasswordHidden();

  Must(Connect() + " -e CONFIG SET requirepass '' port 7001 && " + Connect() +
       " -e CONFIG REWRITE");
  Stop();
  SetPassword("new");
  ASSERT_TRUE(Start());
  EXPECT_EQ(Shell(Connect() + " GET key"), "42");
  EXPECT_THAT(Shell("redis-cli -e -p 7000 --tls --insecure GET key"), Fails("NOAUTH"));
  EXPECT_THAT(Shell("redis-cli -e -p 7001 PING"), Fails("refused"));
  Must(Connect() + " -e CONFIG REWRITE");
  Stop();

  // A copy of this data still works on a local cluster.
  serving_.secrets_dir = "";
  ASSERT_TRUE(Start());
  EXPECT_EQ(Shell(engine_.connect(serving_.port) + " GET key"), "42");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
}

}  // namespace
}  // namespace hexad::launcher
