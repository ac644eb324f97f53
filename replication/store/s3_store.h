// Objects below a prefix of an S3 bucket. It uses PutObject, GetObject, ListObjectsV2 and
// DeleteObject, and follows no redirect.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "replication/store/backend.h"
#include "replication/store/s3_client.h"

namespace hexad::backup {

class S3Store : public Backend {
 public:
  // Asked before each batch of requests, and again if the store refuses one.
  using CredentialSource = std::function<absl::StatusOr<S3Credentials>(bool were_refused)>;

  S3Store(S3Connection connection, CredentialSource credentials, int keys_per_page = 1000)
      : client_(std::move(connection)),
        credentials_(std::move(credentials)),
        keys_per_page_(keys_per_page) {}

  absl::Status Put(std::vector<Object> objects) override;
  std::vector<absl::StatusOr<std::string>> Get(std::span<const std::string> names) override;
  absl::Status List(const std::string& directory,
                    absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::Status ListAfter(const std::string& directory, const std::string& after,
                         absl::FunctionRef<void(std::string_view name)> visit) override;
  absl::StatusOr<std::vector<std::string>> ListDirectories(const std::string& directory) override;
  absl::StatusOr<std::vector<std::string>> ListRoot() override;
  absl::Status Delete(std::span<const std::string> names) override;

 private:
  enum class Listing { kAllObjects, kOwnObjects, kDirectories };

  std::vector<absl::StatusOr<std::string>> Run(std::span<const S3Request> requests);
  // `names` are for messages.
  absl::Status Write(std::span<const S3Request> requests, std::span<const std::string> names);
  // Visits names relative to `directory`. `after` is a full name, or empty.
  absl::Status ListPages(const std::string& directory, const std::string& after, Listing listing,
                         absl::FunctionRef<void(std::string_view name)> visit);
  absl::StatusOr<std::vector<std::string>> Collect(const std::string& directory, Listing listing);
  absl::Status Explain(const absl::Status& status, const char* action,
                       const std::string& name) const;

  S3Client client_;
  CredentialSource credentials_;
  int keys_per_page_;
};

}  // namespace hexad::backup
