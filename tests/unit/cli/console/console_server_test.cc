// The console over real sockets: whom it refuses, and what a page gets. Its cluster is a folder
// without processes.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "cli/console/console.h"
#include "cli/console/event_hub.h"
#include "cli/console/page_files.h"
#include "cli/console/prober.h"
#include "cli/console/row_counter.h"
#include "launcher/plan_cluster.h"

namespace hexad::console {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// A connection to a port of this machine.
class Client {
 public:
  Client(int port, const std::string& request, int receive_buffer = 0) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (receive_buffer > 0)
      setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof receive_buffer);
    const timeval patience{.tv_sec = 30, .tv_usec = 0};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    EXPECT_EQ(connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    for (size_t sent = 0; sent < request.size();) {
      const ssize_t more = send(fd_, request.data() + sent, request.size() - sent, MSG_NOSIGNAL);
      if (more <= 0) break;  // the server has heard enough
      sent += static_cast<size_t>(more);
    }
  }
  ~Client() { close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Until `end` has come, or the server closes the connection.
  const std::string& ReadTo(std::string_view end) {
    std::array<char, 4096> piece;
    while (end.empty() || heard_.find(end) == std::string::npos) {
      const ssize_t size = recv(fd_, piece.data(), piece.size(), 0);
      if (size <= 0) break;
      heard_.append(piece.data(), static_cast<size_t>(size));
    }
    return heard_;
  }
  const std::string& ReadAll() { return ReadTo(""); }

 private:
  const int fd_ = socket(AF_INET, SOCK_STREAM, 0);
  std::string heard_;
};

class ConsoleServerTest : public testing::Test {
 protected:
  ConsoleServerTest() {
    std::string pattern = testing::TempDir() + "/hexad-console-XXXXXX";
    root_ = mkdtemp(pattern.data());
  }
  ~ConsoleServerTest() override {
    console_ = nullptr;
    auto dir = launcher::ClusterDir::Open(root_ + "/cluster");
    if (dir.ok()) dir->Wipe().IgnoreError();  // gives the ports back
    fs::remove_all(root_);
  }

  void Start(bool look = false) {
    auto dir = launcher::ClusterDir::Create(root_ + "/cluster", *launcher::PlanCluster({}), true);
    ASSERT_TRUE(dir.ok()) << dir.status();
    RunVerb run = [](const std::vector<std::string>& words) {
      return VerbEnd{
          .status = absl::OkStatus(), .lines = {absl::StrCat(words[0], " ran")}, .printed = {}};
    };
    auto console =
        Console::Start(launcher::Launcher(*std::move(dir), {}),
                       {.volume = "main", .probe = "", .look = look}, look ? nullptr : run, 0);
    ASSERT_TRUE(console.ok()) << console.status();
    console_ = *std::move(console);
    const std::string url = console_->Url();
    ASSERT_THAT(url, StartsWith("http://127.0.0.1:"));
    const std::vector<std::string> parts = absl::StrSplit(url.substr(17), "/#");
    port_ = std::stoi(parts[0]);
    token_ = parts[1];
  }

  std::string Head(const std::string& first_line, const std::string& headers) const {
    return absl::StrCat(first_line, " HTTP/1.1\r\n", headers, "\r\n");
  }
  std::string Host() const { return absl::StrCat("Host: 127.0.0.1:", port_, "\r\n"); }
  std::string Token() const { return absl::StrCat("Authorization: Bearer ", token_, "\r\n"); }
  std::string Ask(const std::string& first_line, const std::string& headers,
                  const std::string& body = "") {
    return Client(port_, Head(first_line, headers) + body).ReadAll();
  }
  std::string Post(const std::string& body, const std::string& type = "application/json") {
    return Ask("POST /run",
               absl::StrCat(Host(), Token(), "Content-Type: ", type,
                            "\r\nContent-Length: ", body.size(), "\r\n"),
               body);
  }

