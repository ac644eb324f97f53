// The flags of hexad runner.
#pragma once

#include <string>

#include "launcher/jobs/host_files.h"

namespace hexad::launcher {

struct RunnerOptions {
  std::string topology = {};  // the cluster file
  std::string tls_dir = {};   // a writer's; empty: plaintext
  std::string name = {};      // unique among the cluster's runners
  std::string files_dir = kHostJobFiles;
  std::string state_dir = {};  // private to this runner; it need not survive a reboot
  std::string metrics = {};    // HOST:PORT; empty: none
  std::string log_file = {};   // to rotate; empty: none
};

}  // namespace hexad::launcher
