#include "cli/guards/wipe_guards.h"

#include <algorithm>
#include <future>
#include <map>
#include <span>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/guards/backup_guard.h"
#include "cli/guards/mirror_guard.h"
#include "compute/repair/catalog.h"
#include "control/jobs/job_codec.h"
#include "control/volume_policy.h"
#include "launcher/servers/guard_checks.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using RegisterValues = std::map<std::string, std::string>;

bool HasOwnJob(const RegisterValues& values, const launcher::ClusterDir& dir,
               const control::JobId& id) {
  const auto stored = values.find(control::JobSpecKey(id));
  if (stored == values.end() || stored->second.empty()) return false;
  const auto job = control::DecodeJobSpec(id, stored->second);
  return !job.ok() || !launcher::IsJobOfAnotherDirectory(dir, *job).value_or(false);
}

absl::StatusOr<GuardedVolumes> GuardedVolumesIn(const RegisterValues& values,
                                                const launcher::ClusterDir& dir) {
  GuardedVolumes guarded;
  for (const auto& [key, value] : values) {
    if (!key.starts_with(compute::kNamePrefix)) continue;
    const std::string name = key.substr(sizeof compute::kNamePrefix - 1);
    ASSIGN_OR_RETURN(const v1::NameValue wire, compute::ParseName(name, value));
    if (compute::IsFreeName(value, wire)) continue;
    if (compute::PolicyOf(wire).is_protected) guarded.protected_names.push_back(name);
    if (HasOwnJob(values, dir, {control::JobKind::kBackup, name}))
      guarded.backed_up.push_back(name);
    if (HasOwnJob(values, dir, {control::JobKind::kMirror, name})) guarded.mirrored.push_back(name);
  }
  return guarded;
}

// Of `hexad-storage-node --registers`. The highest ballot wins. False if a line makes no sense.
bool MergeListedRegisters(const std::string& listing,
                          std::map<std::string, quorum::RegisterState>& newest) {
  for (const absl::string_view line : absl::StrSplit(listing, '\n', absl::SkipEmpty())) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ',');
    std::string key;
    quorum::RegisterState state;
    if (fields.size() != 4 || !absl::Base64Unescape(fields[0], &key) ||
        !absl::SimpleAtoi(fields[1], &state.accepted.number) ||
        !absl::SimpleAtoi(fields[2], &state.accepted.claimant) ||
        !absl::Base64Unescape(fields[3], &state.value)) {
      return false;
    }
    if (state.accepted > newest[key].accepted) newest[key] = std::move(state);
  }
  return true;
}

std::string ShortList(std::span<const std::string> names) {
  constexpr size_t kMaxShown = 5;
  std::string list = absl::StrJoin(names.first(std::min(names.size(), kMaxShown)), ", ");
  if (names.size() > kMaxShown) absl::StrAppend(&list, " and ", names.size() - kMaxShown, " more");
  return list;
}

absl::Status CheckNoneProtected(const std::vector<std::string>& names) {
  if (names.empty()) return absl::OkStatus();
  const std::string list = ShortList(names);
  return process::Refused(
      {names.size() == 1 ? "volume " + list + " is protected"
                         : "volumes " + list + " are protected",
       "", "while the cluster runs: " + process::Command({"volume", "unprotect", names.front()})});
}

// `Guard` is BackupGuard or MirrorGuard, and `kind` is that of its job.
template <class Guard>
absl::Status CheckCopyOf(const launcher::Launcher& launcher, control::JobKind kind,
                         const std::string& name, bool dry_run) {
  const auto volume = control::FindVolume(launcher.cluster(), name);
  if (absl::IsNotFound(volume.status())) return absl::OkStatus();
  auto guard = volume.ok() ? Guard::Of(launcher, *volume) : volume.status();
  if (!guard.ok()) {
    const process::Problem cause = process::ProblemOf(guard.status());
    return process::Failed(guard.status().code(),
                           {absl::StrCat("the ", NameOf(kind), " of ", name, " cannot be checked"),
                            cause.what, cause.next});
  }
  if (!guard->has_value()) return absl::OkStatus();
  return dry_run ? (*guard)->Check() : (*guard)->CatchUpAndCheck();
}

