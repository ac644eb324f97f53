// hexad node add ID --az AZ | drain ID | remove ID: a cluster gets and loses storage nodes.
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/hosts/commands.h"
#include "cli/status/fault_marks.h"
#include "cli/verbs/repairs.h"
#include "cli/verbs/verbs.h"
#include "launcher/repair/added_nodes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct NodeOptions {
  std::string id;
  std::string az;
  RepairFlags flags;
};

void PrintNode(const Session& session, const char* action, const launcher::NodeRecord& node,
               bool dry_run) {
  if (!session.json) return;
  session.Print({{"action", action},
                 {"node", node.id},
                 {"az", node.az},
                 {"address", node.address},
                 {"dry_run", dry_run}});
}

absl::Status RunNodeAdd(const Session& session, const NodeOptions& options) {
  ASSIGN_OR_RETURN(const auto cluster, LockCluster(session));
  launcher::Launcher& launcher = *cluster.launcher;
  ASSIGN_OR_RETURN(const auto node, launcher::PlanNode(launcher, options.id, options.az));
  if (const auto up = control::Repairs::Connect(launcher.cluster()); !up.ok()) return up.status();
  if (!options.flags.dry_run) {
    RETURN_IF_ERROR(launcher::AddNode(launcher, node));
  }
  PrintNode(session, "add", node, options.flags.dry_run);
  session.Say(absl::StrCat(options.flags.dry_run ? "would add " : "added ", node.id, " in AZ ",
                           node.az, " at ", node.address,
                           ".  New PGs and repairs can use it.  To move existing segments there: ",
                           process::Command({"node", "spread"})));
  return absl::OkStatus();
}

absl::Status RunNodeDrain(const Session& session, const NodeOptions& options) {
  return RunMove(session, {.kind = control::Move::Kind::kDrain, .node = options.id}, options.flags);
}

absl::Status RunNodeRemove(const Session& session, const NodeOptions& options) {
  ASSIGN_OR_RETURN(const auto cluster, LockCluster(session));
  launcher::Launcher& launcher = *cluster.launcher;
  RETURN_IF_ERROR(control::CheckIsNode(launcher.cluster(), options.id));
  const launcher::NodeRecord node = *launcher.record().FindNode(options.id);
  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(launcher.cluster()));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  RETURN_IF_ERROR(launcher::CheckRemovable(now, node));
  PrintNode(session, "remove", node, options.flags.dry_run);
  if (launcher.record().on_hosts()) {
    if (options.flags.dry_run) {
      session.Say(absl::StrCat("would remove ", node.id, " from the cluster file"));
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(control::RetireNode(repairs, now, node.id));
    return RemoveHostedNode(session, launcher, node.id);
  }
  if (options.flags.dry_run) {
    session.Say(
        absl::StrCat("would stop ", node.id, " and delete its directory: it holds no segments"));
    return absl::OkStatus();
  }
  // A later node of this id would inherit its orders. While it is listed, the command can be repeated.
  RETURN_IF_ERROR(launcher.Stop({node.id}));
  RETURN_IF_ERROR(control::ForgetOrders(repairs, node.id));
  RETURN_IF_ERROR(launcher::RemoveNode(launcher, node.id));
  NoteRemoved(session, launcher, node.id);
  session.Say(absl::StrCat("removed ", node.id, ", and deleted its directory"));
  return absl::OkStatus();
}

}  // namespace

void AddNode(CLI::App& app, Session& session) {
  CLI::App* node =
      app.add_subcommand("node", "Add, drain and remove storage nodes, or spread their segments");
  node->require_subcommand(1);
  auto options = std::make_shared<NodeOptions>();
  const auto verb = [&](const char* name, const char* description, auto run) {
    CLI::App* added = node->add_subcommand(name, description);
    added->add_option("ID", options->id, "Node ID, such as n3")->required();
    added->callback([&session, options, run] {
      session.run = [&session, options, run] { return run(session, *options); };
    });
    return added;
  };
  CLI::App* add = verb("add", "Add a storage node that repairs can move segments to", RunNodeAdd);
  add->add_option("--az", options->az, "One of the cluster's availability zones")->required();
  CLI::App* drain =
      verb("drain", "Move all segments off a node and place no new ones on it", RunNodeDrain);
  drain->add_flag("--cancel", options->flags.cancel, "Allow segments on the node again");
  AddRepairFlags(*drain, options->flags, "Proceed even if a volume has no quorum");
  CLI::App* remove =
      verb("remove", "Stop a drained node and delete its data directory", RunNodeRemove);
  CLI::App* spread = node->add_subcommand(
      "spread", "Move segments until the nodes of each zone have equal shares");
  spread->callback([&session, options] {
    session.run = [&session, options] { return RunSpread(session, options->flags); };
  });
  spread->add_flag("--cancel", options->flags.cancel, "Stop; segments that have moved stay there");
  spread->add_flag("--no-wait", options->flags.no_wait,
                   "Return immediately; spreading continues in the background");
  for (CLI::App* other : {add, remove, spread}) {
    other->add_flag("--dry-run", options->flags.dry_run, "Show the plan; change nothing");
  }
}

}  // namespace hexad::cli
