// The files of the report's page, from cli/bench/sweep/page, without comments and indentation. CMake
// makes the source.
#pragma once

#include <span>
#include <string_view>

namespace hexad::sweep {

struct PageFile {
  std::string_view path;  // "/plot.js"
  std::string_view type;  // of the content
  std::string_view text;
};
std::span<const PageFile> PageFiles();

}  // namespace hexad::sweep
