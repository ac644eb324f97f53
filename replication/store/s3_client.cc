#include "replication/store/s3_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "quorum/base/check.h"
#include "replication/store/backend.h"
#include "replication/store/s3_transfer.h"

namespace hexad::backup {
namespace {

// How often retries and stalls are looked at while no socket is ready.
constexpr int kTickMilliseconds = 50;

void* NewMultiHandle(size_t parallel) {
  InitializeCurl();
  CURLM* multi = curl_multi_init();
  INVARIANT(multi != nullptr);
  // By default the pool shrinks with the number of requests under way.
  INVARIANT(curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, static_cast<long>(parallel)) ==
            CURLM_OK);
  return multi;
}

bool EndsThePrefix(const absl::Status& status) {
  return !status.ok() && !absl::IsNotFound(status) && !absl::IsDataLoss(status);
}

// How many of `limit` requests the result can still include.
size_t PrefixLimit(std::deque<S3Transfer>& transfers, size_t limit) {
  size_t bytes = 0;
  for (size_t i = 0; i < transfers.size(); ++i) {
    bytes += transfers[i].size();
    if (i > 0 && bytes > kGetBudgetBytes) return i;
    const auto& result = transfers[i].result();
    if (result.has_value() && EndsThePrefix(result->status())) return i + 1;
  }
  return limit;
}

// A request that waits for a retry keeps its place, so a store that throttles gets fewer.
bool HasRoom(std::deque<S3Transfer>& transfers, size_t parallel, size_t expected_bytes) {
  size_t unfinished = 0;
  size_t bytes = expected_bytes;
  for (S3Transfer& transfer : transfers) {
    const bool is_finished = transfer.result().has_value();
    if (!is_finished) ++unfinished;
    bytes += is_finished || transfer.size() > 0 ? transfer.size() : expected_bytes;
  }
  return transfers.empty() || (unfinished < parallel && bytes <= kGetBudgetBytes);
}

// Waits for the sockets, and lets libcurl work on them.
absl::Status DriveTransfers(CURLM* multi) {
  int count = 0;
  CURLMcode code = curl_multi_poll(multi, nullptr, 0, kTickMilliseconds, nullptr);
  if (code == CURLM_OK) code = curl_multi_perform(multi, &count);
  if (code != CURLM_OK) return absl::UnavailableError(curl_multi_strerror(code));
  while (const CURLMsg* message = curl_multi_info_read(multi, &count)) {
    if (message->msg == CURLMSG_DONE) S3Transfer::Deliver(*message);
  }
  return absl::OkStatus();
}

}  // namespace

void InitializeCurl() {
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  INVARIANT(initialized == CURLE_OK);
}

S3Client::S3Client(S3Connection connection)
    : connection_(std::move(connection)),
      multi_(NewMultiHandle(connection_.parallel), [](void* multi) { curl_multi_cleanup(multi); }) {
}

std::vector<absl::StatusOr<std::string>> S3Client::Run(std::span<const S3Request> requests,
                                                       const S3Credentials& credentials) {
  INVARIANT(!requests.empty());
  const std::stop_callback wake(connection_.stop, [this] { curl_multi_wakeup(multi_.get()); });
  const bool gets_objects = requests.front().kind == S3Request::Kind::kGet;
  std::deque<S3Transfer> transfers;
  size_t limit = requests.size();
  while (true) {
    if (connection_.stop.stop_requested()) return {absl::CancelledError("interrupted")};
    for (S3Transfer& transfer : transfers) {
      transfer.Tick();
      if (gets_objects && transfer.size() > 0) last_object_bytes_ = transfer.size();
    }
    limit = PrefixLimit(transfers, limit);
    while (transfers.size() > limit) transfers.pop_back();
    while (transfers.size() < limit &&
           HasRoom(transfers, connection_.parallel, gets_objects ? last_object_bytes_ : 0)) {
      const S3Request& request = requests[transfers.size()];
      transfers.emplace_back(multi_.get(), connection_, credentials, request).Tick();
    }
    if (std::ranges::all_of(transfers, [](S3Transfer& one) { return one.result().has_value(); })) {
      break;
    }
    if (absl::Status status = DriveTransfers(multi_.get()); !status.ok()) return {status};
  }
  std::vector<absl::StatusOr<std::string>> results;
  results.reserve(transfers.size());
  for (S3Transfer& transfer : transfers) results.push_back(std::move(*transfer.result()));
  return results;
}

}  // namespace hexad::backup
