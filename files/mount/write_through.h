// Which changes of a database server the mount makes durable before it answers them.
//
// A kernel keeps a killed process's unsynced writes, and servers rely on that: MariaDB acknowledges
// CREATE DATABASE or an Aria row without an fsync, and Redis an ACL SAVE. The mount dies with its
// server, so it syncs for them. The exceptions are listed, not the statements: an unknown storage
// engine is then slow instead of unsafe. PostgreSQL needs none of this, because it syncs its WAL.
//
// Syncing once before each reply to a client would be cheaper, but only the server sees its replies.
// Syncing at close() misses tables, which stay open.
#pragma once

#include <sys/types.h>

#include <string_view>

#include "files/mount/write_parts.h"

namespace hexad::compute::files {

// Immutable. The default covers nothing.
class WriteThrough {
 public:
  WriteThrough() = default;
  // `server` is the process whose threads are covered. Its children, which prepare the data before
  // any client connects, are not.
  WriteThrough(std::string_view engine, pid_t server);

  // Creating, renaming and removing files, and changing their size or attributes.
  bool CoversMetadata(pid_t thread) const;
  // `name` is the file's, without its directory. A crash can tear a covered write between its parts.
  bool CoversWrite(std::string_view name, const WritePart& part) const;

 private:
  pid_t server_ = 0;  // 0: nothing is covered
  bool covers_writes_ = false;
};

}  // namespace hexad::compute::files
