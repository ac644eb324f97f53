#include "replication/store/s3_transfer.h"

#include <openssl/evp.h>

#include <algorithm>
#include <random>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "replication/store/backend.h"
#include "replication/store/s3_response.h"

namespace hexad::backup {
namespace {

// A page has 1,000 keys of up to 1,024 bytes, which escaping can multiply.
constexpr size_t kMaxListingBytes = size_t{8} << 20;
constexpr size_t kMaxErrorBytes = size_t{64} << 10;
constexpr std::chrono::milliseconds kMaxBackoff = std::chrono::seconds(4);

size_t MaxResponseBytes(S3Request::Kind kind, long http_status) {
  if (http_status != 200) return kMaxErrorBytes;
  if (kind == S3Request::Kind::kGet) return kMaxStoredBytes;
  return kind == S3Request::Kind::kList ? kMaxListingBytes : kMaxErrorBytes;
}

// Empty if OpenSSL lacks the algorithm, as it does MD5 in FIPS mode.
std::string BodyDigest(const EVP_MD* algorithm, std::string_view body) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  unsigned size = 0;
  if (EVP_Digest(body.data(), body.size(), digest.data(), &size, algorithm, nullptr) != 1)
    return "";
  return {digest.begin(), digest.begin() + size};
}

}  // namespace

template <typename Value>
void S3Transfer::Set(CURLoption option, Value value) {
  const CURLcode code = curl_easy_setopt(easy_, option, value);
  if (code == CURLE_OK) return;
  setup_.Update(absl::FailedPreconditionError(
      absl::StrCat("libcurl refuses option ", static_cast<int>(option), ": ",
                   curl_easy_strerror(code), "; Hexad needs libcurl 7.88 or later")));
}

void S3Transfer::AddHeader(const std::string& header) {
  headers_ = curl_slist_append(headers_, header.c_str());
  INVARIANT(headers_ != nullptr);
}

S3Transfer::S3Transfer(CURLM* multi, const S3Connection& connection,
                       const S3Credentials& credentials, const S3Request& request)
    : multi_(multi), timeouts_(connection.timeouts), kind_(request.kind), easy_(curl_easy_init()) {
  INVARIANT(easy_ != nullptr);
  Set(CURLOPT_PRIVATE, this);
  Set(CURLOPT_ERRORBUFFER, error_.data());
  Set(CURLOPT_WRITEFUNCTION, &Receive);
  Set(CURLOPT_WRITEDATA, this);
  Set(CURLOPT_URL, request.url.c_str());
  Set(CURLOPT_PROTOCOLS_STR, "http,https");
  Set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  Set(CURLOPT_NOSIGNAL, 1L);
  Set(CURLOPT_QUICK_EXIT, 1L);  // aborting does not wait for a DNS lookup
  Set(CURLOPT_TIMEOUT_MS, static_cast<long>(timeouts_.attempt.count()));
  if (connection.address.is_loopback) Set(CURLOPT_PROXY, "");
  if (!connection.ca_bundle.empty()) Set(CURLOPT_CAINFO, connection.ca_bundle.c_str());

  Set(CURLOPT_AWS_SIGV4, ("aws:amz:" + connection.address.region + ":s3").c_str());
  Set(CURLOPT_USERNAME, credentials.access_key_id.c_str());
  Set(CURLOPT_PASSWORD, credentials.secret_access_key.c_str());
  // libcurl 7.88 does not add this header. It also signs headers that are removed with "Name:", such
  // as Expect, so none is removed (curl issues 8810 and 11664).
  AddHeader("x-amz-content-sha256: " +
            absl::BytesToHexString(BodyDigest(EVP_sha256(), request.body)));
  if (!credentials.session_token.empty()) {
    AddHeader("x-amz-security-token: " + credentials.session_token);
  }
  if (kind_ == S3Request::Kind::kDelete) Set(CURLOPT_CUSTOMREQUEST, "DELETE");
  if (kind_ == S3Request::Kind::kPut) {
    Set(CURLOPT_CUSTOMREQUEST, "PUT");
    Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    Set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());  // not copied
    AddHeader("Content-Type: application/octet-stream");
    // Buckets with Object Lock require it.
    const std::string md5 = BodyDigest(EVP_md5(), request.body);
    if (!md5.empty()) AddHeader("Content-MD5: " + absl::Base64Escape(md5));
  }
  Set(CURLOPT_HTTPHEADER, headers_);
  if (!setup_.ok()) result_ = setup_;
}

S3Transfer::~S3Transfer() {
  if (is_running_) curl_multi_remove_handle(multi_, easy_);
  curl_easy_cleanup(easy_);
  curl_slist_free_all(headers_);
}

