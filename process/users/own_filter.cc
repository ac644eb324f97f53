#include "process/users/own_filter.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>

#include "process/sockets.h"
#include "process/status_macros.h"
#include "process/users/peer_user.h"

namespace hexad::process {
namespace {

// Never freed, because threads accept connections until the process has exited.
constinit std::atomic<const UserFilter*> own_filter = nullptr;

}  // namespace

absl::Status CreateUsersDir(const std::string& users_dir) {
  constexpr mode_t kSearchable = 0711;  // for the servers' users, whatever the umask
  const char* path = users_dir.c_str();
  struct stat found = {};
  if ((mkdir(path, kSearchable) != 0 && errno != EEXIST) || lstat(path, &found) != 0 ||
      (S_ISDIR(found.st_mode) && (found.st_mode & 0777) != kSearchable &&
       chmod(path, kSearchable) != 0)) {
    return absl::ErrnoToStatus(errno, "cannot create " + users_dir);
  }
  return absl::OkStatus();
}

absl::Status AddUsersEntry(const std::string& users_dir, const std::string& name) {
  const std::string path = users_dir + "/" + name;
  const UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.is_open() || errno == EEXIST) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot create " + path);
}

absl::StatusOr<UserFilterFiles> UserFilterFiles::Open(const std::string& users_dir) {
  RETURN_IF_ERROR(CreateUsersDir(users_dir));
  UserFilterFiles files;
  files.directory.Reset(open(users_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!files.directory.is_open()) return absl::ErrnoToStatus(errno, "cannot open " + users_dir);
  files.refusals.Reset(openat(files.directory.get(), kRefusalsFile,
                              O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!files.refusals.is_open()) {
    return absl::ErrnoToStatus(errno, "cannot open " + users_dir + "/" + kRefusalsFile);
  }
  files.diag = OpenSocketDiag();
  // Without sock_diag every lookup fails, which matters only if not all users are allowed.
  if (!files.diag.is_open() && files.filter().AllowsAll()) {
    files.diag.Reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
  }
  if (!files.diag.is_open()) return absl::ErrnoToStatus(errno, "cannot open a sock_diag socket");
  return files;
}

absl::Status CheckKernelNamesPeers() {
  const SocketAddress any_port = LoopbackAddress(0);
  const SocketOptions blocking{.timeout = std::chrono::seconds(10)};
  const UniqueFd listener = NewSocket(any_port, blocking);
  UniqueFd client;
  if (bind(listener.get(), any_port.raw(), any_port.size) == 0 && listen(listener.get(), 1) == 0) {
    client = ConnectTcp(LoopbackAddress(LocalPort(listener.get())), blocking);
  }
  const UniqueFd server(client.is_open() ? accept(listener.get(), nullptr, nullptr) : -1);
  if (!server.is_open()) return absl::ErrnoToStatus(errno, "cannot connect over 127.0.0.1");
  if (PeerUser(OpenSocketDiag().get(), server.get()) != kUnknownUser) return absl::OkStatus();
  return absl::UnimplementedError(
      "the kernel does not say which user connects, because it lacks sock_diag for TCP");
}

absl::Status StartUserFilter(const std::string& users_dir) {
  ASSIGN_OR_RETURN(UserFilterFiles files, UserFilterFiles::Open(users_dir));
  const absl::Status kernel = CheckKernelNamesPeers();
  if (!absl::IsUnimplemented(kernel) || !files.filter().AllowsAll()) RETURN_IF_ERROR(kernel);
  own_filter = new UserFilter{.directory = files.directory.Release(),
                              .refusals = files.refusals.Release(),
                              .diag = files.diag.Release(),
                              .has_sock_diag = kernel.ok()};
  return absl::OkStatus();
}

absl::Status StartUserFilterFromEnvironment() {
  const char* const value = std::getenv(kUsersDirVariable);
  if (value == nullptr) return absl::OkStatus();
  const std::string users_dir = value;
  unsetenv(kUsersDirVariable);  // a mount's command is no part of the cluster
  return StartUserFilter(users_dir);
}

const UserFilter* OwnUserFilter() { return own_filter; }

std::optional<uid_t> RefusedClient(int connection) {
  const UserFilter* filter = OwnUserFilter();
  return filter == nullptr ? std::nullopt : filter->RefusedUser(connection, Service::kDatabase);
}

}  // namespace hexad::process
