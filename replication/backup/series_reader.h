// Reads one series of an archive. It needs no cluster.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "replication/core/catalog.h"
#include "replication/core/image.h"
#include "replication/core/log_object.h"
#include "replication/store/object_store.h"

namespace hexad::backup {

// By volume, then by id. `volume`: only its series; empty: all.
absl::StatusOr<std::vector<Series>> ListSeries(ObjectStore& store, const std::string& volume);

// If the error is about one object that is missing, damaged or of a newer format: its path in the
// series. The message names it too.
std::optional<std::string> BadObjectOf(const absl::Status& status);

// Not thread-safe.
class SeriesReader {
 public:
  SeriesReader(ObjectStore& store, Series series)
      : store_(store), series_(std::move(series)), directory_(series_.directory()) {}

  ObjectStore& store() const { return store_; }
  const Series& series() const { return series_; }
  std::string FullName(const std::string& path) const { return directory_ + path; }

  // Objects with other names are left out.
  absl::StatusOr<Catalog> ReadCatalog() const;
  absl::StatusOr<std::vector<ImageName>> ListImages() const;  // oldest first
  absl::Status ListChunks(const std::string& directory,
                          absl::FunctionRef<void(const ChunkName&)> visit) const;

  absl::StatusOr<ImageIndex> ReadIndex(const ImageName& name) const;
  // These two visit the objects in order, and stop at the first error, also the visitor's.
  using ChunkVisitor = absl::FunctionRef<absl::Status(const Chunk&, const ChunkPages&)>;
  absl::Status ReadChunks(const ImageIndex& index, std::span<const Chunk> chunks,
                          ChunkVisitor visit) const;
  using LogVisitor = absl::FunctionRef<absl::Status(const LogName&, const Commits&)>;
  absl::Status ReadLog(std::span<const LogName> names, LogVisitor visit) const;

  // Visits the commits of `log` that lead from `from` to `state`.
  absl::Status Replay(std::span<const LogName> log, LogPosition from, Lsn state,
                      absl::FunctionRef<absl::Status(const Commits&)> visit) const;
  // The LSN of the last commit at or before the target; nothing if Catalog::Locate finds none.
  absl::StatusOr<std::optional<Lsn>> Resolve(const Catalog& catalog,
                                             std::variant<Lsn, CommitTime> target) const;

 private:
  absl::Status Fetch(std::span<const std::string> paths,
                     absl::FunctionRef<absl::Status(size_t, std::string)> visit) const;
  absl::Status Blame(const std::string& path, const absl::Status& cause) const;

  ObjectStore& store_;
  const Series series_;
  const std::string directory_;
};

}  // namespace hexad::backup
