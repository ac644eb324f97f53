#include "servers/checks/wal_findings.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/unique_fd.h"
#include "quorum/base/bytes.h"

namespace hexad::servers {
namespace {

constexpr uint64_t kNotableSlotBytes = uint64_t{64} << 20;
constexpr uint64_t kExcessiveSlotBytes = uint64_t{1} << 30;  // the default max_wal_size
constexpr std::chrono::minutes kArchiveOverdueAfter{5};

// Empty unless the file has that many bytes. The server's user could have put a link or a pipe there.
std::string ReadFileStart(const std::string& path, size_t bytes) {
  const process::UniqueFd file(open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  std::string start(bytes, '\0');
  const bool is_complete =
      file.is_open() && read(file.get(), start.data(), bytes) == static_cast<ssize_t>(bytes);
  return is_complete ? start : "";
}

// Sorted. Only those that consist of `characters`, because they reach a terminal and a query.
std::vector<std::string> PlainNamesIn(const std::string& directory, const char* characters) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    std::string name = at->path().filename();
    if (name.find_first_not_of(characters) == std::string::npos) names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names;
}

// ControlFileData::checkPointCopy.redo (catalog/pg_control.h), or 0. It is there in versions 12 to 18.
uint64_t ReadRedoLsn(const std::string& data_directory) {
  constexpr size_t kRedoOffset = 40;
  const std::string bytes = ReadFileStart(data_directory + "/global/pg_control", kRedoOffset + 8);
  return bytes.empty() ? 0 : LoadLe<uint64_t>(&bytes[kRedoOffset]);
}

struct SlotFile {
  uint64_t restart_lsn = 0;  // 0: it reserves no WAL
  bool is_lost = false;
};

// ReplicationSlotOnDisk (replication/slot.c). Nothing if the slot was just dropped, or if its format
// is newer than that of version 18.
std::optional<SlotFile> ReadSlotFile(const std::string& path) {
  constexpr uint32_t kMagic = 0x1051CA1;
  constexpr uint32_t kFormatOf15 = 2;
  constexpr uint32_t kFormatOf18 = 5;
  constexpr size_t kFormatOffset = 8;
  constexpr size_t kRestartLsnOffset = 96;
  constexpr size_t kInvalidatedOffset = 104;  // an LSN in 13 to 15, and later the cause
  const std::string bytes = ReadFileStart(path, kInvalidatedOffset + 8);
  if (bytes.empty() || LoadLe<uint32_t>(bytes.data()) != kMagic) return std::nullopt;
  const auto format = LoadLe<uint32_t>(&bytes[kFormatOffset]);
  if (format > kFormatOf18) return std::nullopt;
  SlotFile slot{.restart_lsn = LoadLe<uint64_t>(&bytes[kRestartLsnOffset])};
  slot.is_lost = format > kFormatOf15
                     ? LoadLe<uint32_t>(&bytes[kInvalidatedOffset]) != 0
                     : slot.restart_lsn == 0 && LoadLe<uint64_t>(&bytes[kInvalidatedOffset]) != 0;
  return slot;
}

// REQUIRES: there is a name.
std::string NameSlots(std::vector<std::string> names) {
  constexpr size_t kMaxNames = 3;
  const size_t count = names.size();
  names.resize(std::min(count, kMaxNames));
  return absl::StrCat(count == 1 ? "replication slot " : "replication slots ",
                      absl::StrJoin(names, ", "),
                      count > kMaxNames ? absl::StrCat(" and ", count - kMaxNames, " more") : "");
}

std::string DropSlotSql(const std::string& name) {
  return absl::StrCat("select pg_drop_replication_slot('", name, "')");
}

}  // namespace

void CheckReplicationSlots(const std::string& data_directory, const std::string& who,
                           ServerFindings& findings) {
  const uint64_t redo = ReadRedoLsn(data_directory);
  const std::string directory = data_directory + "/pg_replslot/";
  std::vector<std::string> lost;
  std::multimap<uint64_t, std::string, std::greater<>> holders;  // by bytes
  for (const std::string& name : PlainNamesIn(directory, "abcdefghijklmnopqrstuvwxyz0123456789_")) {
    const std::optional<SlotFile> slot = ReadSlotFile(absl::StrCat(directory, name, "/state"));
    if (!slot || name.starts_with("hexad_replica_")) continue;
    if (slot->is_lost) {
      lost.push_back(name);
    } else if (slot->restart_lsn != 0 &&
               redo - std::min(redo, slot->restart_lsn) >= kNotableSlotBytes) {
      holders.emplace(redo - slot->restart_lsn, name);
    }
  }
  if (!lost.empty()) {
    findings.problems.push_back(
        {absl::StrCat(who, " has lost WAL or rows of ", NameSlots(lost)),
         "PostgreSQL invalidates a slot, as beyond max_slot_wal_keep_size; its reader cannot "
         "continue",
         absl::StrCat("run ", DropSlotSql(lost.front()),
                      ", and rebuild that standby or subscriber")});
  }
  if (holders.empty()) return;
  const uint64_t most = holders.begin()->first;
  std::vector<std::string> names;
  for (const auto& [bytes, name] : holders) names.push_back(name);
  (most >= kExcessiveSlotBytes ? findings.problems : findings.notes)
      .push_back({absl::StrCat(who, " keeps ", most >> 20, " MiB of WAL for ", NameSlots(names)),
                  "a standby or subscriber is behind or gone, and the volume grows meanwhile",
                  "let it catch up, or run " + DropSlotSql(names.front())});
}

void CheckArchiver(const std::string& data_directory, PostgresProcess archiver,
                   const std::string& who, ServerFindings& findings) {
  if (archiver == PostgresProcess::kOther) return;
  const std::string directory = data_directory + "/pg_wal/archive_status/";
  std::vector<std::string> waiting =
      PlainNamesIn(directory, "0123456789ABCDEF.abcdefghijklmnopqrstuvwxyz");
  std::erase_if(waiting, [](const std::string& name) { return !name.ends_with(".ready"); });
  if (waiting.empty()) return;
  std::error_code archived;
  const auto since = std::filesystem::last_write_time(directory + waiting.front(), archived);
  if (archived) return;
  const auto age = std::chrono::duration_cast<std::chrono::minutes>(
      std::filesystem::file_time_type::clock::now() - since);
  const bool has_failed = archiver == PostgresProcess::kFailedArchiver;
  if (!has_failed && age < kArchiveOverdueAfter) return;
  findings.problems.push_back(
      {who + " does not archive its WAL",
       absl::StrCat(has_failed ? "the archiver's last attempt failed"
                               : absl::StrCat("a file has waited for ", age.count(), " minutes"),
                    "; the volume keeps every file that waits, now ", waiting.size()),
       "see the server's log, and correct archive_command or its destination"});
}

}  // namespace hexad::servers
