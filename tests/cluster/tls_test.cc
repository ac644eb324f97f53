// Mutual TLS and roles, against six nodes in this process and a real compute and mount.
#include <gmock/gmock.h>
#include <grpcpp/generic/generic_stub.h>
#include <openssl/crypto.h>
#include <signal.h>

#include <chrono>
#include <fstream>
#include <map>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "launcher/machine/process.h"
#include "proto/caller.h"
#include "proto/channel.h"
#include "proto/compute.pb.h"
#include "proto/frame_codec.h"
#include "proto/mount.pb.h"
#include "proto/node.grpc.pb.h"
#include "proto/request_codec.h"
#include "proto/segment.pb.h"
#include "proto/tls/credentials.h"
#include "proto/tls/diagnosis.h"
#include "tests/cluster/engine_fixture.h"
#include "tests/cluster/hexad_command.h"
#include "tests/unit/http_get.h"
#include "tests/unit/test_certificates.h"

namespace hexad::proto::tls {
namespace {

using ::testing::HasSubstr;
using unit::TestCertificates;

constexpr Duration kTlsTimeout = Duration::Seconds(30) * HEXAD_SLOWNESS;
constexpr std::array kAllRoles = {Role::kNode, Role::kReader, Role::kWriter, Role::kCompute,
                                  Role::kAdmin};

// From the generated code, so that a new method cannot be forgotten.
std::set<std::string> AllMethods() {
  std::set<std::string> methods;
  for (const auto* message : {v1::NodeDescription::descriptor(), v1::WriterFrame::descriptor(),
                              v1::ComputeRole::descriptor(), v1::MountRequest::descriptor()}) {
    const auto* file = message->file();
    for (int i = 0; i < file->service_count(); ++i) {
      const auto* service = file->service(i);
      for (int j = 0; j < service->method_count(); ++j) {
        methods.insert(absl::StrCat("/", service->full_name(), "/", service->method(j)->name()));
      }
    }
  }
  return methods;
}

// As docs/guides/security.md lists them.
bool MayCall(Role role, const std::string& method) {
  static const std::map<Role, std::string> kAdded = {
      {Role::kNode,
       "Node/Describe Node/ReadRegisters Node/ReadCopies Segment/Gossip Segment/Summarize "
       "Segment/Scrub Segment/Fill Segment/ExchangeStamps"},
      {Role::kReader,
       "Node/Describe Node/ReadRegisters Node/ReadCopies Segment/Log Segment/ReadPage "
       "Segment/ReadMany Segment/ReadRun Segment/ScanRun "
       "Compute/Describe Compute/Role Compute/ReadPages "
       "Compute/PinReadPoint Compute/Locate Compute/RecentCommits Mount/Describe "
       "Mount/RecentCommits"},
      {Role::kWriter, "Node/PrepareRegister Node/AcceptRegister Compute/WritePages Mount/Flush"},
      // Form is missing because the test's empty request is for a new cluster.
      {Role::kCompute,
       "Node/InstallMembership Node/RebuildCopies Node/DiscardDisk Node/RaiseFloor "
       "Node/ExpireHistory Node/DropSegments"}};
  if (role == Role::kAdmin) return true;
  for (const absl::string_view entry : absl::StrSplit(kAdded.at(role), ' ')) {
    const std::vector<std::string> parts = absl::StrSplit(entry, '/');
    if (method == absl::StrCat("/hexad.v1.", parts[0], "Service/", parts[1])) return true;
  }
  return role > Role::kReader && MayCall(static_cast<Role>(static_cast<int>(role) - 1), method);
}

// Sends one message, which also works for a stream.
grpc::Status Call(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
                  const std::string& request = "") {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() +
                       std::chrono::milliseconds(kTlsTimeout.millis()));
  grpc::CompletionQueue queue;
  const auto await = [&queue] {
    void* tag = nullptr;
    bool ok = false;
    return queue.Next(&tag, &ok) && ok;
  };
  const auto call = grpc::GenericStub(channel).PrepareCall(&context, method, &queue);
  call->StartCall(&queue);
  await();
  const grpc::Slice bytes(request);
  call->WriteLast(grpc::ByteBuffer(&bytes, 1), {}, &queue);
  await();
  grpc::ByteBuffer response;
  do {
    call->Read(&response, &queue);
  } while (await());
  grpc::Status status;
  call->Finish(&status, &queue);
  await();
  return status;
}

bool Eventually(const std::function<bool()>& condition) {
  const auto end =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(kTlsTimeout.millis());
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return true;
}

class TlsTest : public ::testing::Test {
 protected:
  TlsTest() {
    for (const Role role : kAllRoles) certificates.Write(role);
    cluster = std::make_unique<in_process::LocalCluster>(6, certificates.root());
    node = cluster->topology().nodes.front().address;
    std::ofstream(cluster_file) << topology::FormatTopology(cluster->topology());
  }
  ~TlsTest() override {
    for (const auto& child : children) {
      EXPECT_TRUE(launcher::Signal(child, SIGKILL).ok());
      EXPECT_TRUE(
          Eventually([&] { return launcher::StateOf(child) == launcher::ProcessState::kDown; }));
    }
  }

