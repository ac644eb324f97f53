#include "cli/bench/bench_volume.h"

#include <unistd.h>

#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/bench/bench_guard.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

// Together with a refused commit's own time, below the 15 s in which `bench write` must give up.
constexpr Duration kOpenTimeout = Duration::Seconds(10);

// A volume that cannot be opened for writing takes no writes: say it in the user's four words.
absl::Status CannotWrite(const launcher::Launcher& launcher, const std::string& name,
                         const absl::Status& why) {
  if (control::IsRoleRefusal(why)) {
    absl::Status primary = control::CheckPrimary(launcher.cluster(), name);
    if (!primary.ok()) return primary;
  }
  if (process::ExitCodeOf(why) == process::ExitCode::kRefused) return why;
  const std::string reason(why.message());
  const bool named = compute::UserErrorOf(why) != compute::UserError::kNone;
  const bool quorum = absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why);
  return process::Failed(why.code(), {absl::StrCat("cannot open volume ", name, " for writing",
                                                   named || !quorum ? "" : ": READ_ONLY"),
                                      reason, process::Command({"status"})});
}

}  // namespace

absl::StatusOr<std::unique_ptr<BenchVolume>> BenchVolume::Open(launcher::Launcher& launcher,
                                                               const std::string& name, bool force,
                                                               compute::OpenOptions options) {
  auto bench = std::unique_ptr<BenchVolume>(new BenchVolume(launcher));
  if (absl::Status alone = bench->BeTheOnlyOne(name); !alone.ok()) return alone;
  // Before the volume: a port that is taken must not cost another writer its volume.
  if (absl::Status bound = bench->BindMetrics(); !bound.ok()) return bound;
  auto cluster = launcher::ConnectToNodes(launcher.dir(), launcher::kBench);
  if (!cluster.ok()) return cluster.status();
  bench->cluster_ = *std::move(cluster);
  absl::Status usable = force ? control::RefuseIfProtected(launcher.cluster(), name)
                              : CheckBenchVolume(launcher, *bench->cluster_, name);
  if (usable.ok())
    usable = launcher::EnsureVolume(launcher, *bench->cluster_, name, {.snapshots_ms = -1});
  if (!usable.ok()) return CannotWrite(launcher, name, usable);
  options.open_timeout = kOpenTimeout;
  const auto begin = std::chrono::steady_clock::now();
  auto volume = OpenUnlessInUse(*bench->cluster_, name, options, force);
  if (!volume.ok()) return CannotWrite(launcher, name, volume.status());
  bench->volume_ = *std::move(volume);
  bench->ServeMetrics(name);
  bench->opening_ =
      Duration::Nanos(std::chrono::nanoseconds(std::chrono::steady_clock::now() - begin).count());
  return bench;
}

// Of two that start at once the second finds the first.
absl::Status BenchVolume::BeTheOnlyOne(const std::string& volume) {
  const auto lock = launcher_.Lock();
  if (!lock.ok()) return lock.status();
  if (absl::Status free = CheckNoOtherBench(launcher_); !free.ok()) return free;
  const auto self = launcher::Inspect(getpid());
  if (!self) return absl::OkStatus();
  launcher::ProcessIdentity identity = self->identity;
  identity.writes_to = volume;
  absl::Status kept = launcher_.dir().Remember(launcher::kBench, identity);
  remembered_ = kept.ok();
  return kept;
}

absl::Status BenchVolume::BindMetrics() {
  auto server = metrics::MetricsServer::Start(launcher_.record().bench_metrics);
  if (!server.ok()) {
    return process::Failed(server.status().code(), {std::string(server.status().message()), "",
                                                    process::Command({"doctor"})});
  }
  metrics_server_ = *std::move(server);
  return absl::OkStatus();
}

void BenchVolume::ServeMetrics(const std::string& volume) {
  metrics_ = std::make_unique<compute::ComputeMetrics>(
      *metrics_server_, [this, volume] { return compute::VolumesByName{{volume, volume_}}; });
}

BenchVolume::~BenchVolume() {
  metrics_.reset();  // it looks at the volume
  volume_.reset();
  if (remembered_) launcher_.dir().Forget(launcher::kBench);
}

}  // namespace hexad::cli
