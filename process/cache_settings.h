// The values of --cache, --cache-disk and --cache-dir (docs/guides/caches.md), on their way from a command
// line, through saved settings, to the program that opens the volume.
#pragma once

#include <string>
#include <vector>

namespace hexad::process {

// An empty field was not given.
struct CacheSettings {
  static constexpr char kAuto[] = "auto";  // removes an earlier value

  std::string memory = {};
  std::string disk = {};
  std::string directory = {};

  bool operator==(const CacheSettings&) const = default;

  // The result has no kAuto.
  CacheSettings With(const CacheSettings& change) const {
    const auto pick = [](const std::string& old, const std::string& given) {
      const std::string& value = given.empty() ? old : given;
      return value == kAuto ? std::string() : value;
    };
    return {pick(memory, change.memory), pick(disk, change.disk),
            pick(directory, change.directory)};
  }

  CacheSettings OrInDirectory(const std::string& fallback) const {
    CacheSettings settings = With({});
    if (settings.directory.empty()) settings.directory = fallback;
    return settings;
  }

  void AppendFlagsTo(std::vector<std::string>& command) const {
    if (!memory.empty()) command.push_back("--cache=" + memory);
    if (!disk.empty()) command.push_back("--cache-disk=" + disk);
    if (!directory.empty()) command.push_back("--cache-dir=" + directory);
  }
};

}  // namespace hexad::process
