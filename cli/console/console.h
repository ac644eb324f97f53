// The console: a page on 127.0.0.1 that shows a cluster at work and lets people break it
// (docs/guides/console.md).
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/console/cluster_watcher.h"
#include "cli/console/command_runner.h"
#include "cli/console/guards.h"
#include "cli/console/http_server.h"
#include "cli/console/volumes/volume_feeds.h"
#include "launcher/launcher.h"

namespace hexad::console {

class Console {
 public:
  // Port 0: one that is free. Without `run` the page cannot act.
  static absl::StatusOr<std::unique_ptr<Console>> Start(const launcher::Launcher& launcher,
                                                        Watched watched, RunVerb run, int port);
  // Ends all streams. REQUIRES that the process ends soon: a look or a command that is under way is
  // left behind.
  ~Console();

  // With the token, which browsers keep to themselves.
  std::string Url() const;

 private:
  // Used by threads that may outlive the console for a moment.
  struct Parts {
    Parts(const launcher::Launcher& launcher, Watched watched, RunVerb run);
    HttpAnswer Answer(const HttpRequest& request);
    HttpAnswer Stream(const HttpRequest& request);
    HttpAnswer At(const HttpRequest& request);
    HttpAnswer Run(const HttpRequest& request);

    const std::string token = NewToken();
    const Guards guards{token};
    const bool can_act;
    VolumeFeeds feeds;
  };
  Console(std::shared_ptr<Parts> parts, std::unique_ptr<HttpServer> server);

  static HttpServer::Handler HandlerOf(const std::shared_ptr<Parts>& parts);

  std::shared_ptr<Parts> parts_;
  std::unique_ptr<HttpServer> server_;
};

}  // namespace hexad::console
