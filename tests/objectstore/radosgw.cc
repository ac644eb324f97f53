// The S3 store against Ceph's gateway on loopback, which checks signatures and payload hashes.
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <fstream>

#include "quorum/base/check.h"
#include "replication/store/open_archive.h"
#include "replication/store/s3_store.h"
#include "tests/objectstore/contract.h"

namespace hexad::backup {
namespace {

class Gateway {
 public:
  Gateway() {
    // The shell prints its pid and becomes the server.
    const std::string command =
        "echo $$; exec setpriv --pdeathsig TERM tests/cluster/backup/s3-server \"$HOME/ceph\"";
    output_ = popen(command.c_str(), "re");
    std::array<char, 100> line = {};
    INVARIANT(output_ != nullptr && fgets(line.data(), line.size(), output_) != nullptr);
    pid_ = std::stoi(line.data());
    INVARIANT(fgets(line.data(), line.size(), output_) != nullptr);
    endpoint_ = line.data();
    endpoint_.pop_back();
    INVARIANT(endpoint_.starts_with("http://127.0.0.1:"));
  }
  ~Gateway() {
    kill(pid_, SIGTERM);
    pclose(output_);
  }

  const std::string& endpoint() const { return endpoint_; }
  const Sandbox& files() const { return box_; }

 private:
  Sandbox box_;
  FILE* output_ = nullptr;
  pid_t pid_ = 0;
  std::string endpoint_;
};

// The gateway starts before the first test's own Sandbox, and stops after the last.
class GatewayEnvironment : public testing::Environment {
 public:
  void SetUp() override { gateway.emplace(); }
  void TearDown() override { gateway.reset(); }

  std::optional<Gateway> gateway;
};
auto* const kEnvironment =
    static_cast<GatewayEnvironment*>(testing::AddGlobalTestEnvironment(new GatewayEnvironment));

std::string Endpoint() { return kEnvironment->gateway->endpoint(); }
std::string NewUrl() { return "s3://backups/" + RandomHexId(); }

// Small pages, so that listings need the gateway's continuation tokens.
std::unique_ptr<ObjectStore> Connect(const std::string& url, const std::string& endpoint) {
  return std::make_unique<S3Store>(
      S3Connection{ParseS3Address(url, endpoint, "us-east-1").value()},
      [](bool) { return S3Credentials{"hexad", "made-up-secret"}; }, 2);
}

ArchiveLocation NewLocation(Sandbox& box) {
  box.Set("AWS_ACCESS_KEY_ID", "hexad");
  box.Set("AWS_SECRET_ACCESS_KEY", "made-up-secret");
  return ResolveLocation({NewUrl(), box.Path("key"), Endpoint()}).value();
}

const StoreUnderTest kS3Stores[] = {
    {"PrefixThatNeedsEncoding",
     [](Sandbox&) { return Connect(NewUrl() + "/a b+c&d=%41?#<\xc3\xbc>~", Endpoint()); }},
    {"Encrypted", [](Sandbox& box) { return CreateArchive(NewLocation(box)).value().store; }},
};
INSTANTIATE_TEST_SUITE_P(S3, StoreContract, testing::ValuesIn(kS3Stores),
                         testing::PrintToStringParamName());

TEST(Radosgw, VirtualHostAddressingReachesTheSameObjects) {
  // libcurl itself resolves *.localhost to loopback.
  const std::string port = Endpoint().substr(Endpoint().rfind(':'));
  const std::string url = NewUrl();
  const auto store = Connect(url, "http://{bucket}.localhost" + port);
  ASSERT_OK(store->Put({{"v/a", "rows"}}));
  EXPECT_EQ(ListAll(*store), std::vector<std::string>{"v/a"});
  EXPECT_EQ(GetOne(*Connect(url, Endpoint()), "v/a").value(), "rows");
  EXPECT_THAT(Connect("s3://backups", Endpoint())->ListDirectories("").value(),
              testing::Contains(url.substr(url.rfind('/') + 1)));
}

TEST(Radosgw, WrongSettingsNameTheirCause) {
  Sandbox box;
  ArchiveLocation location = NewLocation(box);
  box.Set("AWS_SECRET_ACCESS_KEY", "wrong");
  EXPECT_ERROR(CreateArchive(location), kPermissionDenied, "check AWS_SECRET_ACCESS_KEY");
  box.Set("AWS_ACCESS_KEY_ID", "nobody");
  EXPECT_ERROR(CreateArchive(location), kPermissionDenied, "check AWS_ACCESS_KEY_ID");
  location = NewLocation(box);
  location.url = "s3://absent";
  EXPECT_ERROR(CreateArchive(location), kFailedPrecondition, "the bucket does not exist");
}

TEST(Radosgw, HttpsNeedsATrustedCertificate) {
  const Sandbox& files = kEnvironment->gateway->files();
  Sandbox box;
  ArchiveLocation location = NewLocation(box);
  location.endpoint = files.Read("ceph/https-endpoint");
  location.endpoint.pop_back();
  EXPECT_ERROR(CreateArchive(location), kFailedPrecondition, "set AWS_CA_BUNDLE");
  box.Set("AWS_CA_BUNDLE", files.Path("ceph/certificate.pem"));
  EXPECT_OK(CreateArchive(ResolveLocation(location).value()));
}

TEST(Radosgw, AnOpenStoreReadsRenewedCredentialsAndSurvivesARekey) {
  Sandbox box;
  const ArchiveLocation location = SaveSecrets(NewLocation(box), box.Path("saved"), "").value();
  const auto store = CreateArchive(location).value().store;
  const std::string valid = box.Read("saved");
  box.Write("saved", "aws_access_key_id=hexad\naws_secret_access_key=old");
  EXPECT_ERROR(store->Put({{"v/a", "rows"}}), kPermissionDenied, "SignatureDoesNotMatch");
  box.Write("saved", valid);
  ASSERT_OK(RekeyArchive(location, box.Path("new")));
  ASSERT_OK(store->Put({{"v/a", "rows"}}));
  EXPECT_ERROR(OpenArchive(location), kUnauthenticated, "wrong key");
  ArchiveLocation rekeyed = location;
  rekeyed.key_file = box.Path("new");
  EXPECT_EQ(GetOne(*OpenArchive(rekeyed).value(), "v/a").value(), "rows");
}

size_t PeakMemoryKib() {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != "VmHWM:") continue;
  size_t kib = 0;
  status >> kib;
  return kib;
}

TEST(Radosgw, TheLargestObjectsFitIn256MibOfMemory) {
  Sandbox box;
  const auto store = CreateArchive(NewLocation(box)).value().store;
  std::ofstream("/proc/self/clear_refs") << "5";  // forgets the peak of earlier tests
  std::vector<Object> objects;
  objects.push_back({"large", Incompressible(kMaxObjectBytes)});
  const size_t hash = std::hash<std::string>()(objects[0].bytes);
  ASSERT_OK(store->Put(std::move(objects)));
  const auto results = store->Get(std::vector<std::string>(8, "large"));
  ASSERT_EQ(results.size(), 1U);
  EXPECT_EQ(std::hash<std::string>()(results[0].value()), hash);
  const size_t peak_mib = PeakMemoryKib() >> 10;
  std::printf("peak memory: %zu MiB\n", peak_mib);
  EXPECT_THAT(peak_mib, testing::AllOf(testing::Gt(80U), testing::Lt(256U)));
}

}  // namespace
}  // namespace hexad::backup
