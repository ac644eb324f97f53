// PostgreSQL's frontend/backend protocol, version 3.0, as bytes: what clients send, taken apart,
// and what they are answered, put together (PostgreSQL 15 manual, chapter 55). Nothing is read or
// sent here, and nothing is understood beyond the frame.
//
// Everything comes from outside: a length is believed only after it was compared with a limit, a
// string only after its end was found, and a frame that is not whole in its own length is refused.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::compute::sql {

// A client's message, with its length. Longer ones end the connection (protocol_violation).
inline constexpr uint32_t kMaxMessageBytes = 64 << 20;
// Before a client has said who it is, it gets no more than this.
inline constexpr uint32_t kMaxStartupBytes = 10'000;
inline constexpr size_t kMaxParameters = 65'535;

enum class Format : int16_t { kText = 0, kBinary = 1 };

// --- from the client -----------------------------------------------------------------------------
// Views point into the frame that they were parsed from.

struct StartupMessage {
  std::vector<std::pair<std::string, std::string>> parameters;  // user, database, options ...
  uint16_t minor_version = 0;                                   // of protocol 3
  // Empty if the client named none.
  std::string Find(std::string_view name) const;
  // Those of the protocol itself ("_pq_.x"). This server knows none.
  std::vector<std::string> ProtocolOptions() const;
};
struct SslRequest {};
struct GssRequest {};
struct CancelRequest {
  uint32_t process = 0;
  uint32_t secret = 0;
};
using FirstMessage = std::variant<StartupMessage, SslRequest, GssRequest, CancelRequest>;

struct Query {
  std::string_view text;
};
struct Parse {
  std::string_view statement;
  std::string_view text;
  std::vector<uint32_t> types;  // 0: not given
};
struct Bind {
  std::string_view portal;
  std::string_view statement;
  std::vector<Format> formats;                          // none: text; one: for all
  std::vector<std::optional<std::string_view>> values;  // nothing: null
  std::vector<Format> result_formats;                   // the same
};
struct Describe {
  bool portal = false;
  std::string_view name;
};
struct Execute {
  std::string_view portal;
  uint32_t max_rows = 0;  // 0: all
};
struct Close {
  bool portal = false;
  std::string_view name;
};
struct Sync {};
struct Flush {};
struct Terminate {};
struct Password {
  std::string_view text;
};
struct CopyData {
  std::string_view bytes;
};
struct CopyDone {};
struct CopyFail {
  std::string_view why;
};
struct FunctionCall {
  uint32_t function = 0;  // an OID
};
using ClientMessage = std::variant<Query, Parse, Bind, Describe, Execute, Close, Sync, Flush,
                                   Terminate, Password, CopyData, CopyDone, CopyFail, FunctionCall>;

// How many bytes the frame that `bytes` begins with has, its type and length included; nothing if
// that cannot be told yet. INVALID_ARGUMENT: a length that no frame has.
absl::StatusOr<std::optional<uint32_t>> FirstFrameSize(std::string_view bytes);
absl::StatusOr<std::optional<uint32_t>> FrameSize(std::string_view bytes);
// REQUIRES, of both: exactly one frame. INVALID_ARGUMENT names what is wrong with it.
// UNIMPLEMENTED: the client speaks another protocol.
absl::StatusOr<FirstMessage> ParseFirst(std::string_view frame);
// UNIMPLEMENTED: clients send no message of this type.
absl::StatusOr<ClientMessage> ParseMessage(std::string_view frame);
// The first name or statement in it that is not UTF-8 (encoding.h); empty if there is none. Values
// are not looked at: their types say whether they are text.
std::string_view BadTextIn(const ClientMessage& message);

// --- to the client -------------------------------------------------------------------------------

struct Column {
  std::string name;
  uint32_t type = 0;  // an OID
  int16_t type_bytes = -1;
  Format format = Format::kText;
  int scale = 0;  // of a numeric(10,2): 2
};

// What an ErrorResponse or a NoticeResponse says.
struct Report {
  std::string_view severity = "ERROR";
  std::string_view sqlstate;
  std::string message;
  std::string detail = {};
  std::string hint = {};
  std::string_view routine = {};  // of PostgreSQL's: a driver may know an error by it
  std::string context = {};       // where it happened: "COPY t, line 2"
  // What a broken constraint is called, and whose it is.
  std::string table = {};
  std::string column = {};
  std::string constraint = {};
};

enum class TransactionState : char { kIdle = 'I', kOpen = 'T', kFailed = 'E' };

// Appends messages to a buffer, one call for each.
class Answers {
 public:
  explicit Answers(std::string& out) : out_(out) {}

  // If the client wants a newer minor version or options of the protocol: what it gets instead.
  void NegotiateProtocolVersion(const StartupMessage& startup);
  void AuthenticationOk();
  // The one mechanism; then what the server says in it, and its last word.
  void AuthenticationSasl(std::string_view mechanism);
  void AuthenticationSaslContinue(std::string_view data);
  void AuthenticationSaslFinal(std::string_view data);
  void ParameterStatus(std::string_view name, std::string_view value);
  void BackendKeyData(uint32_t process, uint32_t secret);
  void ReadyForQuery(TransactionState state);
  void RowDescription(std::span<const Column> columns);
  void NoData();
  void ParameterDescription(std::span<const uint32_t> types);
  void ParseComplete();
  void BindComplete();
  void CloseComplete();
  void PortalSuspended();
  void EmptyQueryResponse();
  void CommandComplete(std::string_view tag);
  void Error(const Report& report) { Say('E', report); }
  void Notice(const Report& report) { Say('N', report); }
  void CopyInResponse(size_t columns);
  void CopyOutResponse(size_t columns);
  void CopyData(std::string_view bytes);
  void CopyDone();

  // A row is begun, given its values in order, and ended; or dropped, as if it had never begun.
  void BeginRow(size_t columns);
  void Value(std::string_view bytes);
  void Null();
  void EndRow();
  void DropRow();
  size_t row_bytes() const { return out_.size() - row_at_; }

 private:
  class Message;
  void Say(char type, const Report& report);
  void Empty(char type);
  void CopyResponse(char type, size_t columns);

  std::string& out_;
  size_t row_at_ = 0;
};

}  // namespace hexad::compute::sql
