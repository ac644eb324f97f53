#include "compute/sqlite/database_file.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/pages/window_log.h"
#include "compute/sqlite/commit_space.h"
#include "compute/sqlite/unused_bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// SQLite's file format, section 1.3.
constexpr std::string_view kMagic("SQLite format 3\0", 16);
constexpr size_t kPageSizeAt = 16;   // 2 bytes; 1 stands for 65,536
constexpr size_t kPageCountAt = 28;  // 4 bytes

uint64_t BigEndian(std::string_view bytes, size_t at, size_t count) {
  uint64_t value = 0;
  for (size_t i = 0; i < count; ++i) value = value << 8 | static_cast<uint8_t>(bytes[at + i]);
  return value;
}

uint64_t SizeInHeader(std::string_view first_page) {
  if (!first_page.starts_with(kMagic)) {
    // What is not empty is not overwritten: SQLite finds one page here that is no database's.
    return first_page.find_first_not_of('\0') == std::string::npos ? 0 : first_page.size();
  }
  const uint64_t page_bytes = BigEndian(first_page, kPageSizeAt, 2);
  return (page_bytes == 1 ? 65'536 : page_bytes) * BigEndian(first_page, kPageCountAt, 4);
}

}  // namespace

// Reads outside of a transaction (SQLite looks at the header before it locks) see a moment of their
// own.
class DatabaseFile::Borrowed {
 public:
  explicit Borrowed(DatabaseFile& file) : file_(file) {
    if (file.snapshot_.has_value()) return;
    auto begun = file.database_->Begin(SnapshotAt::kDurable);
    status_ = begun.status();
    if (begun.ok()) file.snapshot_ = *std::move(begun);
    borrowed_ = begun.ok();
  }
  ~Borrowed() {
    if (!borrowed_) return;
    file_.ForgetSnapshot();
  }
  const absl::Status& status() const { return status_; }

 private:
  DatabaseFile& file_;
  absl::Status status_;
  bool borrowed_ = false;
};

DatabaseFile::DatabaseFile(std::shared_ptr<Database> database)
    : database_(std::move(database)), page_size_(database_->page_size()), window_(page_size_) {}

absl::StatusOr<DatabaseFile::LockOutcome> DatabaseFile::Lock(FileLock lock) {
  if (lock <= lock_) return LockOutcome::kGranted;
  if (lock_ == FileLock::kNone) {
    INVARIANT(lock == FileLock::kShared && !snapshot_.has_value());
    if (absl::Status admitted = AdmitStatement(); !admitted.ok()) return admitted;
    auto begun = database_->Begin(kind_);
    if (!begun.ok()) return begun.status();
    if (guards_schema_ && schema_lineage_.value_or(begun->lineage) != begun->lineage) {
      return LockOutcome::kOldSchema;
    }
    unconfirmed_.snapshot = !database_->read_only();  // the past does not change
    unconfirmed_.lineage = unconfirmed_.lineage.value_or(begun->lineage);
    schema_lineage_ = begun->lineage;
    snapshot_ = *std::move(begun);
    const bool is_durable = kind_ == SnapshotAt::kDurable || database_->is_replica();
    of_snapshot_ = is_durable ? Lsn::None() : snapshot_->read_point;
    seen_ = std::max(seen_, of_snapshot_);
    lock_ = lock;
    return LockOutcome::kGranted;
  }
  if (lock_ >= FileLock::kReserved) {
    lock_ = lock;
    return LockOutcome::kGranted;
  }
  if (database_->read_only()) return LockOutcome::kReadOnly;
  keeps_place_ = HasWriterPlace();
  switch (database_->TakeWriterPlace(this, *snapshot_)) {
    case Database::WriterPlace::kTaken:
      return LockOutcome::kBusy;
    case Database::WriterPlace::kStale:
      return LockOutcome::kStale;
    case Database::WriterPlace::kGiven:
      break;
  }
  lock_ = lock;
  return LockOutcome::kGranted;
}

void DatabaseFile::Unlock(FileLock lock) {
  if (lock >= lock_) return;
  if (lock_ >= FileLock::kReserved) {
    if (!window_.empty()) {
      size_.reset();
      ForgetFoundPages();
      counter_.Doubt();
    }
    window_.Clear();
    count_.reset();
    if (!keeps_place_) LeaveWriterPlace();
  }
  lock_ = lock;
  if (lock == FileLock::kNone) {
    ForgetSnapshot();
  }
}

void DatabaseFile::ForgetSnapshot() {
  snapshot_.reset();
  ForgetFoundPages();
  size_.reset();
}

void DatabaseFile::ForgetFoundPages() {
  first_.reset();
  last_.reset();
}

absl::StatusOr<std::optional<DatabaseFile::FoundPage>*> DatabaseFile::Find(PageNo page) {
  std::optional<FoundPage>& found = page == PageNo(0) ? first_ : last_;
  if (found.has_value() && found->page == page) return &found;
  auto read =
      window_.IsCutOff(page) ? std::string(page_size_, '\0') : database_->Read(page, *snapshot_);
  if (!read.ok()) return read.status();
  found = FoundPage{page, *std::move(read)};
  return &found;
}

absl::StatusOr<std::string_view> DatabaseFile::PageNow(PageNo page) {
  if (const std::string* written = window_.Find(page)) return *written;
  const auto found = Find(page);
  if (!found.ok()) return found.status();
  return (**found)->bytes;
}

