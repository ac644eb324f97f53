// Cache settings in cluster.json and server.json.
#pragma once

#include "control/json/fields.h"
#include "process/cache_settings.h"

namespace hexad::control {

inline void CacheSettingsField(JsonValue parent, process::CacheSettings& settings) {
  const auto fields = [](JsonValue json, process::CacheSettings& cache) {
    json.Field("memory", cache.memory);
    json.Field("disk", cache.disk);
    json.Field("directory", cache.directory);
  };
  parent.OmittedIf(settings == process::CacheSettings(), "cache", settings, fields);
}

}  // namespace hexad::control
