#include "tests/sim/replication/sim_store.h"

#include <utility>

namespace hexad::sim {

absl::Status SimObjectStore::Call(std::vector<Task> effects) {
  Prng& prng = actor_.prng();
  const bool is_sent = actor_.Step() && bucket_.scheduler.now() >= bucket_.down_until;
  const bool fails = !is_sent || prng.Below(1000) < bucket_.faults_per_mille;
  Duration latency = Duration::Millis(prng.OneIn(30) ? 300 : 20);
  if (fails && prng.OneIn(2)) latency = SimBucket::kLatest;
  latency = DrawUpTo(prng, latency);
  for (Task& effect : effects) {
    if (!is_sent || (fails && prng.OneIn(2))) continue;
    bucket_.scheduler.After(DrawUpTo(prng, fails ? SimBucket::kLatest : latency),
                            std::move(effect));
  }
  if (!actor_.port().Pause(latency + Duration::Micros(100))) {
    return absl::CancelledError("the process is dead");
  }
  return fails ? absl::UnavailableError("the store has failed") : absl::OkStatus();
}

absl::Status SimObjectStore::Put(std::vector<backup::Object> objects) {
  std::vector<Task> effects;
  effects.reserve(objects.size());
  for (backup::Object& object : objects) {
    effects.emplace_back([&bucket = bucket_, object = std::move(object)] {
      bucket.objects[object.name] = object.bytes;
      bucket.stored_at[object.name] = bucket.scheduler.now();
      bucket.changed(object.name, &object.bytes);
    });
  }
  return Call(std::move(effects));
}

absl::Status SimObjectStore::Delete(std::span<const std::string> names) {
  std::vector<Task> effects;
  effects.reserve(names.size());
  for (const std::string& name : names) {
    effects.emplace_back([&bucket = bucket_, name] {
      if (bucket.objects.erase(name) > 0) bucket.changed(name, nullptr);
    });
  }
  return Call(std::move(effects));
}

std::vector<absl::StatusOr<std::string>> SimObjectStore::Get(std::span<const std::string> names) {
  if (absl::Status status = Call(); !status.ok()) return {status};
  std::vector<absl::StatusOr<std::string>> objects;
  for (const std::string& name : names) {
    const auto found = bucket_.objects.find(name);
    if (found == bucket_.objects.end()) {
      objects.emplace_back(absl::NotFoundError("object " + name + " is missing"));
    } else if (damage_one_in_ > 0 && actor_.prng().OneIn(damage_one_in_)) {
      objects.emplace_back(absl::DataLossError("object " + name + " is damaged"));
    } else {
      objects.emplace_back(found->second);
    }
    if (actor_.prng().OneIn(12)) break;
  }
  return objects;
}

absl::Status SimObjectStore::List(const std::string& directory,
                                  absl::FunctionRef<void(std::string_view name)> visit) {
  return ListAfter(directory, directory, visit);
}

// In pages, so a listing is no snapshot.
absl::Status SimObjectStore::ListAfter(const std::string& directory, const std::string& after,
                                       absl::FunctionRef<void(std::string_view name)> visit) {
  constexpr int kNamesPerPage = 40;
  for (std::string last = after;;) {
    if (absl::Status status = Call(); !status.ok()) return status;
    auto next = bucket_.objects.upper_bound(last);
    for (int i = 0; i < kNamesPerPage; ++i, ++next) {
      if (next == bucket_.objects.end() || !next->first.starts_with(directory)) {
        return absl::OkStatus();
      }
      last = next->first;
      visit(last);
    }
  }
}

absl::StatusOr<std::vector<std::string>> SimObjectStore::ListDirectories(
    const std::string& directory) {
  if (absl::Status status = Call(); !status.ok()) return status;
  std::vector<std::string> found;
  for (const auto& [name, bytes] : bucket_.objects) {
    const size_t slash = name.find('/', directory.size());
    if (!name.starts_with(directory) || slash == std::string::npos) continue;
    std::string part = name.substr(directory.size(), slash - directory.size());
    if (found.empty() || found.back() != part) found.push_back(std::move(part));
  }
  return found;
}

}  // namespace hexad::sim
