#include "servers/commands/server_request.h"

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::servers {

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

absl::Status BindServer(const compute::VolumeEntry& volume, control::ServerSpec& before,
                        control::ServerSpec& after) {
  if (!volume.policy.Owns(before.volume_id)) {
    return process::Failed(absl::StatusCode::kAborted,
                           {"volume " + volume.name + " was dropped meanwhile",
                            "a new volume has its name", "repeat this command"});
  }
  if (before.volume_id == compute::VolumeId()) before.volume_id = volume.policy.id;
  after.volume_id = before.volume_id;
  after.cloning_from = {};
  return absl::OkStatus();
}

}  // namespace hexad::servers
