// /metrics while another client keeps its connection and says nothing.
#include "metrics/metrics_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>

#include "tests/unit/http_get.h"

namespace hexad::metrics {
namespace {

int ConnectTo(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  return fd;
}

TEST(MetricsServerTest, ASilentConnectionHoldsUpNobody) {
  const auto server = MetricsServer::Start("127.0.0.1:0");
  ASSERT_TRUE(server.ok()) << server.status();
  (*server)->Counter("hexad_test_total", "x").Increment();
  const int silent = ConnectTo((*server)->port());
  const auto began = std::chrono::steady_clock::now();
  const std::string page = unit::HttpGet((*server)->port(), "/metrics");
  const auto took = std::chrono::steady_clock::now() - began;
  close(silent);
  EXPECT_NE(page.find("hexad_test_total 1"), std::string::npos) << page;
  EXPECT_LT(took, std::chrono::milliseconds(900)) << "it waited for the silent one's time-out";
}

TEST(MetricsServerTest, StopsAtOnce) {
  auto server = MetricsServer::Start("127.0.0.1:0");
  ASSERT_TRUE(server.ok()) << server.status();
  // CivetWeb's two seconds begin anew with each connection.
  EXPECT_FALSE(unit::HttpGet((*server)->port(), "/metrics").empty());
  const auto began = std::chrono::steady_clock::now();
  server->reset();
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(1500));
}

}  // namespace
}  // namespace hexad::metrics