absl::StatusOr<uint64_t> DatabaseFile::Size() {
  const Borrowed borrowed(*this);
  if (!borrowed.status().ok()) return borrowed.status();
  if (!size_.has_value()) {
    const auto first = PageNow(PageNo(0));
    if (!first.ok()) return first.status();
    size_ = SizeInHeader(*first);
  }
  return *size_;
}

absl::StatusOr<size_t> DatabaseFile::Read(uint64_t offset, std::span<char> out) {
  const Borrowed borrowed(*this);
  if (!borrowed.status().ok()) return borrowed.status();
  const auto size = Size();
  if (!size.ok()) return size.status();
  const size_t inside =
      offset >= *size ? 0 : static_cast<size_t>(std::min<uint64_t>(out.size(), *size - offset));
  for (size_t done = 0; done < inside;) {
    const uint64_t at = offset + done;
    const auto page = PageNow(PageNo(static_cast<uint32_t>(at / page_size_)));
    if (!page.ok()) return page.status();
    const size_t in_page = at % page_size_;
    const size_t count = std::min(inside - done, page_size_ - in_page);
    std::memcpy(out.data() + done, page->data() + in_page, count);
    done += count;
  }
  std::fill(out.begin() + static_cast<std::ptrdiff_t>(inside), out.end(), '\0');
  if (offset == 0) counter_.Passed({out.data(), out.size()}, *snapshot_);
  if (offset == ChangeCounter::kVersionAt && out.size() == ChangeCounter::kVersionBytes) {
    counter_.Answer(out, *snapshot_);
  }
  return inside;
}

absl::Status DatabaseFile::Overlay(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const PageNo page(static_cast<uint32_t>(offset / page_size_));
    const auto in_page = static_cast<uint32_t>(offset % page_size_);
    const std::string_view part = bytes.substr(0, page_size_ - in_page);
    if (window_.Find(page) == nullptr) {
      const auto found = Find(page);
      if (!found.ok()) return found.status();
      window_.Add(page, std::move((**found)->bytes));
      (*found)->reset();
    }
    window_.Write(page, in_page, part);
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
  return absl::OkStatus();
}

// Writes all of the file's start but for a change of the counter alone, which waits for the commit.
absl::Status DatabaseFile::OverlayStart(std::string_view bytes) {
  counter_.Passed(bytes, *snapshot_);
  count_.reset();
  const auto first = PageNow(PageNo(0));
  if (!first.ok()) return first.status();
  const std::string_view part = bytes.substr(0, page_size_);
  if (!ChangeCounter::OnlyCounts(*first, part)) return Overlay(0, bytes);
  part.copy(count_.emplace().data(), ChangeCounter::kHeaderBytes);
  return Overlay(part.size(), bytes.substr(part.size()));
}

absl::Status DatabaseFile::Write(uint64_t offset, std::string_view bytes) {
  // Whoever opens with nolock=1 never asks for one.
  if (lock_ < FileLock::kReserved) return absl::FailedPreconditionError("written without a lock");
  const auto size = Size();
  if (!size.ok()) return size.status();
  const uint64_t end = offset + bytes.size();
  if (end / page_size_ > std::numeric_limits<uint32_t>::max()) {
    return absl::ResourceExhaustedError(absl::StrCat("a database of ", end, " bytes is too large"));
  }
  std::string zeroed;
  if (zeroes_unused_bytes_ && offset > 0 && !bytes.empty()) {  // SQLite writes one page at a time
    const auto header = PageNow(PageNo(0));
    if (!header.ok()) return header.status();
    zeroed = WithoutUnusedBytes(bytes, *header, std::max(*size, end) / bytes.size());
    bytes = zeroed;
  }
  const size_t pages = window_.pages().size();
  const absl::Status written = offset == 0 ? OverlayStart(bytes) : Overlay(offset, bytes);
  if (!written.ok()) return written;
  size_ = std::max(*size, end);
  return CheckWindow(window_, pages, page_size_);
}

absl::Status DatabaseFile::Truncate(uint64_t size) {
  if (lock_ < FileLock::kReserved) return absl::FailedPreconditionError("cut without a lock");
  const uint64_t whole = (size + page_size_ - 1) / page_size_;
  window_.Truncate(PageNo(static_cast<uint32_t>(whole)));
  ForgetFoundPages();
  // The rest of a page that was cut in the middle.
  if (size % page_size_ != 0) {
    const std::string zeros(page_size_ - size % page_size_, '\0');
    if (const absl::Status written = Overlay(size, zeros); !written.ok()) return written;
  }
  size_ = size;
  return absl::OkStatus();
}

absl::Status DatabaseFile::Commit() {
  // A write that changes nothing else stores its count: it is a commit, and fails where those do.
  if (const auto count = std::exchange(count_, std::nullopt); count && !window_.Differs()) {
    const absl::Status written = Overlay(0, {count->data(), count->size()});
    if (!written.ok()) return written;
  }
  if (window_.empty()) return absl::OkStatus();
  const Lsn before = snapshot_->read_point;
  Mtr mtr = window_.Seal();
  mtr.UseReserve();
  absl::Status committed = CheckCommitSpace(database_->volume(), window_, mtr);
  if (committed.ok()) committed = database_->Commit(this, window_, std::move(mtr), *snapshot_);
  if (!committed.ok() || snapshot_->read_point != before) VolumeChanged();
  if (!committed.ok()) return committed;
  window_.Clear();
  ForgetFoundPages();
  counter_.Committed(before, snapshot_->read_point);
  of_snapshot_ = snapshot_->read_point;
  seen_ = std::max(seen_, of_snapshot_);
  if (snapshot_->read_point != before) committed_ = snapshot_->read_point;
  return absl::OkStatus();
}

}  // namespace hexad::compute
