#include "launcher/hosts/join.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/hosts/bundle.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/mount_table.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr char kServiceUser[] = "hexad";

// Nodes and computes run as the service user, and read their keys through its group. Servers run as
// root. A setgid directory gives a new file that group before it is renamed into place.
struct Access {
  mode_t directory;
  mode_t file;
  bool service_group;
};

Access AccessOf(const std::string& path) {
  if (path.starts_with("node/") || path.starts_with("compute/") || path.starts_with("dynamodb/"))
    return {02750, 0640, true};
  if (path.starts_with("writer/") || path.starts_with("server/")) return {0700, 0600, false};
  return {0755, 0644, false};
}

absl::StatusOr<Bundle> LoadBundle(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string archive(kMaxBundleBytes + 1, '\0');
  if (in) in.read(archive.data(), std::ssize(archive));
  if (!in.is_open() || in.bad()) {
    return process::WrongUsage({"cannot read " + process::Quoted(path), std::strerror(errno),
                                "copy this host's bundle from the directory of hexad init"});
  }
  archive.resize(static_cast<size_t>(in.gcount()));
  auto bundle = DecodeBundle(archive);
  if (bundle.ok()) return bundle;
  return process::WrongUsage(
      {process::Quoted(path) + " is not a valid bundle", std::string(bundle.status().message()),
       "copy it again from the directory of hexad init; nothing was changed"});
}

std::string NodeUnitsOf(const Manifest& manifest) {
  std::set<std::string> units = manifest.Units();
  std::erase_if(units, [](const std::string& unit) { return !unit.starts_with("hexad-node@"); });
  return absl::StrJoin(units, " ");
}

// Beyond a renewal of the certificates.
std::string DescribeChanges(const Manifest& installed, const Manifest& next) {
  std::vector<std::string> changes;
  for (const auto& [path, checksum] : installed.checksums) {
    const auto found = next.checksums.find(path);
    if (found == next.checksums.end()) {
      changes.push_back(UnitOfFile(path).empty() ? "delete " + path : "stop " + UnitOfFile(path));
    } else if (found->second != checksum && path.find("/tls.") == std::string::npos) {
      changes.push_back("change " + path);
    }
  }
  for (const std::string& unit : next.Units()) {
    if (!installed.Units().contains(unit)) changes.push_back("start " + unit);
  }
  return "it would " +
         (changes.empty() ? "only replace certificates" : absl::StrJoin(changes, ", "));
}

// Returns the manifest of the previous join, if there was one.
absl::StatusOr<std::optional<Manifest>> CheckSuccessor(const JoinRequest& request,
                                                       const Manifest& next,
                                                       const std::string& directory) {
  const std::string file = absl::StrCat(directory, "/", kManifestFile);
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return std::nullopt;
  const auto text = hexad::process::ReadFile(file);
  const auto installed = text.ok() ? DecodeManifest(*text) : text.status();
  // A new directory numbers its nodes anew, and would replace those that have data by empty ones.
  if (installed.ok() && installed->deployment != next.deployment &&
      NodeUnitsOf(*installed) != NodeUnitsOf(next)) {
    return process::Refused(
        {process::Quoted(request.bundle) + " belongs to another cluster, and has other nodes",
         absl::StrCat("it would stop ", NodeUnitsOf(*installed), " and start ", NodeUnitsOf(next),
                      ", which --force does not allow"),
         "restore that cluster's cluster.json; to reuse this host, first retire it as "
         "docs/guides/deploy.md describes"});
  }
  if (request.force) return installed.ok() ? std::optional(*installed) : std::nullopt;
  const std::string bundle = process::Quoted(request.bundle);
  const std::string force = absl::StrCat("; to install it anyway: hexad join ", bundle, " --force");
  if (!installed.ok()) {
    return process::Refused({"cannot tell which cluster this host belongs to",
                             absl::StrCat(file, ": ", installed.status().message()),
                             "check that the bundle is this host's" + force});
  }
  if (installed->deployment != next.deployment) {
    return process::Refused({bundle + " belongs to another cluster",
                             "this host's processes would lose contact with their current cluster",
                             "use the bundle from that cluster's directory" + force});
  }
  const bool is_renamed =
      installed->host == next.renamed_from && NodeUnitsOf(*installed) == NodeUnitsOf(next);
  if (installed->host != next.host && !is_renamed) {
    return process::Refused({absl::StrCat(bundle, " is for another host, ", next.host),
                             "this host joined as " + installed->host,
                             "use its own bundle" + force});
  }
  if (installed->serial > next.serial) {
    return process::Refused(
        {bundle + " is older than the installed bundle",
         absl::StrCat("its serial is ", next.serial, ", and the installed one's is ",
                      installed->serial, "; ", DescribeChanges(*installed, next)),
         "copy the newest bundle" + force});
  }
  if (!next.MayDescendFrom(*installed)) {
    return process::Refused(
        {bundle + " was made from an old copy of the cluster's directory",
         DescribeChanges(*installed, next),
         "use the newest copy, or repeat the options of hexad init that it missed" + force});
  }
  return std::optional(*installed);
}

