#include "servers/engines/engine.h"

#include <glob.h>

#include <algorithm>

namespace hexad::launcher {

std::string LastOf(const std::string& pattern) {
  glob_t found{};
  std::string last;
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0) last = found.gl_pathv[found.gl_pathc - 1];
  globfree(&found);
  return last;
}

bool Engine::IsInstalled() const { return !LastOf(program).empty(); }

std::vector<std::string> Engine::OptionsOfClone(const std::vector<std::string>& of_parent) const {
  std::vector<std::string> options;
  for (const ServerOption& option : parse(of_parent)) {
    if (std::ranges::count(in_a_clone, option.name, &Setting::name) > 0) continue;
    options.insert(options.end(), option.words.begin(), option.words.end());
  }
  return options;
}

const std::vector<Engine>& AllEngines() {
  static const std::vector<Engine> kEngines = {Postgres(), Mariadb(), Redis()};
  return kEngines;
}

const Engine* FindEngine(std::string_view name) {
  const auto found = std::ranges::find(AllEngines(), name, &Engine::name);
  return found == AllEngines().end() ? nullptr : &*found;
}

}  // namespace hexad::launcher
