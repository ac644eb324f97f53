#include "tests/cluster/local_cluster.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>

#include "proto/channel.h"
#include "proto/node.grpc.pb.h"
#include "proto/tls/credentials.h"
#include "quorum/base/check.h"

namespace hexad::in_process {
namespace {

constexpr Duration kConnectTimeout = Duration::Seconds(20 * HEXAD_SLOWNESS);

// Binds the socket to a free port. The kernel gives that port to no other process, even while its
// node is stopped. The node can bind it too, because this socket never listens.
int ReservePort(int fd) {
  const int on = 1;
  INVARIANT(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof address;
  INVARIANT(bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  INVARIANT(getsockname(fd, reinterpret_cast<sockaddr*>(&address), &length) == 0);
  return ntohs(address.sin_port);
}

std::string NewFolder() {
  std::string pattern = (std::filesystem::temp_directory_path() / "hexad-test-XXXXXX").string();
  INVARIANT(mkdtemp(pattern.data()) != nullptr);
  return pattern;
}

std::unique_ptr<v1::NodeService::Stub> StubOf(const std::string& address,
                                              const std::string& tls_dir) {
  return v1::NodeService::NewStub(
      proto::Connect(address, proto::tls::Credentials::Open(tls_dir).value()));
}

void SetDeadline(grpc::ClientContext& context) {
  context.set_wait_for_ready(true);
  context.set_deadline(std::chrono::system_clock::now() +
                       std::chrono::milliseconds(kConnectTimeout.millis()));
}

}  // namespace

LocalCluster::LocalCluster(int nodes, std::string certificates)
    : folder_(NewFolder()), certificates_(std::move(certificates)) {
  topology_.name = "test";
  if (!certificates_.empty()) topology_.tls_dir = certificates_ + "/admin";
  for (int i = 0; i < nodes; ++i) {
    topology_.nodes.push_back({NodeId("n" + std::to_string(i + 1)),
                               AzId(std::string(1, static_cast<char>('a' + i % 3))),
                               ReserveAddress()});
  }
  hosts_.resize(static_cast<size_t>(nodes));
  for (int node = 1; node <= nodes; ++node) Start(node);
  Form();
}

LocalCluster::~LocalCluster() {
  hosts_.clear();
  for (const int fd : port_sockets_) close(fd);
  std::filesystem::remove_all(folder_);
}

std::string LocalCluster::ReserveAddress() {
  port_sockets_.push_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return "127.0.0.1:" + std::to_string(ReservePort(port_sockets_.back()));
}

void LocalCluster::Form() {
  v1::FormRequest form;
  form.set_cluster(0x7e57);
  for (const topology::TopologyNode& node : topology_.nodes) {
    grpc::ClientContext context;
    SetDeadline(context);
    v1::NodeDescription description;
    const grpc::Status status =
        StubOf(node.address, topology_.tls_dir)->Describe(&context, {}, &description);
    ASSERT_TRUE(status.ok()) << node.id << ": " << status.error_message();
    v1::RosterNode* member = form.add_roster();
    member->set_node(node.id.value());
    member->set_az(node.az.value());
    member->set_incarnation(description.incarnation());
  }
  for (const topology::TopologyNode& node : topology_.nodes) {
    grpc::ClientContext context;
    SetDeadline(context);
    v1::NodeDescription description;
    const grpc::Status status =
        StubOf(node.address, topology_.tls_dir)->Form(&context, form, &description);
    ASSERT_TRUE(status.ok()) << node.id << ": " << status.error_message();
  }
}

std::unique_ptr<compute::Cluster> LocalCluster::Connect() const {
  auto cluster = compute::Cluster::Connect(topology_, kConnectTimeout);
  EXPECT_TRUE(cluster.ok()) << cluster.status();
  return cluster.ok() ? *std::move(cluster) : nullptr;
}

void LocalCluster::Stop(int node) { hosts_[static_cast<size_t>(node - 1)].reset(); }

void LocalCluster::Start(int node) {
  const topology::TopologyNode& self = topology_.nodes[static_cast<size_t>(node - 1)];
  storage_node::NodeHostOptions options;
  options.node = self.id;
  options.az = self.az;
  options.listen = self.address;
  options.data_dir = folder_ + "/" + self.id.value();
  options.cluster = topology_.nodes;
  if (!certificates_.empty()) {
    options.credentials = proto::tls::Credentials::Open(certificates_ + "/node").value();
  }
  auto host = storage_node::NodeHost::Start(options);
  ASSERT_TRUE(host.ok()) << host.status();
  hosts_[static_cast<size_t>(node - 1)] = *std::move(host);
}

void LocalCluster::Wipe(int node) {
  INVARIANT(hosts_[static_cast<size_t>(node - 1)] == nullptr);
  std::filesystem::remove_all(folder_ + "/n" + std::to_string(node));
}

}  // namespace hexad::in_process
