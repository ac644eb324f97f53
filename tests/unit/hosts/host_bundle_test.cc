// Bundles: what `hexad init` writes, and what `hexad join` installs or refuses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <numeric>
#include <string>

#include "absl/strings/str_format.h"
#include "launcher/hosts/admin_directory.h"
#include "launcher/hosts/bundle.h"
#include "launcher/hosts/join.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "proto/tls/certificate.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TarFiles MinimalFiles() {
  return {{"topology.toml", "t"}, {"computes", "c"}, {"env/compute", "e"}};
}

std::string WhyInvalid(const std::string& archive) {
  return std::string(DecodeBundle(archive).status().message());
}

// Overwrites bytes of the first header, and corrects its checksum.
std::string Patched(std::string archive, size_t offset, const std::string& bytes) {
  archive.replace(offset, bytes.size(), bytes);
  archive.replace(148, 8, 8, ' ');
  const int sum = std::accumulate(archive.begin(), archive.begin() + 512, 0,
                                  [](int so_far, unsigned char c) { return so_far + c; });
  return archive.replace(148, 7, absl::StrFormat("%07o", sum));
}

TEST(BundleFormat, RejectsPathsThatLeaveTheDirectoryAndLinks) {
  const std::string archive = WriteTar({{"a", "x"}});
  for (const char* path : {"../passwd", "/etc/passwd", "node/../../passwd", "./../a"}) {
    EXPECT_THAT(WhyInvalid(Patched(archive, 0, path)), HasSubstr("leaves its directory")) << path;
  }
  EXPECT_THAT(WhyInvalid(Patched(archive, 345, "..")), HasSubstr("leaves its directory"));
  EXPECT_THAT(WhyInvalid(Patched(archive, 0, "a\x1b[2J")), HasSubstr("'a\\x1b[2J' is not allowed"));
  EXPECT_THAT(WhyInvalid(Patched(archive, 156, "1")), HasSubstr("is a link"));
  EXPECT_THAT(WhyInvalid(Patched(archive, 156, "2")), HasSubstr("is a link"));
  EXPECT_THAT(WhyInvalid(Patched(archive, 156, "3")), HasSubstr("not a regular file"));
  EXPECT_THAT(WhyInvalid(Patched(archive, 124, "77777777777")), HasSubstr("truncated"));
  EXPECT_THAT(WhyInvalid(archive.substr(0, 1024) + archive), HasSubstr("a twice"));
}

TEST(BundleFormat, RejectsTruncationAndDamage) {
  const std::string archive = EncodeBundle({1, 1, "h1"}, MinimalFiles());
  const TarFiles files = DecodeBundle(archive).value().files;
  for (size_t size = 0; size < archive.size() - 512; size += 37) {
    EXPECT_FALSE(DecodeBundle(archive.substr(0, size)).ok()) << size;
  }
  const auto changed = [&files](const std::string& path, const std::string& contents) {
    TarFiles others = files;
    others[path] = contents;
    return WhyInvalid(WriteTar(others));
  };
  EXPECT_THAT(changed("computes", "d"), HasSubstr("does not match its checksum"));
  EXPECT_THAT(changed("env/n1", ""), HasSubstr("not listed"));
  EXPECT_THAT(changed("bundle.json", "{"), HasSubstr("bundle.json is damaged"));
  EXPECT_THAT(changed("bundle.json", R"({"format": 2})"), HasSubstr("format 2"));
  EXPECT_THAT(WhyInvalid("X" + archive.substr(1)), HasSubstr("header is damaged"));
  EXPECT_THAT(WhyInvalid(archive + std::string(kMaxBundleBytes, '\0')), HasSubstr("1 MiB"));
  TarFiles foreign = MinimalFiles();
  foreign["node/run.sh"] = "";
  EXPECT_THAT(WhyInvalid(EncodeBundle({1, 1, "h1"}, foreign)), HasSubstr("does not belong"));
}

