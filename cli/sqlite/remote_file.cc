#include "cli/sqlite/remote_file.h"

#include <sys/socket.h>

#include <cstdio>
#include <cstring>
#include <utility>

#include "cli/sqlite/frames.h"
#include "process/spawn.h"

namespace hexad::cli {

std::unique_ptr<RemoteFile> RemoteFile::Open(std::vector<std::string> argv) {
  int sockets[2] = {-1, -1};
  process::Spawned child;
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) != 0) child.error = errno;
  process::UniqueFd ours(sockets[0]);
  if (const process::UniqueFd theirs(sockets[1]); child.error == 0) {
    // In a session of its own: Ctrl-C interrupts SQLite's statement, not who reads for it.
    child = process::Spawn({.argv = argv,
                            .input = theirs.get(),
                            .output = theirs.get(),
                            .detach = process::Detach::kSession});
  }
  if (child.error != 0) {
    std::fprintf(stderr,
                 "hexad: the volume cannot be read\n  why:  %s does not start: %s\n"
                 "  next: leave the extension in the folder that it was built into\n",
                 argv[0].c_str(), std::strerror(child.error));
    return nullptr;
  }
  std::unique_ptr<RemoteFile> file(new RemoteFile(child.pid, std::move(ours)));
  Opened opened;
  if (!ReceiveAll(file->socket_.get(), &opened, sizeof opened)) return nullptr;
  file->size_ = opened.size;
  return file;
}

RemoteFile::~RemoteFile() {
  socket_.Reset();
  process::WaitForExit(process_);
}

std::optional<size_t> RemoteFile::Read(uint64_t offset, std::span<char> out) {
  Answer answer;
  if (!SendAll(socket_.get(), BytesOf(Question{offset, out.size()})) ||
      !ReceiveAll(socket_.get(), &answer, sizeof answer) || answer.count > out.size() ||
      !ReceiveAll(socket_.get(), out.data(), answer.count)) {
    return std::nullopt;
  }
  return answer.count;
}

}  // namespace hexad::cli
