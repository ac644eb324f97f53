// An object store whose calls fail, hang, succeed unanswered, or take effect late.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replication/store/object_store.h"
#include "tests/sim/replication/actor.h"

namespace hexad::sim {

struct SimBucket {
  static constexpr Duration kLatest = Duration::Seconds(1);  // from a call to its effect

  Scheduler& scheduler;
  // Called after each change; null bytes: the object was deleted.
  std::function<void(const std::string& name, const std::string* bytes)> changed;
  uint64_t faults_per_mille = 0;  // of calls
  Instant down_until = {};
  std::map<std::string, std::string> objects = {};
  std::map<std::string, Instant> stored_at = {};  // of the last put of each name
};

// One actor's connection to it.
class SimObjectStore final : public backup::ObjectStore {
 public:
  SimObjectStore(Actor& actor, SimBucket& bucket) : actor_(actor), bucket_(bucket) {}

  // One in so many objects reads as damaged; 0: none.
  void set_damage(uint64_t one_in) { damage_one_in_ = one_in; }

  absl::Status Put(std::vector<backup::Object> objects) override;
  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override;
  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::Status ListAfter(const std::string& directory, const std::string& after,
                         absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::StatusOr<std::vector<std::string>> ListDirectories(const std::string& directory) override;
  absl::Status Delete(std::span<const std::string> names) override;

 private:
  // The effects happen in any order, and also if the actor dies meanwhile.
  absl::Status Call(std::vector<Task> effects = {});

  Actor& actor_;
  SimBucket& bucket_;
  uint64_t damage_one_in_ = 0;
};

}  // namespace hexad::sim
