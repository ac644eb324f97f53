#include "replication/core/image.h"

#include <algorithm>
#include <set>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/log/record.h"
#include "quorum/whole_page.h"

namespace hexad::backup {
namespace {

constexpr uint8_t kImageFormat = 1;
constexpr uint64_t kPageNumbers = uint64_t{1} << 32;

absl::Status CheckFormat(ByteReader& in) {
  const auto format = in.Int<uint8_t>();
  if (format > kImageFormat) return absl::UnimplementedError("a newer release wrote it");
  return format == kImageFormat ? absl::OkStatus() : absl::DataLossError("it has no header");
}

bool HasPossibleGeometry(const ImageIndex& index) {
  return quorum::IsValidPageSize(index.page_size) && index.pages_per_pg > 0 && index.pg_count > 0 &&
         uint64_t{index.pg_count - 1} * index.pages_per_pg < kPageNumbers &&
         index.chunk_pages > 0 && index.chunk_pages <= kMaxChunkBytes / index.page_size &&
         index.retention.Check().ok();
}

// False if they are out of order or out of range.
bool ReadChunks(ByteReader& in, ImageIndex& index) {
  std::vector<ImageId> images;
  for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count) {
    const Lsn read_to(in.Int<uint64_t>());
    images.push_back({read_to, in.Int<uint64_t>()});
  }
  const uint64_t end = std::min(uint64_t{index.pg_count} * index.pages_per_pg, kPageNumbers);
  const uint64_t count = in.Varint();
  if (count > kMaxChunks) return false;
  for (uint64_t next = 0; index.chunks.size() < count;) {
    const uint64_t skipped = in.Varint();
    const uint64_t image = in.Varint();
    if (!in.ok() || skipped >= kPageNumbers || image >= images.size()) return false;
    const uint64_t first = next + skipped * index.chunk_pages;
    if (first >= end) return false;
    const auto versions = in.Int<uint64_t>();
    index.chunks.push_back(
        {{images[image], PageNo(static_cast<uint32_t>(first)), versions}, in.Int<uint64_t>()});
    next = first + index.chunk_pages;
  }
  return true;
}

}  // namespace

std::string EncodeIndex(const ImageIndex& index) {
  INVARIANT(HasPossibleGeometry(index) && index.chunks.size() <= kMaxChunks);
  std::string out;
  AppendLe(out, kImageFormat);
  quorum::AppendPosition(out, index.position);
  for (const uint32_t field :
       {index.page_size, index.pages_per_pg, index.pg_count, index.chunk_pages}) {
    AppendLe(out, field);
  }
  AppendLe(out, index.retention.window_ms);
  AppendLe(out, index.retention.log_bytes);
  AppendVarint(out, index.settings.size());
  out.append(index.settings);
  std::set<ImageId> distinct;
  for (const Chunk& chunk : index.chunks) distinct.insert(chunk.name.image);
  const std::vector<ImageId> images(distinct.begin(), distinct.end());
  AppendVarint(out, images.size());
  for (const ImageId& image : images) {
    AppendLe(out, image.read_to.value());
    AppendLe(out, image.nonce);
  }
  AppendVarint(out, index.chunks.size());
  uint64_t next = 0;
  for (const Chunk& chunk : index.chunks) {
    const uint64_t first = chunk.name.first_page.value();
    INVARIANT(first >= next && first % index.chunk_pages == 0);
    AppendVarint(out, (first - next) / index.chunk_pages);
    AppendVarint(out, static_cast<uint64_t>(std::ranges::lower_bound(images, chunk.name.image) -
                                            images.begin()));
    AppendLe(out, chunk.name.versions);
    AppendLe(out, chunk.digest);
    next = first + index.chunk_pages;
  }
  return out;
}

absl::StatusOr<ImageIndex> DecodeIndex(const ImageName& name, std::string_view bytes) {
  ByteReader in(bytes);
  if (absl::Status status = CheckFormat(in); !status.ok()) return status;
  ImageIndex index;
  index.position = quorum::ReadPosition(in);
  for (uint32_t* field :
       {&index.page_size, &index.pages_per_pg, &index.pg_count, &index.chunk_pages}) {
    *field = in.Int<uint32_t>();
  }
  index.retention.window_ms = in.Int<int64_t>();
  index.retention.log_bytes = in.Int<uint64_t>();
  index.settings = in.Bytes(in.Varint());
  if (!HasPossibleGeometry(index) || !ReadChunks(in, index) || !in.AtEnd()) {
    return absl::DataLossError("it is not an index of an image");
  }
  const quorum::LogPosition& at = index.position;
  if (at.lsn != name.lsn || at.time != name.time || at.read_to != name.id.read_to ||
      at.lsn > at.read_to) {
    return absl::DataLossError("its contents are not what its name says");
  }
  return index;
}

uint64_t ChunkDigest(std::span<const compute::PageDigest> pages) {
  if (std::ranges::all_of(pages, [](const auto& page) { return page.checksum == 0; })) return 0;
  std::string checksums;
  for (const compute::PageDigest& page : pages) AppendLe(checksums, page.checksum);
  return std::max<uint64_t>(Checksum(checksums), 1);
}

// Segments differ in the LSN that they report for a page of zeros.
uint64_t ChunkVersions(std::span<const compute::PageDigest> pages) {
  std::string lsns;
  for (const compute::PageDigest& page : pages) {
    AppendLe(lsns, page.checksum == 0 ? uint64_t{0} : page.page_lsn.value());
  }
  return Checksum(lsns);
}

std::string EncodeChunk(const ChunkPages& pages) {
  std::string out;
  AppendLe(out, kImageFormat);
  size_t bytes = 0;
  for (const std::string_view page : pages) {
    AppendLe<uint8_t>(out, page.empty() ? 0 : 1);
    bytes += page.size();
  }
  out.reserve(out.size() + bytes);
  for (const std::string_view page : pages) out.append(page);
  return out;
}

absl::StatusOr<ChunkPages> DecodeChunk(const ImageIndex& index, const Chunk& chunk,
                                       std::string_view bytes) {
  ByteReader in(bytes);
  if (absl::Status status = CheckFormat(in); !status.ok()) return status;
  ChunkPages pages;
  std::vector<compute::PageDigest> digests;
  for (const char is_stored : in.Bytes(index.chunk_pages)) {
    const bool exists = chunk.name.first_page.value() + pages.size() < kPageNumbers;
    pages.push_back(is_stored != 0 && exists ? in.Bytes(index.page_size) : std::string_view());
    digests.push_back({.checksum = quorum::PageChecksum(pages.back()), .page_lsn = Lsn()});
  }
  if (!in.AtEnd() || ChunkDigest(digests) != chunk.digest) {
    return absl::DataLossError("it does not have the pages that its index names");
  }
  return pages;
}

}  // namespace hexad::backup
