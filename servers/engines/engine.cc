#include "servers/engines/engine.h"

#include <glob.h>

#include <algorithm>
#include <filesystem>

namespace hexad::servers {

std::string LastOf(const std::string& pattern) {
  glob_t found{};
  std::string last;
  if (glob(pattern.c_str(), GLOB_BRACE, nullptr, &found) == 0)
    last = found.gl_pathv[found.gl_pathc - 1];
  globfree(&found);
  return last;
}

std::string Engine::ProgramIn(const std::string& directory) const {
  std::string literal;
  for (const char c : directory) literal += c == '/' ? std::string{c} : std::string{'\\', c};
  return LastOf(literal + program.substr(program.rfind('/')));
}

bool Engine::IsInstalled(const std::vector<std::string>& program_dirs) const {
  if (std::ranges::any_of(program_dirs,
                          [this](const std::string& one) { return !ProgramIn(one).empty(); }))
    return true;
  std::error_code absent;
  const std::filesystem::path found = std::filesystem::canonical(LastOf(program), absent);
  return !absent &&
         (name == "mariadb" || found.filename() != "mariadbd");  // Debian's mysqld is a link
}

void PreferPrograms(const std::string& directory, std::vector<std::string>& program_dirs) {
  constexpr size_t kMaxProgramDirs = 4;
  if (directory == kDefaultPrograms) return program_dirs.clear();
  std::erase(program_dirs, directory);
  program_dirs.insert(program_dirs.begin(), directory);
  if (program_dirs.size() > kMaxProgramDirs) program_dirs.pop_back();
}

std::vector<std::string> Engine::OptionsOfClone(const std::vector<std::string>& of_parent) const {
  std::vector<std::string> options;
  for (const ServerOption& option : parse(of_parent)) {
    if (std::ranges::count(in_a_clone, option.name, &Setting::name) > 0) continue;
    options.insert(options.end(), option.words.begin(), option.words.end());
  }
  return options;
}

const std::vector<Engine>& AllEngines() {
  static const std::vector<Engine> kEngines = {Postgres(), Mariadb(), Mysql(), Redis()};
  return kEngines;
}

const Engine* FindEngine(std::string_view name) {
  const auto found = std::ranges::find(AllEngines(), name, &Engine::name);
  return found == AllEngines().end() ? nullptr : &*found;
}

}  // namespace hexad::servers
