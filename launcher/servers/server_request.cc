#include "launcher/servers/server_request.h"

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::launcher {

absl::StatusOr<control::ServerSpec> SpecToStart(const control::ServerSpec& old,
                                                const ServerRequest& request) {
  const bool never_started =
      old.port == 0 && old.options.empty();  // then the recipe checks the data
  if (old.engine != request.engine && !never_started) {
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {absl::StrCat("volume ", request.volume, " holds data of ", old.engine),
                            "", process::Command({old.engine, request.volume})});
  }
  control::ServerSpec spec = old;
  spec.engine = request.engine;
  spec.stopped = false;
  spec.upgrade = request.upgrade;
  spec.use_reserve = request.use_reserve.value_or(old.use_reserve);
  spec.cache = old.cache.With(request.cache);
  RETURN_IF_ERROR(ApplyEndpointChange(request.endpoint, spec));
  return spec;
}

absl::Status AdoptSettings(const control::ServerSpec& settings, control::ServerSpec& spec) {
  if (spec.volume_id != compute::VolumeId() && spec.volume_id != settings.volume_id)
    return absl::AbortedError("another command has given the name to another volume");
  spec.volume_id = settings.volume_id;
  spec.cloning_from = settings.cloning_from;
  spec.engine = settings.engine;
  spec.stopped = true;
  spec.options = settings.options;
  spec.has_init_sql = settings.has_init_sql;
  const int bus_port = spec.shard.bus_port;
  spec.shard = settings.shard;
  if (spec.shard.exists()) spec.shard.bus_port = bus_port;
  return absl::OkStatus();
}

absl::Status NoStartAfterBacktrack(const SavedServer& server, uint64_t undo,
                                   const absl::Status& cause) {
  const process::Problem story = process::ProblemOf(cause);
  return process::Failed(
      cause.code(),
      {absl::StrCat("volume ", server.volume, " was backtracked, but ", server.spec.engine,
                    " does not start on it"),
       absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why),
       undo == 0 ? story.next
                 : "undo the backtrack: " +
                       process::Command({"backtrack", server.volume, "--to", absl::StrCat(undo)})});
}

}  // namespace hexad::launcher
