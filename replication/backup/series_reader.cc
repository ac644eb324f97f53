#include "replication/backup/series_reader.h"

#include <algorithm>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::backup {
namespace {

constexpr char kBadObjectPayload[] = "hexad/bad-object";
constexpr size_t kObjectsPerGet = 64;

template <class Name, class Parse>
absl::Status ListNames(const SeriesReader& reader, const std::string& directory, Parse parse,
                       std::vector<Name>& names) {
  const size_t prefix = reader.FullName("").size();
  return reader.store().List(reader.FullName(directory), [&](std::string_view full) {
    if (auto name = parse(full.substr(std::min(prefix, full.size()))))
      names.push_back(*std::move(name));
  });
}

template <class Hint>
absl::StatusOr<std::optional<Hint>> ReadHint(const SeriesReader& reader, const std::string& path,
                                             absl::StatusOr<Hint> (*decode)(std::string_view)) {
  const std::string name = reader.FullName(path);
  const absl::StatusOr<std::string> bytes = std::move(reader.store().Get({&name, 1}).front());
  absl::StatusOr<Hint> hint = bytes.ok() ? decode(*bytes) : bytes.status();
  if (hint.ok()) return *std::move(hint);
  const absl::Status& error = hint.status();
  // FAILED_PRECONDITION: it is in cold storage. A listing does as well, and shows any other cause.
  if (absl::IsNotFound(error) || absl::IsDataLoss(error) || absl::IsUnimplemented(error) ||
      absl::IsFailedPrecondition(error)) {
    return std::nullopt;
  }
  return error;
}

}  // namespace

absl::StatusOr<std::vector<Series>> ListSeries(ObjectStore& store, const std::string& volume) {
  ASSIGN_OR_RETURN(auto volumes, volume.empty() ? store.ListDirectories("") : std::vector{volume});
  std::ranges::sort(volumes);
  std::vector<Series> all;
  for (const std::string& name : volumes) {
    if (!quorum::CheckVolumeName(name).ok()) continue;
    ASSIGN_OR_RETURN(auto ids, store.ListDirectories(name + "/"));
    std::ranges::sort(ids);
    for (std::string& id : ids) {
      if (quorum::CheckVolumeName(id).ok()) all.push_back({name, std::move(id)});
    }
  }
  return all;
}

std::optional<std::string> BadObjectOf(const absl::Status& status) {
  const auto path = status.GetPayload(kBadObjectPayload);
  return path.has_value() ? std::optional(std::string(*path)) : std::nullopt;
}

// A store's own errors name the object already.
absl::Status SeriesReader::Blame(const std::string& path, const absl::Status& cause) const {
  if (!absl::IsNotFound(cause) && !absl::IsDataLoss(cause) && !absl::IsUnimplemented(cause)) {
    return cause;
  }
  // A missing object is lost data. NOT_FOUND would be taken for a volume that is gone.
  absl::Status status(absl::IsNotFound(cause) ? absl::StatusCode::kDataLoss : cause.code(),
                      absl::StrContains(cause.message(), path)
                          ? std::string(cause.message())
                          : absl::StrCat("object ", FullName(path), ": ", cause.message()));
  status.SetPayload(kBadObjectPayload, absl::Cord(path));
  return status;
}

// Before the log, because the log that an image needs was stored before it.
absl::Status SeriesReader::ListSnapshotsAndImages(Listing& listing) const {
  absl::Status status = ListNames(*this, kSnapshotDirectory, ParseSnapshotName, listing.snapshots);
  return status.ok() ? ListNames(*this, kImageDirectory, ParseImageName, listing.images) : status;
}

absl::StatusOr<Catalog> SeriesReader::ReadCatalog() const {
  Listing listing;
  absl::Status status = ListSnapshotsAndImages(listing);
  if (status.ok()) status = ListNames(*this, kLogDirectory, ParseLogName, listing.log);
  if (!status.ok()) return status;
  return Catalog(std::move(listing));
}

absl::Status SeriesReader::ListLogFrom(Lsn last, std::vector<LogName>& log) const {
  return store_.ListAfter(
      FullName(kLogDirectory), FullName(LogPathBefore(last)), [&](std::string_view full) {
        const auto name = ParseLogName(full.substr(std::min(directory_.size(), full.size())));
        if (name.has_value()) log.push_back(*name);
      });
}

absl::StatusOr<Catalog> SeriesReader::ReadCatalogQuickly(Tail tail) const {
  ASSIGN_OR_RETURN(auto read, ReadSavedCatalog());
  Listing listing{std::move(read).value_or(SavedCatalog()).log, {}, {}};
  if (listing.log.empty()) return ReadCatalog();
  RETURN_IF_ERROR(ListSnapshotsAndImages(listing));
  absl::Status status = ListLogFrom(listing.log.back().last, listing.log);
  if (absl::IsUnimplemented(status) && tail == Tail::kRequired) return ReadCatalog();
  if (!status.ok() && !absl::IsUnimplemented(status)) return status;
  return Catalog(std::move(listing));
}

// The chunks after the images, because an index is stored after its chunks.
absl::StatusOr<Inventory> SeriesReader::TakeInventory() const {
  ASSIGN_OR_RETURN(auto catalog, ReadCatalog());
  std::vector<ChunkName> chunks;
  absl::Status listed =
      ListChunks(kChunkDirectory, [&](const ChunkName& name) { chunks.push_back(name); });
  if (!listed.ok()) return listed;
  Inventory inventory{std::move(catalog), ChunkUsers(std::move(chunks)), {}};
  for (const ImageName& image : inventory.listed.images()) {
    const auto index = ReadIndex(image);
    if (!index.ok()) {
      if (!BadObjectOf(index.status()).has_value()) return index.status();
      inventory.chunks.AddUnreadable(image);
      inventory.broken[image] = std::string(index.status().message());
    } else if (const auto missing = inventory.chunks.Add(image, *index)) {
      inventory.broken[image] = absl::StrCat("object ", FullName(PathOf(*missing)), " is missing");
    }
  }
  return inventory;
}

