#include "bench/workload/ack_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace hexad::workload {
namespace {

// Takes a number off the front of `rest`, up to and including `end` (or the end of the text if
// `end` is 0). False if it is none.
template <class T>
bool TakeNumber(std::string_view& rest, int base, char end, T& out) {
  const auto [at, error] = std::from_chars(rest.data(), rest.data() + rest.size(), out, base);
  if (error != std::errc() || at == rest.data()) return false;
  rest.remove_prefix(static_cast<size_t>(at - rest.data()));
  if (end == 0) return rest.empty();
  if (!rest.starts_with(end)) return false;
  rest.remove_prefix(1);
  return true;
}

}  // namespace

std::string FormatAckLine(const AckLine& line) {
  const WorkloadRecord& r = line.record;
  const std::string writer =
      line.run == 0 ? "" : absl::StrCat(absl::Hex(line.run), ":", absl::Hex(line.claimant), ":");
  return absl::StrCat(line.lsn.value(), " ", r.page.value(), " ", writer, absl::Hex(r.offset), "-",
                      absl::Hex(r.length), ".", absl::Hex(r.sequence), ".",
                      absl::Hex(r.checksum, absl::kZeroPad16));
}

absl::StatusOr<AckLine> ParseAckLine(std::string_view line) {
  std::string_view rest = line;
  AckLine out;
  uint64_t lsn = 0;
  uint32_t page = 0;
  WorkloadRecord& r = out.record;
  const bool legacy = line.find(':') == std::string_view::npos;
  const bool ok =
      TakeNumber(rest, 10, ' ', lsn) && TakeNumber(rest, 10, ' ', page) &&
      (legacy || (TakeNumber(rest, 16, ':', out.run) && TakeNumber(rest, 16, ':', out.claimant))) &&
      TakeNumber(rest, 16, '-', r.offset) && TakeNumber(rest, 16, '.', r.length) &&
      TakeNumber(rest, 16, '.', r.sequence) && TakeNumber(rest, 16, 0, r.checksum);
  if (!ok || lsn == 0 || r.length < kMinRecordBytes || r.length > kMaxRecordBytes ||
      r.offset >= kMaxRecordBytes) {
    return absl::InvalidArgumentError(absl::StrCat("not an ack log line (LSN PAGE CHECKSUM): '",
                                                   std::string(line.substr(0, 80)), "'"));
  }
  out.lsn = Lsn(lsn);
  r.page = PageNo(page);
  return out;
}

namespace {

bool MayBeTornLine(std::string_view text) {
  uint64_t lsn = 0;
  std::string_view first = text.substr(0, text.find(' '));
  return text.empty() || (TakeNumber(first, 10, 0, lsn) &&
                          text.find_first_not_of("0123456789abcdef .-:") == std::string_view::npos);
}

// Also true if there is no line. An editor may have added white space, or a byte order mark.
bool EndsWithAckLine(std::string_view lines) {
  lines = lines.substr(0, lines.find_last_not_of(" \t\r\n") + 1);
  lines.remove_prefix(lines.rfind('\n') + 1);
  if (lines.starts_with("\xef\xbb\xbf")) lines.remove_prefix(3);
  return lines.empty() || ParseAckLine(lines).ok();
}

// After a power loss, the unsynced end of a file may read as zeros. Returns the size without them,
// or -1 with errno set. A file that starts with a zero could be anything, and is not searched.
off_t SizeWithoutTrailingZeros(int fd, off_t size) {
  std::string chunk(size_t{1} << 16, '\0');
  if (size <= 0 || pread(fd, chunk.data(), 1, 0) != 1 || chunk[0] == '\0') return size;
  while (size > 0) {
    const off_t from = std::max<off_t>(0, size - std::ssize(chunk));
    const ssize_t got = pread(fd, chunk.data(), static_cast<size_t>(size - from), from);
    if (got < 0) return -1;
    const size_t last =
        std::string_view(chunk.data(), static_cast<size_t>(got)).find_last_not_of('\0');
    if (last != std::string_view::npos) return from + static_cast<off_t>(last) + 1;
    size = from;
  }
  return size;
}

// A writer that was killed in the middle of a line leaves half of one: what follows must not be
// glued to it. (That line's MTR was acknowledged, and nobody will ask for it.)
absl::Status CutTornLine(int fd, const std::string& file) {
  constexpr off_t kLongestLine = 256;
  char tail[kLongestLine];
  const off_t size = lseek(fd, 0, SEEK_END);
  if (size < 0 && errno == ESPIPE) return absl::OkStatus();
  const off_t end = SizeWithoutTrailingZeros(fd, size);
  const off_t from = std::max<off_t>(0, end - kLongestLine);
  const ssize_t got = end < 0 ? -1 : pread(fd, tail, static_cast<size_t>(end - from), from);
  if (got < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot read the ack log ", file));
  const std::string_view text(tail, static_cast<size_t>(got));
  const std::string_view torn = text.substr(text.rfind('\n') + 1);
  // Before zeros, only a whole line shows that the file is an ack log.
  const bool may_be_binary = end < size && torn.size() == text.size();
  if (may_be_binary || torn.size() == kLongestLine || !MayBeTornLine(torn) ||
      !EndsWithAckLine(text.substr(0, text.size() - torn.size()))) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, " exists and is not an ack log; name a new file"));
  }
  const off_t whole = end - static_cast<off_t>(torn.size());
  if (whole < size && ftruncate(fd, whole) != 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot cut the ack log ", file));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<AckLogWriter>> AckLogWriter::Open(const std::string& file) {
  const int fd = open(file.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot write the ack log ", file));
  }
  auto writer = std::unique_ptr<AckLogWriter>(new AckLogWriter(fd, file));
  if (absl::Status cut = CutTornLine(fd, file); !cut.ok()) return cut;
  return writer;
}

AckLogWriter::~AckLogWriter() {
  Flush().IgnoreError();
  close(fd_);
}

void AckLogWriter::Add(const AckLine& line) {
  pending_ += FormatAckLine(line);
  pending_ += '\n';
}

absl::Status AckLogWriter::Flush() {
  size_t done = 0;
  absl::Status status;
  while (done < pending_.size() && status.ok()) {
    const ssize_t written = write(fd_, pending_.data() + done, pending_.size() - done);
    if (written >= 0) {
      done += static_cast<size_t>(written);
    } else if (errno != EINTR) {
      status = absl::ErrnoToStatus(errno, absl::StrCat("cannot write the ack log ", file_));
    }
  }
  pending_.erase(0, done);  // the rest may be tried again
  return status;
}

}  // namespace hexad::workload
