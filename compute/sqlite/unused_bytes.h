// `pragma secure_delete` zeroes a cell where it is deleted. But when SQLite rebalances a b-tree, copies
// of the cells that moved stay in the unallocated region of their old page (file format, section 1.6).
// They outlive their rows, and clones and backups get whole pages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace hexad::compute {

// Returns `page`, which is not the database's first, with zeros in its unallocated region. Other pages
// have no type byte, so one that could be an overflow, freelist or pointer map page is left unchanged.
// `header` is the start of the file, and `page_count` its present size.
std::string WithoutUnusedBytes(std::string_view page, std::string_view header, uint64_t page_count);

}  // namespace hexad::compute
