// Settings of a ValueStore. Tests scale the sizes down.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace hexad::storage_node {

struct ValueOptions {
  // An append costs a disk flush, so a write needs this many bytes for one file to use it.
  uint64_t bulk_bytes = uint64_t{64} << 10;
  // Files of small timelines are closed earlier, at an eighth of this or more.
  uint64_t file_bytes = uint64_t{32} << 20;
  // Cleaning stays above this much free space if it can (docs/guides/troubleshooting.md), and uses only its share.
  uint64_t reserve_bytes = 0;
  uint64_t nodes_on_disk = 1;
  bool direct_writes = true;  // where the file system allows them
  // Receives problems that fail no call. Called from any thread.
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

}  // namespace hexad::storage_node
