#include "servers/commands/saved_server.h"

#include "process/messages/explain.h"
#include "servers/engines/engine.h"

namespace hexad::servers {

absl::StatusOr<const Engine*> EngineOf(const SavedServer& server) {
  if (const Engine* engine = FindEngine(server.spec.engine)) return engine;
  return process::Failed(absl::StatusCode::kUnimplemented,
                         {"this version of Hexad does not support " + server.spec.engine, "",
                          "use the version that created volume " + server.volume});
}

}  // namespace hexad::servers