  std::string DirectoryOf(Role role) const { return certificates.root() + "/" + NameOf(role); }
  const Credentials* As(Role role) const { return Credentials::Open(DirectoryOf(role)).value(); }
  absl::StatusOr<std::unique_ptr<compute::Cluster>> ConnectWith(const std::string& tls_dir) const {
    topology::Topology nodes = cluster->topology();
    nodes.tls_dir = tls_dir;
    return compute::Cluster::Connect(nodes, kTlsTimeout);
  }
  // Returns its address once it accepts connections.
  std::string Start(const std::string& program, Role role, const char* server_name,
                    const std::vector<std::string>& flags) {
    std::string address = cluster->ReserveAddress();
    std::vector<std::string> command = {"/usr/bin/setpriv",
                                        "--pdeathsig=KILL",
                                        cluster_test::BinDir() + "/" + program,
                                        "--topology",
                                        cluster_file,
                                        "--listen",
                                        address,
                                        "--tls",
                                        DirectoryOf(role)};
    command.insert(command.end(), flags.begin(), flags.end());
    children.push_back(launcher::Spawn({command, certificates.root() + "/log"}).value());
    EXPECT_TRUE(Eventually([&] { return DiagnoseConnection(address, As(role), server_name).ok(); }))
        << std::ifstream(certificates.root() + "/log").rdbuf();
    return address;
  }
  std::shared_ptr<compute::Volume> CreateAsWriter() const {
    const auto writer = ConnectWith(DirectoryOf(Role::kWriter)).value();
    EXPECT_TRUE(writer->Create("v", {}).ok());
    return writer->Open("v", {}).value();
  }

