// The handle through which control/ operates a cluster, wherever its processes run.
// Cheap to copy; copies share the client. Thread-safety: one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "control/connections.h"

namespace hexad::control {

class AdminClient;

// How a long operation reports to the user, and learns that it should stop.
struct Progress {
  std::function<void(const std::string& line)> say = [](const std::string&) {};
  std::function<bool()> interrupted = [] { return false; };
};

class Cluster : public Connections {
 public:
  // Asks the nodes in the file for the cluster's id and roster. UNAVAILABLE if none responds;
  // FAILED_PRECONDITION if they do not form a cluster.
  static absl::StatusOr<Cluster> Open(const std::string& cluster_file, Progress progress = {},
                                      const std::string& tls_dir = "");

  // REQUIRES: `client` was made for the same nodes and computes.
  Cluster(Connections connections, std::shared_ptr<AdminClient> client, Progress progress)
      : Connections(std::move(connections)),
        client_(std::move(client)),
        progress_(std::move(progress)) {}

  AdminClient& client() const { return *client_; }
  const Progress& progress() const { return progress_; }
  // Of the compute that writes, or else of one that will. kDown if no known compute runs.
  ProcessState WriterState() const;

 private:
  std::shared_ptr<AdminClient> client_;
  Progress progress_;
};

}  // namespace hexad::control
