// The launcher and the CLI report errors and suggest commands in the same way as control/.
#pragma once

#include "control/base/explain.h"
#include "control/base/paste.h"

namespace hexad::launcher {

using control::Command;
using control::ExitCode;
using control::ExitCodeOf;
using control::Failed;
using control::kDefaultFolder;
using control::Quoted;
using control::Refused;
using control::Story;
using control::StoryOf;
using control::SuggestCommandsFor;
using control::WaitedInVain;
using control::WrongUsage;

}  // namespace hexad::launcher
