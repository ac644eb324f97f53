// What the tests of the backup store share.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replication/store/backend.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {

inline absl::Status StatusOf(const absl::Status& status) { return status; }
template <typename T>
absl::Status StatusOf(const absl::StatusOr<T>& result) {
  return result.status();
}

#define ASSERT_OK(result) ASSERT_EQ(::hexad::backup::StatusOf(result), absl::OkStatus())
#define EXPECT_OK(result) EXPECT_EQ(::hexad::backup::StatusOf(result), absl::OkStatus())
// The status has this code, and its message contains `text`.
#define EXPECT_ERROR(result, code, text) \
  EXPECT_TRUE(                           \
      ::hexad::backup::IsError(::hexad::backup::StatusOf(result), absl::StatusCode::code, text))
testing::AssertionResult IsError(const absl::Status& status, absl::StatusCode code,
                                 const std::string& text);

// A temporary directory, and an environment without AWS_* variables in which it is $HOME.
class Sandbox {
 public:
  Sandbox();
  ~Sandbox();
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;

  std::string Path(const std::string& name) const { return root_ + "/" + name; }
  // Creates its directory too. The mode is 600. Returns the path.
  std::string Write(const std::string& name, const std::string& bytes) const;
  std::string Read(const std::string& name) const;
  // An empty value unsets the variable. The destructor restores it.
  void Set(const std::string& variable, const std::string& value);

 private:
  std::string root_;
  std::map<std::string, std::optional<std::string>> saved_;
};

// While it exists, `hook` gets the path of every fsync. It returns 0, or an errno to fail with.
class FsyncHook {
 public:
  explicit FsyncHook(std::function<int(const std::string& path)> hook);
  ~FsyncHook();
};

std::string Incompressible(size_t size);
absl::StatusOr<std::string> GetOne(ObjectStore& store, const std::string& name);
// Sorted.
std::vector<std::string> ListAll(ObjectStore& store, const std::string& directory = "");
// Adds a data key if the backend has none.
std::unique_ptr<ObjectStore> Encrypt(std::unique_ptr<Backend> backend, const SecretKey& file_key);

}  // namespace hexad::backup
