// Counts the bytes that one health survey moves over its sockets, with 1,000 idle clones.
#include <gtest/gtest.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <filesystem>
#include <iostream>
#include <map>

#include "compute/io/grpc_node_calls.h"
#include "compute/repair/repairer.h"
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

// By socket. The nodes run in this process, so both ends of each connection are here.
std::map<std::string, uint64_t> BytesReceived() {
  std::map<std::string, uint64_t> bytes;
  for (const auto& file : std::filesystem::directory_iterator("/proc/self/fd")) {
    tcp_info info{};
    socklen_t size = sizeof info;
    const int fd = std::stoi(file.path().filename());
    std::error_code closed;
    const std::string socket = std::filesystem::read_symlink(file, closed);
    if (closed || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) continue;
    bytes[socket] = info.tcpi_bytes_received;
  }
  return bytes;
}

TEST_F(EngineTest, ASurveyOfAThousandIdleClonesMovesUnderAMegabyte) {
  CreateOptions options;
  options.pages_per_pg = 16;
  Create(options);
  ASSERT_TRUE(Put(*OpenTestVolume(*cluster_), 16, "in the second PG").ok());
  for (int i = 0; i < 1000; ++i) {
    CloneSpec spec;
    spec.parent = "main";
    spec.name = "pull-request-" + std::to_string(i);
    ASSERT_EQ(cluster_->Clone(spec).status(), absl::OkStatus());
  }
  uint64_t moved = 0;
  ASSERT_TRUE(Eventually([&] {
    const auto others = BytesReceived();
    Repairer repairer(
        std::make_shared<GrpcNodeCalls>(ConnectNodes(nodes_.topology(), kPatience).value()));
    const RepairState state = repairer.Turn().state;
    moved = 0;
    for (const auto& [socket, bytes] : BytesReceived())
      moved += others.contains(socket) ? 0 : bytes;
    return state.AllIsWell() && state.view.catalog.value_or(Catalog()).named.size() == 1001;
  }));
  std::cout << "one survey moved " << moved << " bytes\n";
  EXPECT_GT(moved, sizeof(TimelineId) * 6 * 1000);
  EXPECT_LT(moved, 1'000'000U);
}

}  // namespace
}  // namespace hexad::compute
