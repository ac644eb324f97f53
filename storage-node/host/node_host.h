// A storage node as a process, or as one of several inside a test: the core, its disk, its server,
// and the threads between them.
//
//   loop thread      polls the sockets; receives, steps the core, small synced writes, answers
//   writer thread    large synced writes (node_driver.h)
//   work threads     page reads, gossip answers, log for an opening
//   describer        one thread: descriptions, and the search in damaged value files
//   coalescer        one thread, at low priority
//   scrub            one thread, behind everything else that wants the processor
//   fills            one thread that gives pages to joining disks, one that checks this disk's copies
//   metrics          an HTTP server, if an address is given
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"
#include "storage-node/core/node_messages.h"
#include "storage-node/host/disk_identity.h"
#include "storage-node/store/rocksdb_segment_store.h"
#include "storage-node/store/segment_store.h"
#include "topology/topology.h"

namespace hexad::proto::tls {
class Credentials;
}

namespace hexad::storage_node {

struct NodeHostOptions {
  NodeId node;
  AzId az;
  std::string listen = "127.0.0.1:0";           // host:port; port 0 = one that is free
  std::string data_dir;                         // made if it does not exist
  std::vector<topology::TopologyNode> cluster;  // peers to gossip with; self may be among them
  std::string metrics_address;                  // host:port; "" = no metrics served
  StoreOptions store;
  uint64_t reserve_bytes = 0;      // of the file system (space_monitor.h); 0: Acks report no space
  uint32_t nodes_on_disk = 1;      // that share the file system, this one included
  size_t coalesce_at_bytes = 0;    // 0: the core's default
  size_t hot_log_limit_bytes = 0;  // 0: the core's default
  std::optional<uint32_t> scrub_pages;  // in each turn of the scrub; 0 = none; default: the core's
  int scrub_period_seconds = 24 * 60 * 60;
  int scrub_share = 2;  // percent of the time, 1 to 100; a quarter of it while log arrives
  uint64_t fill_bytes_per_second = 0;  // 0: the core's default
  std::string cluster_file;            // read again for peers that were added or moved; "" = never
  // Called once, on a thread of the node, when a repairer discards the quarantined disk. The owner
  // then destroys the host, and starts another with `erase` set to the argument.
  std::function<void(const EraseDisk&)> on_discard = {};
  std::optional<EraseDisk> erase = {};
  EarlierLevel earlier_level = EarlierLevel::kRefuse;
  const proto::tls::Credentials* credentials = nullptr;  // null: plaintext
};

class NodeHost {
 public:
  // Opens the disk, loads what it holds, listens, and exchanges stamps with its peers.
  // FAILED_PRECONDITION: the folder is in use, or belongs to another node. DATA_LOSS: the disk is
  // damaged. UNAVAILABLE: an address is in use.
  static absl::StatusOr<std::unique_ptr<NodeHost>> Start(const NodeHostOptions& options);
  // The same on a given disk: data_dir and store are not looked at.
  static absl::StatusOr<std::unique_ptr<NodeHost>> StartOn(const NodeHostOptions& options,
                                                           std::unique_ptr<SegmentStore> store);
  virtual ~NodeHost() = default;  // stops

  virtual int port() const = 0;
  virtual int metrics_port() const = 0;  // 0 if none
  virtual Incarnation incarnation() const = 0;
  // Answers what it has, refuses what is new, and closes the disk. Idempotent; not thread-safe.
  virtual void Stop() = 0;
};

}  // namespace hexad::storage_node
