// Cache settings in cluster.json and server.json.
#pragma once

#include "process/cache_settings.h"
#include "process/json/fields.h"

namespace hexad::process {

inline void CacheSettingsField(JsonValue parent, CacheSettings& settings) {
  const auto fields = [](JsonValue json, CacheSettings& cache) {
    json.Field("memory", cache.memory);
    json.Field("disk", cache.disk);
    json.Field("directory", cache.directory);
  };
  parent.OmittedIf(settings == CacheSettings(), "cache", settings, fields);
}

}  // namespace hexad::process