absl::Status RunTool(const std::vector<std::string>& argv, const std::string& next) {
  const process::ProgramResult result = process::RunProgram(argv);
  if (result.ok) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kInternal,
                         {absl::StrJoin(argv, " ") + " failed", result.text, next});
}

absl::Status CheckSystemdHost() {
  if (geteuid() != 0) {
    return process::Refused({"hexad join needs root",
                             "it writes /etc/hexad and enables systemd units", "run it with sudo"});
  }
  if (access("/run/systemd/system", F_OK) != 0) {
    return process::Refused({"this host does not run systemd",
                             "hexad join starts its processes as units",
                             "to install only the files, add --root /"});
  }
  return RunTool({"systemctl", "cat", "hexad-compute.service"},
                 "install Hexad's Debian package, which has the units");
}

absl::StatusOr<gid_t> EnsureServiceUser() {
  if (getpwnam(kServiceUser) == nullptr) {
    RETURN_IF_ERROR(RunTool({"/usr/sbin/useradd", "--system", "--user-group", "--home-dir",
                             "/var/lib/hexad", "--shell", "/usr/sbin/nologin", kServiceUser},
                            "create the system user hexad, then join again"));
  }
  const passwd* user = getpwnam(kServiceUser);
  if (user != nullptr) return user->pw_gid;
  return process::Failed(absl::StatusCode::kInternal, {"the user hexad does not exist",
                                                       "useradd reported success", "join again"});
}

absl::Status SetAccess(const std::string& path, mode_t mode, std::optional<gid_t> group) {
  if ((!group || chown(path.c_str(), 0, *group) == 0) && chmod(path.c_str(), mode) == 0) {
    return absl::OkStatus();
  }
  return absl::ErrnoToStatus(errno, "cannot set the owner and mode of " + path);
}

// Without `service_group`, the owners are left as they are.
absl::Status InstallFile(const std::string& path, const std::string& contents,
                         std::optional<gid_t> service_group, const JoinResult& result) {
  const Access access = AccessOf(path);
  std::optional<gid_t> group = service_group;
  if (group && !access.service_group) group = 0;
  const std::string file = absl::StrCat(result.directory, "/", path);
  const std::string parent = std::filesystem::path(file).parent_path();
  std::error_code error;
  std::filesystem::create_directories(parent, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + parent);
  absl::Status status = SetAccess(parent, access.directory, group);
  if (status.ok() && result.changed.contains(path)) {
    status = process::WriteFileAtomically(file, contents, access.file);
  }
  return status.ok() ? SetAccess(file, access.file, group) : status;
}

JoinResult PlanJoin(const Bundle& bundle, const std::optional<Manifest>& before,
                    const std::string& directory) {
  JoinResult result{.host = bundle.manifest.host, .directory = directory};
  result.units = bundle.manifest.Units();
  for (const auto& [path, contents] : bundle.files) {
    const auto now = hexad::process::ReadFile(absl::StrCat(directory, "/", path));
    if (now.ok() && *now == contents) continue;
    result.changed.insert(path);
    if (now.ok()) result.to_restart.insert(UnitOfFile(path));
    if (!now.ok() || path != "env/server") continue;
    for (const std::string& unit : result.units) {
      if (unit.starts_with("hexad-server@") || unit == "hexad-runner" || unit == "hexad-clones") {
        result.to_restart.insert(unit);
      }
    }
  }
  if (result.to_restart.contains("hexad-clones")) result.to_restart.insert("hexad-clone@*");
  result.to_restart.erase("");
  if (before) result.disabled = before->Units();
  std::erase_if(result.disabled, [&](const auto& unit) { return result.units.contains(unit); });
  return result;
}

