#include "bench/peers/programs/dynamodb_client.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "bench/peers/programs/loopback.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"

namespace hexad::peers {
namespace {

class DynamodbStore final : public Store {
 public:
  DynamodbStore(std::string address, bool reads) : address_(std::move(address)), reads_(reads) {}

  void Begin(int client, int key, const std::string& value) override {
    const std::string body =
        reads_ ? absl::StrCat(R"({"TableName":"bench","ConsistentRead":true,"Key":{"k":{"N":")",
                              key, R"("}}})")
               : absl::StrCat(R"({"TableName":"bench","Item":{"k":{"N":")", key, R"("},"v":{"S":")",
                              value, R"("}}})");
    failure_.Update(Send(
        client,
        absl::StrCat(
            "POST / HTTP/1.1\r\nHost: ", address_, "\r\nContent-Type: application/x-amz-json-1.0",
            "\r\nAuthorization: AWS4-HMAC-SHA256 Credential=dummy, SignedHeaders=host, Signature=0",
            "\r\nX-Amz-Date: 20270101T000000Z\r\nX-Amz-Target: DynamoDB_20120810.",
            reads_ ? "GetItem" : "PutItem", "\r\nContent-Length: ", body.size(), "\r\n\r\n",
            body)));
  }

  absl::StatusOr<int> AwaitOne() override {
    RETURN_IF_ERROR(failure_);
    while (answered_.empty()) {
      if (poll(polled_.data(), polled_.size(), 10'000) <= 0)
        return absl::DeadlineExceededError("no response for 10 s");
      for (int client = 0; client < std::ssize(polled_); ++client) {
        if (polled_[client].revents != 0) RETURN_IF_ERROR(Receive(client));
      }
    }
    const int client = answered_.front();
    answered_.pop_front();
    return client;
  }

 private:
  struct Connection {
    process::UniqueFd fd;
    std::string input;
  };

  absl::Status Send(int client, const std::string& request) {
    while (client >= std::ssize(connections_)) {
      ASSIGN_OR_RETURN(Socket socket, Socket::Connect(address_));
      connections_.push_back({process::UniqueFd(socket.Release()), ""});
      polled_.push_back({connections_.back().fd.get(), POLLIN, 0});
    }
    if (write(polled_[client].fd, request.data(), request.size()) == std::ssize(request))
      return absl::OkStatus();
    return absl::UnavailableError("cannot send a request");
  }

  absl::Status Receive(int client) {
    std::array<char, 1024> buffer{};
    const ssize_t count = read(polled_[client].fd, buffer.data(), buffer.size());
    if (count <= 0) return absl::UnavailableError("the server closed a connection");
    std::string& input = connections_[client].input.append(buffer.data(), count);
    const size_t blank_line = input.find("\r\n\r\n");
    if (blank_line == std::string::npos) return absl::OkStatus();
    const size_t digits = input.find(' ', input.find("Content-Length:")) + 1;
    size_t length = 0;
    if (!absl::SimpleAtoi(input.substr(digits, input.find('\r', digits) - digits), &length))
      return absl::InternalError(input);
    if (input.size() < blank_line + 4 + length) return absl::OkStatus();
    if (!input.starts_with("HTTP/1.1 200") || (reads_ && !absl::StrContains(input, "\"Item\"")))
      return absl::InternalError(input);
    input.clear();
    answered_.push_back(client);
    return absl::OkStatus();
  }

  const std::string address_;
  const bool reads_;
  std::vector<Connection> connections_;
  std::vector<pollfd> polled_;
  std::deque<int> answered_;
  absl::Status failure_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> ConnectToDynamodb(const std::string& address, bool reads) {
  RETURN_IF_ERROR(CheckLoopback(address));
  return std::make_unique<DynamodbStore>(address, reads);
}

}  // namespace hexad::peers
