// Stores one image, a few chunks at a time, so that its caller can store log in between.
//
// It uploads only the chunks that changed since the newest image. It also shares those of unfinished
// attempts, so an interrupted image continues where it was. It shares no chunk that it has not seen in
// a listing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/backup/series_reader.h"
#include "replication/follow/page_scanner.h"
#include "replication/follow/progress.h"

namespace hexad::backup {

struct ImageOptions {
  size_t chunk_bytes = kMaxChunkBytes;  // at least one page is in a chunk
  size_t chunks_per_step = 4;
  bool share_chunks = true;  // false: upload everything, because stored chunks may be damaged
};

// Not thread-safe.
class ImageWriter {
 public:
  // `series` must outlive it. OUT_OF_RANGE if the volume no longer has that state.
  static absl::StatusOr<ImageWriter> Start(follow::Site& site, const SeriesReader& series,
                                           const LogPosition& at, std::string settings,
                                           const ImageOptions& options);

  // True once the index is stored. After most errors it can be called again. Not after OUT_OF_RANGE
  // (the state is gone) or ABORTED (another process has stored an image): then start another one.
  absl::StatusOr<bool> Step();

  const ImageIndex& index() const { return index_; }
  ImageName name() const { return {id_, index_.position.lsn, index_.position.time}; }
  const follow::CopyProgress& progress() const { return progress_; }
  uint64_t uploaded_bytes() const { return uploaded_bytes_; }  // before compression

 private:
  using ChunkKey = std::pair<PageNo, uint64_t>;  // first page and versions
  // A chunk in the archive that this image may share. Without an index its digest is unknown.
  struct Stored {
    ImageId image;
    std::optional<uint64_t> digest;
  };
  struct Batch {
    std::vector<Chunk> chunks;
    std::vector<Object> objects;
    uint64_t pages = 0;
  };

  ImageWriter(const SeriesReader& series, follow::PageScanner scanner, const ImageOptions& options)
      : series_(&series), scanner_(std::move(scanner)), options_(options) {}

  absl::Status FindStoredChunks();
  absl::Status ListNextDirectory();
  absl::Status AddChunks(uint64_t first, uint64_t count, Batch& batch) const;
  std::optional<Chunk> FindShared(uint64_t first, std::span<const compute::PageDigest> pages) const;
  absl::Status Upload(const std::vector<PageNo>& pages, Batch& batch) const;
  absl::Status Finish();

  const SeriesReader* series_;
  follow::PageScanner scanner_;
  ImageOptions options_;
  ImageId id_;
  ImageIndex index_;
  std::optional<ImageName> base_;  // the newest image when this one began
  // The digests of the base's chunks that are not listed yet, by their directory.
  std::map<ImageId, std::map<ChunkKey, uint64_t>> unlisted_;
  std::map<ChunkKey, Stored> stored_;
  uint64_t next_page_ = 0;
  follow::CopyProgress progress_;
  uint64_t uploaded_bytes_ = 0;
};

}  // namespace hexad::backup