absl::Status InstallFiles(const Bundle& bundle, const std::optional<Manifest>& before,
                          std::optional<gid_t> group, const JoinResult& result) {
  for (const auto& [path, contents] : bundle.files) {
    if (path == kManifestFile) continue;
    RETURN_IF_ERROR(InstallFile(path, contents, group, result));
  }
  for (const auto& [path, checksum] : before.value_or(Manifest()).checksums) {
    const std::string file = absl::StrCat(result.directory, "/", path);
    if (!bundle.files.contains(path) && unlink(file.c_str()) != 0 && errno != ENOENT) {
      return absl::ErrnoToStatus(errno, "cannot delete " + file);
    }
  }
  return InstallFile(kManifestFile, bundle.files.at(kManifestFile), group, result);
}

// Without its disk, a node would be rebuilt on the root file system. No join removes this condition,
// because the disk may be missing right then.
absl::Status RequireMountedDisks(const std::set<std::string>& units) {
  const process::MountTable mounts = process::MountTable::Of();
  for (const std::string& unit : units) {
    if (!unit.starts_with("hexad-node@")) continue;
    std::string disk = "/var/lib/hexad/" + unit.substr(unit.find('@') + 1);
    if (!mounts.At(disk)) disk = "/var/lib/hexad";
    const std::string directory = absl::StrCat("/etc/systemd/system/", unit, ".service.d");
    const std::string file = directory + "/hexad-disk.conf";
    if (!mounts.At(disk) || access(file.c_str(), F_OK) == 0) continue;
    if (mkdir(directory.c_str(), 0755) != 0 && errno != EEXIST)
      return absl::ErrnoToStatus(errno, "cannot create " + directory);
    RETURN_IF_ERROR(process::WriteFileAtomically(
        file, absl::StrCat("# From hexad join. Delete it if the data no longer has a disk of its "
                           "own.\n[Unit]\nAssertPathIsMountPoint=",
                           disk, "\n")));
  }
  return absl::OkStatus();
}

absl::Status SwitchUnits(const std::string& action, const std::set<std::string>& units) {
  if (units.empty()) return absl::OkStatus();
  std::vector<std::string> argv = {"systemctl", action, "--now"};
  for (const std::string& unit : units) argv.push_back(unit + ".service");
  return RunTool(argv, "see journalctl -u 'hexad-*', then join again");
}

}  // namespace

absl::StatusOr<JoinResult> JoinHost(const JoinRequest& request) {
  ASSIGN_OR_RETURN(const auto bundle, LoadBundle(request.bundle));
  const bool with_systemd = request.root.empty();
  const std::string directory =
      std::filesystem::path(with_systemd ? "/" : request.root) / "etc/hexad";
  ASSIGN_OR_RETURN(const auto before, CheckSuccessor(request, bundle.manifest, directory));
  JoinResult result = PlanJoin(bundle, before, directory);
  if (request.dry_run) return result;
  std::optional<gid_t> group;
  if (with_systemd) {
    RETURN_IF_ERROR(CheckSystemdHost());
    ASSIGN_OR_RETURN(const auto created, EnsureServiceUser());
    group = created;
    RETURN_IF_ERROR(SwitchUnits("disable", result.disabled));
  }
  // A stricter umask would hide a new file from its readers until SetAccess.
  const mode_t old_umask = umask(022);
  absl::Status status = InstallFiles(bundle, before, group, result);
  if (status.ok() && with_systemd) status = RequireMountedDisks(result.units);
  umask(old_umask);
  if (status.ok() && with_systemd) status = SwitchUnits("enable", result.units);
  if (!status.ok()) return status;
  return result;
}

}  // namespace hexad::launcher
