// follow::Site for one life of an actor, on the real cores.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replication/follow/site.h"
#include "tests/sim/replication/connection.h"
#include "tests/sim/replication/site_volume.h"

namespace hexad::sim {

class SimSite final : public follow::Site, private compute::Cluster {
 public:
  explicit SimSite(const Access& access, RoleObserver observer = nullptr)
      : access_(access), observer_(std::move(observer)) {}

  compute::Cluster& cluster() override { return *this; }
  std::shared_ptr<follow::LogReader> Follow(const compute::VolumeEntry& volume,
                                            const follow::FollowerOptions& options) override;
  compute::BlockingPort& port() override { return access_.actor.port(); }
  CommitTime WallClock() override { return CommitTime(port().Now().nanos() / 1000); }
  uint64_t Random() override { return access_.actor.prng().Next(); }
  std::stop_token stop_token() const override { return access_.actor.stop_token(); }

  struct Contents {
    quorum::Manifest manifest;
    Lsn read_point;
    uint64_t digest = 0;  // ModelPages::digest
  };
  // Opens the volume as a client, and reads all of its pages; by default the newest.
  absl::StatusOr<Contents> ReadVolume(const std::string& name,
                                      std::optional<Lsn> at = std::nullopt);

 private:
  ClusterId id() const override { return kClusterId; }
  absl::Status Create(const std::string& name, const compute::CreateOptions& options) override;
  absl::StatusOr<compute::ClonedVolume> Clone(const compute::CloneSpec& spec) override;
  absl::StatusOr<compute::VolumeEntry> Find(const std::string& name) override;
  absl::StatusOr<std::shared_ptr<compute::Volume>> Open(
      const std::string& name, const compute::OpenOptions& options) override;
  absl::StatusOr<int> DropOrphanClones() override { return NotSimulated(); }
  absl::StatusOr<std::vector<compute::VolumeEntry>> List() override { return NotSimulated(); }
  absl::Status Drop(const std::string&, bool) override { return NotSimulated(); }

  static absl::Status NotSimulated() { return absl::UnimplementedError("not simulated"); }
  // A round trip to the registers.
  absl::Status ReachNames();
  absl::Status CheckFree(const std::string& name);
  absl::Status Register(const compute::VolumeEntry& entry);

  const Access access_;
  const RoleObserver observer_;
};

}  // namespace hexad::sim
