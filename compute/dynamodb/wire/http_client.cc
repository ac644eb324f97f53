#include "compute/dynamodb/wire/http_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxResponseBytes = size_t{64} << 20;
constexpr long kConnectTimeoutMs = 3000;

using HeaderList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

// libcurl repeats a request if a reused connection closes, unless it cannot rewind the body.
size_t TakeBody(char* to, size_t size, size_t count, void* context) {
  std::string_view& unsent = *static_cast<std::string_view*>(context);
  const size_t copied = unsent.copy(to, size * count);
  unsent.remove_prefix(copied);
  return copied;
}

size_t KeepBody(char* from, size_t size, size_t count, void* context) {
  return static_cast<std::string*>(context)->append(from, size * count).size() > kMaxResponseBytes
             ? 0
             : size * count;
}

int PollLimits(void* context, curl_off_t /*expected*/, curl_off_t /*received*/, curl_off_t /*size*/,
               curl_off_t /*sent*/) {
  return static_cast<const HttpClient::Limits*>(context)->gives_up() ? 1 : 0;
}

HeaderList HeadersOf(const HttpRequest& request) {
  constexpr auto kOfConnection = std::to_array<std::string_view>(
      {"connection", "content-length", "expect", "transfer-encoding"});
  HeaderList list(curl_slist_append(nullptr, "Expect:"), curl_slist_free_all);
  for (const auto& [name, value] : request.headers) {
    if (std::ranges::count(kOfConnection, name) > 0) continue;
    INVARIANT(
        curl_slist_append(list.get(), Concat(name, value.empty() ? ";" : ": ", value).c_str()) ==
        list.get());
  }
  return list;
}

}  // namespace

HttpClient::HttpClient(std::string ca_file)
    : ca_file_(std::move(ca_file)), curl_(curl_easy_init(), curl_easy_cleanup) {
  INVARIANT(curl_ != nullptr);
}

absl::StatusOr<HttpResponse> HttpClient::Send(const std::string& address,
                                              const HttpRequest& request, const Limits& limits) {
  CURLcode result = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (result == CURLE_OK) result = curl_easy_setopt(curl_.get(), option, value);
  };
  const HeaderList headers = HeadersOf(request);
  std::string_view unsent = request.body;
  HttpResponse response;
  set(CURLOPT_URL, Concat(ca_file_.empty() ? "http://" : "https://", address).c_str());
  set(CURLOPT_REQUEST_TARGET, request.target.c_str());
  set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  set(CURLOPT_HTTPHEADER, headers.get());
  set(CURLOPT_PROXY, "");
  set(CURLOPT_CAINFO, ca_file_.c_str());
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT_MS, kConnectTimeoutMs);
  set(CURLOPT_TIMEOUT_MS, absl::ToInt64Milliseconds(limits.timeout));
  set(CURLOPT_POST, unsent.empty() ? 0L : 1L);
  set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(unsent.size()));
  set(CURLOPT_READFUNCTION, TakeBody);
  set(CURLOPT_READDATA, &unsent);
  set(CURLOPT_WRITEFUNCTION, KeepBody);
  set(CURLOPT_WRITEDATA, &response.body);
  set(CURLOPT_NOPROGRESS, limits.gives_up ? 0L : 1L);
  set(CURLOPT_XFERINFOFUNCTION, PollLimits);
  set(CURLOPT_XFERINFODATA, &limits);
  long status = 0;
  if (result == CURLE_OK) result = curl_easy_perform(curl_.get());
  if (result == CURLE_OK) result = curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
  curl_easy_reset(curl_.get());  // it points to this frame
  response.status = static_cast<int>(status);
  if (result == CURLE_OK) return response;
  const bool is_lost = result == CURLE_SEND_FAIL_REWIND || result == CURLE_ABORTED_BY_CALLBACK;
  const std::string why =
      Concat(address, ": ", is_lost ? "no response" : curl_easy_strerror(result));
  return unsent.size() == request.body.size() ? absl::UnavailableError(why)
                                              : absl::UnknownError(why);
}

}  // namespace hexad::dynamodb
