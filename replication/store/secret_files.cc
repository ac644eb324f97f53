#include "replication/store/secret_files.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "process/status_macros.h"
#include "quorum/base/hex.h"
#include "replication/store/durable_file.h"

namespace hexad::backup {
namespace {

constexpr size_t kMaxSecretFileBytes = size_t{1} << 20;
constexpr size_t kKeyDigits = 2 * sizeof(SecretKey::bytes);

absl::string_view WithoutComment(absl::string_view line) {
  for (size_t i = 0; i < line.size(); ++i) {
    const bool starts_word = i == 0 || absl::ascii_isspace(line[i - 1]);
    if (starts_word && (line[i] == '#' || line[i] == ';')) return line.substr(0, i);
  }
  return line;
}

// A command opens its archive several times, and a pipe gives its bytes only once.
class Pipes {
 public:
  absl::StatusOr<std::string> Read(const std::string& path) {
    const absl::MutexLock lock(&mutex_);
    if (const auto known = read_.find(path); known != read_.end()) return known->second;
    std::ifstream pipe(path, std::ios::binary);
    std::string bytes(kMaxSecretFileBytes + 1, '\0');
    if (pipe.is_open()) pipe.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    if (!pipe.is_open() || pipe.bad()) return absl::ErrnoToStatus(errno, "cannot read " + path);
    if (!pipe.eof()) return absl::OutOfRangeError("cannot read " + path + ": it exceeds 1 MiB");
    return read_[path] = bytes.substr(0, static_cast<size_t>(pipe.gcount()));
  }

 private:
  absl::Mutex mutex_;
  std::map<std::string, std::string> read_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

bool IsPipe(const std::string& path) {
  struct stat info = {};
  if (path.empty() || stat(path.c_str(), &info) != 0) return false;
  return S_ISFIFO(info.st_mode) || path == "/dev/stdin" || path.starts_with("/dev/fd/") ||
         path.starts_with("/proc/self/fd/");
}

absl::StatusOr<SecretFile> ReadSecretFile(const std::string& path) {
  if (IsPipe(path)) {
    static Pipes* const pipes = new Pipes();
    ASSIGN_OR_RETURN(auto bytes, pipes->Read(path));
    return SecretFile{std::move(bytes)};
  }
  ASSIGN_OR_RETURN(auto file, ReadRegularFile(path, kMaxSecretFileBytes));
  struct statvfs disk = {};
  const bool is_read_only = (file.mode & 0222) == 0 ||
                            (statvfs(path.c_str(), &disk) == 0 && (disk.f_flag & ST_RDONLY) != 0);
  return SecretFile{std::move(file.bytes), is_read_only || (file.mode & 077) == 0,
                    !is_read_only && (file.mode & 002) != 0};
}

absl::StatusOr<std::vector<SecretLine>> SecretLines(std::string_view text,
                                                    const std::string& path) {
  if (text.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(path + ": the file is binary or UTF-16; save it as UTF-8");
  }
  // A byte order mark, and the no-break space of text that was copied from a web page.
  const std::string plain = absl::StrReplaceAll(
      std::string(text), {{"\xef\xbb\xbf", ""}, {"\xc2\xa0", " "}, {"\r\n", "\n"}, {"\r", "\n"}});
  std::vector<SecretLine> lines;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(plain, '\n')) {
    ++number;
    const absl::string_view words = absl::StripAsciiWhitespace(WithoutComment(line));
    if (words.empty()) continue;
    lines.push_back({absl::StrCat(path, ":", number, ": "), std::string(words),
                     absl::ascii_isspace(line.front())});
  }
  return lines;
}

absl::StatusOr<SecretKey> ParseKeyFile(std::string_view text, const std::string& path) {
  ASSIGN_OR_RETURN(const auto lines, SecretLines(text, path));
  const auto refuse = [](const std::string& cause) {
    return absl::InvalidArgumentError(
        cause + "; a key file has one line of 64 hex digits. Check the path, or use another copy");
  };
  if (lines.empty()) return refuse(path + ": the file has no key");
  const auto& [where, digits, is_indented] = lines.front();
  const auto bad = std::ranges::find_if_not(digits, absl::ascii_isxdigit);
  if (bad != digits.end()) {
    return refuse(absl::StrCat(where, "character ", bad - digits.begin() + 1, " is no hex digit"));
  }
  if (digits.size() != kKeyDigits) {
    return refuse(absl::StrCat(where, "the key has ", digits.size(), " digits"));
  }
  if (lines.size() > 1) return refuse(lines[1].where + "more text follows the key");
  return SecretKey::FromBytes(BytesOfHex(digits).value());
}

absl::StatusOr<SecretKey> ReadKeyFile(const std::string& path) {
  const auto file = ReadSecretFile(path);
  if (file.ok()) return ParseKeyFile(file->bytes, path);
  return absl::Status(file.status().code(),
                      absl::StrCat(file.status().message(), "; name the archive's key file"));
}

absl::StatusOr<KeyFile> ReadOrCreateKeyFile(const std::string& path) {
  absl::StatusOr<SecretKey> key = ReadKeyFile(path);
  if (absl::IsNotFound(key.status())) {
    const SecretKey fresh = SecretKey::Random();
    const std::string text =
        absl::StrCat("# Hexad backup key. Nothing can be restored without it: keep a copy.\n",
                     absl::BytesToHexString(fresh.ToBytes()), "\n");
    absl::Status status = WriteSecretFile(path, text, IfExists::kFail);
    if (status.ok()) return KeyFile{fresh, true};
    if (!absl::IsAlreadyExists(status)) return status;
    key = ReadKeyFile(path);
  }
  if (!key.ok()) return key.status();
  return KeyFile{*key, false};
}

}  // namespace hexad::backup