absl::StatusOr<std::optional<SeriesInfo>> SeriesReader::ReadInfo() const {
  return ReadHint(*this, kInfoPath, DecodeInfo);
}

absl::StatusOr<std::optional<SavedCatalog>> SeriesReader::ReadSavedCatalog() const {
  return ReadHint(*this, kCatalogPath, DecodeCatalog);
}

absl::StatusOr<std::vector<ImageName>> SeriesReader::ListImages() const {
  std::vector<ImageName> images;
  RETURN_IF_ERROR(ListNames(*this, kImageDirectory, ParseImageName, images));
  std::ranges::sort(images);
  return images;
}

absl::Status SeriesReader::ListChunks(const std::string& directory,
                                      absl::FunctionRef<void(const ChunkName&)> visit) const {
  return store_.List(FullName(directory), [&](std::string_view full) {
    const auto name = ParseChunkName(full.substr(std::min(directory_.size(), full.size())));
    if (name.has_value()) visit(*name);
  });
}

absl::Status SeriesReader::Fetch(std::span<const std::string> paths,
                                 absl::FunctionRef<absl::Status(size_t, std::string)> visit) const {
  std::vector<std::string> names;
  names.reserve(paths.size());
  for (const std::string& path : paths) names.push_back(FullName(path));
  for (size_t next = 0; next < names.size();) {
    auto objects = store_.Get(std::span(names).subspan(next));
    INVARIANT(!objects.empty());
    for (auto& object : objects) {
      if (!object.ok()) return Blame(paths[next], object.status());
      RETURN_IF_ERROR(visit(next++, *std::move(object)));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ImageIndex> SeriesReader::ReadIndex(const ImageName& name) const {
  const std::string path = PathOf(name);
  absl::StatusOr<ImageIndex> index;
  absl::Status status = Fetch({&path, 1}, [&](size_t, const std::string& bytes) {
    index = DecodeIndex(name, bytes);
    return index.ok() ? absl::OkStatus() : Blame(path, index.status());
  });
  if (!status.ok()) return status;
  return index;
}

absl::Status SeriesReader::ReadChunks(const ImageIndex& index, std::span<const Chunk> chunks,
                                      ChunkVisitor visit) const {
  absl::Status status;
  while (status.ok() && !chunks.empty()) {
    const auto batch = chunks.first(std::min(chunks.size(), kObjectsPerGet));
    chunks = chunks.subspan(batch.size());
    std::vector<std::string> paths;
    for (const Chunk& chunk : batch) paths.push_back(PathOf(chunk.name));
    status = Fetch(paths, [&](size_t i, const std::string& bytes) {
      const auto pages = DecodeChunk(index, batch[i], bytes);
      return pages.ok() ? visit(batch[i], *pages) : Blame(paths[i], pages.status());
    });
  }
  return status;
}

absl::Status SeriesReader::ReadLog(std::span<const LogName> names, LogVisitor visit) const {
  absl::Status status;
  while (status.ok() && !names.empty()) {
    const auto batch = names.first(std::min(names.size(), kObjectsPerGet));
    names = names.subspan(batch.size());
    std::vector<std::string> paths;
    for (const LogName& name : batch) paths.push_back(PathOf(name));
    status = Fetch(paths, [&](size_t i, std::string bytes) {
      const auto commits = DecodeLog(batch[i], std::move(bytes));
      return commits.ok() ? visit(batch[i], *commits) : Blame(paths[i], commits.status());
    });
  }
  return status;
}

absl::Status SeriesReader::Replay(std::span<const LogName> log, LogPosition from, Lsn state,
                                  absl::FunctionRef<absl::Status(const Commits&)> visit) const {
  size_t next = 0;
  return ReadLog(log, [&](const LogName& name, const Commits& commits) {
    const Lsn up_to = ++next < log.size() ? log[next].after : state;
    const auto cut = Between(commits, from, up_to);
    if (!cut.ok()) return Blame(PathOf(name), cut.status());
    if (cut->last.lsn != up_to) {
      return Blame(PathOf(name),
                   absl::DataLossError(absl::StrCat("it has no commit at LSN ", up_to.value())));
    }
    from = cut->last;
    return visit(*cut);
  });
}

absl::StatusOr<std::optional<Lsn>> SeriesReader::Resolve(
    const Catalog& catalog, std::variant<Lsn, CommitTime> target) const {
  const std::optional<Moment> moment = catalog.Locate(target);
  if (!moment.has_value()) return std::nullopt;
  Lsn state = moment->state;
  if (!moment->inside.has_value()) return state;
  absl::Status status = ReadLog({&*moment->inside, 1}, [&](const LogName&, const Commits& commits) {
    state = LastStateAt(commits, target).lsn;
    return absl::OkStatus();
  });
  if (!status.ok()) return status;
  return state;
}

absl::StatusOr<CommitTime> SeriesReader::TimeOf(const Catalog& catalog, Lsn state) const {
  const Catalog::Step step = catalog.StepBack(state);
  if (step.object == nullptr) return step.image->time;
  if (step.object->last == state) return step.object->to;
  CommitTime time;
  absl::Status status = ReadLog({step.object, 1}, [&](const LogName&, const Commits& commits) {
    time = LastStateAt(commits, state).time;
    return absl::OkStatus();
  });
  if (!status.ok()) return status;
  return time;
}

}  // namespace hexad::backup
