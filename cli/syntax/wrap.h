// Fits text for a terminal into a number of columns.
#pragma once

#include <cstddef>
#include <string>

namespace hexad::cli {

// Breaks at blanks. The first line starts in column `indent`, and the others are indented to it.
std::string WrapWords(const std::string& text, size_t indent, size_t columns);

// Breaks the long lines of `text` only at two or more blanks, so that no command or number is split.
std::string BreakBetweenFields(const std::string& text, size_t columns);

}  // namespace hexad::cli
