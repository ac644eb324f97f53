#include "cli/bench/deep_clone.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/bench/bench_guard.h"
#include "cli/bench/bench_pages.h"
#include "cli/bench/median.h"
#include "cli/interrupt.h"
#include "control/admin_client.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/micros_since.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

constexpr int kLevels = 5;
constexpr uint32_t kPages = 240;
constexpr uint32_t kPagesPerLevel = 12;  // one page in so many is changed by a level
// A node coalesces a timeline once it has 64 MiB of hot log, and for the first time before that.
constexpr uint64_t kLevelBytes = uint64_t{80} << 20;
constexpr uint32_t kRounds = 6;
constexpr Duration kDurable = Duration::Seconds(30);
constexpr process::Millis kCoalesced{30'000};
constexpr process::Millis kDescribe{2'000};

std::string NameOf(int level) {
  return level == 0 ? "deep-root" : absl::StrCat("deep-clone-", level);
}

class DeepClone {
 public:
  explicit DeepClone(launcher::Launcher& launcher) : launcher_(launcher) {}

  absl::StatusOr<DeepReads> Run(bool force) {
    auto cluster = launcher::ConnectToNodes(launcher_.dir(), launcher::kBench);
    if (!cluster.ok()) return cluster.status();
    cluster_ = *std::move(cluster);
    const absl::Status cleared = DropLeftoverVolumes(launcher_, DeepCloneVolumes(), force);
    if (!cleared.ok()) return cleared;
    const auto reads = MakeAndRead();
    const absl::Status dropped = DropOwnVolumes(launcher_, DeepCloneVolumes());
    if (reads.ok() && !dropped.ok()) return dropped;
    return reads;
  }

 private:
  absl::StatusOr<DeepReads> MakeAndRead() {
    absl::Status done =
        launcher::EnsureVolume(launcher_, *cluster_, NameOf(0), {.snapshots_ms = -1});
    for (int level = 0; level <= kLevels && done.ok(); ++level) done = MakeLevel(level);
    if (done.ok()) done = AwaitCoalesced();
    if (!done.ok()) return done;
    return Read();
  }

  // Level 0 writes every page; every other level one in kPagesPerLevel, each its own.
  absl::Status MakeLevel(int level) {
    if (level > 0) {
      compute::CloneSpec spec;
      spec.parent = NameOf(level - 1);
      spec.name = NameOf(level);
      spec.at_least = newest_;
      if (const auto made = cluster_->Clone(spec); !made.ok()) return made.status();
    }
    const auto volume = cluster_->Open(NameOf(level), {});
    if (!volume.ok()) return volume.status();
    Lsn newest;
    for (uint64_t written = 0; written < kLevelBytes;) {
      for (uint32_t page = 0; page < kPages; ++page) {
        if (level > 0 && page % kPagesPerLevel != static_cast<uint32_t>(level)) continue;
        if (Interrupted()) return absl::CancelledError("interrupted");
        compute::Mtr mtr = (*volume)->BeginMtr();
        const std::string bytes(kDeepCloneRecordBytes, static_cast<char>('a' + written % 26));
        if (absl::Status put = mtr.Write(PageNo(page), 0, bytes); !put.ok()) return put;
        const auto lsn = (*volume)->Commit(std::move(mtr));
        if (!lsn.ok()) return lsn.status();
        newest = *lsn;
        written += kDeepCloneRecordBytes;
      }
    }
    if (absl::Status in = (*volume)->WaitDurable(newest, kDurable); !in.ok()) return in;
    newest_ = newest;
    (*volume)->Close();
    return absl::OkStatus();
  }

  // Until every node has begun to keep every level's pages in its page store.
  absl::Status AwaitCoalesced() {
    return process::WaitUntil(
        {"the nodes to coalesce what was written", kCoalesced, process::Command({"status"}),
         Interrupted},
        [&]() -> absl::StatusOr<bool> {
          const std::vector<bool> all(launcher_.record().nodes.size(), true);
          for (const auto& node : launcher_.client().DescribeNodes(all, true, kDescribe)) {
            if (!node.ok()) return node.status();
            for (const auto& segment : node->segments()) {
              const bool ours = segment.name().starts_with("deep-");
              if (ours && segment.coalesced_lsn() <= segment.forked_at()) return false;
            }
          }
          return true;
        });
  }

  struct Reader {
    std::shared_ptr<compute::Volume> volume;
    std::shared_ptr<const compute::ReadView> view;
    absl::StatusOr<uint64_t> Micros(uint32_t page) const {
      const auto begin = std::chrono::steady_clock::now();
      const auto read = volume->ReadPage(PageNo(page), view->read_point());
      const uint64_t micros = process::MicrosSince(begin);
      if (!read.ok()) return read.status();
      return micros;
    }
  };
  // Its cache holds nothing for long.
  absl::StatusOr<Reader> OpenReader(int level) {
    compute::OpenOptions options;
    options.read_only = true;
    options.cache_bytes = 1;
    const auto volume = cluster_->Open(NameOf(level), options);
    if (!volume.ok()) return volume.status();
    return Reader{*volume, (*volume)->PinReadPoint()};
  }

  absl::StatusOr<DeepReads> Read() {
    std::vector<Reader> levels;
    for (int level = 0; level <= kLevels; ++level) {
      auto reader = OpenReader(level);
      if (!reader.ok()) return reader.status();
      levels.push_back(*std::move(reader));
    }
    std::vector<uint64_t> root, inherited, changed, changed_inherited;
    for (uint32_t at = 0; at < kRounds * kPages; ++at) {
      if (Interrupted()) return absl::CancelledError("interrupted");
      const uint32_t page = at % kPages;
      const uint32_t by = page % kPagesPerLevel <= kLevels ? page % kPagesPerLevel : 0;
      const auto there = levels[by].Micros(page);
      if (!there.ok()) return there.status();
      const auto deepest = levels[kLevels].Micros(page);
      if (!deepest.ok()) return deepest.status();
      (by == 0 ? root : changed).push_back(*there);
      (by == 0 ? inherited : changed_inherited).push_back(*deepest);
    }
    return DeepReads{Median(root), Median(inherited), Median(changed), Median(changed_inherited)};
  }

  launcher::Launcher& launcher_;
  std::unique_ptr<compute::Cluster> cluster_;
  Lsn newest_;
};

}  // namespace

std::vector<std::string> DeepCloneVolumes() {
  std::vector<std::string> names;
  for (int level = kLevels; level >= 0; --level) names.push_back(NameOf(level));
  return names;
}

absl::StatusOr<DeepReads> ReadDeepClone(launcher::Launcher& launcher, bool force) {
  return DeepClone(launcher).Run(force);
}

}  // namespace hexad::cli
