#include "cli/console/volumes/busiest_volume.h"

#include <cstdint>
#include <tuple>

#include "cli/console/clock.h"
#include "cli/console/writer.h"
#include "launcher/look.h"

namespace hexad::console {

std::string BusiestVolume(const launcher::Launcher& local) {
  constexpr int64_t kBusyWindowMs = 10'000;
  const control::ClusterStatus picture =
      launcher::CollectStatus(local, {.patience = process::Millis(1'000)});
  const control::Cluster cluster = local.cluster();
  std::string busiest = local.record().volume;
  std::tuple<uint64_t, bool, bool> best{0, false, true};
  for (const control::VolumePicture& volume : picture.volumes) {
    if (volume.writer == launcher::kBench) return volume.name;  // it reports no commits
    if (volume.writer.empty()) continue;
    v1::RecentCommitsRequest request;
    request.set_volume(volume.name);
    request.set_after_ms(NowMillis() - kBusyWindowMs);
    const auto recent = WriterOf(picture, local.dir(), volume.name).RecentCommits(cluster, request);
    uint64_t commits = 0;
    if (recent.ok()) {
      for (const v1::CommitSecond& second : recent->seconds()) commits += second.commits();
    }
    const std::tuple rank{commits, !volume.server.empty(), volume.name == local.record().volume};
    if (rank <= best) continue;
    best = rank;
    busiest = volume.name;
  }
  return busiest;
}

}  // namespace hexad::console