class InitAndJoin : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(scratch_.data()), nullptr);
    Init({.hosts = "h1,h2,fd00::3", .serve = {"postgres"}});
  }
  void TearDown() override { fs::remove_all(scratch_); }

  std::string Path(const std::string& name) const { return scratch_ + "/" + name; }
  std::string Text(const std::string& name) const { return process::ReadFile(Path(name)).value(); }
  struct stat Stat(const std::string& name) const {
    struct stat file = {};
    EXPECT_EQ(stat(Path(name).c_str(), &file), 0) << name;
    return file;
  }
  void Init(const InitRequest& request, const std::string& directory = "prod") const {
    const auto plan = InitDirectory(Path(directory), request, /*dry_run=*/false);
    ASSERT_TRUE(plan.ok()) << plan.status();
  }
  absl::StatusOr<JoinResult> Join(const std::string& bundle, bool force = false) const {
    return JoinHost({.bundle = Path(bundle), .root = scratch_, .force = force});
  }

 private:
  std::string scratch_ = fs::temp_directory_path() / "hexad-bundle-XXXXXX";
};

TEST_F(InitAndJoin, InstallsEachRolesCertificateWithItsModes) {
  const mode_t before = umask(077);
  const auto joined = Join("prod/h2.tar");
  umask(before);
  ASSERT_TRUE(joined.ok()) << joined.status();
  EXPECT_THAT(joined->units, ElementsAre("hexad-clones", "hexad-compute", "hexad-node@n3",
                                         "hexad-node@n4", "hexad-runner", "hexad-server@postgres"));
  for (const std::string role : {"node", "compute", "writer"}) {
    EXPECT_EQ(proto::tls::NameOf(proto::tls::ReadIdentity(Path("etc/hexad/" + role)).value().role),
              role);
  }
  EXPECT_EQ(proto::tls::ReadIdentity(Path("prod/admin")).value().role, proto::tls::Role::kAdmin);
  for (const auto& [name, mode] : std::map<std::string, mode_t>{{"etc/hexad", 0755},
                                                                {"etc/hexad/topology.toml", 0644},
                                                                {"etc/hexad/node", 0750},
                                                                {"etc/hexad/node/tls.key", 0640},
                                                                {"etc/hexad/writer", 0700},
                                                                {"etc/hexad/server/password", 0600},
                                                                {"prod/ca.key", 0600},
                                                                {"prod/password", 0600},
                                                                {"prod/pgpass", 0600},
                                                                {"prod/h1.tar", 0600},
                                                                {"prod/admin/tls.key", 0600}}) {
    EXPECT_EQ(Stat(name).st_mode & 0777, mode) << name;
  }
  EXPECT_EQ(Text("etc/hexad/server/password"), Text("prod/password"));
  EXPECT_THAT(Text("prod/pgpass"), HasSubstr("fd00\\:\\:3:*:*:postgres:" + Text("prod/password")));
  EXPECT_THAT(Text("prod/h2.tar"), testing::Not(HasSubstr(Text("prod/ca.key"))));
}

TEST_F(InitAndJoin, GnuTarAgreesOnTheFormat) {
  fs::create_directory(Path("unpacked"));
  ASSERT_TRUE(
      process::RunProgram({"tar", "-xf", Path("prod/fd00__3.tar"), "-C", Path("unpacked")}).ok);
  ASSERT_TRUE(
      process::RunProgram({"tar", "-cf", Path("again.tar"), "-C", Path("unpacked"), "."}).ok);
  EXPECT_EQ(DecodeBundle(Text("again.tar")).value().files,
            DecodeBundle(Text("prod/fd00__3.tar")).value().files);
}

TEST_F(InitAndJoin, RenewalReplacesOnlyCertificatesAndKeys) {
  ASSERT_TRUE(Join("prod/h1.tar").ok());
  const ino_t topology = Stat("etc/hexad/topology.toml").st_ino;
  EXPECT_THAT(Join("prod/h1.tar").value().changed, IsEmpty());
  Init({});
  const JoinResult renewed = Join("prod/h1.tar").value();
  EXPECT_THAT(renewed.changed, ElementsAre("bundle.json", "compute/tls.crt", "compute/tls.key",
                                           "node/tls.crt", "node/tls.key", "server/tls.crt",
                                           "server/tls.key", "writer/tls.crt", "writer/tls.key"));
  EXPECT_THAT(renewed.to_restart, IsEmpty());
  EXPECT_EQ(Stat("etc/hexad/topology.toml").st_ino, topology);
}

