// An object store in a map, for tests and the simulator.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "replication/store/backend.h"

namespace hexad::backup {

// A copy shares the objects, like a second connection to one bucket. Not thread-safe.
class MemoryObjectStore : public Backend {
 public:
  std::map<std::string, std::string>& objects() const { return *objects_; }

  absl::Status Put(std::vector<Object> batch) override {
    if (absl::Status status = CheckObjects(batch, kMaxStoredBytes); !status.ok()) return status;
    for (Object& object : batch) objects()[object.name] = std::move(object.bytes);
    return absl::OkStatus();
  }

  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override {
    std::vector<absl::StatusOr<std::string>> results;
    size_t bytes = 0;
    for (const std::string& name : names) {
      if (bytes >= kGetBudgetBytes) break;
      results.push_back(GetOne(name));
      if (results.back().ok()) bytes += results.back()->size();
    }
    return results;
  }

  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view name)> visit) override {
    if (absl::Status status = CheckDirectoryName(directory); !status.ok()) return status;
    for (auto at = objects().lower_bound(directory);
         at != objects().end() && at->first.starts_with(directory); ++at) {
      visit(at->first);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<std::string>> ListDirectories(const std::string& directory) override {
    std::vector<std::string> found;
    absl::Status status = List(directory, [&](std::string_view name) {
      name.remove_prefix(directory.size());
      const size_t slash = name.find('/');
      if (slash == std::string_view::npos) return;
      name = name.substr(0, slash);
      if (found.empty() || found.back() != name) found.emplace_back(name);
    });
    if (!status.ok()) return status;
    return found;
  }

  absl::StatusOr<std::vector<std::string>> ListRoot() override {
    std::vector<std::string> found;
    for (const auto& [name, bytes] : objects()) {
      if (name.find('/') == std::string::npos) found.push_back(name);
    }
    return found;
  }

  absl::Status Delete(std::span<const std::string> names) override {
    for (const std::string& name : names) {
      if (absl::Status status = CheckObjectName(name); !status.ok()) return status;
      objects().erase(name);
    }
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<std::string> GetOne(const std::string& name) const {
    if (absl::Status status = CheckObjectName(name); !status.ok()) return status;
    const auto found = objects().find(name);
    if (found == objects().end()) return absl::NotFoundError("object " + name + " is missing");
    if (found->second.size() > kMaxStoredBytes) {
      return absl::DataLossError("object " + name + " exceeds the size limit");
    }
    return found->second;
  }

  std::shared_ptr<std::map<std::string, std::string>> objects_ =
      std::make_shared<std::map<std::string, std::string>>();
};

}  // namespace hexad::backup
