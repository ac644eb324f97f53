#include "storage-node/store/rocksdb_errors.h"

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "storage-node/store/segment_store.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

constexpr char kStartOver[] =
    "; move the directory away and start with an empty one, which counts for no quorum";

bool IsDamage(const rocksdb::Status& error) {
  return error.IsCorruption() || error.IsNotFound() || error.IsPathNotFound();
}

}  // namespace

// ext4 and XFS report corrupt metadata as EUCLEAN, and a failed checksum as EBADMSG.
bool MeansLostData(int error) {
  return error == EIO || error == ENOENT || error == EUCLEAN || error == EBADMSG;
}

absl::Status ReadError(const rocksdb::Status& error, const std::string& what) {
  const std::string message = absl::StrCat(what, ": ", error.ToString());
  const int cause = StoreFiles::FailedRead();
  const bool lost = cause == 0 ? IsDamage(error) : MeansLostData(cause);
  return lost ? absl::DataLossError(message) : absl::UnavailableError(message);
}

absl::Status WriteError(const rocksdb::Status& error, const StoreFiles& files,
                        const std::string& what) {
  const std::string message = absl::StrCat(what, ": ", error.ToString());
  if (!files.failed_sync().ok()) {
    return absl::InternalError(
        absl::StrCat(what, ": ", std::string(files.failed_sync().message())));
  }
  if (error.IsCorruption()) return absl::DataLossError(message);
  if (error.IsNoSpace()) return absl::ResourceExhaustedError("the disk is full: " + message);
  return absl::UnavailableError(message);
}

absl::Status OpenError(const rocksdb::Status& error, const StoreFiles& files,
                       const std::string& directory) {
  const std::string message =
      absl::StrCat("cannot open the store in ", directory, "/: ", error.ToString());
  if (files.locked_out()) {
    return absl::FailedPreconditionError(
        absl::StrCat(message, "; another process uses it, stop that one first"));
  }
  // RocksDB calls a file that it may not look at a missing one.
  if (files.last_error() != 0) return ToldFileError(files.last_error(), message);
  if (error.IsNoSpace()) return absl::ResourceExhaustedError(message);
  if (error.IsInvalidArgument() || error.IsNotSupported()) {
    return absl::FailedPreconditionError(
        absl::StrCat(message, "; it was not written by this version of Hexad"));
  }
  if (IsDamage(error)) return absl::DataLossError(absl::StrCat(message, kStartOver));
  return absl::UnavailableError(message);
}

void BackgroundErrors::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                         rocksdb::Status* error) {
  const absl::Status judged = WriteError(
      *error, files_, absl::StrCat("RocksDB background failure ", static_cast<int>(reason)));
  absl::MutexLock lock(&mutex_);
  if (error_.ok() || (IsPassing(error_) && !IsPassing(judged))) error_ = judged;
}

absl::Status BackgroundErrors::error() const {
  absl::MutexLock lock(&mutex_);
  return error_;
}

}  // namespace hexad::storage_node
