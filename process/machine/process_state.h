// Whether a process runs.
#pragma once

namespace hexad::process {

enum class ProcessState { kDown, kUp, kPaused };

}  // namespace hexad::process