  std::string root_;
  std::unique_ptr<Console> console_;
  int port_ = 0;
  std::string token_;
};

constexpr char kKill[] = R"({"argv": ["kill", "n3"], "dry_run": false})";

TEST_F(ConsoleServerTest, ThePageNeedsNoTokenAndMayFetchFromNobodyElse) {
  Start();
  EXPECT_THAT(
      Ask("GET /", Host()),
      AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("Content-Type: text/html"),
            HasSubstr("default-src 'none'"), HasSubstr("frame-ancestors 'none'"),
            HasSubstr("Referrer-Policy: no-referrer"), HasSubstr("X-Content-Type-Options: nosniff"),
            HasSubstr("Cache-Control: no-store"), HasSubstr("<!doctype html>"),
            Not(HasSubstr("Access-Control"))));
  EXPECT_THAT(Ask("GET /../../../../etc/hostname", Host()), StartsWith("HTTP/1.1 401 "));
}

TEST_F(ConsoleServerTest, ARequestWithoutTheTokenIsRefused) {
  Start();
  for (const char* line :
       {"GET /events", "GET /at?t=1", "POST /run", "GET /nothing", "OPTIONS /run"}) {
    EXPECT_THAT(Ask(line, Host()),
                AllOf(StartsWith("HTTP/1.1 401 "), HasSubstr("token is missing")))
        << line;
    EXPECT_THAT(Ask(line, Host() + "Authorization: Bearer " + std::string(32, '0') + "\r\n"),
                AllOf(StartsWith("HTTP/1.1 401 "), HasSubstr("not the console's token")))
        << line;
  }
}

TEST_F(ConsoleServerTest, AForeignHostOrOriginIsRefused) {
  Start();
  for (const char* host : {"evil.example", "evil.example:80", "127.0.0.1", "127.0.0.1:1"}) {
    EXPECT_THAT(Ask("GET /events", absl::StrCat("Host: ", host, "\r\n", Token())),
                StartsWith("HTTP/1.1 403 "))
        << host;
    EXPECT_THAT(Ask("GET /", absl::StrCat("Host: ", host, "\r\n")), StartsWith("HTTP/1.1 403 "))
        << host;
  }
  for (const char* origin : {"http://evil.example", "null", "https://127.0.0.1"}) {
    EXPECT_THAT(Ask("GET /events", absl::StrCat(Host(), Token(), "Origin: ", origin, "\r\n")),
                StartsWith("HTTP/1.1 403 "))
        << origin;
  }
  EXPECT_THAT(
      Ask("GET /nothing", absl::StrCat("Host: localhost:", port_,
                                       "\r\nOrigin: http://localhost:", port_, "\r\n", Token())),
      StartsWith("HTTP/1.1 404 "));
}