long S3Transfer::HttpStatus() const {
  long status = 0;
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

size_t S3Transfer::Receive(char* data, size_t, size_t count, void* transfer) {
  S3Transfer& self = *static_cast<S3Transfer*>(transfer);
  curl_off_t announced = -1;
  curl_easy_getinfo(self.easy_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
  const size_t size =
      std::max(self.body_.size() + count, static_cast<size_t>(std::max<curl_off_t>(announced, 0)));
  if (size > MaxResponseBytes(self.kind_, self.HttpStatus())) {
    self.is_too_large_ = true;
    return CURL_WRITEFUNC_ERROR;
  }
  self.size_ = size;
  if (self.body_.empty()) self.body_.reserve(size);
  self.body_.append(data, count);
  return count;
}

void S3Transfer::Tick() {
  const Clock::time_point now = Clock::now();
  if (result_.has_value() || now < next_attempt_) return;
  if (!is_running_) {
    INVARIANT(curl_multi_add_handle(multi_, easy_) == CURLM_OK);
    is_running_ = true;
    last_progress_ = now;
    transferred_ = 0;
    return;
  }
  curl_off_t sent = 0;
  curl_easy_getinfo(easy_, CURLINFO_SIZE_UPLOAD_T, &sent);
  const curl_off_t transferred = sent + static_cast<curl_off_t>(body_.size());
  if (std::exchange(transferred_, transferred) != transferred) last_progress_ = now;
  if (now - last_progress_ < timeouts_.stall) return;
  EndAttempt(absl::UnavailableError(absl::StrCat("no response for ", timeouts_.stall.count(),
                                                 " ms; check the endpoint and the network")));
}

void S3Transfer::Deliver(const CURLMsg& message) {
  char* owner = nullptr;
  curl_easy_getinfo(message.easy_handle, CURLINFO_PRIVATE, &owner);
  auto* transfer = reinterpret_cast<S3Transfer*>(owner);
  transfer->EndAttempt(transfer->Outcome(message.data.result));
}

absl::Status S3Transfer::Outcome(CURLcode code) const {
  if (code != CURLE_OK && !is_too_large_) {
    const std::string why = error_[0] != '\0' ? error_.data() : curl_easy_strerror(code);
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
      return absl::FailedPreconditionError(
          why + "; check the endpoint, or set AWS_CA_BUNDLE to its CA's certificate");
    }
    return absl::UnavailableError(why + "; check the endpoint and the network");
  }
  const long status = HttpStatus();
  const bool is_write = kind_ == S3Request::Kind::kPut || kind_ == S3Request::Kind::kDelete;
  if (status != 200 && !(is_write && (status == 201 || status == 204))) {
    return S3Error(status, body_);
  }
  if (!is_too_large_) return CheckIsFromStore();
  if (kind_ == S3Request::Kind::kGet) {
    return absl::DataLossError("the object is damaged: it exceeds the size limit");
  }
  return absl::FailedPreconditionError(
      "the response exceeds the size limit; check that the endpoint is an S3 service");
}

// A gateway may answer any request with status 200 and a page of its own.
absl::Status S3Transfer::CheckIsFromStore() const {
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(body_);
  if (absl::StartsWithIgnoreCase(text, "<html") ||
      absl::StartsWithIgnoreCase(text, "<!doctype html")) {
    return absl::UnavailableError("the response is an HTML page; check the endpoint and its proxy");
  }
  curl_header* etag = nullptr;
  if (kind_ != S3Request::Kind::kPut ||
      (text.empty() && curl_easy_header(easy_, "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK)) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      "the response does not confirm the write with an ETag; check the endpoint and its proxy");
}

void S3Transfer::EndAttempt(const absl::Status& status) {
  curl_multi_remove_handle(multi_, easy_);
  is_running_ = false;
  std::string body = std::exchange(body_, {});
  if (status.ok()) {
    result_ = std::move(body);
    return;
  }
  size_ = 0;
  is_too_large_ = false;
  // Exponential backoff with jitter. All our requests are idempotent.
  const Clock::time_point now = Clock::now();
  if (!first_failure_.has_value()) first_failure_ = now;
  const std::chrono::milliseconds half = backoff_ / 2;
  next_attempt_ = now + half + std::chrono::milliseconds(std::random_device()() % half.count());
  backoff_ = std::min(2 * backoff_, kMaxBackoff);
  if (!absl::IsUnavailable(status) || next_attempt_ > *first_failure_ + timeouts_.retry) {
    result_ = status;
  }
}

}  // namespace hexad::backup