  const TestCertificates certificates;
  const std::string cluster_file = certificates.root() + "/topology.toml";
  std::unique_ptr<in_process::LocalCluster> cluster;
  std::string node;  // the first one's address
  std::vector<launcher::ProcessIdentity> children;
};

TEST(Roles, EveryMethodHasOneRow) {
  EXPECT_THAT(MethodsWithRoles(), ::testing::UnorderedElementsAreArray(AllMethods()));
  EXPECT_FALSE(Authorize(Role::kAdmin, "/hexad.v1.NodeService/Unknown").ok());
}

TEST_F(TlsTest, EveryRoleAgainstEveryMethod) {
  const auto volume = CreateAsWriter();  // keeps the mount waiting
  const std::string mount_point = certificates.root() + "/mount";
  std::filesystem::create_directory(mount_point);
  const std::map<std::string, std::pair<std::string, const char*>> servers = {
      {"/hexad.v1.NodeService", {node, kNodeServer}},
      {"/hexad.v1.SegmentService", {node, kNodeServer}},
      {"/hexad.v1.ComputeService",
       {Start("hexad-compute", Role::kCompute, kComputeServer, {"--no-repair"}), kComputeServer}},
      {"/hexad.v1.MountService",
       {Start("hexad-mount", Role::kWriter, kMountServer,
              {"--volume", "v", "--dir", mount_point, "--standby", "--private"}),
        kMountServer}}};
  const TestCertificates others;
  CertificateFiles foreign = others.Issue(Role::kAdmin);
  foreign.ca += certificates.authority().certificate();  // it trusts the servers
  const Credentials* stranger = Credentials::Open(others.Write("stranger", foreign)).value();

  for (const auto& [service, server] : servers) {
    const auto& [address, name] = server;
    std::map<Role, std::shared_ptr<grpc::Channel>> channels;
    for (const Role role : kAllRoles) channels[role] = Connect(address, As(role), name);
    for (const std::string& method : AllMethods()) {
      if (!method.starts_with(service)) continue;
      for (const auto& [role, channel] : channels) {
        grpc::Status status;  // a handshake may time out on a busy machine
        EXPECT_TRUE(Eventually([&, &channel = channel] {
          status = Call(channel, method);
          return channel->GetState(false) == GRPC_CHANNEL_READY;
        }));
        EXPECT_EQ(status.error_code() != grpc::PERMISSION_DENIED, MayCall(role, method))
            << NameOf(role) << " " << method << ": " << status.error_message();
      }
      for (const Credentials* outsider : {stranger, static_cast<const Credentials*>(nullptr)}) {
        const auto channel = Connect(address, outsider, name);
        EXPECT_EQ(Call(channel, method).error_code(), grpc::UNAVAILABLE) << method;
      }
    }
  }
}

TEST_F(TlsTest, AComputeAdmitsNodesButFormsNoCluster) {
  v1::FormRequest join;
  join.set_joins(true);
  const auto channel = Connect(node, As(Role::kCompute));
  EXPECT_TRUE(Eventually([&] {
    return Call(channel, "/hexad.v1.NodeService/Form", join.SerializeAsString()).error_code() ==
           grpc::INVALID_ARGUMENT;
  }));
}

TEST_F(TlsTest, AReaderReadsAndChangesNothing) {
  const auto volume = CreateAsWriter();
  const Lsn first = compute::Put(*volume, 1, "first").value();
  EXPECT_TRUE(compute::Put(*volume, 1, "later").ok());
  const auto reader = ConnectWith(DirectoryOf(Role::kReader)).value();
  compute::OpenOptions read_only;
  read_only.read_only = true;
  const auto past = reader->Open("v", read_only).value();
  ASSERT_TRUE(Eventually([&] { return past->PinReadPointAt(first).ok(); }));
  EXPECT_EQ(past->Locate(first).value().before->lsn, first);
  EXPECT_EQ(past->ReadPage(PageNo(1), first).value().page.substr(0, 5), "first");

  EXPECT_THAT(reader->Open("v", {}).status().ToString(),
              HasSubstr("has role reader, but writing to a volume needs role writer"));
  EXPECT_TRUE(absl::IsPermissionDenied(reader->Create("w", {})));
  EXPECT_TRUE(absl::IsPermissionDenied(reader->Drop("v", true)));
  // The nodes do not rely on the client's own check.
  const compute::VolumeStatus status = volume->Status();
  const quorum::Membership& pg = status.manifest.pgs.front();
  const quorum::Envelope to{status.manifest.timeline, pg.pg, EpochId{9, 9}, pg.epoch};
  const auto channel = Connect(node, As(Role::kReader));
  for (const quorum::SegmentRequest& request : std::vector<quorum::SegmentRequest>{
           quorum::Seal{to}, quorum::Append{to, first, first, {}},
           quorum::Poll{to, 1, true, quorum::LeaseAction::kRenew}}) {
    v1::WriterFrame frame;
    ToWire(request, frame.add_requests());
    EXPECT_TRUE(Eventually([&] {
      return Call(channel, "/hexad.v1.SegmentService/Log", frame.SerializeAsString())
                 .error_code() == grpc::PERMISSION_DENIED;
    }));
  }
  EXPECT_TRUE(compute::Put(*volume, 1, "still the writer").ok());
}

TEST_F(TlsTest, AReaderSeesADropThatTwoOfFourNodesMissed) {
  CreateAsWriter();
  for (const int away : {5, 6}) cluster->Stop(away);
  ASSERT_TRUE(ConnectWith(DirectoryOf(Role::kCompute)).value()->Drop("v", /*force=*/true).ok());
  for (const int away : {1, 2}) cluster->Stop(away);
  for (const int back : {5, 6}) cluster->Start(back);
  const absl::Status found = ConnectWith(DirectoryOf(Role::kReader)).value()->Find("v").status();
  EXPECT_TRUE(absl::IsNotFound(found)) << found;
}

TEST_F(TlsTest, NodesListTheAnnouncementsOfWritersButNotOfReaders) {
  const auto is_listed_after = [&](Role role) {
    v1::Caller caller;
    caller.set_id(7);
    caller.set_kind("server");
    v1::DescribeRequest request;
    request.set_with_callers(true);
    v1::NodeDescription described;
    const auto stub = v1::NodeService::NewStub(Connect(node, As(role)));
    EXPECT_TRUE(Eventually([&] {
      grpc::ClientContext context;
      context.AddMetadata(kCallerKey, caller.SerializeAsString());
      return stub->Describe(&context, request, &described).ok();
    }));
    return described.callers_size() > 0;
  };
  EXPECT_FALSE(is_listed_after(Role::kReader));
  EXPECT_TRUE(is_listed_after(Role::kWriter));
}

TEST_F(TlsTest, NodesCatchUpFromEachOther) {
  auto volume = CreateAsWriter();
  cluster->Stop(1);
  const Lsn missed = compute::Put(*volume, 1, "missed").value();
  volume.reset();
  cluster->Start(1);
  const auto stub = v1::NodeService::NewStub(Connect(node, As(Role::kNode)));
  v1::DescribeRequest request;
  request.set_with_segments(true);
  EXPECT_TRUE(Eventually([&] {
    grpc::ClientContext context;
    v1::NodeDescription described;
    return stub->Describe(&context, request, &described).ok() && described.segments_size() == 1 &&
           described.segments(0).scl() >= missed.value();
  }));
}

TEST_F(TlsTest, EachWrongClientLearnsTheCause) {
  const auto error_with = [&](const std::string& tls_dir) {
    return ConnectWith(tls_dir).status().ToString();
  };
  const TestCertificates others;
  EXPECT_THAT(error_with(""), HasSubstr(node + ": it requires TLS"));
  EXPECT_THAT(error_with(others.Write(Role::kAdmin)), HasSubstr("'node.test' was not signed by"));
  CertificateFiles unknown = others.Issue(Role::kAdmin);
  unknown.ca += certificates.authority().certificate();
  EXPECT_THAT(error_with(others.Write("unknown", unknown)), HasSubstr("it rejects"));
  const auto expired = certificates.Issue(Role::kAdmin, TestCertificates::kYear + 1);
  EXPECT_THAT(error_with(certificates.Write("expired", expired)), HasSubstr("tls.crt expired on"));
  EXPECT_THAT(DiagnoseConnection(node, As(Role::kAdmin), kComputeServer).ToString(),
              HasSubstr("does not have the name compute.hexad"));
  const in_process::LocalCluster plain(1);
  EXPECT_THAT(
      DiagnoseConnection(plain.topology().nodes.front().address, As(Role::kAdmin)).ToString(),
      HasSubstr("does not use TLS"));
  EXPECT_THAT(DiagnoseConnection(cluster->ReserveAddress(), As(Role::kAdmin)).ToString(),
              HasSubstr("Connection refused"));
}

TEST_F(TlsTest, RenewsWithoutARestartAndIgnoresBadFiles) {
  const std::string metrics = cluster->ReserveAddress();
  const std::string address =
      Start("hexad-compute", Role::kCompute, kComputeServer, {"--metrics", metrics});
  const auto logged = [&](const std::string& text) {
    return Eventually([&] {
      std::stringstream log;
      log << std::ifstream(certificates.root() + "/log").rdbuf();
      return log.str().find(text) != std::string::npos;
    });
  };
  const auto serves = [&](const Credentials* client) {
    return Eventually([&] {
      return Call(Connect(address, client, kComputeServer), "/hexad.v1.ComputeService/Describe")
          .ok();
    });
  };
  const CertificateFiles old = certificates.Issue(Role::kCompute);
  certificates.Write("compute", {old.ca, "", old.key});
  EXPECT_TRUE(logged("keeping the previous certificate: " + DirectoryOf(Role::kCompute)));
  EXPECT_TRUE(serves(As(Role::kAdmin)));

  // A new authority, whose clients do not know the old one.
  const TestCertificates next;
  CertificateFiles renewed = next.Issue(Role::kCompute, 100 * control::Authority::kDaySeconds);
  renewed.ca += old.ca;
  const int64_t expires_s = ReadIdentity(certificates.Write("compute", renewed)).value().expires_s;
  EXPECT_TRUE(logged("loaded a new certificate, valid until " + FormatUnixSeconds(expires_s)));
  EXPECT_TRUE(serves(Credentials::Open(next.Write(Role::kAdmin)).value()));
  EXPECT_THAT(unit::HttpGet(std::stoi(metrics.substr(metrics.rfind(':') + 1)), "/metrics"),
              HasSubstr(absl::StrCat("hexad_certificate_expiry_timestamp_seconds ", expires_s)));
}

// A command may hash a file before it connects, and then exit during a handshake.
TEST(TlsDeathTest, OpenSslIsNotCleanedUpAtExit) {
  ::testing::GTEST_FLAG(death_test_style) = "threadsafe";
  EXPECT_EXIT(
      {
        OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_DIGESTS, nullptr);
        OPENSSL_atexit([] { _exit(1); });
        std::exit(0);
      },
      ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace hexad::proto::tls
