// Any bytes as a decrypted object of a series, as its name, and as a listing: refused, or safe to use.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorum/base/check.h"
#include "quorum/log/boxcar.h"
#include "replication/core/expiry.h"
#include "replication/core/log_object.h"
#include "replication/core/page_fold.h"

namespace hexad::backup {
namespace {

constexpr uint32_t kPageSize = 4096;

void FuzzNames(std::string_view bytes) {
  if (const auto name = ParseLogName(bytes)) INVARIANT(PathOf(*name) == bytes);
  if (const auto name = ParseImageName(bytes)) INVARIANT(PathOf(*name) == bytes);
  if (const auto name = ParseChunkName(bytes)) INVARIANT(PathOf(*name) == bytes);
  if (const auto name = ParseSnapshotName(bytes)) INVARIANT(PathOf(*name) == bytes);
  if (const auto state = quorum::DecodeReplication(bytes); state.ok())
    INVARIANT(state->Check().ok());
}

void FuzzHints(std::string_view bytes) {
  if (const auto info = DecodeInfo(bytes); info.ok()) INVARIANT(EncodeInfo(*info) == bytes);
  if (const auto saved = DecodeCatalog(bytes); saved.ok()) {
    INVARIANT(EncodeCatalog(*saved) == bytes);
    INVARIANT(Catalog({saved->log, {}, {}}).Ranges().empty());
  }
}

// The name that the object needs, if it is sound.
LogName NameFor(std::string_view bytes) {
  ByteReader in(bytes);
  in.Int<uint8_t>();
  Commits commits;
  commits.after = quorum::ReadPosition(in);
  commits.earliest = CommitTime(INT64_MAX);
  for (std::string_view rest = in.Bytes(in.remaining());;) {
    const auto decoded = quorum::DecodeRecord(rest);
    if (!decoded.ok()) return NameOf(commits);
    const quorum::RecordView& record = decoded->record;
    commits.last = {commits.after.timeline, record.lsn, record.commit_time, record.lsn};
    if (record.is_cpl()) commits.earliest = std::min(commits.earliest, record.commit_time);
    rest.remove_prefix(decoded->size);
  }
}

void FuzzLog(std::string_view bytes) {
  const auto commits = DecodeLog(NameFor(bytes), std::string(bytes));
  if (!commits.ok()) return;
  INVARIANT(EncodeLog(*commits) == bytes);
  const LogPosition first = LastStateAt(*commits, commits->earliest);
  INVARIANT(Between(*commits, first, Lsn::Max()).value().last.HasStateOf(commits->last));
  size_t split_bytes = 0;
  for (const Commits& part : SplitWhereTimeFalls(*commits)) split_bytes += part.bytes;
  INVARIANT(split_bytes == commits->bytes);
  mirror::PageFold fold(kPageSize);
  for (const BytesRef& run : commits->records) {
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) fold.Add(record);
  }
  const std::vector<compute::PageSnapshot> before(fold.PagesToRead().size(),
                                                  {std::string(kPageSize, 'p'), Lsn()});
  fold.Build(before, [](PageNo, const std::string*,
                        const std::string& after) { INVARIANT(after.size() == kPageSize); })
      .IgnoreError();
}

void FuzzImage(std::string_view bytes) {
  ByteReader in(bytes);
  in.Int<uint8_t>();
  const LogPosition at = quorum::ReadPosition(in);
  const ImageName name{{at.read_to, 0}, at.lsn, at.time};
  if (const auto index = DecodeIndex(name, bytes); index.ok()) {
    INVARIANT(DecodeIndex(name, EncodeIndex(*index)).value().chunks.size() == index->chunks.size());
  }
  const ImageIndex index{at, kPageSize, 16, 1, 2, {}, "", {}};
  if (const auto pages = DecodeChunk(index, Chunk(), bytes); pages.ok())
    INVARIANT(pages->size() == 2);
}

// Six bytes make one name, so that small LSNs meet.
void FuzzListing(std::string_view bytes) {
  Listing listing;
  for (ByteReader in(bytes); in.remaining() >= 6;) {
    const auto lsn = [&] { return Lsn(in.Int<uint8_t>()); };
    const auto time = [&] { return CommitTime(in.Int<int8_t>()); };
    const LogName name{lsn(),  lsn(),  lsn(),
                       time(), time(), static_cast<LogKind>(in.Int<uint8_t>() % 3)};
    if (ParseLogName(PathOf(name)).has_value()) {
      listing.log.push_back(name);
    } else {
      listing.images.push_back({{name.last, listing.images.size()}, name.prev, name.from});
    }
  }
  const Catalog catalog(listing);
  INVARIANT(catalog.Ranges().size() <= catalog.log().size());
  std::optional<Lsn> newest;
  for (const LogName& name : catalog.log()) {
    const Lsn state = name.final_state();
    INVARIANT(catalog.CanRestore(state) == catalog.PlanFor(state).has_value());
    if (catalog.CanRestore(state)) newest = state;
  }
  const Expired expired = FindExpired(catalog, Duration::Micros(3));
  for (const LogName& name : expired.log) std::erase(listing.log, name);
  for (const ImageName& name : expired.images) std::erase(listing.images, name);
  INVARIANT(!newest.has_value() || Catalog(listing).CanRestore(*newest));
}

}  // namespace
}  // namespace hexad::backup

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  hexad::backup::FuzzNames(bytes);
  hexad::backup::FuzzHints(bytes);
  hexad::backup::FuzzLog(bytes);
  hexad::backup::FuzzImage(bytes);
  hexad::backup::FuzzListing(bytes);
  return 0;
}
