// The port through which a backup reaches its archive: a directory, an S3 bucket, or the simulator's
// store. It needs no conditional write, multipart upload or rename.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::backup {

// A log object holds at least one commit, and a commit has up to 64 MiB of log.
inline constexpr size_t kMaxObjectBytes = size_t{80} << 20;

// Names are relative to the archive's URL: parts of [a-z0-9_.-], separated by '/'.
struct Object {
  std::string name;
  std::string bytes;
};

// Every call blocks, and ends within a deadline. After an error, a Put or Delete may have taken effect
// for any of its objects, or may take effect later.
//
//   UNAVAILABLE         the store is unreachable, slow or failing
//   RESOURCE_EXHAUSTED  it is full
//   PERMISSION_DENIED   it refuses the credentials
//   CANCELLED           the process is stopping
//
// Not thread-safe: each thread opens its own.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Stores the objects in any order, each atomically. They are durable when it returns OK.
  virtual absl::Status Put(std::vector<Object> objects) = 0;
  // In the order of `names`. NOT_FOUND if an object is missing; DATA_LOSS if it is damaged or larger
  // than kMaxObjectBytes; UNIMPLEMENTED if a newer release wrote it. Messages name the object.
  // To bound memory it may return only a prefix, but at least one.
  virtual std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) = 0;
  // Visits the full name of every object below `directory`, in any order and at least once. A
  // directory is "" or ends with '/'. It includes every object whose Put returned OK earlier.
  virtual absl::Status List(const std::string& directory,
                            absl::FunctionRef<void(std::string_view name)> visit) = 0;
  // As List, for the names that sort after `after`. UNIMPLEMENTED if the store cannot skip the others,
  // and listing them is expensive.
  virtual absl::Status ListAfter(const std::string& directory, const std::string& after,
                                 absl::FunctionRef<void(std::string_view name)> visit) {
    return List(directory, [&](std::string_view name) {
      if (name > after) visit(name);
    });
  }
  // The names of the directory's subdirectories, without '/'.
  virtual absl::StatusOr<std::vector<std::string>> ListDirectories(
      const std::string& directory) = 0;
  // Deletes in any order. A missing object is no error.
  virtual absl::Status Delete(std::span<const std::string> names) = 0;

  // For a store that encrypts: stores the key objects again that it needs and that are lost or damaged, or with
  // `all` every one.
  virtual absl::Status RefreshKeys(bool /*all*/) { return absl::OkStatus(); }
};

}  // namespace hexad::backup
