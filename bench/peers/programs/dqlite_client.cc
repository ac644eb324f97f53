#include "bench/peers/programs/dqlite_client.h"

#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "bench/peers/programs/loopback.h"

namespace hexad::peers {
namespace {

// A message is a header word (the body's length in words, then the type) and a body of words.
constexpr size_t kWordBytes = 8;
constexpr uint64_t kProtocolVersion = 1;
enum Request : uint64_t { kOpen = 3, kPrepare = 4, kExec = 5, kAdd = 12, kAssign = 13 };
constexpr uint64_t kFailure = 0;  // the type of an answer: a code, then a text
constexpr uint64_t kVoter = 0;
constexpr uint64_t kIntegerAndText = 0x03'01'02;  // a tuple's header: two values, and their types
constexpr char kUpsert[] =
    "INSERT INTO kv (id, v) VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET v = excluded.v";

std::string Word(uint64_t number) {
  std::string bytes;
  for (size_t i = 0; i < kWordBytes; ++i) bytes += static_cast<char>(number >> (8 * i));
  return bytes;
}

uint64_t FirstWord(const std::string& bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < kWordBytes; ++i) {
    number |= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  }
  return number;
}

// Ends with at least one zero, at a word's end.
std::string Text(std::string text) {
  text.resize((text.size() / kWordBytes + 1) * kWordBytes, '\0');
  return text;
}

absl::StatusOr<Socket> Greet(const std::string& address) {
  auto socket = Socket::Connect(address);
  if (!socket.ok()) return socket;
  if (absl::Status sent = socket->Write(Word(kProtocolVersion)); !sent.ok()) return sent;
  return socket;
}

// Returns the first word of the answer.
absl::StatusOr<uint64_t> Ask(const Socket& socket, Request type, const std::string& body) {
  absl::Status sent = socket.Write(Word(body.size() / kWordBytes | type << 32) + body);
  if (!sent.ok()) return sent;
  const auto header = socket.Read(kWordBytes);
  if (!header.ok()) return header.status();
  const auto answer = socket.Read((FirstWord(*header) & UINT32_MAX) * kWordBytes);
  if (!answer.ok()) return answer.status();
  if (answer->empty()) return absl::DataLossError("dqlite sent an answer without a body");
  if ((FirstWord(*header) >> 32 & UINT8_MAX) != kFailure) return FirstWord(*answer);
  return absl::AbortedError(absl::StrCat("dqlite answered with error ", FirstWord(*answer), ": ",
                                         answer->c_str() + kWordBytes));
}

class DqliteStore : public Store {
 public:
  DqliteStore(Socket socket, uint64_t statement)
      : socket_(std::move(socket)), statement_(statement) {}

  void Begin(int client, int key, const std::string& value) override {
    queue_.emplace_back(client, absl::StrCat(Word(statement_), Word(kIntegerAndText),
                                             Word(static_cast<uint64_t>(key)), Text(value)));
  }

  absl::StatusOr<int> AwaitOne() override {
    const auto [client, request] = std::move(queue_.front());
    queue_.pop_front();
    const auto answer = Ask(socket_, kExec, request);
    if (!answer.ok()) return answer.status();
    return client;
  }

 private:
  Socket socket_;
  uint64_t statement_;  // the ids of the database and of the statement
  std::deque<std::pair<int, std::string>> queue_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> ConnectToDqlite(const std::string& leader) {
  auto socket = Greet(leader);
  if (!socket.ok()) return socket.status();
  const auto database = Ask(*socket, kOpen, Text("main") + Word(0) + Text("volatile"));
  if (!database.ok()) return database.status();
  const auto statement = Ask(*socket, kPrepare, Word(*database & UINT32_MAX) + Text(kUpsert));
  if (!statement.ok()) return statement.status();
  return std::make_unique<DqliteStore>(*std::move(socket), *statement);
}

absl::Status AddDqliteVoter(const std::string& leader, uint64_t id, const std::string& address) {
  if (absl::Status local = CheckLoopback(address); !local.ok()) return local;
  const auto socket = Greet(leader);
  if (!socket.ok()) return socket.status();
  const auto added = Ask(*socket, kAdd, Word(id) + Text(address));
  if (!added.ok()) return added.status();
  return Ask(*socket, kAssign, Word(id) + Word(kVoter)).status();
}

}  // namespace hexad::peers
