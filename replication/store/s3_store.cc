#include "replication/store/s3_store.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "replication/store/s3_response.h"

namespace hexad::backup {
namespace {

// Each request of a batch keeps a libcurl handle until the batch ends.
constexpr size_t kMaxBatchRequests = 256;
// 100 million objects; a busy volume writes 2.6 million a month.
constexpr size_t kMaxListingPages = 100'000;

}  // namespace

absl::Status S3Store::Explain(const absl::Status& status, const char* action,
                              const std::string& name) const {
  const S3Address& address = client_.address();
  return {status.code(),
          absl::StrCat("cannot ", action, " s3://", address.bucket, "/", address.prefix, name,
                       " at ", address.origin, ": ", status.message())};
}

std::vector<absl::StatusOr<std::string>> S3Store::Run(std::span<const S3Request> requests) {
  const auto credentials = credentials_();
  if (!credentials.ok()) return {absl::PermissionDeniedError(credentials.status().message())};
  return client_.Run(requests.first(std::min(requests.size(), kMaxBatchRequests)), *credentials);
}

absl::Status S3Store::Write(std::span<const S3Request> requests,
                            std::span<const std::string> names) {
  for (size_t done = 0; done < requests.size();) {
    for (const auto& result : Run(requests.subspan(done))) {
      const bool is_delete = requests[done].kind == S3Request::Kind::kDelete;
      if (!result.ok() && !(is_delete && absl::IsNotFound(result.status()))) {
        return Explain(result.status(), is_delete ? "delete" : "write", names[done]);
      }
      ++done;
    }
  }
  return absl::OkStatus();
}

absl::Status S3Store::Put(std::vector<Object> objects) {
  if (absl::Status status = CheckObjects(objects, kMaxStoredBytes); !status.ok()) return status;
  std::vector<S3Request> requests;
  std::vector<std::string> names;
  for (const auto& [name, bytes] : objects) {
    requests.push_back({S3Request::Kind::kPut, client_.address().ObjectUrl(name), bytes});
    names.push_back(name);
  }
  return Write(requests, names);
}

absl::Status S3Store::Delete(std::span<const std::string> names) {
  std::vector<S3Request> requests;
  for (const std::string& name : names) {
    if (absl::Status status = CheckObjectName(name); !status.ok()) return status;
    requests.push_back({S3Request::Kind::kDelete, client_.address().ObjectUrl(name)});
  }
  return Write(requests, names);
}

std::vector<absl::StatusOr<std::string>> S3Store::Get(std::span<const std::string> names) {
  if (names.empty()) return {};
  std::vector<S3Request> requests;
  for (const std::string& name : names) {
    if (requests.size() == kMaxBatchRequests || !IsObjectName(name)) break;
    requests.push_back({S3Request::Kind::kGet, client_.address().ObjectUrl(name)});
  }
  if (requests.empty()) return {CheckObjectName(names.front())};
  std::vector<absl::StatusOr<std::string>> results = Run(requests);
  for (size_t i = 0; i < results.size(); ++i) {
    if (!results[i].ok()) results[i] = Explain(results[i].status(), "read", names[i]);
  }
  return results;
}

absl::Status S3Store::ListPages(const std::string& directory, Listing listing,
                                absl::FunctionRef<void(std::string_view name)> visit) {
  if (absl::Status status = CheckDirectoryName(directory); !status.ok()) return status;
  const auto failure = [&](const absl::Status& why) { return Explain(why, "list", directory); };
  const std::string prefix = client_.address().prefix + directory;
  std::string query = absl::StrCat(listing == Listing::kAllObjects ? "" : "delimiter=%2F&",
                                   "list-type=2&max-keys=", keys_per_page_);
  if (!prefix.empty()) absl::StrAppend(&query, "&prefix=", PercentEncode(prefix));
  std::string continuation;
  std::set<size_t> tokens;  // their hashes
  while (tokens.size() < kMaxListingPages) {
    const S3Request request{S3Request::Kind::kList,
                            client_.address().BucketUrl(continuation + query)};
    const absl::StatusOr<std::string> xml = std::move(Run({&request, 1}).front());
    if (!xml.ok()) return failure(xml.status());
    const absl::StatusOr<S3Page> page = ParseS3Page(*xml);
    if (!page.ok()) return failure(page.status());
    const bool wants_directories = listing == Listing::kDirectories;
    for (std::string_view name : wants_directories ? page->common_prefixes : page->keys) {
      if (!name.starts_with(prefix)) {
        return failure(absl::UnavailableError("the store listed a key outside the prefix"));
      }
      name.remove_prefix(prefix.size());
      if (wants_directories && name.ends_with('/')) name.remove_suffix(1);
      if (IsObjectName(name)) visit(name);
    }
    if (page->next_token.empty()) return absl::OkStatus();
    if (!tokens.insert(std::hash<std::string>()(page->next_token)).second) break;
    continuation = absl::StrCat("continuation-token=", PercentEncode(page->next_token), "&");
  }
  return failure(absl::UnavailableError(
      "the listing does not end; check that the endpoint supports ListObjectsV2"));
}

absl::Status S3Store::List(const std::string& directory,
                           absl::FunctionRef<void(std::string_view name)> visit) {
  return ListPages(directory, Listing::kAllObjects,
                   [&](std::string_view name) { visit(directory + std::string(name)); });
}

absl::StatusOr<std::vector<std::string>> S3Store::Collect(const std::string& directory,
                                                          Listing listing) {
  std::set<std::string> found;  // some stores repeat a directory on the next page
  absl::Status status =
      ListPages(directory, listing, [&](std::string_view name) { found.emplace(name); });
  if (!status.ok()) return status;
  return std::vector<std::string>(found.begin(), found.end());
}

absl::StatusOr<std::vector<std::string>> S3Store::ListDirectories(const std::string& directory) {
  return Collect(directory, Listing::kDirectories);
}

absl::StatusOr<std::vector<std::string>> S3Store::ListRoot() {
  return Collect("", Listing::kOwnObjects);
}

}  // namespace hexad::backup
