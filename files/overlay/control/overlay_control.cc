#include "files/overlay/control/overlay_control.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/sockets.h"
#include "process/status_macros.h"

namespace hexad::compute::overlay {
namespace {

constexpr size_t kMaxLineBytes = 4096;

std::string ControlPath(const std::string& directory) {
  return absl::StrCat(directory, "/", kControlSocket);
}

absl::Status CannotUseSocket(const std::string& directory) {
  const char* const why = std::strerror(errno);
  return absl::UnavailableError(absl::StrCat("cannot use ", ControlPath(directory), ": ", why));
}

std::vector<std::string> WordsOfLine(std::string_view line) {
  return absl::StrSplit(absl::string_view(line.data(), line.size()), ' ');
}

absl::Status InvalidResponse() {
  return absl::InternalError("the overlay's response is invalid; are all programs of one release?");
}

absl::StatusOr<OverlayStatus> StatusOfFields(const std::map<std::string, uint64_t>& fields) {
  bool is_complete = true;
  const auto field = [&](const char* name) {
    const auto found = fields.find(name);
    is_complete = is_complete && found != fields.end();
    return found == fields.end() ? 0 : found->second;
  };
  OverlayStatus status;
  status.base_lsn = Lsn(field("base_lsn"));
  status.base_age = Duration::Millis(
      static_cast<int64_t>(std::min<uint64_t>(field("base_age_ms"), INT64_MAX / 1'000'000)));
  status.local_bytes = field("local_bytes");
  status.moves = field("moves");
  status.hold_lost = field("hold_lost") != 0;
  status.backtracked = field("backtracked") != 0;
  if (fields.contains("candidate_lsn")) {
    if (field("state") > static_cast<uint64_t>(ServerState::kInProduction))
      return InvalidResponse();
    status.candidate = {Lsn(field("candidate_lsn")),
                        {field("system_id"), static_cast<ServerState>(field("state")),
                         WalLsn(field("checkpoint")), WalLsn(field("redo"))},
                        field("has_new_checkpoint") != 0};
  }
  if (!is_complete) return InvalidResponse();
  return status;
}

}  // namespace

absl::StatusOr<OverlayStatus> OverlayClient::Status(Duration timeout) const {
  return Call("status", timeout);
}

absl::StatusOr<OverlayStatus> OverlayClient::Check(Duration timeout) const {
  return Call("check", timeout);
}

absl::StatusOr<OverlayStatus> OverlayClient::Hold(Duration timeout) const {
  auto status = Call("hold", timeout);
  if (status.ok() && !status->candidate.has_value()) return InvalidResponse();
  return status;
}

absl::StatusOr<OverlayStatus> OverlayClient::Move(Lsn base, WalLsn message,
                                                  Duration timeout) const {
  return Call(absl::StrCat("move ", base.value(), " ", message.value()), timeout);
}

absl::StatusOr<OverlayStatus> OverlayClient::Call(const std::string& request,
                                                  Duration timeout) const {
  const process::UniqueFd fd = process::ConnectUnix(ControlPath(directory_));
  if (!fd.is_open()) return CannotUseSocket(directory_);
  RETURN_IF_ERROR(SendLine(fd.get(), request));
  ASSIGN_OR_RETURN(const std::string line, ReceiveLine(fd.get(), timeout));
  return ParseResponse(line);
}

absl::StatusOr<ControlRequest> ParseRequest(std::string_view line) {
  using Kind = ControlRequest::Kind;
  if (line == "status") return ControlRequest{Kind::kStatus, {}, {}};
  if (line == "check") return ControlRequest{Kind::kCheck, {}, {}};
  if (line == "hold") return ControlRequest{Kind::kHold, {}, {}};
  const std::vector<std::string> words = WordsOfLine(line);
  uint64_t base = 0;
  uint64_t message = 0;
  if (words.size() == 3 && words[0] == "move" && absl::SimpleAtoi(words[1], &base) &&
      absl::SimpleAtoi(words[2], &message)) {
    return ControlRequest{Kind::kMove, Lsn(base), WalLsn(message)};
  }
  return absl::InvalidArgumentError("expected status, check, hold or move BASE_LSN MESSAGE_LSN");
}

std::string FormatResponse(const absl::StatusOr<OverlayStatus>& response) {
  if (!response.ok()) {
    std::string text(response.status().message().substr(0, kMaxLineBytes / 2));
    std::ranges::replace(text, '\n', ' ');
    return absl::StrCat("error ", response.status().raw_code(), " ", text);
  }
  std::string line = absl::StrCat(
      "ok base_lsn=", response->base_lsn.value(), " base_age_ms=", response->base_age.millis(),
      " local_bytes=", response->local_bytes, " moves=", response->moves,
      " hold_lost=", int{response->hold_lost}, " backtracked=", int{response->backtracked});
  if (const auto& candidate = response->candidate) {
    const ControlFile& control = candidate->control;
    absl::StrAppend(&line, " candidate_lsn=", candidate->lsn.value(),
                    " system_id=", control.system_id, " state=", static_cast<int>(control.state),
                    " checkpoint=", control.checkpoint.value(), " redo=", control.redo.value(),
                    " has_new_checkpoint=", int{candidate->has_new_checkpoint});
  }
  return line;
}

absl::StatusOr<OverlayStatus> ParseResponse(std::string_view line) {
  const std::vector<std::string> words = WordsOfLine(line);
  int code = 0;
  if (words.size() > 2 && words[0] == "error" && absl::SimpleAtoi(words[1], &code) && code > 0 &&
      code <= static_cast<int>(absl::StatusCode::kUnauthenticated)) {
    const std::string text(line.substr(words[0].size() + words[1].size() + 2));
    return absl::Status(static_cast<absl::StatusCode>(code), text);
  }
  if (words[0] != "ok") return InvalidResponse();
  std::map<std::string, uint64_t> fields;
  for (size_t i = 1; i < words.size(); ++i) {
    const std::pair<std::string, std::string> field = absl::StrSplit(words[i], '=');
    if (!absl::SimpleAtoi(field.second, &fields[field.first])) return InvalidResponse();
  }
  return StatusOfFields(fields);
}

absl::StatusOr<int> ListenForControl(const std::string& directory) {
  process::UniqueFd fd = process::BindUnix(ControlPath(directory));
  if (!fd.is_open() || listen(fd.get(), SOMAXCONN) != 0) return CannotUseSocket(directory);
  return fd.Release();
}

absl::StatusOr<std::string> ReceiveLine(int socket, Duration timeout) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point start = Clock::now();
  std::string line;
  while (line.size() <= kMaxLineBytes) {
    const int64_t left_ms =
        timeout.millis() - ((Clock::now() - start) / std::chrono::milliseconds(1));
    pollfd readable{socket, POLLIN, 0};
    if (poll(&readable, 1, static_cast<int>(std::clamp<int64_t>(left_ms, 0, INT32_MAX))) == 0) {
      return absl::DeadlineExceededError(
          absl::StrCat("the overlay's control socket timed out after ", timeout.millis(), " ms"));
    }
    std::array<char, 512> buffer{};
    const ssize_t length = recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (length < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (length <= 0) return absl::UnavailableError("the overlay's control socket was closed");
    line.append(buffer.data(), static_cast<size_t>(length));
    if (const size_t end = line.find('\n'); end <= kMaxLineBytes) return line.substr(0, end);
  }
  return absl::InvalidArgumentError(absl::StrCat("a line has over ", kMaxLineBytes, " bytes"));
}

// One line always fits the socket's buffer.
absl::Status SendLine(int socket, std::string line) {
  line += '\n';
  if (send(socket, line.data(), line.size(), MSG_NOSIGNAL) == std::ssize(line)) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      absl::StrCat("cannot write to the overlay's control socket: ", std::strerror(errno)));
}

}  // namespace hexad::compute::overlay
