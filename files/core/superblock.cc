#include "files/core/superblock.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"

namespace hexad::compute::files {
namespace {

constexpr std::string_view kMagic("HEXADFS\0", 8);
constexpr std::string_view kSqlite("SQLite format 3\0", 16);
constexpr uint32_t kVersion = 1;

}  // namespace

bool IsNeverWritten(std::string_view page) {
  return page.find_first_not_of('\0') == std::string_view::npos;
}

std::string ReadSuperblock(std::string_view page, Superblock& superblock) {
  if (page.starts_with(kSqlite)) {
    return "holds an SQLite database, not a file system: read it with hexad sql, and take another "
           "volume for files";
  }
  if (!page.starts_with(kMagic)) return "holds something else than a file system";
  ByteReader reader(page.substr(kMagic.size()));
  const auto version = reader.Int<uint32_t>();
  if (version != kVersion) {
    return absl::StrCat("holds a file system of format ", version, "; this program knows format ",
                        kVersion);
  }
  const auto page_size = reader.Int<uint32_t>();
  if (page_size != page.size()) {
    return absl::StrCat("is damaged: its file system was made for pages of ", page_size,
                        " bytes, and the volume has pages of ", page.size());
  }
  superblock.root = PageNo(reader.Int<uint32_t>());
  superblock.end = reader.Int<uint32_t>();
  superblock.next_ino = reader.Int<uint64_t>();
  superblock.used_pages = reader.Int<uint64_t>();
  superblock.files = reader.Int<uint64_t>();
  superblock.free_nodes = PageNo(reader.Int<uint32_t>());
  superblock.next_node = reader.Int<uint32_t>();
  superblock.nodes_end = reader.Int<uint32_t>();
  const uint32_t end = superblock.end;
  const bool fits = superblock.root.value() > 0 && superblock.root.value() < end &&
                    superblock.next_ino > 1 && superblock.used_pages <= end &&
                    superblock.free_nodes.value() < end && superblock.nodes_end <= end &&
                    superblock.next_node <= superblock.nodes_end;
  return fits ? "" : "is damaged: the numbers in its first page contradict each other";
}

void WriteSuperblock(const Superblock& superblock, std::string& page) {
  std::string bytes(kMagic);
  AppendLe<uint32_t>(bytes, kVersion);
  AppendLe<uint32_t>(bytes, static_cast<uint32_t>(page.size()));
  AppendLe<uint32_t>(bytes, superblock.root.value());
  AppendLe<uint32_t>(bytes, superblock.end);
  AppendLe<uint64_t>(bytes, superblock.next_ino);
  AppendLe<uint64_t>(bytes, superblock.used_pages);
  AppendLe<uint64_t>(bytes, superblock.files);
  AppendLe<uint32_t>(bytes, superblock.free_nodes.value());
  AppendLe<uint32_t>(bytes, superblock.next_node);
  AppendLe<uint32_t>(bytes, superblock.nodes_end);
  page.replace(0, bytes.size(), bytes);
}

}  // namespace hexad::compute::files
