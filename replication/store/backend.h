// What the stores below the encryption have in common: a directory, S3, and memory in tests.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "replication/store/object_store.h"

namespace hexad::backup {

// A backend's size limit. It leaves room for encrypting an object that does not compress.
inline constexpr size_t kMaxStoredBytes = kMaxObjectBytes + (size_t{1} << 20);
// Get returns a prefix of about this size. It holds 32 chunks that do not compress.
inline constexpr size_t kGetBudgetBytes = size_t{34} << 20;

// Listings skip whatever has no object name, such as lost+found or a temporary file.
class Backend : public ObjectStore {
 public:
  // The objects that are in no directory. Unlike List(""), it does not walk the archive.
  virtual absl::StatusOr<std::vector<std::string>> ListRoot() = 0;
};

inline bool IsObjectName(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
  };
  while (true) {
    const std::string_view part = name.substr(0, name.find('/'));
    if (part.empty() || part == "." || part == ".." || !std::ranges::all_of(part, allowed)) {
      return false;
    }
    if (part.size() == name.size()) return true;
    name.remove_prefix(part.size() + 1);
  }
}

inline absl::Status CheckObjectName(const std::string& name) {
  if (IsObjectName(name)) return absl::OkStatus();
  return absl::InvalidArgumentError("\"" + name + "\" is not an object name");
}

inline absl::Status CheckDirectoryName(const std::string& directory) {
  if (directory.empty()) return absl::OkStatus();
  if (directory.ends_with('/') && IsObjectName(directory.substr(0, directory.size() - 1))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError("\"" + directory + "\" is not a directory name");
}

inline absl::Status CheckObjects(const std::vector<Object>& objects, size_t max_bytes) {
  for (const Object& object : objects) {
    if (absl::Status status = CheckObjectName(object.name); !status.ok()) return status;
    if (object.bytes.size() > max_bytes) {
      return absl::InvalidArgumentError("object " + object.name + " exceeds the size limit");
    }
  }
  return absl::OkStatus();
}

}  // namespace hexad::backup
