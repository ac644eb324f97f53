// The compute's volumes that hold tables.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/host/table_volume.h"
#include "compute/server/open_volumes.h"

namespace hexad::dynamodb {

// Thread-safe.
class TableVolumes {
 public:
  TableVolumes(compute::OpenVolumes& volumes, Environment& environment)
      : volumes_(volumes), environment_(environment) {}

  // "shop" or "shop@LSN". It opens a volume for writing only if that holds tables. May block.
  absl::StatusOr<std::shared_ptr<TableVolume>> Find(const std::string& name);
  // Those that are open and writable, whether or not a client has used them.
  std::map<std::string, std::shared_ptr<TableVolume>> Writable();
  // Lets go of the idle ones, so that the compute may close them.
  void Tidy();

 private:
  std::shared_ptr<TableVolume> Wrap(const std::string& name,
                                    std::shared_ptr<compute::Volume> volume);

  compute::OpenVolumes& volumes_;
  Environment& environment_;
  absl::Mutex mutex_;
  std::map<std::string, std::shared_ptr<TableVolume>> by_name_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::dynamodb
