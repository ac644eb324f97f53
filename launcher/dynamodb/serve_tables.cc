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

// A compute gets its address and its file of keys when it starts. Those with other keys stop before the
// record changes, so that no listener ever leads to one that checks too little.
absl::Status SaveAndRestart(Launcher& launcher, const ClusterRecord& record) {
  const bool changes_keys =
      record.dynamodb_listener.has_keys != launcher.record().dynamodb_listener.has_keys;
  ProcessNames outdated;
  for (const auto& [process, text] : record.dynamodb) {
    if (process == kEndpoint) continue;
    const ProcessState state = launcher.StateOf(process);
    const auto address = ParseAddress(text);
    if (changes_keys ? state != ProcessState::kDown
                     : state == ProcessState::kUp && address && PortIsFree(address->port))
      outdated.push_back(process);
  }
  if (!outdated.empty()) {
    launcher.options().say("restarting the compute once, for DynamoDB; its SQL sessions end");
    RETURN_IF_ERROR(launcher.Stop(outdated));
  }
  RETURN_IF_ERROR(launcher.Save(record));
  if (!record.dynamodb.empty()) RETURN_IF_ERROR(StartEndpoint(launcher, kCompute));
  for (const std::string& compute : outdated) RETURN_IF_ERROR(launcher.Start({compute}));
  return absl::OkStatus();
}

// Returns the volume's URL.
absl::StatusOr<std::string> CheckServed(const Launcher& launcher, const std::string& volume) {
  const ClusterRecord& record = launcher.record();
  ASSIGN_OR_RETURN(const dynamodb::ApiAccess access, DynamodbAccessOf(launcher.dir()));
  dynamodb::ApiClient client(access, volume, {.gives_up = launcher.options().interrupted});
  if (const absl::Status checked = client.CheckHealth().status(); !checked.ok())
    return process::Failed(absl::StatusCode::kUnavailable,
                           DynamodbProblem(record, std::string(checked.message())));
  return access.Url(client.address(), volume);
}

}  // namespace

bool HoldsTables(const Launcher& launcher, const std::string& volume) {
  return HasTables(launcher, volume).value_or(false);
}

absl::StatusOr<std::string> ServeTables(Launcher& launcher, const std::string& volume,
                                        const AccessChange& change) {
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
  ASSIGN_OR_RETURN(record.dynamodb_listener, PlanListener(record, change));
  if (record.dynamodb_listener.has_keys) {
    RETURN_IF_ERROR(CreateDynamodbKeysIfMissing(launcher.dir()));
    RETURN_IF_ERROR(AdminAccessKey(launcher.dir()).status());
  }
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
  // Each start then opens it, so that its items expire without a client. That would count as a branch's use.
  ASSIGN_OR_RETURN(const compute::VolumeEntry entry, cluster->Find(volume));
  if (entry.policy.expire_ms == 0 && std::ranges::count(VolumesToOpen(record), volume) == 0)
    record.clones.push_back(volume);
  RETURN_IF_ERROR(SaveClusterSettings(launcher, change));
  RETURN_IF_ERROR(SaveAndRestart(launcher, record));
  return CheckServed(launcher, volume);
}

absl::Status CheckTablesListener(const Launcher& launcher, const std::string& volume) {
  const TablesListener& listener = launcher.record().dynamodb_listener;
  if (listener.address.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(dynamodb::ApiAccess access, DynamodbAccessOf(launcher.dir()));
  access.addresses = {OwnAddressOf(listener)};
  dynamodb::ApiClient client(access, volume, {.gives_up = launcher.options().interrupted});
  const absl::Status listens = client.CheckHealth().status();
  if (listens.ok()) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {"DynamoDB is not served at " + listener.address, std::string(listens.message()),
       process::Command({"dynamodb", volume, "--listen", "HOST:PORT|none"})});
}

}  // namespace hexad::launcher
