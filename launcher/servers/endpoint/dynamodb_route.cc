#include "launcher/servers/endpoint/dynamodb_route.h"

#include <utility>

#include "control/admin_client.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/local_cluster.h"
#include "launcher/machine/runner_name.h"
#include "launcher/servers/endpoint/local_endpoint.h"

namespace hexad::launcher {

namespace {

endpoint::EndpointOptions TablesEndpointOptions(bool admits_all_users) {
  return {.wait_timeout = Duration::Seconds(20),
          .hands_over = true,
          .admits_all_users = admits_all_users};
}

}  // namespace

DynamodbRoute::DynamodbRoute(ClusterDir dir, endpoint::Forwarder& forwarder)
    : forwarder_(forwarder),
      dir_(std::move(dir)),
      own_(forwarder, TablesEndpointOptions(/*admits_all_users=*/false)),
      follower_([this](const std::stop_token& stop) { FollowWriter(stop); }) {}

void DynamodbRoute::Apply(const ClusterDir& dir) {
  const absl::MutexLock lock(&mutex_);
  const TablesListener& listener = dir.record().dynamodb_listener;
  if (listener != dir_.record().dynamodb_listener) shared_.reset();
  dir_ = dir;
  absl::Status now =
      own_.Listen(endpoint::Route::kWriter, DynamodbAddressOf(dir.record(), kEndpoint)).status();
  if (!listener.address.empty()) {
    if (!shared_) shared_.emplace(forwarder_, TablesEndpointOptions(!listener.is_loopback));
    now.Update(shared_->Listen(endpoint::Route::kWriter, listener.address).status());
  }
  if (std::exchange(listening_, now) != now && !now.ok()) EndpointLog(std::string(now.message()));
}

void DynamodbRoute::Lead(const std::optional<endpoint::Backend>& writer, bool is_new) {
  const absl::MutexLock lock(&mutex_);
  for (endpoint::Endpoint* one : {&own_, shared_ ? &*shared_ : nullptr}) {
    if (one == nullptr) continue;
    // The clients of a writer that hangs would otherwise wait for their own timeouts.
    if (is_new) one->Remove(endpoint::kWriterIndex);
    if (!writer) {
      one->Withdraw(endpoint::kWriterIndex);
    } else if (const absl::Status offered = one->Offer(*writer); !offered.ok()) {
      EndpointLog(std::string(offered.message()));
    }
  }
}

ClusterDir DynamodbRoute::CurrentDir() {
  const absl::MutexLock lock(&mutex_);
  return dir_;
}

void DynamodbRoute::FollowWriter(const std::stop_token& stop) {
  constexpr process::Millis kInterval{250};
  std::string current;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(kInterval)) {
    const ClusterDir dir = CurrentDir();
    control::AdminClient client(ConnectionsOf(dir));
    const std::string writer = client.Writer().id;
    // If no compute responds, that is only a guess.
    if (writer != current && !client.RoleOf(writer, process::Millis(1'000)).ok()) continue;
    const auto process = dir.Remembered(writer);
    std::optional<endpoint::Backend> backend;
    if (process && StateOf(*process) == ProcessState::kUp)
      backend = {.address = DynamodbAddressOf(dir.record(), writer), .pids = {process->pid}};
    Lead(backend, std::exchange(current, writer) != writer);
  }
}

}  // namespace hexad::launcher
