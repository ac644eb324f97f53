// /metrics while another client keeps its connection and says nothing.
#include "process/metrics/metrics_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <future>

#include "tests/unit/http_get.h"

namespace hexad::metrics {
namespace {

constexpr std::chrono::milliseconds kTimeout{25'000};  // CivetWeb's own request timeout is 30 s

int ConnectTo(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  return fd;
}

TEST(MetricsServerTest, ASilentConnectionIsClosed) {
  const auto server = MetricsServer::Start("127.0.0.1:0");
  ASSERT_TRUE(server.ok()) << server.status();
  (*server)->Counter("hexad_test_total", "x").Increment();
  const int silent = ConnectTo((*server)->port());
  const std::string page = unit::HttpGet((*server)->port(), "/metrics");
  EXPECT_NE(page.find("hexad_test_total 1"), std::string::npos) << page;
  pollfd closed{silent, POLLRDHUP, 0};
  EXPECT_EQ(poll(&closed, 1, static_cast<int>(kTimeout.count())), 1);
  close(silent);
}

TEST(MetricsServerTest, AnUnfinishedRequestDoesNotBlockAnother) {
  std::promise<void> scraping;
  std::promise<void> answered;
  const auto server = MetricsServer::Start("127.0.0.1:0").value();
  server->OnScrape([&] {
    scraping.set_value();
    EXPECT_EQ(answered.get_future().wait_for(kTimeout), std::future_status::ready);
    return MetricsServer::Families();
  });
  auto scrape = std::async(std::launch::async, unit::HttpGet, server->port(), "/metrics");
  ASSERT_EQ(scraping.get_future().wait_for(kTimeout), std::future_status::ready);
  EXPECT_NE(unit::HttpGet(server->port(), "/other").find("404"), std::string::npos);
  answered.set_value();
  EXPECT_FALSE(scrape.get().empty());
}

// Unless it is woken, CivetWeb notices a stop 2 s after the last connection: 40 s for this loop.
TEST(MetricsServerTest, StoppingWakesTheListener) {
  const auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < 20; ++i) {
    const auto server = MetricsServer::Start("127.0.0.1:0").value();
    EXPECT_FALSE(unit::HttpGet(server->port(), "/metrics").empty());
  }
  EXPECT_LT(std::chrono::steady_clock::now() - began, kTimeout);
}

}  // namespace
}  // namespace hexad::metrics
