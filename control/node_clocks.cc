#include "control/node_clocks.h"

#include <grpcpp/channel.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "compute/io/clocks.h"
#include "control/ask_all.h"
#include "process/messages/explain.h"
#include "proto/node.grpc.pb.h"

namespace hexad::control {

std::vector<NodeProbe> ProbeNodes(const Connections& cluster, process::Millis timeout) {
  std::vector<std::unique_ptr<v1::NodeService::Stub>> stubs;
  for (const topology::TopologyNode& node : cluster.spec().topology.nodes) {
    stubs.push_back(v1::NodeService::NewStub(cluster.ToNode(node)));
  }
  v1::DescribeRequest request;
  request.set_with_callers(true);  // also asks for the hash of the cluster file
  const int64_t sent_us = compute::WallClockNow().value();
  std::vector<int64_t> received_us(stubs.size());
  auto descriptions = AskAll<v1::DescribeRequest, v1::NodeDescription>(
      stubs.size(), std::vector<bool>(stubs.size(), true), request, timeout,
      [&](size_t i, auto* context, auto* ask, auto* answer, auto done) {
        stubs[i]->async()->Describe(context, ask, answer,
                                    [&received_us, i, done](const grpc::Status& status) {
                                      received_us[i] = compute::WallClockNow().value();
                                      done(status);
                                    });
      });
  std::vector<NodeProbe> probes(stubs.size());
  for (size_t i = 0; i < probes.size(); ++i) {
    if (descriptions[i].ok()) probes[i].offset_us = descriptions[i]->clock_us() - received_us[i];
    probes[i].round_trip_us = received_us[i] - sent_us;
    probes[i].description = std::move(descriptions[i]);
  }
  return probes;
}

std::optional<int64_t> MedianOf(std::vector<int64_t> values) {
  if (values.empty()) return std::nullopt;
  std::sort(values.begin(), values.end());
  return values[(values.size() - 1) / 2];
}

std::optional<int64_t> MedianOffsetUs(const std::vector<NodeProbe>& probes) {
  std::vector<int64_t> offsets;
  for (const NodeProbe& probe : probes) {
    if (probe.offset_us) offsets.push_back(*probe.offset_us);
  }
  return MedianOf(std::move(offsets));
}

absl::StatusOr<int64_t> ClockOffsetUs(const Connections& cluster) {
  if (cluster.supervisor() != nullptr) return 0;
  // An unreachable host costs the whole timeout, so the first one is short.
  for (const process::Millis timeout : {process::Millis(500), process::Millis(5'000)}) {
    const std::vector<NodeProbe> probes = ProbeNodes(cluster, timeout);
    const auto responses = std::count_if(probes.begin(), probes.end(), [](const NodeProbe& probe) {
      return probe.description.ok();
    });
    const bool enough =
        responses * 2 > std::ssize(probes) || (responses > 0 && timeout > process::Millis(500));
    if (enough) return MedianOffsetUs(probes).value_or(0);
  }
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {"cannot read the nodes' clocks", "no node responds", process::Command({"doctor"})});
}

}  // namespace hexad::control
