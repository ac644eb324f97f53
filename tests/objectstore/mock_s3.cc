#include "tests/objectstore/mock_s3.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <optional>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::backup {
namespace {

bool ReceiveMore(int socket, std::string& bytes) {
  std::array<char, 65536> buffer;
  const ssize_t count = recv(socket, buffer.data(), buffer.size(), 0);
  if (count > 0) bytes.append(buffer.data(), static_cast<size_t>(count));
  return count > 0;
}

std::optional<MockRequest> ReceiveRequest(int socket) {
  std::string bytes;
  while (bytes.find("\r\n\r\n") == std::string::npos) {
    if (!ReceiveMore(socket, bytes)) return std::nullopt;
  }
  const size_t body = bytes.find("\r\n\r\n") + 4;
  MockRequest request{bytes.substr(0, bytes.find(" HTTP/")), bytes.substr(0, body),
                      bytes.substr(body)};
  const std::string header = "Content-Length: ";
  const size_t at = request.head.find(header);
  const size_t length = at == std::string::npos ? 0 : std::stoul(bytes.substr(at + header.size()));
  while (request.body.size() < length) {
    if (!ReceiveMore(socket, request.body)) return std::nullopt;
  }
  return request;
}

}  // namespace

MockReply HttpReply(int status, const std::string& body, const std::string& headers) {
  return {absl::StrCat("HTTP/1.1 ", status, " X\r\n", headers, "Content-Length: ", body.size(),
                       "\r\n\r\n", body)};
}

MockReply ErrorReply(int status, const std::string& code, const std::string& more_xml) {
  return HttpReply(status,
                   absl::StrCat("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>", code,
                                "</Code><Message>said the mock</Message>", more_xml, "</Error>"));
}

MockS3::MockS3(Handler handler)
    : handler_(std::move(handler)), listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  INVARIANT(bind(listener_, generic, size) == 0 && listen(listener_, 64) == 0);
  INVARIANT(getsockname(listener_, generic, &size) == 0);
  port_ = ntohs(address.sin_port);
  acceptor_ = std::thread([this] {
    for (int client = 0; (client = accept(listener_, nullptr, nullptr)) >= 0;) {
      const absl::MutexLock lock(&mutex_);
      sockets_.push_back(client);
      servers_.emplace_back([this, client] { Serve(client); });
    }
  });
}

MockS3::~MockS3() {
  shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  close(listener_);
  std::vector<int> sockets;
  {
    const absl::MutexLock lock(&mutex_);
    sockets = sockets_;
  }
  for (const int client : sockets) shutdown(client, SHUT_RDWR);
  for (std::thread& server : servers_) server.join();
  for (const int client : sockets) close(client);
}

void MockS3::Serve(int socket) {
  while (std::optional<MockRequest> request = ReceiveRequest(socket)) {
    {
      const absl::MutexLock lock(&mutex_);
      request->number = requests_.size();
      requests_.push_back(*request);
    }
    const MockReply reply = handler_(*request);
    if (send(socket, reply.bytes.data(), reply.bytes.size(), MSG_NOSIGNAL) < 0 || reply.closes)
      break;
  }
  shutdown(socket, SHUT_WR);
}

std::vector<MockRequest> MockS3::requests() const {
  const absl::MutexLock lock(&mutex_);
  return requests_;
}

size_t MockS3::connections() const {
  const absl::MutexLock lock(&mutex_);
  return sockets_.size();
}

}  // namespace hexad::backup
