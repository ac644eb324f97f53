#include "launcher/servers/shards/slot_check.h"

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/status_macros.h"
#include "servers/checks/shard_role.h"
#include "servers/replicas/redis_session.h"

namespace hexad::launcher {
namespace {

struct SlotView {
  std::set<std::string> ranges;  // each with its owner
  bool has_moving_slot = false;  // or one without an owner
};

absl::StatusOr<SlotView> ReadSlots(servers::RedisSession& shard) {
  // Columns of CLUSTER NODES.
  constexpr size_t kFlags = 2;
  constexpr size_t kLink = 7;
  ASSIGN_OR_RETURN(const auto info, shard.Call({"CLUSTER", "INFO"}));
  if (!absl::StrContains(absl::StrJoin(info, ""), "cluster_state:ok"))
    return absl::UnavailableError("its cluster is down");
  ASSIGN_OR_RETURN(const auto nodes, shard.Call({"CLUSTER", "NODES"}));
  SlotView view{.ranges = {},
                .has_moving_slot =
                    !absl::StrContains(absl::StrJoin(info, ""), "cluster_slots_assigned:16384")};
  for (const absl::string_view line : absl::StrSplit(absl::StrJoin(nodes, ""), '\n')) {
    const std::vector<std::string> row = absl::StrSplit(line, ' ');
    for (size_t i = kLink + 1; i < row.size(); ++i) {
      if (row[kLink] != "connected" || absl::StrContains(row[kFlags], "fail") ||
          absl::StrContains(row[1], ":0@"))
        return absl::UnavailableError("it does not reach the shard at " + row[1]);
      if (row[i].starts_with('[')) {
        view.has_moving_slot = true;
      } else {
        view.ranges.insert(row[0] + " " + row[i]);
      }
    }
  }
  return view;
}

}  // namespace

absl::Status AwaitSlots(const Launcher& launcher,
                        const std::vector<servers::RunningServer>& shards) {
  const std::string& group = shards.front().spec.shard.group;
  std::set<std::set<std::string>> tables;
  bool has_moving_slot = false;
  for (const servers::RunningServer& shard : shards) {
    ASSIGN_OR_RETURN(const servers::PrimaryAccess access,
                     servers::AccessToShard(launcher.dir().secrets_folder(), shard));
    servers::RedisSession session(access);
    absl::StatusOr<SlotView> view;
    const absl::Status waited = process::WaitUntil(
        {shard.volume, process::Millis(60'000), "", launcher.options().interrupted},
        [&]() -> absl::StatusOr<bool> {
          view = ReadSlots(session);
          return view.ok() || absl::IsUnauthenticated(view.status());
        });
    if (!waited.ok())
      return process::Failed(
          waited.code(), {absl::StrCat("shard ", shard.volume, " runs, but has not joined ", group),
                          std::string(view.status().message()), process::Command({"doctor"})});
    if (!view.ok()) {
      launcher.options().say(absl::StrCat("warning: the slots of ", shard.volume,
                                          " are not checked: ", view.status().message()));
      continue;
    }
    if (const auto demoted = servers::FindDemotedShard(shard.volume, access))
      launcher.options().say(absl::StrCat("warning: ", demoted->what, ".  Next: ", demoted->next));
    tables.insert(view->ranges);
    has_moving_slot |= view->has_moving_slot;
  }
  if (has_moving_slot || tables.size() > 1) {
    launcher.options().say(absl::StrCat(
        "warning: a resharding of ", group, " is unfinished. Unless it still runs:  ",
        shards.front().connect, " --cluster fix ", shards.front().address, " --cluster-replace"));
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
