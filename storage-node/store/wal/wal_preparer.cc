#include "storage-node/store/wal/wal_preparer.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::storage_node {
namespace {

using rocksdb::FileOptions;
using rocksdb::IOOptions;
using rocksdb::Slice;

// Where a block that is written again goes to another place: the zeros would be written for nothing.
bool CopiesOnWrite(const std::string& directory) {
  constexpr unsigned kZfs = 0x2fc12fc1;
  constexpr unsigned kBcachefs = 0xca451a4e;
  struct statfs info{};
  if (statfs(directory.c_str(), &info) != 0) return false;
  const auto type = static_cast<unsigned>(info.f_type);
  return type == BTRFS_SUPER_MAGIC || type == F2FS_SUPER_MAGIC || type == NILFS_SUPER_MAGIC ||
         type == kZfs || type == kBcachefs;
}

}  // namespace

WalPreparer::WalPreparer(std::shared_ptr<rocksdb::FileSystem> files, WalPreparation preparation)
    : files_(std::move(files)),
      preparation_(std::move(preparation)),
      path_(PathIn(preparation_.directory)) {
  piece_.Reserve(kPieceBytes, 0);
  std::memset(piece_.data(), 0, kPieceBytes);
  thread_ = std::thread([this] { Run(); });
}

WalPreparer::~WalPreparer() {
  {
    absl::MutexLock lock(&mutex_);
    stops_ = true;
  }
  thread_.join();
  files_->DeleteFile(path_, IOOptions(), nullptr).PermitUncheckedError();  // there may be none
}

void WalPreparer::LogGrew(uint64_t bytes) {
  absl::MutexLock lock(&mutex_);
  if (wanted_ < preparation_.file_bytes) wanted_ += 2 * bytes;
}

void WalPreparer::Take(const std::function<void(const std::string&, uint64_t)>& use) {
  absl::MutexLock lock(&mutex_);
  ++takers_;
  mutex_.Await(absl::Condition(this, &WalPreparer::MayBeTaken));
  --takers_;
  file_.reset();
  if (zeros_ > 0) use(path_, zeros_);
  zeros_ = 0;
  wanted_ = kPieceBytes;
  if (state_ == State::kRests) state_ = State::kGrows;
}

bool WalPreparer::HasWork() const {
  if (stops_) return true;
  return state_ == State::kGrows && zeros_ < wanted_ && (takers_ == 0 || zeros_ == 0);
}

bool WalPreparer::MayBeTaken() const { return !works_ && (zeros_ > 0 || state_ != State::kGrows); }

void WalPreparer::Run() {
  mutex_.Lock();
  for (;;) {
    mutex_.Await(absl::Condition(this, &WalPreparer::HasWork));
    if (stops_) break;
    works_ = true;
    File file = std::move(file_);
    const uint64_t at = zeros_;
    mutex_.Unlock();
    const State state = WritePiece(file, at);
    mutex_.Lock();
    works_ = false;
    file_ = std::move(file);
    state_ = state;
    if (state == State::kGrows) zeros_ = at + kPieceBytes;
  }
  file_.reset();
  mutex_.Unlock();
}

WalPreparer::State WalPreparer::WritePiece(File& file, uint64_t at) const {
  if (!HasSpace(kPieceBytes)) return State::kRests;
  if (file == nullptr) {
    if (const State opened = Open(file); opened != State::kGrows) return opened;
  }
  errno = 0;
  const Slice zeros(piece_.data(), kPieceBytes);
  if (file->PositionedAppend(zeros, at, IOOptions(), nullptr).ok()) return State::kGrows;
  return Failed("a direct write");
}

WalPreparer::State WalPreparer::Open(File& file) const {
  if (CopiesOnWrite(preparation_.directory)) {
    preparation_.tell("its file system copies on write");
    return State::kNever;
  }
  FileOptions options;
  options.use_direct_writes = true;
  errno = 0;
  if (!files_->NewWritableFile(path_, options, &file, nullptr).ok()) {
    return Failed("opening a file for direct writes");
  }
  const size_t alignment = file->GetRequiredBufferAlignment();
  if (alignment > 0 && kBlockBytes % alignment == 0) return State::kGrows;
  preparation_.tell(absl::StrCat("its disk wants direct writes of ", alignment, " bytes"));
  return State::kNever;
}

WalPreparer::State WalPreparer::Failed(const char* what) const {
  const int error = errno;
  if (!RefusesDirectWrites(error)) return State::kRests;
  preparation_.tell(absl::StrCat(what, " fails with: ", std::strerror(error)));
  return State::kNever;
}

bool WalPreparer::HasSpace(uint64_t bytes) const {
  uint64_t free = 0;
  const auto known = files_->GetFreeSpace(preparation_.directory, IOOptions(), &free, nullptr);
  return !known.ok() || free >= preparation_.keep_free + bytes;
}

}  // namespace hexad::storage_node
