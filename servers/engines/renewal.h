// Makes a running server use a renewed certificate. Open connections are not affected.
#pragma once

#include "absl/status/status.h"
#include "servers/engines/engine.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

// Call it periodically while the server serves. Does nothing without Serving::secrets_dir, or if the
// server already uses that certificate. After an error the server keeps its old one, and the next
// call tries again. Blocks for a few seconds if the server does not respond.
absl::Status RenewCertificate(const Engine& engine, const Serving& serving);

}  // namespace hexad::servers
