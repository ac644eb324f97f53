#include "launcher/jobs/host_files.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/dynamodb/addresses.h"
#include "process/messages/explain.h"
#include "process/messages/host_commands.h"

namespace hexad::launcher {
namespace {

struct HostFile {
  std::string from;
  std::string to;  // relative to the hosts' directory
};

// Of a directory, this is the administrator's own certificate, which no host should get.
bool IsAdminDirectory(const control::Peer& peer) { return peer.tls_dir == peer.path + "/admin"; }

std::string PeerCertificateDirectory(const control::JobSpec& spec, const control::Peer& peer) {
  return IsAdminDirectory(peer) ? absl::StrCat(peer.path, "/clients/mirror-", spec.volume)
                                : peer.tls_dir;
}

std::string RegionDirectory(const control::JobSpec& spec, const control::TableRegion& region) {
  return absl::StrCat("replication-", spec.volume, "/", region.label);
}

std::vector<HostFile> RegionFilesOf(const control::JobSpec& spec) {
  std::vector<HostFile> files;
  for (const control::TableRegion& region : spec.replication()->regions) {
    if (!region.has_keys) continue;
    for (const char* name : {kDynamodbKeysFile, "ca.crt"})
      files.push_back({absl::StrCat(region.path, "/", name),
                       absl::StrCat(RegionDirectory(spec, region), "/", name)});
  }
  return files;
}

std::vector<HostFile> HostFilesOf(const control::JobSpec& spec) {
  if (spec.replication() != nullptr) return RegionFilesOf(spec);
  std::vector<HostFile> files;
  if (const control::BackupSpec* backup = spec.backup()) {
    const backup::ArchiveLocation& at = backup->location;
    const std::string to = absl::StrCat("backup-", spec.volume, "/");
    files.push_back({at.key_file, to + "key"});
    if (at.is_s3()) {
      files.push_back({at.credentials_file.empty() ? "CREDENTIALS_FILE" : at.credentials_file,
                       to + "credentials"});
    }
    if (!at.config_file.empty()) files.push_back({at.config_file, to + "config"});
    if (!at.ca_bundle.empty()) files.push_back({at.ca_bundle, to + "ca.crt"});
    return files;
  }
  for (const control::Peer& peer : spec.mirror()->peers) {
    const std::string to = absl::StrCat("mirror-", spec.volume, "/", peer.label, "/");
    std::error_code error;
    const bool is_directory = std::filesystem::is_directory(peer.path, error);
    files.push_back({peer.path + (is_directory ? "/topology.toml" : ""), to + "topology.toml"});
    if (peer.tls_dir.empty()) continue;
    for (const char* name : {"ca.crt", "tls.crt", "tls.key"}) {
      files.push_back({absl::StrCat(PeerCertificateDirectory(spec, peer), "/", name), to + name});
    }
  }
  return files;
}

// The chart mounts one Secret for each directory.
std::vector<std::string> SecretCommands(const control::JobSpec& spec, const process::Pod& pod) {
  std::map<std::string, std::string> directories;
  for (const HostFile& file : HostFilesOf(spec)) {
    const std::filesystem::path path = file.to;
    absl::StrAppend(&directories[path.parent_path()], " --from-file=", path.filename().string());
  }
  std::vector<std::string> commands;
  for (const auto& [directory, files] : directories) {
    commands.push_back(pod.Kubectl("create secret generic SECRET" + files));
    commands.push_back(pod.HelmUpgrade("--set jobs.secrets." + directory + "=SECRET"));
  }
  return commands;
}

}  // namespace

control::JobSpec WithHostFiles(control::JobSpec spec, const std::string& directory) {
  if (auto* backup = std::get_if<control::BackupSpec>(&spec.work)) {
    backup::ArchiveLocation& at = backup->location;
    const std::string own = absl::StrCat(directory, "/backup-", spec.volume);
    at.key_file = own + "/key";
    at.credentials_file = at.is_s3() ? own + "/credentials" : "";
    if (!at.config_file.empty()) at.config_file = own + "/config";
    at.sts_endpoint.clear();  // it gets the host's token, so only the host's own files may name it
    if (!at.ca_bundle.empty()) at.ca_bundle = own + "/ca.crt";
    return spec;
  }
  if (auto* replication = std::get_if<control::ReplicationSpec>(&spec.work)) {
    for (control::TableRegion& region : replication->regions)
      region.path = absl::StrCat(directory, "/", RegionDirectory(spec, region));
    return spec;
  }
  for (control::Peer& peer : std::get<control::MirrorSpec>(spec.work).peers) {
    const std::string own = absl::StrCat(directory, "/mirror-", spec.volume, "/", peer.label);
    peer.path = own + "/topology.toml";
    if (!peer.tls_dir.empty()) peer.tls_dir = own;
  }
  return spec;
}

absl::Status CheckHostFiles(const control::JobSpec& spec, const std::string& directory) {
  const auto check = [](const std::string& path, int mode, const char* verb) {
    if (access(path.c_str(), mode) == 0) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("it cannot ", verb, " ", path, ": ", std::strerror(errno)));
  };
  absl::Status status;
  for (const HostFile& file : HostFilesOf(spec)) {
    status.Update(check(absl::StrCat(directory, "/", file.to), R_OK, "read"));
  }
  if (spec.backup() != nullptr && !spec.backup()->location.is_s3()) {
    status.Update(check(spec.backup()->location.url, W_OK, "write to"));
  }
  return status;
}

std::vector<std::string> CopyCommands(const control::JobSpec& spec,
                                      const std::vector<std::string>& hosts) {
  if (const auto pod = process::PodOf(hosts.empty() ? "" : hosts.front()))
    return SecretCommands(spec, *pod);
  std::vector<std::string> commands;
  if (const control::MirrorSpec* mirror = spec.mirror()) {
    for (const control::Peer& peer : mirror->peers) {
      if (!IsAdminDirectory(peer)) continue;
      commands.push_back(
          process::Command({"cert", "writer", "mirror", "--out",
                            PeerCertificateDirectory(spec, peer), "--dir", peer.path}));
    }
  }
  for (const std::string& host : hosts) {
    for (const HostFile& file : HostFilesOf(spec)) {
      commands.push_back(absl::StrCat("ssh ", process::Quoted("root@" + host),
                                      " install -D -m 600 /dev/stdin ", kHostJobFiles, "/", file.to,
                                      " < ", process::Quoted(file.from)));
    }
  }
  return commands;
}

}  // namespace hexad::launcher