// Each check can take many seconds, so it stops at the first failure. The flag overrides all of them, so
// the error names the remaining ones.
template <class Guard>
absl::Status CheckCopiesOf(const launcher::Launcher& launcher, control::JobKind kind,
                           std::span<const std::string> names, bool dry_run) {
  for (; !names.empty(); names = names.subspan(1)) {
    absl::Status checked = CheckCopyOf<Guard>(launcher, kind, names.front(), dry_run);
    if (checked.ok()) continue;
    if (names.size() == 1 || absl::IsCancelled(checked)) return checked;
    process::Problem story = process::ProblemOf(checked);
    absl::StrAppend(&story.why, "; the ", NameOf(kind), "s of ", ShortList(names.subspan(1)),
                    " may lack commits too");
    return process::Failed(checked.code(), story);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<GuardedVolumes> AskNodesForGuards(const launcher::Launcher& launcher) {
  constexpr Duration kTimeout = Duration::Seconds(2);
  const auto& nodes = launcher.record().nodes;
  const auto up = std::ranges::count_if(nodes, [&](const launcher::NodeRecord& node) {
    return launcher.StateOf(node.id) == launcher::ProcessState::kUp;
  });
  if (2 * up <= std::ssize(nodes)) return absl::UnavailableError("too few nodes are up");
  ASSIGN_OR_RETURN(const auto calls, launcher.cluster().ConnectNodes());
  compute::RegisterClient registers(calls);
  ASSIGN_OR_RETURN(RegisterValues values, registers.ReadAll(compute::kNamePrefix, kTimeout));
  for (const control::JobKind kind : {control::JobKind::kBackup, control::JobKind::kMirror}) {
    ASSIGN_OR_RETURN(RegisterValues jobs,
                     registers.ReadAll(control::JobSpecKey({kind, ""}), kTimeout));
    values.merge(jobs);
  }
  return GuardedVolumesIn(values, launcher.dir());
}

absl::StatusOr<GuardedVolumes> ReadGuardsFromDisks(const launcher::Launcher& launcher) {
  std::vector<std::future<process::ProgramResult>> listings;
  for (const launcher::NodeRecord& node : launcher.record().nodes) {
    const std::vector<std::string> argv = {launcher.options().bin_dir + "/hexad-storage-node",
                                           "--registers", launcher.dir().data_folder(node.id)};
    listings.push_back(std::async(std::launch::async, process::RunProgram, argv));
  }
  std::map<std::string, quorum::RegisterState> newest;
  std::string error;
  size_t unreadable = 0;
  for (auto& listing : listings) {
    const process::ProgramResult result = listing.get();
    if (result.ok && MergeListedRegisters(result.text, newest)) continue;
    error = result.text.empty() ? "hexad-storage-node crashed" : result.text;
    ++unreadable;
  }
  // A majority of at most six voters has each change.
  const size_t majority = std::min<size_t>(listings.size(), 6) / 2 + 1;
  if (unreadable >= (newest.empty() ? 1 : majority)) {
    return process::Failed(absl::StatusCode::kUnavailable,
                           {"too few disks can be read to find protections and backups", error,
                            process::Command({"doctor"})});
  }
  RegisterValues values;
  const quorum::Ballot forgotten = newest[""].accepted;  // see ListStoredRegisters
  for (auto& [key, state] : newest) {
    if (state.accepted > forgotten) values[key] = std::move(state.value);
  }
  return GuardedVolumesIn(values, launcher.dir());
}

absl::StatusOr<GuardedVolumes> FindGuardedVolumes(const launcher::Launcher& launcher) {
  auto guarded = AskNodesForGuards(launcher);
  return guarded.ok() ? guarded : ReadGuardsFromDisks(launcher);
}

absl::Status AskWipeGuards(const launcher::Launcher& launcher, const std::string& what,
                           const absl::StatusOr<GuardedVolumes>& guarded,
                           servers::GuardOverrides overrides, bool dry_run) {
  launcher::GuardChecks checks{guarded.status(), absl::OkStatus(), guarded.status(),
                               guarded.status()};
  if (guarded.ok()) {
    checks.protection = CheckNoneProtected(guarded->protected_names);
    if (!overrides.backup) {
      checks.backup = CheckCopiesOf<BackupGuard>(launcher, control::JobKind::kBackup,
                                                 guarded->backed_up, dry_run);
    }
    if (!overrides.mirror) {
      checks.mirror = CheckCopiesOf<MirrorGuard>(launcher, control::JobKind::kMirror,
                                                 guarded->mirrored, dry_run);
    }
  }
  return launcher::RefuseIfGuarded(what, checks, overrides);
}

}  // namespace hexad::cli
