#include "launcher/engines/engine.h"

#include <glob.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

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
  const std::string named =
      absl::StrReplaceAll(absl::AsciiStrToLower(absl::StrJoin(of_parent, " ")), {{"-", "_"}});
  std::vector<std::string> options = of_parent;
  for (const Setting& setting : in_a_clone) {
    if (!absl::StrContains(named, setting.name)) continue;
    const std::vector<std::string> last = words(setting.name, setting.value);
    options.insert(options.end(), last.begin(), last.end());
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
