// Asks an idle server whether a pause would lose data or settings, skip a job, or cut off clients that
// the endpoint does not see (docs/guides/replicas.md, Pausing). It asks at each pause, because any
// client can change the answer. The endpoint holds new clients meanwhile.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/connections.h"
#include "quorum/base/instant.h"
#include "servers/checks/volume_readers.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

struct IdleServer {
  std::string engine;
  std::string volume;
  pid_t pid = 0;             // of its main process, on this machine
  Duration unused_for = {};  // EndpointState::unused_for
  bool is_on_host = false;
  LocalReaders local_readers = {};
  // It has its parent's addresses, and must still expire. So only their open connections count.
  bool is_clone = false;
  std::vector<PrimaryAccess> logins = {};  // at least one; tried until the server accepts one
};

// OK if it may pause. Otherwise a Problem of why it stays awake, also if it could not be asked. It blocks,
// and makes Redis save its changed settings. A branch that is due to expire pauses despite its objection.
// The code is ABORTED if the server has a client that bypasses the endpoint, else FAILED_PRECONDITION.
absl::Status CheckMayPause(const control::Connections& cluster, const IdleServer& server);

}  // namespace hexad::servers
