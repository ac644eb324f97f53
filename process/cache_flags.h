// --cache, --cache-disk and --cache-dir, for every command that has them.
#pragma once

#include <CLI/CLI.hpp>
#include <array>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <string>
#include <system_error>

#include "process/cache_settings.h"
#include "process/value_syntax.h"

namespace hexad::process {

inline std::string CheckCacheSize(const std::string& text) {
  constexpr uint64_t kLeast = 4 << 20;
  constexpr uint64_t kMost = uint64_t{16} << 40;
  const uint64_t bytes = ParseByteSize(text).value_or(0);
  if (text == CacheSettings::kAuto || (bytes >= kLeast && bytes <= kMost)) return "";
  return "'" + text + "' is not a size from 4MiB to 16TiB; write 512MiB, 20GB or auto";
}

// For commands that save the setting, where a typo would otherwise last.
inline void WarnOfMissingCacheDirectory(const CacheSettings& settings) {
  const std::string& path = settings.directory;
  std::error_code error;
  if (path.empty() || path == CacheSettings::kAuto) return;
  if (std::filesystem::is_directory(path, error)) return;
  std::cerr << "warning: --cache-dir " << path
            << " is not a directory; there is no cache file until you create it\n";
}

// The directory need not exist: a server must start without its cache's disk.
inline std::array<CLI::Option*, 3> AddCacheFlags(CLI::App& app, CacheSettings& settings,
                                                 const std::string& heading = "Page caches") {
  const auto size_or_off = [](const std::string& text) {
    return ParseByteSize(text) == uint64_t{0} ? std::string() : CheckCacheSize(text);
  };
  const auto absolute = [](const std::string& path) {
    std::error_code error;
    const std::string full = std::filesystem::absolute(path, error);
    return path == CacheSettings::kAuto || error ? path : full;
  };
  const auto add = [&](const char* flag, const char* type, std::string& value, const char* help) {
    return app.add_option(flag, value, help)->type_name(type)->group(heading);
  };
  return {add("--cache", "SIZE", settings.memory, "Memory per volume, such as 1GiB (default: auto)")
              ->check(CheckCacheSize),
          add("--cache-disk", "SIZE", settings.disk,
              "Cache file per volume; 0 turns it off (default: auto, a shared tenth of the disk)")
              ->check(size_or_off),
          add("--cache-dir", "DIR", settings.directory,
              "Directory for cache files, on a local disk (default: auto)")
              ->transform(absolute)};
}

}  // namespace hexad::process
