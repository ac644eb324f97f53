#include "launcher/servers/endpoint/dynamodb_route.h"

#include <utility>

#include "control/admin_client.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/local_cluster.h"
#include "launcher/machine/runner_name.h"
#include "launcher/servers/endpoint/local_endpoint.h"

namespace hexad::launcher {

DynamodbRoute::DynamodbRoute(ClusterDir dir, endpoint::Forwarder& forwarder)
    : endpoint_(forwarder, {.wait_timeout = Duration::Seconds(20), .hands_over = true}),
      dir_(std::move(dir)),
      follower_([this](const std::stop_token& stop) { FollowWriter(stop); }) {}

void DynamodbRoute::Apply(const ClusterDir& dir) {
  const absl::MutexLock lock(&mutex_);
  dir_ = dir;
  const std::string address = DynamodbAddressOf(dir.record(), kEndpoint);
  const absl::Status now = endpoint_.Listen(endpoint::Route::kWriter, address).status();
  if (std::exchange(listening_, now) != now && !now.ok()) EndpointLog(std::string(now.message()));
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
    // The clients of a writer that hangs would otherwise wait for their own timeouts.
    if (std::exchange(current, writer) != writer) endpoint_.Remove(endpoint::kWriterIndex);
    const auto process = dir.Remembered(writer);
    if (!process || StateOf(*process) != ProcessState::kUp) {
      endpoint_.Withdraw(endpoint::kWriterIndex);
      continue;
    }
    const absl::Status offered = endpoint_.Offer(
        {.address = DynamodbAddressOf(dir.record(), writer), .pids = {process->pid}});
    if (!offered.ok()) EndpointLog(std::string(offered.message()));
  }
}

}  // namespace hexad::launcher
