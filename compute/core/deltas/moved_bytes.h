// Bytes of a page that only moved, so that the log says where from instead of what.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "quorum/log/record.h"

namespace hexad::compute {

// The longest part of `bytes`, which are written at `offset` of `page`, that stands there already
// one cell pointer (two bytes) before or behind its new place: what a B-tree's cell does to the
// pointers behind it when it comes or goes. Nothing if a shift in the log would be no shorter.
// REQUIRES: the bytes fit in the page.
std::optional<quorum::Shift> FindMovedBytes(std::string_view page, uint32_t offset,
                                            std::string_view bytes);

}  // namespace hexad::compute
