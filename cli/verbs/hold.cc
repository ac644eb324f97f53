// hexad hold NODE --for 1h | --cancel: planned work on a node starts no repair.
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/target.h"
#include "cli/verbs/repairs.h"
#include "cli/verbs/verbs.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct HoldOptions {
  std::string node;
  std::string length;
  bool cancel = false;
  bool dry_run = false;
};

// 0 ends a hold.
absl::StatusOr<int64_t> HoldMillis(const HoldOptions& options) {
  if (options.cancel) return 0;
  const std::string example = process::Command({"hold", options.node, "--for", "1h"});
  if (options.length.empty())
    return process::WrongUsage({"hold needs --for or --cancel", "", example});
  auto ms = ParseWindow(options.length);
  if (!ms.ok() || (*ms > 0 && *ms <= control::kLongestHold.millis())) return ms;
  return process::WrongUsage({absl::StrCat("a hold cannot last ", options.length),
                              "the limit is 24h, so that a forgotten hold expires", example});
}

absl::Status RunHold(const Session& session, const HoldOptions& options) {
  ASSIGN_OR_RETURN(const auto ms, HoldMillis(options));
  ASSIGN_OR_RETURN(const auto cluster, LockCluster(session));
  const std::string& node = options.node;
  RETURN_IF_ERROR(control::CheckIsNode(cluster.launcher->cluster(), node));
  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(cluster.launcher->cluster()));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  if (options.cancel && now.health.nodes.at(NodeId(node)).held <= Duration()) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("nothing to cancel: ", node, " is not held"), "",
                            process::Command({"status"})});
  }
  const CommitTime until(options.cancel ? 0 : now.view.time.value() + ms * 1'000);
  if (!options.dry_run) {
    RETURN_IF_ERROR(control::Hold(repairs, node, until));
  }
  nlohmann::ordered_json json = {
      {"action", "hold"}, {"node", node}, {"held_until", nullptr}, {"dry_run", options.dry_run}};
  const char* is = options.dry_run ? " would be" : " is";
  if (options.cancel) {
    session.Say(absl::StrCat(node, is, " no longer held: automatic replacement applies again"));
  } else {
    json["held_until"] = TimeText(until.value());
    session.Say(absl::StrCat(node, is, " held until ", TimeText(until.value()),
                             ": while it is down, its PGs stay one copy short"));
    session.Say("Cancel:  " + process::Command({"hold", node, "--cancel"}));
  }
  if (session.json) session.Print(json);
  return absl::OkStatus();
}

}  // namespace

void AddHold(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("hold", "Suspend automatic replacement of a node during maintenance");
  auto options = std::make_shared<HoldOptions>();
  verb->add_option("NODE", options->node, "Node ID, such as n3")->required();
  CLI::Option* length =
      verb->add_option("--for", options->length, "Duration, such as 30m or 1h (at most 24h)");
  verb->add_flag("--cancel", options->cancel, "Cancel the hold")->excludes(length);
  verb->add_flag("--dry-run", options->dry_run, "Show the plan; change nothing");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunHold(session, *options); };
  });
}

}  // namespace hexad::cli
