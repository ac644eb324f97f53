#include "cli/verbs/verbs.h"

#include "cli/backup/commands.h"
#include "cli/chaos/command.h"
#include "cli/dynamodb/commands.h"
#include "cli/hosts/commands.h"
#include "cli/jobs/runner_command.h"
#include "cli/mirror/commands.h"
#include "cli/snapshots/commands.h"
#include "cli/verbs/inner_verb.h"

namespace hexad::cli {

void AddAllVerbs(CLI::App& app, Session& session) {
  AddUp(app, session);
  AddDown(app, session);
  AddInit(app, session);
  AddJoin(app, session);
  AddCert(app, session);
  AddStatus(app, session);
  AddConsole(app, session);
  AddDoctor(app, session);
  AddLogs(app, session);
  AddFaults(app, session);
  AddReplace(app, session);
  AddHold(app, session);
  AddNode(app, session);
  AddRecover(app, session);
  AddUpgrade(app, session);
  AddLinks(app, session);
  AddHeal(app, session);
  AddChaos(app, session, RunInnerVerb);
  AddVolume(app, session);
  AddBacktrack(app, session);
  AddClone(app, session);
  AddSnapshot(app, session);
  AddBisect(app, session, RunInnerVerb);
  AddHistory(app, session);
  AddBackup(app, session);
  AddRestore(app, session);
  AddServers(app, session);
  AddDynamodb(app, session);
  AddRunner(app, session);
  AddMirror(app, session);
  AddSql(app, session);
  AddSqlite(app, session);
  AddPage(app, session);
  AddVerify(app, session);
  AddMount(app, session);
  AddRun(app, session);
  AddBench(app, session);
  AddDemo(app, session);
}

}  // namespace hexad::cli
