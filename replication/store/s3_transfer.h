// One S3 request and its attempts, on a libcurl multi handle that S3Client drives.
#pragma once

#include <curl/curl.h>

#include <array>
#include <chrono>
#include <optional>
#include <string>

#include "replication/store/s3_client.h"

namespace hexad::backup {

class S3Transfer {
 public:
  // The arguments must outlive it. Destroying it aborts the request.
  S3Transfer(CURLM* multi, const S3Connection& connection, const S3Credentials& credentials,
             const S3Request& request);
  ~S3Transfer();
  S3Transfer(const S3Transfer&) = delete;
  S3Transfer& operator=(const S3Transfer&) = delete;

  // Starts an attempt that is due, or ends one that has stalled.
  void Tick();
  // Passes libcurl's message that an attempt has ended to its transfer.
  static void Deliver(const CURLMsg& message);

  // Set after the last attempt.
  std::optional<absl::StatusOr<std::string>>& result() { return result_; }
  // Of the response's body, as far as that is known yet.
  size_t size() const { return size_; }

 private:
  using Clock = std::chrono::steady_clock;

  static size_t Receive(char* data, size_t, size_t count, void* transfer);
  void AddHeader(const std::string& header);
  template <typename Value>
  void Set(CURLoption option, Value value);
  long HttpStatus() const;
  absl::Status Outcome(CURLcode code) const;
  absl::Status CheckIsFromStore() const;
  void EndAttempt(const absl::Status& status);

  CURLM* multi_;
  const S3Timeouts& timeouts_;
  S3Request::Kind kind_;
  CURL* easy_;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> error_ = {};
  absl::Status setup_;

  bool is_running_ = false;
  Clock::time_point next_attempt_;
  std::optional<Clock::time_point> first_failure_;
  std::chrono::milliseconds backoff_{100};
  Clock::time_point last_progress_;
  curl_off_t transferred_ = 0;

  std::string body_;
  size_t size_ = 0;
  bool is_too_large_ = false;
  std::optional<absl::StatusOr<std::string>> result_;
};

}  // namespace hexad::backup
