// Every verb of the command line, one file each. Add<Verb> declares the verb's options and what it
// runs; nothing is done before the whole command line was understood.
#pragma once

#include <CLI/App.hpp>

#include "cli/session.h"

namespace hexad::cli {

void AddUp(CLI::App& app, Session& session);
void AddDown(CLI::App& app, Session& session);
void AddStatus(CLI::App& app, Session& session);
void AddDoctor(CLI::App& app, Session& session);
void AddLogs(CLI::App& app, Session& session);
void AddFaults(CLI::App& app, Session& session);  // kill, pause, resume, restart, wipe
void AddLinks(CLI::App& app, Session& session);   // cut, slow, disk
void AddHeal(CLI::App& app, Session& session);
void AddReplace(CLI::App& app, Session& session);
void AddHold(CLI::App& app, Session& session);
void AddNode(CLI::App& app, Session& session);
void AddRecover(CLI::App& app, Session& session);
void AddUpgrade(CLI::App& app, Session& session);
void AddVolume(CLI::App& app, Session& session);
void AddBacktrack(CLI::App& app, Session& session);
void AddClone(CLI::App& app, Session& session);
void AddHistory(CLI::App& app, Session& session);
void AddSql(CLI::App& app, Session& session);
void AddSqlite(CLI::App& app, Session& session);
void AddPage(CLI::App& app, Session& session);
void AddVerify(CLI::App& app, Session& session);
void AddServers(CLI::App& app, Session& session);  // postgres, mariadb, redis
void AddMount(CLI::App& app, Session& session);    // and umount
void AddRun(CLI::App& app, Session& session);
void AddBench(CLI::App& app, Session& session);
void AddBenchSweep(CLI::App& bench, Session& session);  // below bench
void AddDemo(CLI::App& app, Session& session);
void AddConsole(CLI::App& app, Session& session);

void AddAllVerbs(CLI::App& app, Session& session);

}  // namespace hexad::cli
