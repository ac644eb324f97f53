// A volume's database file, read by another process: whoever loads the extension gets none of the
// threads, signals and symbols that talking to storage nodes takes.
//
// None of Hexad's libraries is in here: it is loaded into programs that are not ours.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "process/unique_fd.h"

namespace hexad::cli {

// Belongs to one connection. Not thread-safe.
class RemoteFile {
 public:
  // Starts argv[0], which then serves (file_server.h). nullptr: it did not, and standard error says
  // why.
  static std::unique_ptr<RemoteFile> Open(std::vector<std::string> argv);
  ~RemoteFile();  // waits until the other process has ended
  RemoteFile(const RemoteFile&) = delete;
  RemoteFile& operator=(const RemoteFile&) = delete;

  uint64_t size() const { return size_; }
  // How many bytes there are: fewer than `out` has room for at the end of the file. Nothing: they
  // cannot be read, and standard error says why.
  std::optional<size_t> Read(uint64_t offset, std::span<char> out);

 private:
  RemoteFile(pid_t process, process::UniqueFd socket)
      : process_(process), socket_(std::move(socket)) {}

  const pid_t process_;
  process::UniqueFd socket_;
  uint64_t size_ = 0;
};

}  // namespace hexad::cli
