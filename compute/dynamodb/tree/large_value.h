// A value that does not fit in a cell takes whole pages. The cell has its length and lists them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tree/node.h"

namespace hexad::dynamodb {

// Empty unless the cell is large.
std::vector<PageId> PagesOf(const Cell& cell);
absl::StatusOr<std::string> ReadCellValue(Pager& pager, const Cell& cell);
// Returns the cell's value. It reuses `old_pages` in order, so that unchanged bytes cost no log, and
// frees the rest.
absl::StatusOr<std::string> WriteLargeValue(Pager& pager, std::string_view value,
                                            std::span<const PageId> old_pages);
absl::Status FreePages(Pager& pager, std::span<const PageId> pages);

}  // namespace hexad::dynamodb
