// The launcher and the CLI wait in the same way as control/.
#pragma once

#include "control/base/wait.h"

namespace hexad::launcher {

using control::Millis;
using control::Wait;
using control::WaitUntil;

}  // namespace hexad::launcher