TEST_F(ConsoleServerTest, RunsACommandAndNothingThatIsNotAllowed) {
  Start();
  EXPECT_THAT(Post(kKill), AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("kill ran")));
  EXPECT_THAT(Post(kKill, "application/x-www-form-urlencoded"), StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(Post(kKill, "text/plain"), StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(Post(R"({"argv": ["down"]})"), StartsWith("HTTP/1.1 403 "));
  EXPECT_THAT(Post(R"({"argv": ["kill", "n3", "--dir", "/elsewhere"]})"),
              StartsWith("HTTP/1.1 403 "));
  for (const char* body : {"", "{", "[]", "{}", R"({"argv": "kill"})", R"({"argv": [1]})",
                           R"({"argv": ["kill", "n3"], "dry_run": "no"})"}) {
    EXPECT_THAT(Post(body), StartsWith("HTTP/1.1 400 ")) << body;
  }
  EXPECT_THAT(Ask("GET /run", Host() + Token()), StartsWith("HTTP/1.1 404 "));
}

TEST_F(ConsoleServerTest, ALongRequestIsRefused) {
  Start();
  EXPECT_THAT(Post(std::string(HttpServer::kMostBodyBytes + 1, ' ')), StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(Ask("GET /", Host() + "X: " + std::string(100'000, 'x') + "\r\n"),
              StartsWith("HTTP/1.1 4"));
  EXPECT_THAT(Post(kKill), StartsWith("HTTP/1.1 200 "));
}

TEST_F(ConsoleServerTest, AConsoleThatOnlyShowsHasNoRun) {
  Start(/*look=*/true);
  EXPECT_THAT(Post(kKill), StartsWith("HTTP/1.1 404 "));
  Client page(port_, Head("GET /events", Host() + Token()));
  EXPECT_THAT(page.ReadTo("event: state"), HasSubstr("\"look\":true"));
}

TEST_F(ConsoleServerTest, APageIsGreetedAndThenToldTheState) {
  Start();
  Client page(port_, Head("GET /events", Host() + Token()));
  const std::string heard = page.ReadTo("event: state");
  EXPECT_THAT(heard,
              AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("Content-Type: text/event-stream"),
                    HasSubstr("event: hello"), HasSubstr(R"("volume":"main")"),
                    HasSubstr(R"("look":false)"), HasSubstr(R"("id":"n6")")));
}

TEST_F(ConsoleServerTest, TheNinthPageIsToldWhy) {
  Start();
  std::vector<std::unique_ptr<Client>> pages;
  for (size_t i = 0; i < EventHub::kMostPages; ++i) {
    pages.push_back(std::make_unique<Client>(port_, Head("GET /events", Host() + Token())));
    EXPECT_THAT(pages.back()->ReadTo("event: state"), HasSubstr("event: hello"));
  }
  EXPECT_THAT(Ask("GET /events", Host() + Token()),
              AllOf(StartsWith("HTTP/1.1 503 "), HasSubstr("8 pages")));
  EXPECT_THAT(Post(kKill), StartsWith("HTTP/1.1 200 ")) << "open pages leave room for commands";
}

// Over the server alone, as a quiet cluster has too little to say.
TEST(HttpServerTest, AClientThatDoesNotReadLosesItsStreamAndHoldsNobodyUp) {
  absl::Notification ended;
  const auto answer = [&](const HttpRequest& request) -> HttpAnswer {
    if (request.path != "/stream") return {.body = "here"};
    const std::shared_ptr<void> end(nullptr, [&](void*) { ended.Notify(); });
    return {.next = [end] { return std::optional(std::string(64 << 10, 'x')); }};
  };
  const auto server =
      HttpServer::Start(0, {.refuse = [](const HttpRequest&) { return std::nullopt; },
                            .answer = answer,
                            .unreadable = [](int status) { return HttpAnswer{.status = status}; }});
  ASSERT_TRUE(server.ok()) << server.status();
  const int port = (*server)->port();
  const Client deaf(port, "GET /stream HTTP/1.1\r\n\r\n", /*receive_buffer=*/4096);
  EXPECT_THAT(Client(port, "GET / HTTP/1.1\r\n\r\n").ReadAll(), HasSubstr("here"));
  EXPECT_TRUE(ended.WaitForNotificationWithTimeout(absl::Seconds(30)));
}

TEST(PageFilesTest, WeighUnder125KB) {
  size_t bytes = 0;
  for (const PageFile& file : PageFiles()) bytes += file.text.size();
  EXPECT_LT(bytes, 125'000U);
}

TEST(RowCounterTest, RestsLongOnlyAfterManySlowQueries) {
  using std::chrono::seconds;
  auto rest = RowCounter::RestAfter(Prober::kLongest, seconds(1));
  EXPECT_EQ(rest, seconds(2));
  for (int i = 0; i < 10; ++i) rest = RowCounter::RestAfter(Prober::kLongest, rest);
  EXPECT_EQ(rest, seconds(49));
  EXPECT_EQ(RowCounter::RestAfter(std::chrono::milliseconds(2), rest), seconds(1));
}

// As a compute that is paused: the kernel takes connections for it.
TEST(ProberTest, AnEndpointThatSaysNothingIsGivenUpAfterASecond) {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  const Prober prober(absl::StrCat("127.0.0.1:", ntohs(address.sin_port)), "main", "select 1");
  EXPECT_TRUE(absl::IsDeadlineExceeded(prober.AsOf(812).status())) << prober.AsOf(812).status();
  close(listener);
}

}  // namespace
}  // namespace hexad::console
