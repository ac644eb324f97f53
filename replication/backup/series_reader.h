// Reads one series of an archive. It needs no cluster.
#pragma once

#include <cstdint>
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
#include "replication/core/inventory.h"
#include "replication/core/log_object.h"
#include "replication/core/series_info.h"
#include "replication/store/object_store.h"

namespace hexad::backup {

// By volume, then by id. `volume`: only its series; empty: all. Any directory at that depth counts.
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

  // Lists the whole series. Objects with other names are left out.
  absl::StatusOr<Catalog> ReadCatalog() const;
  // Takes the older log from the saved catalog, if there is one. The result may then have objects that
  // are gone, and lack some that have expired or were copied back.
  enum class Tail : uint8_t {
    kRequired,
    kOptional,  // if the store can only list all of the log, the result ends with the saved catalog
  };
  absl::StatusOr<Catalog> ReadCatalogQuickly(Tail tail = Tail::kRequired) const;
  // ReadCatalog; it also lists the chunks, and reads all indexes.
  absl::StatusOr<Inventory> TakeInventory() const;
  // Nothing if the object is missing or unreadable.
  absl::StatusOr<std::optional<SeriesInfo>> ReadInfo() const;
  absl::StatusOr<std::optional<SavedCatalog>> ReadSavedCatalog() const;
  absl::StatusOr<std::vector<ImageName>> ListImages() const;  // oldest first
  // Appends the objects that end at `last` or later. UNIMPLEMENTED as ObjectStore::ListAfter.
  absl::Status ListLogFrom(Lsn last, std::vector<LogName>& log) const;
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
  // Its commit time. REQUIRES: the catalog has that state.
  absl::StatusOr<CommitTime> TimeOf(const Catalog& catalog, Lsn state) const;

 private:
  absl::Status ListSnapshotsAndImages(Listing& listing) const;
  absl::Status Fetch(std::span<const std::string> paths,
                     absl::FunctionRef<absl::Status(size_t, std::string)> visit) const;
  absl::Status Blame(const std::string& path, const absl::Status& cause) const;

  ObjectStore& store_;
  const Series series_;
  const std::string directory_;
};

}  // namespace hexad::backup
