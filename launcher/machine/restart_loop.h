// The text of restart_loop.sh, which restarts supervisors and the runner. CMake generates it.
// It is passed in the environment, so that a search for them by command line does not match the shell.
#pragma once

namespace hexad::launcher {

extern const char kRestartLoopScript[];

}  // namespace hexad::launcher
