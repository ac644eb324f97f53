// `hexad backup` and `hexad restore` (docs/guides/backup.md).
#pragma once

#include "cli/session.h"

namespace hexad::cli {

void AddBackup(CLI::App& app, Session& session);
void AddRestore(CLI::App& app, Session& session);

}  // namespace hexad::cli
