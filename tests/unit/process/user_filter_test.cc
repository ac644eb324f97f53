// Who is at the other end of a connection, who is admitted, and what a refusal leaves behind.
#include "process/users/user_filter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/fsuid.h>

#include <filesystem>

#include "process/sockets.h"
#include "process/users/own_filter.h"
#include "process/users/peer_user.h"

namespace hexad::process {
namespace {

constexpr uid_t kStranger = 4'000'001;

class UserFilterTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad-users-XXXXXX";
    root_ = mkdtemp(pattern.data());
    files_ = UserFilterFiles::Open(root_ + "/users").value();
    filter_ = files_.filter();
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  // False if this machine lacks the address.
  bool Listen(const std::string& host, const SocketOptions& options = kBlocking) {
    const SocketAddress address = ResolveTcp(host, "0").value().front();
    listener_ = NewSocket(address, options);
    return bind(listener_.get(), address.raw(), address.size) == 0 &&
           listen(listener_.get(), 8) == 0;
  }
  // A socket belongs to the file system user that creates it. Only root can change that.
  UniqueFd Connect(const std::string& host, uid_t user = geteuid()) const {
    const std::string port = std::to_string(LocalPort(listener_.get()));
    const SocketAddress address = ResolveTcp(host, port).value().front();
    setfsuid(user);
    UniqueFd client = ConnectTcp(address, kBlocking);
    setfsuid(geteuid());
    return client;
  }
  UniqueFd AcceptAnybody() const { return UniqueFd(accept(listener_.get(), nullptr, nullptr)); }
  UniqueFd AcceptFiltered() const {
    pollfd readable{listener_.get(), POLLIN, 0};
    EXPECT_EQ(poll(&readable, 1, 60'000), 1);
    return UniqueFd(filter_.Accept(Service::kDatabase, listener_.get(), nullptr, nullptr, 0));
  }
  void Add(const std::string& entry) const {
    ASSERT_EQ(AddUsersEntry(root_ + "/users", entry), absl::OkStatus());
  }

  static constexpr SocketOptions kBlocking{.timeout = std::chrono::seconds(60)};
  std::string root_;
  UserFilterFiles files_;
  UserFilter filter_;
  UniqueFd listener_;
};

TEST_F(UserFilterTest, TheKernelNamesThePeerInEachAddressFamily) {
  EXPECT_EQ(CheckKernelNamesPeers(), absl::OkStatus());
  const uid_t user = geteuid() == 0 ? kStranger : geteuid();
  for (const auto& [own, target] : {std::pair("127.0.0.1", "127.0.0.1"),
                                    {"127.0.0.9", "127.0.0.9"},
                                    {"::1", "::1"},
                                    {"::ffff:127.0.0.1", "127.0.0.1"},
                                    {"127.0.0.1", "::ffff:127.0.0.1"}}) {
    if (std::string(own).append(target).find(':') != std::string::npos && !Listen("::1")) continue;
    ASSERT_TRUE(Listen(own));
    UniqueFd client = Connect(target, user);
    const UniqueFd server = AcceptAnybody();
    EXPECT_EQ(PeerUser(filter_.diag, server.get()), user) << own << " " << target;
    shutdown(client.get(), SHUT_WR);
    EXPECT_EQ(PeerUser(filter_.diag, server.get()), user) << "it still waits for a reply";
    client.Reset();
    EXPECT_EQ(PeerUser(filter_.diag, server.get()), kUnknownUser) << own << " " << target;
  }
}

TEST_F(UserFilterTest, APeerIsUnknownAfterAResetAndWithoutSockDiag) {
  ASSERT_TRUE(Listen("127.0.0.1"));
  UniqueFd client = Connect("127.0.0.1");
  const UniqueFd server = AcceptAnybody();
  EXPECT_EQ(PeerUser(-1, server.get()), kUnknownUser);
  const linger reset{1, 0};
  ASSERT_EQ(setsockopt(client.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
  client.Reset();
  EXPECT_EQ(PeerUser(filter_.diag, server.get()), kUnknownUser);
}

TEST_F(UserFilterTest, EntriesAdmitOnlyToTheDatabases) {
  EXPECT_TRUE(filter_.Admits(0, Service::kStorage));
  EXPECT_TRUE(filter_.Admits(geteuid(), Service::kStorage));
  for (const char* entry : {"allowed-4000001", "server-4000001", "allowed-all"}) {
    EXPECT_FALSE(filter_.Admits(kStranger, Service::kDatabase));
    Add(entry);
    EXPECT_TRUE(filter_.Admits(kStranger, Service::kDatabase)) << entry;
    EXPECT_FALSE(filter_.Admits(kStranger, Service::kStorage)) << entry;
    EXPECT_EQ(filter_.Admits(kUnknownUser, Service::kDatabase), filter_.AllowsAll()) << entry;
    std::filesystem::remove(root_ + "/users/" + entry);
  }
}

TEST_F(UserFilterTest, WithoutSockDiagTheStorageIsOpenOnlyWhileAllAreAllowed) {
  filter_.has_sock_diag = false;
  EXPECT_FALSE(filter_.Admits(kUnknownUser, Service::kStorage));
  Add("allowed-all");
  EXPECT_TRUE(filter_.Admits(kUnknownUser, Service::kStorage));
}

TEST_F(UserFilterTest, TheBytesOfAClientThatHasLeftAreNeverRead) {
  for (const SocketOptions& options : {kBlocking, SocketOptions()}) {
    ASSERT_TRUE(Listen("127.0.0.1", options));
    ASSERT_EQ(write(Connect("127.0.0.1").get(), "x", 1), 1);
    const UniqueFd refused = AcceptFiltered();
    char byte = 0;
    if (options.timeout) {
      EXPECT_EQ(read(refused.get(), &byte, 1), 0);
    } else {
      EXPECT_EQ(errno, EAGAIN);
      EXPECT_FALSE(refused.is_open());
    }
    const UniqueFd client = Connect("127.0.0.1");
    ASSERT_EQ(write(client.get(), "y", 1), 1);
    EXPECT_EQ(read(AcceptFiltered().get(), &byte, 1), 1);
    EXPECT_EQ(byte, 'y');
  }
}

TEST_F(UserFilterTest, ARefusalIsLoggedOnceAMinuteAndTheFileHasABound) {
  const auto log_of = [this](const Refusal& refusal) {
    testing::internal::CaptureStderr();
    RecordRefusal(filter_.refusals, refusal);
    return testing::internal::GetCapturedStderr();
  };
  EXPECT_THAT(log_of({1'000, 0, Service::kDatabase, 7093}),
              testing::HasSubstr("refused a connection of user root to port 7093"));
  EXPECT_EQ(log_of({1'059, 0, Service::kDatabase, 7081}), "");
  EXPECT_THAT(log_of({1'059, kStranger}), testing::HasSubstr("user 4000001 to a Unix socket"));
  EXPECT_NE(log_of({1'060, 0, Service::kDatabase, 7081}), "");
  EXPECT_NE(log_of({900, 0, Service::kDatabase, 7081}), "") << "the clock was set back";
  for (uid_t user = 0; user < 200; ++user) log_of({2'000, user});
  EXPECT_EQ(ReadRefusals(filter_.refusals).size(), 64U);
}

}  // namespace
}  // namespace hexad::process
