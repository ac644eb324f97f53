#include "launcher/servers/replicas/primary_access.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "launcher/servers/local_server.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/read_file.h"
#include "servers/engines/superuser.h"

namespace hexad::launcher {

absl::StatusOr<servers::PrimaryAccess> LocalPrimaryAccess(const ClusterDir& dir,
                                                          const servers::SavedServer& server) {
  const std::string path = absl::StrCat(dir.secrets_folder(), "/", server.volume, "/replica-login");
  servers::PrimaryAccess access{.port = server.spec.server_port(),
                                .login_help =
                                    "give Hexad an administrator's login: echo USER:PASSWORD | "
                                    "install -Dm 600 /dev/stdin " +
                                    process::Quoted(path)};
  if (server.spec.engine == "postgres")
    access.user =
        servers::ReadSuperuser(ServingOf(dir, *servers::FindEngine("postgres"), server).recipe_dir);
  const auto text = hexad::process::ReadFile(path);
  if (absl::IsNotFound(text.status())) return access;
  if (!text.ok()) return text.status();
  const std::string line(absl::StripSuffix(absl::StripSuffix(*text, "\n"), "\r"));
  const size_t colon = line.find(':');
  if (colon == std::string::npos || line.size() > 1'024 ||
      line.find_first_of(std::string("\r\n\0", 3)) != std::string::npos) {
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {"its login file is invalid",
                            "it must be one line of at most 1,024 bytes", access.login_help});
  }
  access.user = line.substr(0, colon);
  access.password = line.substr(colon + 1);
  return access;
}

}  // namespace hexad::launcher
