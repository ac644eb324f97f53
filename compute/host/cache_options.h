// From the flags of a program to the options with which it opens volumes.
#pragma once

#include "compute/engine.h"
#include "process/cache_settings.h"
#include "process/value_syntax.h"

namespace hexad::compute {

inline void ApplyCacheSettings(const process::CacheSettings& settings, OpenOptions& options) {
  options.cache_bytes = process::ParseByteSize(settings.memory).value_or(options.cache_bytes);
  // Unlike /tmp, that directory is on a disk.
  options.cache_file = {settings.OrInDirectory("/var/tmp").directory,
                        process::ParseByteSize(settings.disk)};
}

}  // namespace hexad::compute
