#include "launcher/machine/ports.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "launcher/machine/process.h"
#include "process/messages/explain.h"
#include "process/sockets.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

std::string ClaimsFolder() { return absl::StrCat("/tmp/hexad-ports-", getuid()); }
std::string ClaimFile(int block) { return absl::StrCat(ClaimsFolder(), "/", block); }

// Serialises claims of different launchers for as long as the result lives.
process::UniqueFd LockClaims() {
  mkdir(ClaimsFolder().c_str(), 0700);
  process::UniqueFd lock(
      open((ClaimsFolder() + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock.is_open()) flock(lock.get(), LOCK_EX);
  return lock;
}

std::string OwnerOf(int block) {
  std::ifstream in(ClaimFile(block));
  std::string folder;
  std::getline(in, folder);
  return folder;
}

// A claim dies with the cluster that it was made for.
bool Claimed(int block, const std::string& by_other_than) {
  const std::string owner = OwnerOf(block);
  if (owner.empty() || owner == by_other_than) return false;
  // The lock is there before the cluster is: while its folder is being made.
  return fs::exists(owner + "/cluster.json") || fs::exists(owner + "/lock");
}

bool Claim(int block, const std::string& folder) {
  std::ofstream out(ClaimFile(block), std::ios::trunc);
  out << folder << "\n";
  return static_cast<bool>(out.flush());
}

std::string ExtraBlocksFile(const std::string& folder) { return folder + "/port-blocks"; }

absl::Status NoFreeBlock() {
  return process::Failed(absl::StatusCode::kResourceExhausted,
                         {"no free block of ports on 127.0.0.1",
                          absl::StrCat("every block from ", kFirstBlock, " to ", kLastBlock,
                                       " is in use or claimed in ", ClaimsFolder()),
                          absl::StrCat("delete clusters that nobody needs: ",
                                       process::Command({"down", "--wipe", "--dir", "FOLDER"}))});
}

bool WholeBlockFree(int block) {
  for (int port = block; port < block + kPortsPerBlock; ++port) {
    if (!PortIsFree(port)) return false;
  }
  return true;
}

// The inode of the socket that listens on the port, from /proc/net/tcp and tcp6.
std::string ListeningInode(int port) {
  constexpr size_t kLocal = 1;
  constexpr size_t kSocketState = 3;
  constexpr size_t kInode = 9;
  const std::string local_end = absl::StrCat(":", absl::Hex(port, absl::kZeroPad4));
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream in(table);
    for (std::string line; std::getline(in, line);) {
      const std::vector<std::string> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (fields.size() <= kInode || fields[kSocketState] != "0A") continue;
      if (absl::EndsWithIgnoreCase(fields[kLocal], local_end)) return fields[kInode];
    }
  }
  return "";
}

bool HoldsSocket(const fs::path& process, const std::string& socket) {
  std::error_code error;
  for (const auto& fd : fs::directory_iterator(process / "fd", error)) {
    if (fs::read_symlink(fd.path(), error).string() == socket) return true;
  }
  return false;
}

}  // namespace

bool PortIsFree(int port) {
  const process::SocketAddress address = process::LoopbackAddress(port);
  const process::UniqueFd fd = process::NewSocket(address);
  if (!fd.is_open()) return false;
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);  // a port in TIME_WAIT is free
  return bind(fd.get(), address.raw(), address.size) == 0;
}

std::string WhoListensOn(int port) {
  const std::string inode = ListeningInode(port);
  if (inode.empty()) return "another process";
  const std::string socket = absl::StrCat("socket:[", inode, "]");
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc", error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(entry.path().filename().string(), &pid)) continue;
    if (!HoldsSocket(entry.path(), socket)) continue;
    const auto process = Inspect(pid);
    return absl::StrCat("pid ", pid, " (", process ? process->identity.exe : "?", ")");
  }
  return "a process of another user";
}

absl::StatusOr<int> ClaimPortBlock(const std::string& folder) {
  const process::UniqueFd lock = LockClaims();
  for (int block = kFirstBlock; block <= kLastBlock; block += kPortsPerBlock) {
    if (Claimed(block, folder) || !WholeBlockFree(block)) continue;
    if (!Claim(block, folder)) break;
    return block;
  }
  return NoFreeBlock();
}

std::vector<int> ExtraPortBlocks(const std::string& folder) {
  std::vector<int> blocks;
  std::ifstream in(ExtraBlocksFile(folder));
  for (int block = 0; in >> block;) {
    if (block >= kFirstBlock && block <= kLastBlock) blocks.push_back(block);
  }
  return blocks;
}

absl::StatusOr<int> ClaimExtraPortBlock(const std::string& folder) {
  const process::UniqueFd lock = LockClaims();
  const std::vector<int> own = ExtraPortBlocks(folder);
  for (int block = kLastBlock; block >= kFirstBlock; block -= kPortsPerBlock) {
    if (std::ranges::count(own, block) > 0 || Claimed(block, "") || !WholeBlockFree(block))
      continue;
    if (!Claim(block, folder)) break;
    std::ofstream out(ExtraBlocksFile(folder), std::ios::app);
    if (out << block << "\n" << std::flush) return block;
    return absl::InternalError("cannot write " + ExtraBlocksFile(folder));
  }
  return NoFreeBlock();
}

std::vector<int> KeepExtraPortBlocks(const std::string& folder) {
  std::vector<int> lost;
  std::string kept;
  for (const int block : ExtraPortBlocks(folder)) {
    KeepPortBlock(block, folder) ? absl::StrAppend(&kept, block, "\n") : lost.push_back(block);
  }
  if (!lost.empty()) std::ofstream(ExtraBlocksFile(folder)) << kept;
  return lost;
}

bool KeepPortBlock(int block, const std::string& folder) {
  const process::UniqueFd lock = LockClaims();
  if (Claimed(block, folder)) return false;
  Claim(block, folder);  // without a note of it the ports are the cluster's all the same
  return true;
}

void ReleasePortBlock(int block, const std::string& folder) {
  const process::UniqueFd lock = LockClaims();
  if (OwnerOf(block) == folder) fs::remove(ClaimFile(block));
}

}  // namespace hexad::launcher
