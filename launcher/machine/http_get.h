// Fetches a page from a process of this machine.
#pragma once

#include <string>

#include "process/wait.h"

namespace hexad::launcher {

// With its status line and headers; empty after an error. The timeout applies to each system call.
std::string HttpGet(const std::string& path, int port, process::Millis timeout);

}  // namespace hexad::launcher
