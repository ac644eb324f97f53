#include "files/mount/write_through.h"

#include <signal.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "absl/strings/ascii.h"

namespace hexad::compute::files {
namespace {

constexpr auto kUnsyncedExtensions =
    std::to_array<std::string_view>({// The server syncs these when a reply depends on them.
                                     "ibd", "ibu", "ibb", "sst", "info",
                                     // These take effect by a rename.
                                     "TMD", "TMM", "incomplete",
                                     // Text logs, and the binary log's index of GTIDs.
                                     "log", "err", "idx"});
constexpr uint32_t kSmallestIndexPage = 1024;
constexpr uint32_t kSmallestAriaPage = 4096;

// Of MariaDB and MySQL, which encode '#' and '.' in the names of tables.
bool MayStayUnsynced(std::string_view name, const WritePart& part) {
  if (name.starts_with('#')) return true;  // MySQL's redo log, or a table that ALTER is building
  const size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) {
    // ML_: the binary log's cache of a large transaction, which is in the data since MariaDB 11.7.
    return name.starts_with("ib") || name.starts_with("undo") || name.starts_with("ML_");
  }
  const std::string_view extension = name.substr(dot + 1);
  // A statement that flushes these pages ends by writing the index's header, which covers them.
  if (extension == "MYI" || extension == "MAI") {
    return part.offset > 0 && part.IsAligned(kSmallestIndexPage);
  }
  if (extension == "MAD") return part.IsAligned(kSmallestAriaPage);
  const bool is_numbered_log =
      extension.size() >= 6 && std::ranges::all_of(extension, absl::ascii_isdigit);
  return is_numbered_log || name == "general_log.CSV" || name == "slow_log.CSV" ||
         std::ranges::count(kUnsyncedExtensions, extension) > 0;
}

}  // namespace

WriteThrough::WriteThrough(std::string_view engine, pid_t server)
    : covers_writes_(engine == "mariadb" || engine == "mysql") {
  if (covers_writes_ || engine == "redis") server_ = server;
}

bool WriteThrough::CoversMetadata(pid_t thread) const {
  return server_ != 0 && (tgkill(server_, thread, 0) == 0 || errno == EPERM);
}

bool WriteThrough::CoversWrite(std::string_view name, const WritePart& part) const {
  return covers_writes_ && part.kind == WritePart::Kind::kBuffered &&
         !MayStayUnsynced(name, part) && CoversMetadata(part.thread);
}

}  // namespace hexad::compute::files
