#include "files/overlay/overlay_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "quorum/base/check.h"

namespace hexad::compute::overlay {
namespace {

constexpr uint64_t kBlocksPerStep = 64;
constexpr uint64_t kMaxFileBytes = INT64_MAX - kBlockBytes;

bool IsZeros(std::string_view bytes) {
  return bytes.front() == 0 && bytes.starts_with(bytes.substr(1));
}

std::optional<BlockRange> NextStep(const BlockSet& blocks, BlockRange range) {
  std::optional<BlockRange> run = blocks.FirstIn(range);
  if (run.has_value()) run->end = std::min(run->end, run->first + kBlocksPerStep);
  return run;
}

// The bytes [first, second) within [offset, end) that are in `blocks`.
std::vector<std::pair<uint64_t, uint64_t>> BytesIn(const BlockSet& blocks, uint64_t offset,
                                                   uint64_t end) {
  std::vector<std::pair<uint64_t, uint64_t>> parts;
  BlockRange rest = BlockRange::Covering(offset, end);
  while (const auto run = blocks.FirstIn(rest)) {
    parts.emplace_back(std::max(offset, run->offset()), std::min(end, run->end_offset()));
    rest.first = run->end;
  }
  return parts;
}

Answer<WalLsn> LocalPageLsn(const LocalFile& file, uint64_t block) {
  std::array<char, sizeof(uint64_t)> header{};
  const int error = file.Read(block * kBlockBytes, header.data(), header.size());
  return {error, PageLsn({header.data(), header.size()})};
}

}  // namespace

OverlayFile::OverlayFile(LocalStore& store, Ino ino, Origin origin)
    : store_(store),
      ino_(ino),
      size_(std::min(origin.size, kMaxFileBytes)),
      origin_(std::move(origin)) {
  inherited_.Add(BlockRange::Covering(0, size_));
}

OverlayFile::~OverlayFile() {
  store_.Account(local_.count() * kBlockBytes, 0);
  if (has_local_file_) store_.Delete(ino_);
}

int OverlayFile::ReadLocal(uint64_t offset, std::string& bytes) {
  const auto parts = BytesIn(local_, offset, offset + bytes.size());
  if (parts.empty()) return 0;
  const LocalFile file(store_, ino_);
  for (const auto& [from, to] : parts) {
    if (const int error = file.Read(from, &bytes[from - offset], to - from)) return error;
  }
  return 0;
}

Answer<std::string> OverlayFile::Read(uint64_t offset, size_t size) {
  std::string bytes;
  std::vector<std::pair<uint64_t, uint64_t>> inherited;
  Origin origin;  // a move must not release this base before the read has ended
  {
    const absl::ReaderMutexLock lock(&mutex_);
    if (offset >= size_ || size == 0) return {};
    bytes.resize(std::min<uint64_t>(size, size_ - offset));
    if (const int error = ReadLocal(offset, bytes)) return {error};
    inherited = BytesIn(inherited_, offset, offset + bytes.size());
    origin = origin_;
  }
  for (const auto& [from, to] : inherited) {
    const Answer<std::string> part = origin.base->Read(origin.ino, from, to - from);
    if (!part.ok()) return {part.error};
    bytes.replace(from - offset, to - from, part.value);
  }
  return {0, std::move(bytes)};
}

int OverlayFile::Store(uint64_t first, std::string_view blocks) {
  INVARIANT(blocks.size() % kBlockBytes == 0);
  // Only once: if the file has vanished since, a new one would show its blocks as zeros.
  const LocalFile file(store_, ino_,
                       has_local_file_ ? LocalFile::Mode::kExisting : LocalFile::Mode::kCreate);
  has_local_file_ = has_local_file_ || file.is_open();
  const BlockRange range{first, first + (blocks.size() / kBlockBytes)};
  if (const int error = file.Write(range.offset(), blocks)) return error;
  const uint64_t before = local_.count();
  local_.Add(range);
  inherited_.Remove(range);
  store_.Account(before * kBlockBytes, local_.count() * kBlockBytes);
  return 0;
}

void OverlayFile::RemoveLocal(BlockRange range) {
  const uint64_t before = local_.count();
  local_.Remove(range);
  store_.Account(before * kBlockBytes, local_.count() * kBlockBytes);
}

int OverlayFile::CopyUp(BlockRange range) {
  for (;;) {
    absl::ReleasableMutexLock lock(&mutex_);
    const std::optional<BlockRange> run = NextStep(inherited_, range);
    if (!run.has_value()) return 0;
    const Origin origin = origin_;
    const uint64_t end = std::min<uint64_t>(run->end_offset(), size_);
    lock.Release();
    Answer<std::string> bytes = origin.base->Read(origin.ino, run->offset(), end - run->offset());
    if (!bytes.ok()) return bytes.error;
    bytes.value.resize(run->end_offset() - run->offset());

    const absl::MutexLock again(&mutex_);
    // After a move, a block may have been written and dropped meanwhile.
    if (origin_.base != origin.base) continue;
    for (uint64_t block = run->first; block < run->end; ++block) {
      if (!inherited_.Contains(block)) continue;
      const std::string_view page =
          std::string_view(bytes.value).substr((block - run->first) * kBlockBytes, kBlockBytes);
      if (const int error = IsZeros(page) ? 0 : Store(block, page)) return error;
      inherited_.Remove(BlockRange::One(block));
    }
    range.first = run->end;
  }
}

template <class Change>
int OverlayFile::WithEdgesCopied(uint64_t offset, uint64_t end, const Change& change) {
  for (;;) {
    absl::ReleasableMutexLock lock(&mutex_);
    std::optional<uint64_t> divided;
    for (const uint64_t edge : {offset, end, end > size_ ? size_.load() : 0}) {
      const uint64_t block = edge / kBlockBytes;
      if (edge % kBlockBytes != 0 && inherited_.Contains(block)) divided = block;
    }
    if (!divided.has_value()) return change();
    lock.Release();
    if (const int error = CopyUp(BlockRange::One(*divided))) return error;
  }
}

int OverlayFile::Write(uint64_t offset, std::string_view bytes) {
  if (bytes.empty()) return 0;
  if (offset > kMaxFileBytes - bytes.size()) return EFBIG;
  const uint64_t end = offset + bytes.size();
  const BlockRange range = BlockRange::Covering(offset, end);
  return WithEdgesCopied(offset, end, [&] {
    mutex_.AssertHeld();
    if (const int error = end > size_ ? ClearTail() : 0) return error;
    std::string blocks(offset - range.offset(), '\0');
    std::string tail(range.end_offset() - end, '\0');
    if (const int error = ReadLocal(range.offset(), blocks)) return error;
    if (const int error = end < size_ ? ReadLocal(end, tail) : 0) return error;
    if (const int error = Store(range.first, blocks.append(bytes).append(tail))) return error;
    size_ = std::max<uint64_t>(size_, end);
    return 0;
  });
}

// A truncation or a failed write leaves bytes after the end, in the last block.
int OverlayFile::ClearTail() {
  const uint64_t used = size_ % kBlockBytes;
  if (used == 0 || !local_.Contains(size_ / kBlockBytes)) return 0;
  return LocalFile(store_, ino_).Write(size_, std::string(kBlockBytes - used, '\0'));
}

int OverlayFile::Resize(uint64_t size) {
  if (size > kMaxFileBytes) return EFBIG;
  return WithEdgesCopied(size, size, [&] {
    mutex_.AssertHeld();
    const BlockRange cut{BlockRange::Covering(0, size).end};
    if (const int error = size > size_ ? ClearTail() : 0) return error;
    if (local_.FirstIn(cut).has_value()) {
      if (const int error = LocalFile(store_, ino_).Truncate(cut.offset())) return error;
    }
    RemoveLocal(cut);
    inherited_.Remove(cut);
    size_ = size;
    return 0;
  });
}

int OverlayFile::Rebase(Origin next) {
  absl::ReleasableMutexLock lock(&mutex_);
  // A volume never reuses an inode number.
  const bool is_same_file = next.base != nullptr && next.ino == origin_.ino;
  lock.Release();
  if (const int error = CopyUp({is_same_file ? next.size / kBlockBytes : 0})) return error;
  const absl::MutexLock again(&mutex_);
  INVARIANT(is_same_file || inherited_.count() == 0);
  std::swap(origin_, next);
  return 0;
}

void OverlayFile::ReleaseBaseIfUnused() {
  Origin released;  // after the mutex
  const absl::MutexLock lock(&mutex_);
  if (inherited_.count() == 0) std::swap(origin_, released);
}

void OverlayFile::DiscardInherited() {
  const absl::MutexLock lock(&mutex_);
  inherited_.Remove({});
}

Answer<std::optional<BlockRange>> OverlayFile::NextToCompare(BlockRange& range,
                                                             const DropRule& rule) {
  const absl::ReaderMutexLock lock(&mutex_);
  const std::optional<BlockRange> run = NextStep(local_, range);
  range.first = run.has_value() ? run->end : range.end;
  if (!run.has_value()) return {};
  const LocalFile file(store_, ino_);
  std::optional<BlockRange> checkpointed;
  for (uint64_t block = run->first; block < run->end; ++block) {
    const Answer<WalLsn> lsn = LocalPageLsn(file, block);
    if (!lsn.ok()) return {lsn.error};
    if (!rule.IsCheckpointed(lsn.value)) continue;
    checkpointed = BlockRange{checkpointed.has_value() ? checkpointed->first : block, block + 1};
  }
  return {0, checkpointed};
}

// Reads each local LSN again, because the standby may have written the block meanwhile.
Answer<uint64_t> OverlayFile::DropRun(BlockRange run, std::string_view base_pages,
                                      const DropRule& rule) {
  const absl::MutexLock lock(&mutex_);
  const LocalFile file(store_, ino_);
  BlockSet dropped;
  for (uint64_t block = run.first; block < std::min(run.end, size_ / kBlockBytes); ++block) {
    if (!local_.Contains(block)) continue;
    const Answer<WalLsn> lsn = LocalPageLsn(file, block);
    if (!lsn.ok()) return {lsn.error};
    const WalLsn base_lsn = PageLsn(base_pages.substr((block - run.first) * kBlockBytes));
    if (rule.MayDrop(lsn.value, base_lsn)) dropped.Add(BlockRange::One(block));
  }
  while (const auto blocks = dropped.FirstIn(run)) {
    RemoveLocal(*blocks);
    inherited_.Add(*blocks);
    if (const int error = file.Punch(blocks->offset(), blocks->end_offset() - blocks->offset())) {
      return {error};
    }
    run.first = blocks->end;
  }
  return {0, dropped.count()};
}

Answer<uint64_t> OverlayFile::Drop(const DropRule& rule) {
  absl::ReleasableMutexLock lock(&mutex_);
  const Origin origin = origin_;
  lock.Release();
  uint64_t count = 0;
  for (BlockRange rest{0, origin.size / kBlockBytes}; rest.first < rest.end;) {
    const Answer<std::optional<BlockRange>> next = NextToCompare(rest, rule);
    if (!next.ok()) return {next.error};
    if (!next.value.has_value()) continue;
    const BlockRange run = *next.value;
    const auto pages = origin.base->Read(origin.ino, run.offset(), run.end_offset() - run.offset());
    if (!pages.ok()) return {pages.error};
    const Answer<uint64_t> dropped = DropRun(run, pages.value, rule);
    if (!dropped.ok()) return dropped;
    count += dropped.value;
  }
  return {0, count};
}

}  // namespace hexad::compute::overlay
