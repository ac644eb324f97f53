// Answers an HTTP request: authenticates it, plans it, and runs it on the volume that its path names,
// or forwards it to the writer.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/operations.h"
#include "compute/dynamodb/server/authenticator.h"
#include "compute/dynamodb/server/forwarder.h"
#include "compute/dynamodb/server/volume_site.h"

namespace hexad::dynamodb {

// Thread-safe.
class Service {
 public:
  using Respond = std::function<void(HttpResponse)>;
  struct Parts : VolumeSite::Parts {
    Authenticator& authenticator;
    Forwarder& forwarder;
    std::function<absl::Status()> check_tls;
  };

  Service(Parts parts, metrics::MetricsServer& metrics);

  void Handle(HttpRequest request, Respond respond);
  void StopRetrying() { retries_ = false; }

 private:
  struct Call {
    HttpRequest request;
    Respond respond;
    Instant deadline;  // for retries
    AccessKey key = {};
    const Operation* operation = nullptr;  // none: a health check
    std::string path = {};                 // VOLUME or VOLUME@LSN; empty: the overview
    Needs needs = {};
    Plan plan = {};
    std::vector<Consumption> consumed = {};  // by the plan's last run
    bool throttles = false;                  // its volume, at that run
    bool was_throttled = false;

    std::string volume() const { return path.substr(0, path.find('@')); }
  };
  using SharedCall = std::shared_ptr<Call>;

  void Admit(HttpRequest request, Respond respond);
  absl::Status Prepare(Call& call) const;
  void Attempt(const SharedCall& call);
  void Run(const SharedCall& call);
  // Its procedure, or else its precondition.
  absl::StatusOr<std::string> RunProcedure(const Call& call, std::shared_ptr<TableVolume> tables);
  void Forward(const SharedCall& call);
  void CheckHealth(const SharedCall& call);
  void Finish(const SharedCall& call, absl::StatusOr<std::string> result);

  const Parts parts_;
  // By operation and status class.
  std::map<std::pair<const Operation*, int>, prometheus::Counter*> requests_;
  prometheus::Counter& forwarded_;
  prometheus::Counter& denied_;
  prometheus::Counter& throttled_;
  std::atomic<bool> retries_ = true;
  std::atomic<int> procedures_ = 0;  // under way
  absl::Mutex backups_mutex_;        // so that no backup is deleted while its restore begins
};

}  // namespace hexad::dynamodb
