#include "servers/core/leftover_settings.h"

#include "quorum/base/check.h"

namespace hexad::servers {

LeftoverSettings FindLeftoverSettings(const NameContents& name) {
  const auto stays = [&name](const std::optional<StoredSettings>& settings) {
    return settings && (name.volume ? name.volume->Owns(settings->owner) : settings->await_volume);
  };
  const bool server_stays = stays(name.server);
  bool scripts_stay = stays(name.scripts);
  // Otherwise they may be ahead of their server, which is stored second.
  if (!name.volume && name.server && name.scripts &&
      (server_stays || name.server->owner == name.scripts->owner)) {
    scripts_stay = server_stays;
  }
  LeftoverSettings found{.server = name.server && !server_stays,
                         .scripts = name.scripts && !scripts_stay};
  if (server_stays) found.owner = name.server->owner;
  if (found.owner == compute::VolumeId() && scripts_stay && (name.volume || server_stays))
    found.owner = name.scripts->owner;
  INVARIANT(!name.volume || name.volume->Owns(found.owner));
  return found;
}

}  // namespace hexad::servers
