// Answers an HTTP request: checks its origin, plans it, and runs it on the volume that its path names.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/operations.h"
#include "compute/dynamodb/http/message.h"
#include "compute/dynamodb/server/table_volumes.h"
#include "metrics/metrics_server.h"

namespace hexad::dynamodb {

// Thread-safe.
class Service {
 public:
  using Respond = std::function<void(HttpResponse)>;

  Service(TableVolumes& volumes, Environment& environment, metrics::MetricsServer& metrics);

  void Handle(const HttpRequest& request, Respond respond);
  void StopRetrying() { retries_ = false; }

 private:
  struct Call {
    Respond respond;
    const Operation* operation = nullptr;
    std::string volume;
    Instant deadline;
    Plan plan;
  };

  void Attempt(const std::shared_ptr<Call>& call);
  void Finish(const std::shared_ptr<Call>& call, absl::StatusOr<std::string> result);

  TableVolumes& volumes_;
  Environment& environment_;
  // By operation and status class.
  std::map<std::pair<const Operation*, int>, prometheus::Counter*> requests_;
  std::atomic<bool> retries_ = true;
};

}  // namespace hexad::dynamodb
