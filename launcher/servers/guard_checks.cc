#include "launcher/servers/guard_checks.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/mounts.h"
#include "process/messages/explain.h"

namespace hexad::launcher {

servers::LocalReaders ReadersIn(const ClusterDir* dir) {
  servers::LocalReaders readers;
  if (dir == nullptr) return readers;
  for (const ComputeRecord& replica : dir->record().replicas)
    readers.sql_replicas.insert(replica.id);
  for (const Mount& mount : MountsOf(*dir)) readers.mounts.push_back(mount.name);
  return readers;
}

const char* OverrideFlagOf(servers::Guard guard) {
  constexpr std::array kFlags = {"--ignore-protection", "--ignore-readers", "--ignore-backup",
                                 "--ignore-mirror"};
  return kFlags.at(static_cast<size_t>(guard));
}

absl::Status RefuseIfGuarded(const std::string& what, const GuardChecks& checks,
                             servers::GuardOverrides overrides) {
  const servers::DeletionFacts facts{
      servers::GuardStateOf(checks.protection), servers::GuardStateOf(checks.readers),
      servers::GuardStateOf(checks.backup), servers::GuardStateOf(checks.mirror)};
  const std::array by_guard = {&checks.protection, &checks.readers, &checks.backup, &checks.mirror};
  std::vector<std::string> reasons;
  std::vector<std::string> steps;
  std::string flags;
  for (const servers::Guard guard : servers::BlockingGuards(facts, overrides)) {
    const absl::Status& check = *by_guard.at(static_cast<size_t>(guard));
    if (absl::IsCancelled(check)) return check;
    const process::Problem story = process::ProblemOf(check);
    std::string reason = absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why);
    absl::StrAppend(&flags, " ", OverrideFlagOf(guard));
    if (std::ranges::count(reasons, reason) > 0) continue;
    reasons.push_back(std::move(reason));
    if (!story.next.empty()) steps.push_back(story.next);
  }
  if (flags.empty()) return absl::OkStatus();
  steps.push_back(absl::StrCat(steps.empty() ? "" : "or, ", "to override, add", flags));
  return process::Refused({what, absl::StrJoin(reasons, "; "), absl::StrJoin(steps, "; ")});
}

}  // namespace hexad::launcher
