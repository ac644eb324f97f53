#include "replication/store/s3_store.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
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
  const auto without_credentials = [](const absl::Status& why) {
    if (absl::IsCancelled(why) || absl::IsUnavailable(why)) return why;
    return absl::PermissionDeniedError(why.message());
  };
  requests = requests.first(std::min(requests.size(), kMaxBatchRequests));
  const auto credentials = credentials_(/*were_refused=*/false);
  if (!credentials.ok()) return {without_credentials(credentials.status())};
  std::vector<absl::StatusOr<std::string>> results = client_.Run(requests, *credentials);
  if (!absl::IsPermissionDenied(results.back().status())) return results;
  // Stores have different codes for credentials that have expired.
  const auto renewed = credentials_(/*were_refused=*/true);
  if (!renewed.ok()) results.back() = without_credentials(renewed.status());
  if (!renewed.ok() || *renewed == *credentials) return results;
  results.pop_back();
  return results.empty() ? client_.Run(requests, *renewed) : std::move(results);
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
  RETURN_IF_ERROR(CheckObjects(objects, kMaxStoredBytes));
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
    RETURN_IF_ERROR(CheckObjectName(name));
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

absl::Status S3Store::ListPages(const std::string& directory, const std::string& after,
                                Listing listing,
                                absl::FunctionRef<void(std::string_view name)> visit) {
  RETURN_IF_ERROR(CheckDirectoryName(directory));
  const auto failure = [&](const absl::Status& why) { return Explain(why, "list", directory); };
  const std::string prefix = client_.address().prefix + directory;
  std::string query = absl::StrCat(listing == Listing::kAllObjects ? "" : "delimiter=%2F&",
                                   "list-type=2&max-keys=", keys_per_page_);
  if (!prefix.empty()) absl::StrAppend(&query, "&prefix=", PercentEncode(prefix));
  const std::string start = after.empty() ? "" : client_.address().prefix + after;
  if (!start.empty()) absl::StrAppend(&query, "&start-after=", PercentEncode(start));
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
      if (name < start) return failure(absl::UnimplementedError("the store ignores start-after"));
      if (name == start) continue;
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
  return ListAfter(directory, "", visit);
}

absl::Status S3Store::ListAfter(const std::string& directory, const std::string& after,
                                absl::FunctionRef<void(std::string_view name)> visit) {
  return ListPages(directory, after, Listing::kAllObjects,
                   [&](std::string_view name) { visit(directory + std::string(name)); });
}

absl::StatusOr<std::vector<std::string>> S3Store::Collect(const std::string& directory,
                                                          Listing listing) {
  std::set<std::string> found;  // some stores repeat a directory on the next page
  absl::Status status =
      ListPages(directory, "", listing, [&](std::string_view name) { found.emplace(name); });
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
