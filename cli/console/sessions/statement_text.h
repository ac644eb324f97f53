// Groups PostgreSQL statements that differ only in their constants.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace hexad::console {

inline constexpr size_t kMaxStatementBytes = 400;

// Replaces each string and number with "?", drops comments, collapses white space, and truncates.
// Accepts any bytes: pg_stat_activity cuts long statements off in the middle of a token.
std::string NormalizeStatement(std::string_view sql);

}  // namespace hexad::console
