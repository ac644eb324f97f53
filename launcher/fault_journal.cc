#include "launcher/fault_journal.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

void FaultEntryFields(process::JsonValue json, FaultEntry& entry) {
  json.Field("id", entry.id);
  json.Field("t", entry.begun_ms);
  json.Field("until", entry.until_ms);
  json.Field("what", entry.what);
  json.Field("target", entry.target);
  json.Field("processes", entry.processes);
  json.Field("from", entry.from);
  json.Field("disk_us", entry.disk_us);
  json.Field("net_us", entry.net_us);
  json.OmittedIf(entry.jitter_us == 0, "jitter_us", entry.jitter_us);
  json.OmittedIf(entry.bytes_per_s == 0, "bytes_per_s", entry.bytes_per_s);
  json.OmittedIf(!entry.one_way, "one_way", entry.one_way);
  json.OmittedIf(entry.due_ms == 0, "due", entry.due_ms);
  json.OmittedIf(entry.healed.empty(), "healed", entry.healed);
  json.Field("argv", entry.argv);
  json.Field("ended_by", entry.ended_by);
}

std::string LineOf(const FaultEntry& entry) {
  return process::WriteJson(entry, FaultEntryFields, {.sorts_keys = false}) + "\n";
}

// After lines were deleted, the first line says how many bytes they had.
struct Head {
  uint64_t dropped = 0;
  uint64_t bytes = 0;  // of that line
};

void JournalHeadFields(process::JsonValue json, Head& head) {
  const process::JsonValue dropped = json.At("dropped");
  dropped.Require(dropped.IsUnsigned(), "not a number of bytes");
  dropped.Bind(head.dropped);
}

Head HeadOf(const std::string& first_line) {
  return process::ReadJson(first_line, Head{.bytes = first_line.size() + 1}, JournalHeadFields)
      .value_or(Head());
}

// The journal, open and locked. Others may have replaced the file while this process waited.
class LockedFile {
 public:
  explicit LockedFile(const std::string& file) {
    while (Open(file) && !IsStill(file)) fd_.Reset();
  }

  int fd() const { return fd_.get(); }
  const absl::Status& status() const { return status_; }
  size_t size() const { return static_cast<size_t>(opened_.st_size); }
  // A write that was cut off has left half a line.
  bool EndsInALine() const {
    char last = '\n';
    return size() == 0 || (pread(fd_.get(), &last, 1, opened_.st_size - 1) == 1 && last == '\n');
  }

 private:
  bool Open(const std::string& file) {
    fd_.Reset(open(file.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644));
    if (fd_.is_open() && flock(fd_.get(), LOCK_EX) == 0 && fstat(fd_.get(), &opened_) == 0)
      return true;
    status_ = absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", file));
    return false;
  }
  bool IsStill(const std::string& file) const {
    struct stat there = {};
    return stat(file.c_str(), &there) == 0 && there.st_ino == opened_.st_ino;
  }

  process::UniqueFd fd_;
  struct stat opened_ = {};
  absl::Status status_;
};

// Keeps the newer half, at least the newest line. REQUIRES: the journal is locked.
absl::Status DropOldLines(const std::string& file) {
  ASSIGN_OR_RETURN(const auto text, hexad::process::ReadFile(file));
  const Head head = HeadOf(text.substr(0, text.find('\n')));
  const size_t half = head.bytes + (text.size() - head.bytes) / 2;
  size_t kept = text.find('\n', half) + 1;
  if (kept == 0 || kept == text.size()) kept = text.rfind('\n', text.size() - 2) + 1;
  const std::string dropped =
      process::WriteJson(Head{.dropped = head.dropped + kept - head.bytes}, JournalHeadFields);
  return process::WriteFileAtomically(file, absl::StrCat(dropped, "\n", text.substr(kept)));
}

}  // namespace

absl::Status AppendFault(const std::string& file, const FaultEntry& entry, size_t max_bytes) {
  const LockedFile journal(file);
  if (!journal.status().ok()) return journal.status();
  const std::string line = absl::StrCat(journal.EndsInALine() ? "" : "\n", LineOf(entry));
  const ssize_t written = write(journal.fd(), line.data(), line.size());
  if (written < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", file));
  if (static_cast<size_t>(written) < line.size()) {
    return absl::DataLossError(
        absl::StrCat("only ", written, " of ", line.size(), " bytes were written to ", file));
  }
  return journal.size() + line.size() > max_bytes ? DropOldLines(file) : absl::OkStatus();
}

FaultsRead ReadFaults(const std::string& file, uint64_t position) {
  std::ifstream in(file, std::ios::binary);
  std::string line;
  if (!std::getline(in, line)) return {};
  const Head head = HeadOf(line);
  in.clear();
  in.seekg(0, std::ios::end);
  const uint64_t end = head.dropped + static_cast<uint64_t>(in.tellg()) - head.bytes;
  FaultsRead read;
  read.next = position < head.dropped || position > end ? head.dropped : position;
  in.seekg(static_cast<std::streamoff>(read.next - head.dropped + head.bytes));
  // A line without its end is being written just now.
  while (std::getline(in, line) && !in.eof()) {
    read.next += line.size() + 1;
    auto entry = process::ReadJson(line, FaultEntry(), FaultEntryFields);
    if (entry.ok()) {
      read.entries.push_back(*std::move(entry));
    } else {
      ++read.damaged;
    }
  }
  return read;
}

std::vector<FaultEntry> NewestOfEach(const std::vector<FaultEntry>& entries) {
  std::vector<FaultEntry> newest;
  for (const FaultEntry& entry : entries) {
    const auto known = std::ranges::find(newest, entry.id, &FaultEntry::id);
    if (known == newest.end()) {
      newest.push_back(entry);
    } else {
      *known = entry;
    }
  }
  return newest;
}

}  // namespace hexad::launcher
