// The files of the page, from cli/console/page, without comments and indentation. CMake makes the source.
#pragma once

#include <span>
#include <string_view>

namespace hexad::console {

struct PageFile {
  std::string_view path;  // "/page.js"
  std::string_view type;  // of the content
  std::string_view text;
};
std::span<const PageFile> PageFiles();

}  // namespace hexad::console
