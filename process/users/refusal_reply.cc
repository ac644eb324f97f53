#include "process/users/refusal_reply.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "process/users/refusals.h"

namespace hexad::process {
namespace {

constexpr int kMaxRefusalThreads = 8;
constexpr std::chrono::seconds kRefusalTimeout{5};
constexpr uint32_t kSslRequestCode = 80877103;
constexpr uint32_t kGssRequestCode = 80877104;

constinit std::atomic<int> refusal_threads = 0;

std::string PostgresRefusal(const std::string& why) {
  const std::string end(1, '\0');
  const std::string fields =
      absl::StrCat("SFATAL", end, "VFATAL", end, "C28000", end, "M", why, end, end);
  const uint32_t length = htonl(fields.size() + sizeof(uint32_t));
  return "E" + std::string(reinterpret_cast<const char*>(&length), sizeof length) + fields;
}

std::string DynamodbRefusal(const std::string& why) {
  const std::string body =
      absl::StrCat(R"({"__type":"com.amazon.coral.service#AccessDeniedException","message":")",
                   absl::StrReplaceAll(why, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"}");
  return absl::StrCat(
      "HTTP/1.1 400 Bad Request\r\nContent-Type: application/x-amz-json-1.0\r\n"
      "Connection: close\r\nContent-Length: ",
      body.size(), "\r\n\r\n", body);
}

class RefusedConnection {
 public:
  explicit RefusedConnection(UniqueFd fd) : fd_(std::move(fd)) {}

  void Reply(ClientProtocol protocol, uid_t user) const {
    const std::string why = absl::StrCat("this Hexad cluster does not admit ", DescribeUser(user),
                                         "; its owner can change that with hexad up --allow-users");
    if (protocol == ClientProtocol::kPostgres) DeclineEncryption();
    Send(protocol == ClientProtocol::kPostgres ? PostgresRefusal(why) : DynamodbRefusal(why));
    // Closing with unread bytes would reset the connection, and the client might miss the reply.
    shutdown(fd_.get(), SHUT_WR);
    for (std::array<char, 4'096> ignored{}; Receive(ignored.data(), ignored.size());) {
    }
  }

 private:
  // libpq does not show an error that answers its request for encryption.
  void DeclineEncryption() const {
    for (std::array<uint32_t, 2> header{}; Receive(header.data(), sizeof header);) {
      if (ntohl(header[1]) != kSslRequestCode && ntohl(header[1]) != kGssRequestCode) return;
      Send("N");
    }
  }

  // False at the end of the stream or of the time.
  bool Receive(void* buffer, size_t size) const {
    for (size_t done = 0; done < size;) {
      const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
          deadline_ - std::chrono::steady_clock::now());
      pollfd readable{fd_.get(), POLLIN, 0};
      if (left.count() <= 0 || poll(&readable, 1, static_cast<int>(left.count())) != 1)
        return false;
      const ssize_t got =
          recv(fd_.get(), static_cast<char*>(buffer) + done, size - done, MSG_DONTWAIT);
      if (got <= 0) return false;
      done += got;
    }
    return true;
  }

  // If it fails, the client has left or does not read.
  void Send(const std::string& bytes) const {
    send(fd_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  }

  const UniqueFd fd_;
  const std::chrono::steady_clock::time_point deadline_ =
      std::chrono::steady_clock::now() + kRefusalTimeout;
};

}  // namespace

void SendRefusal(UniqueFd connection, ClientProtocol protocol, uid_t user) {
  if (protocol == ClientProtocol::kOther || refusal_threads >= kMaxRefusalThreads) return;
  ++refusal_threads;
  try {
    std::thread([fd = std::move(connection), protocol, user]() mutable {
      RefusedConnection(std::move(fd)).Reply(protocol, user);
      --refusal_threads;
    }).detach();
  } catch (const std::system_error&) {
    --refusal_threads;  // it is closed without a reply
  }
}

}  // namespace hexad::process
