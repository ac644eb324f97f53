#include "servers/engines/superuser.h"

#include "process/read_file.h"
#include "servers/engines/server_url.h"

namespace hexad::servers {

std::string ReadSuperuser(const std::string& recipe_dir) {
  constexpr size_t kMaxNameBytes = 63;
  const std::string name = process::ReadFile(recipe_dir + "/superuser").value_or("");
  return name.empty() ? "postgres" : name.substr(0, kMaxNameBytes);
}

std::string HelloAsSuperuser(const Engine& engine, const std::string& recipe_dir) {
  return engine.name == "postgres" ? HelloPostgres(ReadSuperuser(recipe_dir)) : engine.hello;
}

// The URL's encoding leaves nothing for a shell to interpret.
std::string ConnectAsSuperuser(const Engine& engine, const std::string& recipe_dir, int port) {
  return engine.name == "postgres" ? "psql " + UrlAsSuperuser(engine, recipe_dir, port)
                                   : engine.connect(port);
}

std::string UrlAsSuperuser(const Engine& engine, const std::string& recipe_dir, int port) {
  return ServerUrl(engine, {{"127.0.0.1"}, port, ""}, ReadSuperuser(recipe_dir));
}

std::string HelloPostgres(const std::string& role) {
  const std::string body =
      std::string("\0\3\0\0user\0", 9) + role + std::string("\0database\0postgres\0\0", 20);
  return std::string(3, '\0') + static_cast<char>(body.size() + 4) + body;
}

}  // namespace hexad::servers
