#include "launcher/repair/empty_folder.h"

#include <system_error>

#include "absl/strings/str_cat.h"
#include "launcher/machine/data_directory.h"
#include "launcher/machine/folder_processes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::launcher {

absl::StatusOr<std::string> SetDataAside(const Launcher& launcher, const std::string& node) {
  const std::string folder = launcher.dir().data_folder(node);
  RETURN_IF_ERROR(CheckNobodyUses(folder));
  if (HoldsNoStore(folder)) return std::string();
  std::error_code error;
  std::string aside = MoveStoreAside(folder, error);
  if (!error) return aside;
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {absl::StrCat("cannot move ", folder, " to ", aside), error.message(),
                          "move its files elsewhere by hand, and run the command again"});
}

}  // namespace hexad::launcher
