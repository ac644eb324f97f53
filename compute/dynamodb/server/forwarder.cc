#include "compute/dynamodb/server/forwarder.h"

#include <algorithm>
#include <chrono>

#include "compute/dynamodb/values/error.h"
#include "compute/io/clocks.h"
#include "process/baton.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr std::chrono::milliseconds kProbeInterval{100};
constexpr absl::Duration kProbeTimeout = absl::Seconds(1);
constexpr Duration kFollowAfterUse = Duration::Seconds(60);
// Each blocks one of the server's threads, and some must stay free.
constexpr size_t kMaxForwarded = 96;

}  // namespace

absl::StatusOr<std::string> Forwarder::Writer() {
  const Instant now = compute::MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  if (now > std::exchange(needed_until_, now + kFollowAfterUse)) {
    writer_ = absl::UnavailableError("no writer is known yet");
    idle_.clear();
  }
  return writer_;
}

void Forwarder::Stop() {
  const absl::MutexLock lock(&mutex_);
  give_up_at_ = compute::MonotonicNow() + Duration::Seconds(5);
}

absl::StatusOr<HttpResponse> Forwarder::Forward(HttpRequest request) {
  ASSIGN_OR_RETURN(const std::string address, Writer());
  absl::ReleasableMutexLock before(&mutex_);
  if (in_flight_ == kMaxForwarded)
    return absl::UnavailableError("too many requests wait for the writer");
  ++in_flight_;
  if (idle_.empty()) idle_.emplace_back(ca_file_);
  HttpClient client = std::move(idle_.back());
  idle_.pop_back();
  before.Release();

  process::PassBaton();
  request.headers.emplace_back(kForwardedHeader, "1");
  auto response = client.Send(address, request, {.gives_up = [&] { return GivesUpOn(address); }});

  const absl::MutexLock after(&mutex_);
  --in_flight_;
  idle_.push_back(std::move(client));
  if (response.ok() && response->status == kNotTheWriter)
    return absl::UnavailableError(address + " is no longer the writer");
  return response;
}

bool Forwarder::GivesUpOn(const std::string& address) {
  const absl::MutexLock lock(&mutex_);
  return (writer_.ok() && *writer_ != address) || compute::MonotonicNow() >= give_up_at_;
}

absl::StatusOr<std::string> Forwarder::FindWriter(HttpClient& client, const std::string& last) {
  ASSIGN_OR_RETURN(std::vector<std::string> addresses, candidates_());
  std::ranges::rotate(addresses, std::ranges::find(addresses, last));
  std::string why = "this compute reaches no writer";
  for (const std::string& address : addresses) {
    const auto response = client.Send(address, {kWriterProbe, "/"},
                                      {kProbeTimeout, [this] { return stop_.is_raised(); }});
    if (response.ok() && response->status == 200) return address;
    if (!response.ok()) why += Concat("; ", std::string(response.status().message()));
  }
  return absl::UnavailableError(why);
}

void Forwarder::FollowWriter() {
  HttpClient client(ca_file_);
  while (!stop_.Await(kProbeInterval)) {
    absl::ReleasableMutexLock before(&mutex_);
    if (compute::MonotonicNow() > needed_until_) continue;
    const std::string last = writer_.value_or("");
    before.Release();
    const auto found = FindWriter(client, last);
    const absl::MutexLock after(&mutex_);
    writer_ = found.ok() ? found : absl::UnavailableError(found.status().message());
  }
}

}  // namespace hexad::dynamodb
