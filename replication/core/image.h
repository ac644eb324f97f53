// The contents of an image's index and of its chunks (docs/reference/log-format.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/core/page_snapshot.h"
#include "quorum/sets/membership.h"
#include "replication/core/names.h"

namespace hexad::backup {

inline constexpr size_t kMaxChunkBytes = size_t{1} << 20;  // of pages
inline constexpr size_t kMaxChunks = size_t{1} << 21;      // so an image has 2 TiB of pages at most

struct Chunk {
  ChunkName name;
  uint64_t digest = 0;  // of its pages' checksums
};

// Lists all chunks of one state, also those that earlier images stored. Pages in no chunk are zeros.
struct ImageIndex {
  quorum::LogPosition position;
  uint32_t page_size = 0;
  uint32_t pages_per_pg = 0;
  uint32_t pg_count = 0;
  uint32_t chunk_pages = 0;  // a chunk begins at a multiple of it
  quorum::Retention retention;
  std::string settings;       // the caller's: how the volume was served
  std::vector<Chunk> chunks;  // by first page

  uint64_t bytes() const { return uint64_t{chunk_pages} * page_size * chunks.size(); }  // at most
};

std::string EncodeIndex(const ImageIndex& index);
// DATA_LOSS; UNIMPLEMENTED for a newer format.
absl::StatusOr<ImageIndex> DecodeIndex(const ImageName& name, std::string_view bytes);

// These take one digest for each page of a chunk. A chunk of zeros has digest 0, and is not stored.
uint64_t ChunkDigest(std::span<const compute::PageDigest> pages);
uint64_t ChunkVersions(std::span<const compute::PageDigest> pages);

// A chunk's pages, in order; an empty one is zeros.
using ChunkPages = std::vector<std::string_view>;
std::string EncodeChunk(const ChunkPages& pages);
// The views point into `bytes`. DATA_LOSS unless they are the pages that `chunk` names.
absl::StatusOr<ChunkPages> DecodeChunk(const ImageIndex& index, const Chunk& chunk,
                                       std::string_view bytes);

}  // namespace hexad::backup
