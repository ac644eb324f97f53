#include "launcher/dynamodb/serve_tables.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/tables/store.h"
#include "control/admin_client.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/tables_status.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/plan_cluster.h"
#include "launcher/starter.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kTablesTimeout{20'000};

// False if it is empty and can be formatted.
absl::StatusOr<bool> HasTables(const Launcher& launcher, const std::string& volume) {
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), volume));
  ASSIGN_OR_RETURN(const Lsn newest, view.ConfirmNewest());
  const bool is_empty = newest.IsNone();
  if (is_empty && view.state().page_size() == dynamodb::kTablePageBytes &&
      !FindServerSpec(launcher, volume).ok())
    return false;
  if (!is_empty) {
    ASSIGN_OR_RETURN(const auto first, view.ReadPage(0, 0));
    if (first.data().starts_with(dynamodb::kTablesMagic)) return true;
  }
  return process::Refused(
      {"volume " + volume + " cannot hold DynamoDB tables",
       is_empty ? "they need an unused volume with 8 KiB pages" : "it holds other data",
       "choose a new name: " + process::Command({"dynamodb", "NAME"})});
}

absl::Status FormatTables(Launcher& launcher, const std::string& volume) {
  v1::WritePagesRequest request;
  request.set_volume(volume);
  for (const dynamodb::Pager::Change& change : dynamodb::FirstPages()) {
    v1::PageRange& range = *request.add_ranges();
    range.set_page(change.page);
    range.set_data(change.now);
  }
  return launcher.client().WritePages(request, kTablesTimeout).status();
}

// A compute listens only if it had its address when it started.
absl::Status RestartComputes(Launcher& launcher) {
  ProcessNames outdated;
  for (const auto& [process, text] : launcher.record().dynamodb) {
    if (process == kEndpoint) continue;
    const auto address = ParseAddress(text);
    if (launcher.StateOf(process) == ProcessState::kUp && address && PortIsFree(address->port))
      outdated.push_back(process);
  }
  if (outdated.empty()) return absl::OkStatus();
  launcher.options().say("restarting the compute once, to add DynamoDB; its SQL sessions end");
  RETURN_IF_ERROR(launcher.Stop(outdated));
  for (const std::string& compute : outdated) RETURN_IF_ERROR(launcher.Start({compute}));
  return absl::OkStatus();
}

}  // namespace

bool HoldsTables(const Launcher& launcher, const std::string& volume) {
  return HasTables(launcher, volume).value_or(false);
}

absl::StatusOr<std::string> ServeTables(Launcher& launcher, const std::string& volume) {
  RETURN_IF_ERROR(CheckVolumeName(volume));
  if (volume.starts_with(dynamodb::kBackupPrefix))
    return process::Refused({"the name " + volume + " is reserved for a backup", "",
                             process::Command({"clone", volume, "NAME"})});
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  if (launcher.WriterState() != ProcessState::kUp) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {"DynamoDB needs the compute, which does not run", "", process::Command({"up"})});
  }
  RETURN_IF_ERROR(CheckIsNoGroup(launcher, volume));
  ClusterRecord record = launcher.record();
  RETURN_IF_ERROR(record.on_hosts() ? DynamodbAccessOf(launcher.dir()).status()
                                    : AssignDynamodbAddresses(record));
  ASSIGN_OR_RETURN(const auto cluster, ConnectToNodes(launcher.dir()));
  RETURN_IF_ERROR(
      EnsureVolume(launcher, *cluster, volume, {.page_size = dynamodb::kTablePageBytes}));
  RETURN_IF_ERROR(control::CheckPrimary(launcher.cluster(), volume));
  // Before the compute takes it from any other writer, and again once recovery has found all its commits.
  RETURN_IF_ERROR(HasTables(launcher, volume).status());
  RETURN_IF_ERROR(launcher.client().OpenVolume(volume, kTablesTimeout));
  ASSIGN_OR_RETURN(const bool has_tables, HasTables(launcher, volume));
  if (!has_tables) RETURN_IF_ERROR(FormatTables(launcher, volume));
  // Each start then opens it, so that its items expire without a client.
  if (std::ranges::count(VolumesToOpen(record), volume) == 0) record.clones.push_back(volume);
  RETURN_IF_ERROR(launcher.Save(record));
  RETURN_IF_ERROR(RestartComputes(launcher));
  if (!record.dynamodb.empty()) RETURN_IF_ERROR(StartEndpoint(launcher, kCompute));
  ASSIGN_OR_RETURN(const dynamodb::ApiAccess access, DynamodbAccessOf(launcher.dir()));
  dynamodb::ApiClient client(access, volume, {.gives_up = launcher.options().interrupted});
  const absl::Status checked = client.CheckHealth().status();
  if (checked.ok()) return access.Url(client.address(), volume);
  return process::Failed(absl::StatusCode::kUnavailable,
                         DynamodbProblem(record, std::string(checked.message())));
}

}  // namespace hexad::launcher
