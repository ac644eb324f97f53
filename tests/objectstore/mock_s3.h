// An HTTP server on 127.0.0.1 that answers as a test tells it to.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"

namespace hexad::backup {

struct MockRequest {
  std::string line;  // "GET /bucket/name"
  std::string head;  // with all headers
  std::string body;
  size_t number = 0;  // from 0, in order of arrival
};

struct MockReply {
  std::string bytes = {};  // with the status line; empty for a server that hangs
  bool closes = false;
};

MockReply HttpReply(int status, const std::string& body = "", const std::string& headers = "");
MockReply ErrorReply(int status, const std::string& code, const std::string& more_xml = "");

class MockS3 {
 public:
  // Runs on one thread per connection.
  using Handler = std::function<MockReply(const MockRequest&)>;

  explicit MockS3(Handler handler);
  ~MockS3();

  int port() const { return port_; }
  std::string endpoint() const { return "http://127.0.0.1:" + std::to_string(port_); }
  std::vector<MockRequest> requests() const;
  size_t connections() const;

 private:
  void Serve(int socket);

  Handler handler_;
  int listener_;
  int port_ = 0;
  mutable absl::Mutex mutex_;
  std::vector<MockRequest> requests_ ABSL_GUARDED_BY(mutex_);
  std::vector<int> sockets_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::thread> servers_;  // the acceptor's, until it is joined
  std::thread acceptor_;
};

}  // namespace hexad::backup
