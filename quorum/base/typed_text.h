// Strips the byte order mark that some editors put at the start of a text file.
#pragma once

#include <string_view>

namespace hexad {

inline std::string_view WithoutMark(std::string_view text) {
  constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
  return text.starts_with(kUtf8Mark) ? text.substr(kUtf8Mark.size()) : text;
}

}  // namespace hexad
