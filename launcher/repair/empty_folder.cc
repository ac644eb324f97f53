#include "launcher/repair/empty_folder.h"

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "launcher/machine/explain.h"
#include "launcher/machine/folder_processes.h"

namespace hexad::launcher {

absl::StatusOr<std::string> SetDataAside(const Launcher& launcher, const std::string& node) {
  namespace fs = std::filesystem;
  const std::string folder = launcher.dir().data_folder(node);
  if (absl::Status unused = CheckNobodyUses(folder); !unused.ok()) return unused;
  std::error_code error;
  if (!fs::exists(folder, error) || fs::is_empty(folder, error)) return std::string();
  std::string aside = folder + ".old";
  for (int n = 2; fs::exists(aside, error); ++n) aside = absl::StrCat(folder, ".old-", n);
  fs::rename(folder, aside, error);
  if (!error) return aside;
  return Failed(absl::StatusCode::kFailedPrecondition,
                {absl::StrCat("cannot rename ", folder, " to ", aside), error.message(),
                 "move its files elsewhere by hand, and run the command again"});
}

}  // namespace hexad::launcher
