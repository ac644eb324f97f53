// The calls that read pages, from their request to their answer. The core and the store handle each
// page by itself, under an id of its own. A call is answered when its last page is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "proto/read_codec.h"
#include "storage-node/core/node_messages.h"
#include "storage-node/host/node_metrics.h"
#include "storage-node/host/scan_call.h"
#include "storage-node/io/unary_call.h"

namespace hexad::storage_node {

// Thread-safe.
class ReadCalls {
 public:
  explicit ReadCalls(NodeMetrics& metrics) : metrics_(metrics) {}

  static bool Serves(const std::string& method);
  static bool IsOfScan(CallId page) { return page.value() >= kFirstScanId; }

  // Returns the core's inputs, which it must take in one step. None if the call has been answered.
  std::vector<NodeInput> Start(UnaryCall& call);
  // Does nothing if the call has failed. REQUIRES: each page is answered once.
  void Answer(CallId page, proto::ReadAnswer answer);
  void FailAll(const absl::Status& status);

 private:
  struct Waiting {
    UnaryCall* call;
    std::vector<proto::ReadAnswer> answers;
    std::vector<bool> is_answered;
    size_t pages_left;
    std::optional<ScanCall> scan;
  };
  using Calls = std::map<CallId, Waiting>;  // by the id of their first page

  static constexpr uint64_t kFirstScanId = uint64_t{3} << 62;

  void Send(const Waiting& ended);

  NodeMetrics& metrics_;
  absl::Mutex mutex_;
  uint64_t next_id_ ABSL_GUARDED_BY(mutex_) = uint64_t{1} << 63;  // CallRouter's are lower
  uint64_t next_scan_id_ ABSL_GUARDED_BY(mutex_) = kFirstScanId;
  Calls waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
