// Ids that count by themselves (serial, identity), as PostgreSQL's sequences do: none comes again
// after a delete, a rollback or a TRUNCATE, whatever ids clients write themselves.
//
//   hexad_sequence    name, made, last: ids up to `last` may have been given. 32 are written down
//                     at a time, so 31 of 32 rows change no page for it; after a restart those of
//                     the 32 that were not given are left out.
//   in the process    the id given last: a rollback does not take it back.
//
// A table that has no row there was made before there were sequences: it goes on behind its
// highest id.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace hexad::compute::sql {

inline constexpr char kSequenceTable[] = "hexad_sequence";
// Makes the table if it is not there.
inline constexpr char kMakeSequences[] =
    "create table if not exists hexad_sequence(name text primary key collate nocase, made text,"
    " last integer) without rowid";
// 0 for a type that cannot count.
int64_t LargestId(uint32_t type);
// What runs before `table` is made, or starts again: its ids begin with 1.
std::string StartSequence(std::string_view table);
// What runs before a table gets another name.
std::string RenameSequence(std::string_view from, std::string_view to);

}  // namespace hexad::compute::sql
