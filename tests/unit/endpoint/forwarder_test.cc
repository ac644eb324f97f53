// The forwarder on loopback sockets, and its link to supervisors.
#include "servers/endpoint/forwarder.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>

#include "process/socket_handover.h"
#include "servers/endpoint/link.h"
#include "servers/endpoint/sockets.h"
#include "tests/unit/eventually.h"

namespace hexad::endpoint {
namespace {

using unit::Eventually;

bool IsReady(const Socket& socket, int16_t events, int timeout_ms = 30'000) {
  pollfd one{.fd = socket.fd(), .events = events, .revents = 0};
  return poll(&one, 1, timeout_ms) == 1;
}

std::string Loopback(int port) { return "127.0.0.1:" + std::to_string(port); }

Socket Dial(int port) {
  Socket socket = BeginConnect(ResolveHostPort(Loopback(port))->front(), {});
  EXPECT_TRUE(IsReady(socket, POLLOUT));
  return socket;
}

void Put(const Socket& socket, std::string_view bytes) {
  ASSERT_EQ(send(socket.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
            static_cast<ssize_t>(bytes.size()));
}

// Empty at the end of the stream.
std::string Get(const Socket& socket) {
  if (!IsReady(socket, POLLIN)) return "(timeout)";
  std::string bytes(65'536, '\0');
  bytes.resize(
      static_cast<size_t>(std::max<ssize_t>(recv(socket.fd(), bytes.data(), bytes.size(), 0), 0)));
  return bytes;
}

struct FakeServer {
  Socket listener = *ListenAt("127.0.0.1:0");

  Backend As(int index) const {
    return {.index = index, .address = Loopback(process::LocalPort(listener.fd()))};
  }
  Socket Accept() const {
    EXPECT_TRUE(IsReady(listener, POLLIN));
    return Socket(accept4(listener.fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  }
};

class ForwarderTest : public testing::Test {
 protected:
  void Start(EndpointOptions options = {}) {
    endpoint_.emplace(*forwarder_, std::move(options));
    writer_ = *endpoint_->Listen(Route::kWriter, "127.0.0.1:0");
    reader_ = *endpoint_->Listen(Route::kReader, "127.0.0.1:0");
  }
  void Offer(const Backend& backend) { ASSERT_TRUE(endpoint_->Offer(backend).ok()); }
  bool Waiting(uint32_t count) {
    return Eventually([&] { return endpoint_->state().waiting == count; });
  }

  std::unique_ptr<Forwarder> forwarder_ = *Forwarder::Start(/*max_waiting=*/5);
  std::optional<Endpoint> endpoint_;
  FakeServer server_;
  int writer_ = 0;
  int reader_ = 0;
};

TEST_F(ForwarderTest, HoldsAClientRetriesARefusedConnectAndPassesHalfCloses) {
  Start();
  const Socket client = Dial(writer_);
  Put(client, "request");
  ASSERT_TRUE(Waiting(1));
  const Backend backend = server_.As(0);
  shutdown(server_.listener.fd(), SHUT_RD);
  Offer(backend);  // its first connect is refused before this returns
  server_.listener = *ListenAt(backend.address);
  Socket session = server_.Accept();
  EXPECT_EQ(Get(session), "request");
  shutdown(client.fd(), SHUT_WR);
  EXPECT_EQ(Get(session), "");
  Put(session, "response");
  session = Socket();
  EXPECT_EQ(Get(client), "response");
  EXPECT_EQ(Get(client), "");
  EXPECT_TRUE(Eventually([&] { return endpoint_->state().clients == 0; }));
}

TEST_F(ForwarderTest, ServesAClientThatHangsUpOnlyIfItNeedNotWait) {
  Start();
  const auto send_and_hang_up = [this](std::string_view request) {
    Socket client = Dial(writer_);
    Put(client, request);
    shutdown(client.fd(), SHUT_WR);
    return client;
  };
  EXPECT_EQ(Get(send_and_hang_up("without a backend")), "");
  const Backend backend = server_.As(0);
  shutdown(server_.listener.fd(), SHUT_RD);
  Offer(backend);
  EXPECT_EQ(Get(send_and_hang_up("to a backend that refuses")), "");
  EXPECT_EQ(endpoint_->state().timed_out, 0U);

  const FakeServer ready;
  Offer(ready.As(0));
  const Socket client = send_and_hang_up("to a ready backend");
  const Socket session = ready.Accept();
  EXPECT_EQ(Get(session), "to a ready backend");
  Put(session, "response");
  EXPECT_EQ(Get(client), "response");
}

TEST_F(ForwarderTest, HandsAClientOverAndCanStillEndItsSession) {
  Start({.hands_over = true});
  Offer(server_.As(0));
  const Socket relayed = Dial(writer_);
  Put(relayed, "to a server without handovers");
  EXPECT_EQ(Get(server_.Accept()), "to a server without handovers");

  const FakeServer handovers{Socket(process::ListenForHandovers(server_.As(0).address).Release())};
  for (const bool server_closes : {true, false}) {
    const Socket client = Dial(writer_);
    Put(client, "request");
    Socket link = handovers.Accept();
    const Socket session(process::ReceiveHandover(link.fd()).Release());
    EXPECT_EQ(process::LocalPort(session.fd()), writer_);
    EXPECT_EQ(Get(session), "request");
    Put(session, "response");
    if (server_closes) link = Socket();
    if (!server_closes) endpoint_->Remove(0);
    EXPECT_EQ(Get(client), "response");
    EXPECT_EQ(Get(client), "");
  }
}

TEST_F(ForwarderTest, AClientThatNeverReadsDelaysNobodyAndLosesNothing) {
  Start();
  Offer(server_.As(0));
  const Socket deaf = Dial(writer_);
  const Socket flood = server_.Accept();
  std::string sent;
  while (IsReady(flood, POLLOUT, 100)) {
    ASSERT_LT(sent.size(), 256U << 20) << "the buffers are not bounded";
    const std::string chunk(50'000, static_cast<char>(sent.size() % 251));
    const ssize_t length = send(flood.fd(), chunk.data(), chunk.size(), 0);
    if (length > 0) sent.append(chunk, 0, static_cast<size_t>(length));
  }
  const Socket other = Dial(writer_);
  Put(other, "hello");
  EXPECT_EQ(Get(server_.Accept()), "hello");
  shutdown(flood.fd(), SHUT_WR);
  std::string received;
  for (std::string part = Get(deaf); !part.empty() && part != "(timeout)"; part = Get(deaf)) {
    received += part;
  }
  EXPECT_TRUE(received == sent);
}

TEST_F(ForwarderTest, RefusesBeyondItsLimitsAndForgetsClientsThatLeave) {
  Start({.is_postgres = true, .max_waiting = 3});
  std::vector<Socket> clients;
  for (const int port : {writer_, writer_, writer_}) clients.push_back(Dial(port));
  EXPECT_EQ(Get(Dial(writer_)), "");
  for (const int port : {reader_, reader_}) clients.push_back(Dial(port));
  EXPECT_EQ(Get(Dial(reader_)), "");
  EXPECT_EQ(endpoint_->state().refused, 2U);

  Endpoint ready(*forwarder_, {});
  ASSERT_TRUE(ready.Offer(server_.As(0)).ok());
  const Socket admitted = Dial(*ready.Listen(Route::kWriter, "127.0.0.1:0"));
  Put(admitted, "hello");
  EXPECT_EQ(Get(server_.Accept()), "hello");

  Put(clients.front(), "startup");
  clients.clear();
  EXPECT_TRUE(Waiting(0));
}

TEST_F(ForwarderTest, ClosesAClientAtItsTimeout) {
  Start({.wait_timeout = Duration::Millis(20)});
  EXPECT_EQ(Get(Dial(writer_)), "");
  EXPECT_EQ(endpoint_->state().timed_out, 1U);
}

TEST_F(ForwarderTest, RefusesClientsWhileItHasNoDescriptors) {
  Start();
  Offer(server_.As(0));
  const process::SocketAddress address = ResolveHostPort(Loopback(writer_))->front();
  for (const size_t left : {0, 1}) {  // none for the client; none for the backend
    const Socket client(socket(AF_INET, SOCK_STREAM, 0));
    endpoint_->state();  // the forwarder has finished with the last client
    rlimit before{};
    getrlimit(RLIMIT_NOFILE, &before);
    const rlimit low{256, before.rlim_max};
    setrlimit(RLIMIT_NOFILE, &low);
    std::vector<Socket> fill;
    while (fill.emplace_back(dup(client.fd())).is_open()) {
    }
    fill.resize(fill.size() - 1 - left);
    EXPECT_EQ(
        connect(client.fd(), reinterpret_cast<const sockaddr*>(&address.storage), address.size), 0);
    IsReady(client, POLLIN);
    setrlimit(RLIMIT_NOFILE, &before);
    EXPECT_EQ(Get(client), "");
    EXPECT_EQ(endpoint_->state().refused, left + 1);
  }
  const Socket client = Dial(writer_);
  Put(client, "hello");
  EXPECT_EQ(Get(server_.Accept()), "hello");
}

TEST_F(ForwarderTest, BalancesReadersAndSendsCancelRequestsToAllBackends) {
  Start({.is_postgres = true});
  const FakeServer one, two;
  Offer(server_.As(0));
  const Socket fallback = Dial(reader_);
  const Socket on_writer = server_.Accept();
  Offer(one.As(1));
  Offer(two.As(2));
  const Socket first = Dial(reader_);
  const Socket on_one = one.Accept();
  const Socket second = Dial(reader_);
  const Socket on_two = two.Accept();

  const std::string cancel(
      "\0\0\0\x10\x04\xd2\x16\x2e"
      "pid.key.",
      16);
  const Socket canceller = Dial(reader_);
  Put(canceller, cancel);
  EXPECT_EQ(Get(one.Accept()), cancel);
  EXPECT_EQ(Get(two.Accept()), cancel);
  EXPECT_EQ(Get(server_.Accept()), cancel);
  EXPECT_EQ(Get(canceller), "");

  endpoint_->Withdraw(1);
  EXPECT_EQ(Get(first), "");
  Put(second, "still here");
  EXPECT_EQ(Get(on_two), "still here");
}

TEST_F(ForwarderTest, HandsNoClientToAKilledProcess) {
  Start();
  pid_t pid = 0;
  std::array<char*, 3> argv = {const_cast<char*>("sleep"), const_cast<char*>("60"), nullptr};
  ASSERT_EQ(posix_spawnp(&pid, "sleep", nullptr, nullptr, argv.data(), environ), 0);
  EXPECT_FALSE(IsDying(pid));
  Backend dying = server_.As(0);
  dying.pids = {getpid(), pid};
  Offer(dying);
  kill(pid, SIGKILL);
  EXPECT_TRUE(IsDying(pid));
  const Socket client = Dial(writer_);
  Put(client, "hello");
  EXPECT_EQ(Get(server_.Accept()), "");
  waitpid(pid, nullptr, 0);
  const FakeServer successor;
  Offer(successor.As(0));
  EXPECT_EQ(Get(successor.Accept()), "hello");
}

TEST_F(ForwarderTest, NoBytePassesUnlessTheGuardAgrees) {
  std::atomic<int> calls = 0;
  Start({.guard = [&] { return IsReady(server_.listener, POLLIN) && ++calls > 1; }});
  Offer(server_.As(0));
  const Socket rejected = Dial(writer_);
  send(rejected.fd(), "first", 5, MSG_NOSIGNAL);
  EXPECT_EQ(Get(rejected), "");
  EXPECT_EQ(Get(server_.Accept()), "");
  const Socket passed = Dial(writer_);
  Put(passed, "second");
  ASSERT_TRUE(Eventually([&] { return calls == 2; }));
  EXPECT_EQ(Get(server_.Accept()), "second");
  endpoint_.reset();
}

TEST(EndpointLink, RepeatsItsOfferToANewProcessAndWaitsForADrain) {
  const std::string folder = testing::TempDir() + std::string(120, 'l') + std::to_string(getpid());
  std::filesystem::create_directories(folder + "/pids");
  BackendLink link(folder, "db");
  const BackendOffer offer{.index = 2, .generation = 7, .port = 5432, .pids = {1, 2}};
  link.Offer(offer);
  EXPECT_TRUE(link.Drain());
  for (int process = 0; process < 2; ++process) {
    const Socket listener(*ListenForLinks(folder));
    link.Offer(offer);
    const Socket peer(accept(listener.fd(), nullptr, nullptr));
    EXPECT_EQ(DecodeEndpointRequest(ReceiveLinkMessage(peer.fd()).value()).value().offer, offer);
    SendLinkMessage(peer.fd(), "{}");
    if (process == 0) continue;
    EXPECT_FALSE(link.Drain());
    SendLinkMessage(peer.fd(), "{}");
    EXPECT_TRUE(link.Drain());
  }
  for (const char* bad : {"", "[]", "{\"kind\":1}", "\xff"})
    EXPECT_FALSE(DecodeEndpointRequest(bad));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace hexad::endpoint
