#include "launcher/machine/ports.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/write_file.h"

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

absl::Status SaveExtraBlocks(const std::string& folder, const std::vector<int>& blocks) {
  std::string text;
  for (const int block : blocks) absl::StrAppend(&text, block, "\n");
  return process::WriteFileAtomically(ExtraBlocksFile(folder), text);
}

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

}  // namespace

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
  std::vector<int> own = ExtraPortBlocks(folder);
  for (int block = kLastBlock; block >= kFirstBlock; block -= kPortsPerBlock) {
    if (std::ranges::count(own, block) > 0 || Claimed(block, "") || !WholeBlockFree(block))
      continue;
    if (!Claim(block, folder)) break;
    own.push_back(block);
    RETURN_IF_ERROR(SaveExtraBlocks(folder, own));
    return block;
  }
  return NoFreeBlock();
}

absl::StatusOr<std::vector<int>> KeepExtraPortBlocks(const std::string& folder) {
  std::vector<int> kept;
  std::vector<int> lost;
  for (const int block : ExtraPortBlocks(folder)) {
    (KeepPortBlock(block, folder) ? kept : lost).push_back(block);
  }
  if (!lost.empty()) RETURN_IF_ERROR(SaveExtraBlocks(folder, kept));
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
