// The sources of this tree as text, for tests of how they are written. A test's working folder is the
// tree's root.
#pragma once

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "re2/re2.h"

namespace hexad {

inline const std::vector<std::string> kFolders = {
    "quorum",  "backtrack",     "proto",       "topology", "process", "storage-node",
    "compute", "files",         "replication", "control",  "servers", "launcher",
    "cli",     "docs/examples", "tests",       "bench"};

// Comments blanked, so that prose may name what code must not. Strings hold no "//" in this tree's
// cores; a string that did would only hide the rest of its line.
inline std::string WithoutComments(std::string text) {
  static const RE2 kComment("//.*");
  RE2::GlobalReplace(&text, kComment, "");
  return text;
}

// The first group of each match.
inline std::vector<std::string> Matches(const std::string& text, const RE2& pattern) {
  std::vector<std::string> found;
  re2::StringPiece rest(text);
  for (std::string one; RE2::FindAndConsume(&rest, pattern, &one);) found.push_back(one);
  return found;
}

inline std::string ReadFile(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

// Every source, as a path from the root.
inline std::vector<std::string> Sources(const std::vector<std::string>& folders) {
  std::vector<std::string> sources;
  for (const std::string& folder : folders) {
    if (!std::filesystem::exists(folder)) continue;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      const std::filesystem::path extension = entry.path().extension();
      const bool is_source = extension == ".h" || extension == ".cc" || extension == ".c";
      if (is_source) sources.push_back(entry.path().string());
    }
  }
  return sources;
}

}  // namespace hexad
