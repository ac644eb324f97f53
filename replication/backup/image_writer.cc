#include "replication/backup/image_writer.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/marks.h"
#include "quorum/whole_page.h"

namespace hexad::backup {

absl::StatusOr<ImageWriter> ImageWriter::Start(follow::Site& site, const SeriesReader& series,
                                               const LogPosition& at, std::string settings,
                                               const ImageOptions& options) {
  auto scanner = follow::PageScanner::Open(site, series.series().volume, at, "backup");
  if (!scanner.ok()) return scanner.status();
  ImageWriter writer(series, *std::move(scanner), options);
  const quorum::Manifest& manifest = writer.scanner_.manifest();
  const size_t chunk_bytes =
      std::clamp<size_t>(options.chunk_bytes, manifest.page_size, kMaxChunkBytes);
  writer.index_ = {.position = at,
                   .page_size = manifest.page_size,
                   .pages_per_pg = manifest.pages_per_pg,
                   .pg_count = static_cast<uint32_t>(manifest.pgs.size()),
                   .chunk_pages = static_cast<uint32_t>(chunk_bytes / manifest.page_size),
                   .retention = manifest.retention,
                   .settings = std::move(settings),
                   .chunks = {}};
  writer.progress_.total_bytes = writer.scanner_.WrittenBytesBelow(UINT64_MAX);
  if (absl::Status status = writer.FindStoredChunks(); !status.ok()) return status;
  writer.id_ = ImageId::New(at.read_to, site.WallClock(), site.Random());
  // The newest image must stay the last one in the listing, also if the clock has gone back.
  if (writer.base_.has_value() && writer.base_->id.read_to == at.read_to) {
    writer.id_.nonce =
        std::max(writer.id_.nonce, writer.base_->id.nonce + 1 + site.Random() % 1024);
  }
  return writer;
}

absl::Status ImageWriter::FindStoredChunks() {
  const auto images = series_->ListImages();
  if (!images.ok()) return images.status();
  if (!images->empty()) base_ = images->back();
  if (base_.has_value() && base_->id.read_to > index_.position.read_to) {
    return absl::AbortedError("another process has stored a newer image");
  }
  if (!options_.share_chunks) return absl::OkStatus();
  if (base_.has_value()) {
    const auto index = series_->ReadIndex(*base_);
    if (!index.ok() && !BadObjectOf(index.status()).has_value()) return index.status();
    if (!index.ok() || index->chunk_pages != index_.chunk_pages) return absl::OkStatus();
    for (const auto& [name, digest] : index->chunks) {
      unlisted_[name.image][{name.first_page, name.versions}] = digest;
    }
  }
  const auto directories = series_->store().ListDirectories(series_->FullName(kChunkDirectory));
  if (!directories.ok()) return directories.status();
  for (const std::string& directory : *directories) {
    const std::optional<ImageId> attempt = ParseImageId(directory);
    if (!attempt.has_value() || (base_.has_value() && *attempt <= base_->id)) continue;
    SOMETIMES(image_continues_an_unfinished_one);
    absl::Status status =
        series_->ListChunks(ChunkDirectoryOf(*attempt), [&](const ChunkName& name) {
          stored_.try_emplace({name.first_page, name.versions}, Stored{name.image, std::nullopt});
        });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status ImageWriter::ListNextDirectory() {
  const auto next = unlisted_.begin();
  absl::Status status =
      series_->ListChunks(ChunkDirectoryOf(next->first), [&](const ChunkName& name) {
        const auto digest = next->second.find({name.first_page, name.versions});
        if (digest != next->second.end()) stored_[digest->first] = {name.image, digest->second};
      });
  if (status.ok()) unlisted_.erase(next);
  return status;
}

absl::StatusOr<bool> ImageWriter::Step() {
  if (!unlisted_.empty()) {
    if (absl::Status status = ListNextDirectory(); !status.ok()) return status;
    return false;
  }
  const std::optional<uint64_t> written = scanner_.NextWritten(next_page_);
  if (!written.has_value()) {
    if (absl::Status status = Finish(); !status.ok()) return status;
    return true;
  }
  const uint64_t first = *written - *written % index_.chunk_pages;
  const uint64_t count = options_.chunks_per_step * index_.chunk_pages;
  Batch batch;
  if (absl::Status status = AddChunks(first, count, batch); !status.ok()) return status;
  if (index_.chunks.size() + batch.chunks.size() > kMaxChunks) {
    return absl::ResourceExhaustedError(
        absl::StrCat("volume ", scanner_.manifest().name, " has more than ", kMaxChunks,
                     " chunks of pages, which is the most that an image can list"));
  }
  uint64_t bytes = 0;
  for (const Object& object : batch.objects) bytes += object.bytes.size();
  if (!batch.objects.empty()) {
    if (absl::Status put = series_->store().Put(std::move(batch.objects)); !put.ok()) return put;
  }
  std::ranges::sort(batch.chunks, {}, [](const Chunk& chunk) { return chunk.name.first_page; });
  index_.chunks.insert(index_.chunks.end(), batch.chunks.begin(), batch.chunks.end());
  next_page_ = first + count;
  uploaded_bytes_ += bytes;
  progress_.copied_pages += batch.pages;
  progress_.done_bytes = scanner_.WrittenBytesBelow(next_page_);
  return false;
}

// Digests cost the nodes a second pass over the pages, so they are read only where a chunk is stored.
absl::Status ImageWriter::AddChunks(uint64_t first, uint64_t count, Batch& batch) const {
  const auto stored = stored_.lower_bound({PageNo(static_cast<uint32_t>(first)), 0});
  if (stored == stored_.end() || stored->first.first.value() >= first + count) {
    return Upload(scanner_.Written(first, count), batch);
  }
  const auto digests = scanner_.Digests(first, count);
  if (!digests.ok()) return digests.status();
  std::vector<PageNo> changed;
  for (uint64_t at = 0; at < count; at += index_.chunk_pages) {
    const auto pages = std::span(*digests).subspan(at, index_.chunk_pages);
    if (const std::optional<Chunk> shared = FindShared(first + at, pages)) {
      batch.chunks.push_back(*shared);
      continue;
    }
    for (uint64_t i = 0; i < pages.size(); ++i) {
      if (pages[i].checksum != 0) changed.emplace_back(static_cast<uint32_t>(first + at + i));
    }
  }
  return Upload(changed, batch);
}

std::optional<Chunk> ImageWriter::FindShared(uint64_t first,
                                             std::span<const compute::PageDigest> pages) const {
  const uint64_t digest = ChunkDigest(pages);
  if (digest == 0) return std::nullopt;
  const PageNo first_page(static_cast<uint32_t>(first));
  const uint64_t versions = ChunkVersions(pages);
  const auto stored = stored_.find({first_page, versions});
  if (stored == stored_.end() || stored->second.digest.value_or(digest) != digest)
    return std::nullopt;
  SOMETIMES(image_shares_a_chunk);
  return Chunk{{stored->second.image, first_page, versions}, digest};
}

// `pages`: in order; all those of their chunks that may not be zeros.
absl::Status ImageWriter::Upload(const std::vector<PageNo>& pages, Batch& batch) const {
  const auto read = scanner_.Read(pages);
  if (!read.ok()) return read.status();
  const uint32_t size = index_.chunk_pages;
  for (size_t i = 0; i < pages.size();) {
    const uint32_t first = pages[i].value() - pages[i].value() % size;
    ChunkPages contents(size);
    std::vector<compute::PageDigest> digests(size);
    for (; i < pages.size() && pages[i].value() - first < size; ++i) {
      const compute::PageSnapshot& page = (*read)[i];
      const uint64_t checksum = quorum::PageChecksum(page.page);
      if (checksum == 0) continue;
      digests[pages[i].value() - first] = {.checksum = checksum, .page_lsn = page.page_lsn};
      contents[pages[i].value() - first] = page.page;
      ++batch.pages;
    }
    const Chunk chunk{{id_, PageNo(first), ChunkVersions(digests)}, ChunkDigest(digests)};
    if (chunk.digest == 0) continue;
    batch.chunks.push_back(chunk);
    batch.objects.push_back({series_->FullName(PathOf(chunk.name)), EncodeChunk(contents)});
  }
  return absl::OkStatus();
}

// Expiry keeps the newest image's chunks and all later ones. So while the base is still the newest,
// it has deleted no chunk of this index.
absl::Status ImageWriter::Finish() {
  const auto images = series_->ListImages();
  if (!images.ok()) return images.status();
  const auto newest = images->empty() ? std::nullopt : std::optional(images->back());
  if (newest != base_ && newest != name()) {
    return absl::AbortedError("another process has stored an image meanwhile");
  }
  std::vector<Object> objects;
  objects.push_back({series_->FullName(PathOf(name())), EncodeIndex(index_)});
  const size_t bytes = objects.front().bytes.size();
  absl::Status status = series_->store().Put(std::move(objects));
  if (status.ok()) uploaded_bytes_ += bytes;
  return status;
}

}  // namespace hexad::backup
