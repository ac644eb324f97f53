// The compute's volumes that hold tables.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/host/table_volume.h"
#include "compute/dynamodb/server/server.h"
#include "compute/dynamodb/server/traffic.h"
#include "compute/server/open_volumes.h"

namespace hexad::dynamodb {

// Thread-safe.
class TableVolumes {
 public:
  TableVolumes(VolumeSource source, Environment& environment, Traffic& traffic)
      : source_(std::move(source)), environment_(environment), traffic_(traffic) {}

  bool is_replica() const { return source_.followed != nullptr; }
  bool is_writer() const { return !is_replica() && !source_.opened->is_standby(); }

  // The writer has a confirmed lease, unless it has no volume at all. May block briefly.
  bool HoldsLease() const;

  // "shop" or "shop@LSN". It opens a volume for writing only if that holds tables. May block.
  absl::StatusOr<std::shared_ptr<TableVolume>> Find(const std::string& name);
  // Those that are open for writing, whether or not a client has used them.
  std::map<std::string, std::shared_ptr<TableVolume>> Opened();
  // Until the next Find. REQUIRES: this is no replica.
  void Close(const std::string& name);
  // Lets go of the idle ones, so that the compute may close them.
  void Tidy();

 private:
  std::shared_ptr<TableVolume> Wrap(const std::string& name,
                                    std::shared_ptr<compute::Volume> volume);

  const VolumeSource source_;
  Environment& environment_;
  Traffic& traffic_;
  absl::Mutex mutex_;
  std::map<std::string, std::shared_ptr<TableVolume>> by_name_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::dynamodb