TEST_F(InitAndJoin, NamesTheUnitsThatChangeOrGo) {
  ASSERT_TRUE(Join("prod/h1.tar").ok());
  Init({.hosts = "h1,h4,fd00::3", .no_serve = {"postgres"}, .repair_after_ms = 90'000});
  EXPECT_FALSE(fs::exists(Path("prod/h2.tar")));
  const JoinResult joined = Join("prod/h1.tar").value();
  EXPECT_THAT(joined.disabled, ElementsAre("hexad-clones", "hexad-server@postgres"));
  EXPECT_THAT(joined.to_restart, ElementsAre("hexad-compute"));
  EXPECT_FALSE(fs::exists(Path("etc/hexad/env/server-postgres")));
  EXPECT_THAT(Text("etc/hexad/computes"), HasSubstr("compute2 h4:7400\n"));
}

TEST_F(InitAndJoin, RefusesAnotherClustersAnotherHostsAndAnOlderBundle) {
  fs::copy_file(Path("prod/h1.tar"), Path("old.tar"));
  Init({});
  Init({.hosts = "h1,h2,h3", .insecure = true}, "other");
  ASSERT_TRUE(Join("prod/h1.tar").ok());
  const std::string key = Text("etc/hexad/node/tls.key");
  for (const auto& [bundle, why] :
       std::map<std::string, std::string>{{"other/h1.tar", "another cluster"},
                                          {"prod/h2.tar", "another host"},
                                          {"old.tar", "older"}}) {
    const absl::Status status = Join(bundle).status();
    EXPECT_EQ(process::ExitCodeOf(status), process::ExitCode::kRefused) << bundle;
    EXPECT_THAT(std::string(status.message()), HasSubstr(why));
  }
  for (const char* bundle : {"missing.tar", "prod", "prod/ca.crt"}) {
    EXPECT_EQ(process::ExitCodeOf(Join(bundle).status()), process::ExitCode::kUsage) << bundle;
  }
  EXPECT_THAT(std::string(Join("other/h2.tar", /*force=*/true).status().message()),
              HasSubstr("has other nodes"));
  EXPECT_EQ(Text("etc/hexad/node/tls.key"), key);

  ASSERT_TRUE(Join("other/h1.tar", /*force=*/true).ok());
  EXPECT_FALSE(fs::exists(Path("etc/hexad/node/tls.key")));
  EXPECT_THAT(Text("etc/hexad/env/n1"), testing::Not(HasSubstr("--tls")));
  EXPECT_TRUE(fs::exists(Path("etc/hexad/server/tls.key")));
}

TEST_F(InitAndJoin, TheCaIsReplacedOnlyIfBothOfItsFilesAreGone) {
  const std::string record = Text("prod/cluster.json");
  for (const std::string secret : {"ca.key", "ca.crt"}) {
    fs::rename(Path("prod/" + secret), Path("aside"));
    const absl::Status status = InitDirectory(Path("prod"), {.hosts = "h1,h2,h4"}, false).status();
    EXPECT_THAT(std::string(status.message()), HasSubstr(secret));
    fs::rename(Path("aside"), Path("prod/" + secret));
  }
  EXPECT_EQ(Text("prod/cluster.json"), record);

  ASSERT_TRUE(Join("prod/h1.tar").ok());
  fs::rename(Path("prod"), Path("lost"));
  fs::create_directory(Path("prod"));
  fs::copy_file(Path("lost/cluster.json"), Path("prod/cluster.json"));
  const HostsPlan plan = InitDirectory(Path("prod"), {}, false).value();
  EXPECT_TRUE(plan.new_authority && plan.new_password);
  EXPECT_THAT(Join("prod/h1.tar").value().changed,
              testing::IsSupersetOf({"node/ca.crt", "server/password"}));
}

TEST_F(InitAndJoin, ARestoredDirectoryNeverCatchesUpButAHostMaySkipBundles) {
  fs::copy(Path("prod"), Path("restored"), fs::copy_options::recursive);
  Init({.serve = {"redis:cart"}});
  ASSERT_TRUE(Join("prod/h1.tar").ok());
  for (int renewal = 0; renewal < 3; ++renewal) {
    Init({}, "restored");
    EXPECT_EQ(process::ProblemOf(Join("restored/h1.tar").status()).why,
              "it would stop hexad-server@cart");
    Init({});
  }
  EXPECT_TRUE(Join("prod/h1.tar").ok());
}

TEST(BundleLineage, AnOlderReleaseMayHaveMadeEitherBundle) {
  const Manifest old{.serial = 2, .host = "h1", .checksums = {{"computes", 1}}};
  const Manifest next{.serial = 3, .host = "h1", .lineage = {30}};
  EXPECT_TRUE(old.MayDescendFrom(old));
  EXPECT_TRUE(next.MayDescendFrom(old));
  EXPECT_TRUE((Manifest{.serial = 4, .host = "h1"}).MayDescendFrom(next));
  EXPECT_FALSE((Manifest{.serial = 2, .host = "h1"}).MayDescendFrom(old));
  EXPECT_FALSE((Manifest{.serial = 3, .host = "h1", .lineage = {20, 30}}).MayDescendFrom(old));
}

TEST_F(InitAndJoin, AllHostsAreRenamedAtOnceAndKeepTheirNodes) {
  ASSERT_TRUE(Join("prod/h2.tar").ok());
  for (const char* wrong :
       {"h1", "h9=x", "h1=h2", "h1=x,h2=x", "h1=x,H1=y", "h1=a/b", "h1=127.0.0.1"}) {
    EXPECT_EQ(process::ExitCodeOf(InitDirectory(Path("prod"), {.rename = wrong}, false).status()),
              process::ExitCode::kUsage)
        << wrong;
  }
  Init({.rename = "h1=10.0.0.1,h2=10.0.0.2,fd00::3=10.0.0.3"});
  EXPECT_FALSE(fs::exists(Path("prod/h2.tar")));
  EXPECT_FALSE(Join("prod/10.0.0.1.tar").ok());
  EXPECT_THAT(Join("prod/10.0.0.2.tar").value().disabled, IsEmpty());
  EXPECT_THAT(Text("etc/hexad/topology.toml"), HasSubstr("10.0.0.3:7402"));
  Init({.hosts = "10.0.0.1,h4,10.0.0.3"});
  EXPECT_FALSE(Join("prod/h4.tar").ok()) << "a replaced host took its replacement's bundle";
}

TEST_F(InitAndJoin, ExtraServerNamesOutlastARenewal) {
  const auto is_valid_for = [this](const char* name) {
    return Join("prod/h1.tar").ok() &&
           process::RunProgram({"openssl", "verify", "-CAfile", Path("prod/ca.crt"),
                                "-verify_hostname", name, Path("etc/hexad/server/tls.crt")})
               .ok;
  };
  Init({.server_names = "db.test, 10.0.0.9"});
  EXPECT_FALSE(InitDirectory(Path("prod"), {.server_names = "node.hexad"}, false).ok());
  Init({});
  EXPECT_TRUE(is_valid_for("db.test"));
  EXPECT_THAT(Text("prod/pgpass"), HasSubstr("10.0.0.9:*"));
  Init({.server_names = "none"});
  EXPECT_FALSE(is_valid_for("db.test"));
  EXPECT_TRUE(is_valid_for("h2"));
}

TEST_F(InitAndJoin, DryRunsWriteNothing) {
  ASSERT_TRUE(InitDirectory(Path("new"), {.hosts = "h1,h2,h3"}, /*dry_run=*/true).ok());
  EXPECT_FALSE(fs::exists(Path("new")));
  ASSERT_TRUE(JoinHost({.bundle = Path("prod/h1.tar"), .root = Path("new"), .dry_run = true}).ok());
  EXPECT_FALSE(fs::exists(Path("new")));
}

}  // namespace
}  // namespace hexad::launcher
