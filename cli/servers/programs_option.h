// The option --bin of the commands that start a database server.
#pragma once

#include <CLI/App.hpp>
#include <filesystem>
#include <string>

#include "servers/engines/engine.h"

namespace hexad::cli {

// The result is absolute, without a final slash. Links stay, so that one can lead to each minor version.
inline CLI::Option* AddProgramsOption(CLI::App& verb, std::string& directory) {
  const auto set = [&directory](const std::string& typed) {
    std::error_code no_working_directory;  // then no server is found in "/"
    directory = typed == servers::kDefaultPrograms
                    ? typed
                    : ("/" / std::filesystem::absolute(typed, no_working_directory) / "")
                          .lexically_normal()
                          .parent_path()
                          .string();
  };
  return verb
      .add_option_function<std::string>(
          "--bin", set, "Directory of the server's programs; 'default' selects Debian's again")
      ->type_name("DIR");
}

}  // namespace hexad::cli
