#include "servers/hosts/server_needs.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace hexad::servers {
namespace {

// The rules of the recipes' find_programs. PostgreSQL's version is part of its program's path.
bool CanOpenDataOf(const Engine& engine, const std::string& installed, const std::string& data) {
  const auto major = [](const std::string& version) {
    return std::strtol(version.c_str(), nullptr, 10);
  };
  return engine.name == "redis" ? major(installed) >= major(data) : installed == data;
}

}  // namespace

MappedCode ParseMappedCode(const std::string& proc_maps) {
  MappedCode code;
  std::set<std::string> files;
  for (const absl::string_view line : absl::StrSplit(proc_maps, '\n')) {
    const size_t slash = line.find('/');
    if (slash == absl::string_view::npos || !absl::StrContains(line.substr(0, slash), " r-xp "))
      continue;
    absl::string_view path = line.substr(slash);
    if (absl::StartsWith(path, "/memfd:")) continue;
    if (absl::ConsumeSuffix(&path, " (deleted)") && code.replaced.empty())
      code.replaced = std::string(path);
    if (!absl::StrContains(path, "-linux-gnu/")) files.emplace(path);
  }
  code.files.assign(files.begin(), files.end());
  return code;
}

std::vector<std::string> FilesInOptions(const Engine& engine,
                                        const std::vector<std::string>& words) {
  static constexpr std::array kNames = {"config_file",
                                        "ident_file",
                                        "ssl_dh_params_file",
                                        "include",
                                        "include_dir",
                                        "file-key-management-filename",
                                        "file-key-management-filekey"};
  std::vector<std::string> files;
  for (const ServerOption& option : engine.parse(words)) {
    const std::string& word = option.words.back();
    const size_t slash = word.find('/');
    if (slash == std::string::npos || std::ranges::count(kNames, option.name) == 0) continue;
    if (slash == 0 || word[slash - 1] == '=' || word[slash - 1] == ':')
      files.push_back(word.substr(slash));
  }
  return files;
}

std::string ParseEngineVersion(const std::string& text) {
  for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" ="))) {
    const std::vector<std::string> parts =
        absl::StrSplit(word.substr(0, word.find_first_not_of("0123456789.")), '.');
    if (parts.size() >= 3) return absl::StrCat(parts[0], ".", parts[1]);
  }
  return "";
}

std::optional<process::Problem> FindUnmetNeed(const Engine& engine, const std::string& version,
                                              const ServerNeeds& needs) {
  if (!needs.version.empty() && !CanOpenDataOf(engine, version, needs.version)) {
    return process::Problem{
        "",
        absl::StrCat("the data is of ", engine.title, " ", needs.version, ", and it has ",
                     version.empty() ? "none that runs" : version),
        "install that version there (docs/guides/upgrades.md)"};
  }
  for (const std::string& file : needs.files) {
    if (access(file.c_str(), F_OK) == 0) continue;
    return process::Problem{
        "", absl::StrCat("it lacks ", file, ", which the server uses"),
        "install or copy it there; on the active host, dpkg -S names its package"};
  }
  return std::nullopt;
}

}  // namespace hexad::servers
