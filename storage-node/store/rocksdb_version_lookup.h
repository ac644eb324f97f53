// Finds the stored versions that make up pages, in RocksDB's page family.
#pragma once

#include <span>
#include <vector>

#include "storage-node/store/rocksdb_database.h"
#include "storage-node/store/segment_store.h"

namespace hexad::storage_node {

// The results of SegmentStore::ReadVersions, one for each page.
std::vector<SegmentStore::Versions> LookUpVersions(const RocksDbDatabase& database, PgId pg,
                                                   std::span<const PageNo> pages,
                                                   std::span<const LsnRange> visible);

}  // namespace hexad::storage_node
