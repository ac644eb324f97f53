#include "storage-node/host/node_host.h"

#include <algorithm>
#include <utility>

#include "proto/tls/program_tls.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/running_node.h"
#include "storage-node/values/value_store.h"

namespace hexad::storage_node {

absl::StatusOr<std::unique_ptr<NodeHost>> NodeHost::Start(const NodeHostOptions& options) {
  StoreOptions store_options = options.store;
  store_options.tell_slow_log = [](const std::string& what) { spdlog::warn("{}", what); };
  ValueOptions values;
  values.reserve_bytes = options.reserve_bytes;
  values.nodes_on_disk = options.nodes_on_disk;
  values.direct_writes = options.store.direct_log;
  // When the nodes refuse log, each must still have space to copy one file.
  if (options.reserve_bytes > 0) {
    values.file_bytes = std::clamp<uint64_t>(options.reserve_bytes / 8 / options.nodes_on_disk,
                                             uint64_t{1} << 20, values.file_bytes);
  }
  values.warn = [node = options.node](const std::string& what) {
    spdlog::warn("{}: {}", node.value(), what);
  };
  auto store = ValueStore::Open(options.data_dir, store_options, values);
  if (!store.ok()) return store.status();
  return StartOn(options, *std::move(store));
}

absl::StatusOr<std::unique_ptr<NodeHost>> NodeHost::StartOn(const NodeHostOptions& options,
                                                            std::unique_ptr<SegmentStore> store) {
  auto metrics = metrics::MetricsServer::Start(options.metrics_address);
  if (!metrics.ok()) return metrics.status();
  proto::tls::ExportCertificateExpiry(options.credentials, **metrics);
  auto node = std::make_unique<RunningNode>(options, std::move(store), *std::move(metrics));
  if (auto status = node->Load(); !status.ok()) return status;
  if (auto status = node->Serve(); !status.ok()) return status;
  return node;
}

}  // namespace hexad::storage_node
