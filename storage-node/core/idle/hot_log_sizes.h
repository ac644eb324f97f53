// The bytes of hot log in each segment of a node, so that choosing one to coalesce visits no idle copy.
#pragma once

#include <cstddef>
#include <map>

#include "quorum/base/types.h"

namespace hexad::storage_node {

class HotLogSizes {
 public:
  void Set(PgId pg, size_t bytes) {
    const auto entry = by_pg_.try_emplace(pg, 0).first;
    total_ = total_ - entry->second + bytes;
    entry->second = bytes;
    if (bytes == 0) by_pg_.erase(entry);
  }

  size_t total() const { return total_; }
  const std::map<PgId, size_t>& by_pg() const { return by_pg_; }

 private:
  std::map<PgId, size_t> by_pg_;  // no entry is 0
  size_t total_ = 0;              // of by_pg_
};

}  // namespace hexad::storage_node
