// File operations that fail for a while, whatever the reason that the kernel names: on one node, on
// some, on all six, under a writer that is always there. When the cause is gone and `hexad up` has
// brought back what stopped, every node serves from the data that it had, and every acknowledged MTR
// is there. Only a failed fsync is an event after which a disk is not believed (suffering_disk_test).
//
// A few by default. The long form (HEXAD_SEED chooses other errors):
//   HEXAD_FILE_ERRORS=200 build/tests/bin/cluster_file_errors_test
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/chaos/steady_load.h"
#include "launcher/faults.h"
#include "process/wait.h"
#include "quorum/base/prng.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using control::NodePicture;
using control::NodeState;
using launcher::ProcessNames;
using process::Millis;

constexpr int kErrors = 14;
constexpr int kProveEvery = 20;
constexpr uint64_t kSomeMtrs = 100;
constexpr double kResumesWithinSeconds = 40;
constexpr Millis kLasts{700};

constexpr std::array kReasons = {EIO,    ENOSPC, EDQUOT, EACCES, EPERM, EROFS,
                                 EMFILE, ENFILE, ENOMEM, ENOENT, EBUSY, ESTALE};

int Asked(const char* variable, int by_default) {
  const char* asked = std::getenv(variable);
  return asked == nullptr ? by_default : std::atoi(asked);
}

// What fails, why, and where. Each operation and each reason comes up before any comes again.
struct FileError {
  faults::FileOperation operation;
  int reason;
  ProcessNames nodes;
};

std::string Describe(const FileError& error) {
  static const std::map<faults::FileOperation, std::string> kNames = {
      {faults::kOpenToRead, "opening to read"},
      {faults::kOpenToWrite, "opening to write"},
      {faults::kRead, "reading"},
      {faults::kWrite, "writing"},
      {faults::kResize, "resizing"},
      {faults::kRename, "renaming"},
      {faults::kDelete, "deleting"}};
  return absl::StrCat(kNames.at(error.operation), ": ", strerrorname_np(error.reason), " on ",
                      absl::StrJoin(error.nodes, " "));
}

FileError Draw(int number, const launcher::ClusterRecord& record, Prng& prng) {
  constexpr int kOperations = 7;
  static_assert(1 << (kOperations - 1) == faults::kLastFileOperation);
  FileError error;
  error.operation = static_cast<faults::FileOperation>(uint64_t{1} << (number % kOperations));
  error.reason = kReasons[static_cast<size_t>(number) % kReasons.size()];
  for (const auto& node : record.nodes) error.nodes.push_back(node.id);
  for (size_t i = error.nodes.size() - 1; i > 0; --i) {
    std::swap(error.nodes[i], error.nodes[prng.Below(i + 1)]);
  }
  error.nodes.resize(1 + prng.Below(error.nodes.size()));
  return error;
}

class FileErrors : public testing::Test {
 protected:
  static launcher::ClusterRequest WithFaults() {
    launcher::ClusterRequest request;
    request.faults = true;
    return request;
  }
  FileErrors() : cluster_(WithFaults()) {}

  std::string AckLog() const { return absl::StrCat(cluster_.folder().root(), "/acks-", proofs_); }
  void StartLoad() {
    load_ = std::make_unique<chaos::SteadyLoad>(cluster_.launcher(),
                                                chaos::SteadyLoad::Options{.ack_log = AckLog()});
  }
  // Returns how many operations failed. Those that a quiet node never does may be none.
  uint64_t Suffer(const FileError& error) {
    std::vector<faults::ProcessFaults> blocks;
    for (const std::string& node : error.nodes) {
      auto block = launcher::FaultsOfProcess(cluster_.launcher().dir(), node);
      EXPECT_TRUE(block.ok()) << block.status();
      if (block.ok()) blocks.push_back(*std::move(block));
    }
    for (auto& block : blocks) {
      block->file_failures = 0;
      block->file_error = static_cast<uint64_t>(error.reason);
      block->file_operations = error.operation;
    }
    std::this_thread::sleep_for(kLasts);
    uint64_t failures = 0;
    for (auto& block : blocks) {
      block.Heal();
      failures += block->file_failures;
    }
    return failures;
  }
  // As a user does who has mended the cause.
  void BringUp() {
    const Outcome up = cluster_.Run({"up"});
    EXPECT_EQ(up.exit_code, 0) << up.Said();
    const absl::Status all = process::WaitUntil(
        {"all six nodes to serve", Millis(30'000), ""}, [&]() -> absl::StatusOr<bool> {
          return std::ranges::all_of(cluster_.Look().nodes, [](const NodePicture& node) {
            return node.state == NodeState::kUp && !node.disk_full;
          });
        });
    EXPECT_TRUE(all.ok()) << all << "\n" << cluster_.Run({"status"}).out;
    EXPECT_TRUE(load_->AwaitMore(kSomeMtrs, kResumesWithinSeconds))
        << "writes do not go on; " << cluster_.Run({"status"}).out;
  }
  void Prove(bool last) {
    load_.reset();
    acked_ += cluster_.ProveAcknowledged(AckLog());
    std::filesystem::remove(AckLog());
    ++proofs_;
    if (!last) StartLoad();
  }

  ScratchCluster cluster_;
  std::unique_ptr<chaos::SteadyLoad> load_;
  int proofs_ = 0;
  uint64_t acked_ = 0;
};

TEST_F(FileErrors, CondemnNoFolderAndLoseNothing) {
  const int errors = Asked("HEXAD_FILE_ERRORS", kErrors);
  ASSERT_GT(errors, 0) << "HEXAD_FILE_ERRORS";
  Prng prng(static_cast<uint64_t>(Asked("HEXAD_SEED", 1)));
  StartLoad();
  ASSERT_TRUE(load_->AwaitMore(kSomeMtrs, kResumesWithinSeconds));
  uint64_t failures = 0;
  for (int number = 0; number < errors && !HasFailure(); ++number) {
    const FileError error = Draw(number, cluster_.launcher().record(), prng);
    SCOPED_TRACE(absl::StrCat("error ", number + 1, ", ", Describe(error)));
    failures += Suffer(error);
    BringUp();
    const bool last = number + 1 == errors;
    if (last || number % kProveEvery == kProveEvery - 1) Prove(last);
  }
  if (HasFailure()) return;
  ASSERT_GT(failures, 0u) << "no operation failed: this proves nothing";
  std::cout << errors << " file errors, " << failures << " failed operations, " << acked_
            << " acknowledged MTRs, all present, no folder condemned\n";
}

}  // namespace
}  // namespace hexad::cluster_test
