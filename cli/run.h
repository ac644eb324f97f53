// The command line from argv to exit code: 0 done, 1 failed, 2 wrong usage, 3 refused.
#pragma once

namespace CLI {
class App;
}

namespace hexad::cli {

struct Session;

// Declares every option and subcommand. Parsing fills `session` and runs nothing.
void DeclareCommandLine(CLI::App& app, Session& session);

int Run(int argc, char** argv);

}  // namespace hexad::cli
