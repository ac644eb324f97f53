#include "launcher/hosts/admin_directory.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "control/certs/authority.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/hosts/bundle.h"
#include "launcher/machine/random_secret.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "topology/address.h"

namespace hexad::launcher {
namespace {

using control::Authority;
using proto::tls::CertificateFiles;
using proto::tls::Role;

constexpr mode_t kSecretMode = 0600;

bool IsAbsent(const ClusterDir& dir, const std::string& name) {
  std::error_code error;
  return !std::filesystem::exists(absl::StrCat(dir.folder(), "/", name), error) && !error;
}

absl::Status CreateAuthority(const ClusterDir& dir) {
  ASSIGN_OR_RETURN(const auto authority, Authority::Create(std::time(nullptr)));
  absl::Status done =
      process::WriteFileAtomically(dir.folder() + "/ca.key", authority.key(), kSecretMode);
  return done.ok() ? process::WriteFileAtomically(dir.folder() + "/ca.crt", authority.certificate())
                   : done;
}

absl::Status CreatePassword(const ClusterDir& dir) {
  ASSIGN_OR_RETURN(const std::string password, RandomSecret());
  return process::WriteFileAtomically(dir.folder() + "/password", password + "\n", kSecretMode);
}

// Creates the file if it is missing.
absl::StatusOr<std::string> LoadDynamodbKeys(const ClusterDir& dir) {
  const std::string file = DynamodbKeysFileOf(dir);
  RETURN_IF_ERROR(CreateDynamodbKeysIfMissing(dir));
  RETURN_IF_ERROR(AdminAccessKey(dir).status());
  ASSIGN_OR_RETURN(std::string text, process::ReadFile(file));
  if (text.size() <= kMaxBundleBytes / 4) return text;
  return process::WrongUsage(
      {file + " is too large", "a bundle has room for 256 KiB", "remove keys"});
}

// What each bundle gets besides its certificates.
struct SharedSecrets {
  std::string password;
  std::string dynamodb_keys = {};  // empty without DynamoDB
};

// Moving both files of the CA away asks for a new one. If only one is missing, that is an accident,
// unless no bundle was written yet.
absl::Status CreateMissingSecrets(const ClusterDir& dir, HostsPlan& plan) {
  const bool first = dir.record().deployment.serial == 0;
  if (first || (IsAbsent(dir, "ca.crt") && IsAbsent(dir, "ca.key"))) {
    RETURN_IF_ERROR(CreateAuthority(dir));
    plan.new_authority = !first;
  }
  if (!IsAbsent(dir, "password")) return absl::OkStatus();
  plan.new_password = !first;
  return CreatePassword(dir);
}

absl::StatusOr<std::string> ReadSecret(const ClusterDir& dir, const std::string& name) {
  auto text = hexad::process::ReadFile(absl::StrCat(dir.folder(), "/", name));
  if (text.ok()) return text;
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("cannot read ", dir.shown(), "/", name), std::string(text.status().message()),
       "restore it from a backup, or replace the CA as docs/guides/security.md describes"});
}

absl::StatusOr<Authority> LoadAuthority(const ClusterDir& dir) {
  ASSIGN_OR_RETURN(const auto certificate, ReadSecret(dir, "ca.crt"));
  ASSIGN_OR_RETURN(const auto key, ReadSecret(dir, "ca.key"));
  return Authority::Load(certificate, key, dir.shown(), std::time(nullptr));
}

absl::StatusOr<std::string> LoadPassword(const ClusterDir& dir) {
  constexpr size_t kMaxPasswordBytes = 256;
  auto password = ReadSecret(dir, "password");
  if (!password.ok()) return password.status();
  if (password->ends_with('\n')) password->pop_back();
  if (!password->empty() && password->size() <= kMaxPasswordBytes &&
      std::ranges::all_of(*password, absl::ascii_isprint)) {
    return password;
  }
  return process::WrongUsage({dir.shown() + "/password is invalid",
                              "it must be one line of 1 to 256 printable ASCII characters",
                              "correct it"});
}

void AddCertificate(const std::string& directory, const CertificateFiles& issued, TarFiles& files) {
  files[directory + "/ca.crt"] = issued.ca;
  files[directory + "/tls.crt"] = issued.certificate;
  files[directory + "/tls.key"] = issued.key;
}

absl::Status WriteCertificate(const std::string& directory, const CertificateFiles& issued) {
  std::error_code error;
  if (std::filesystem::create_directories(directory, error)) {
    std::filesystem::permissions(directory, std::filesystem::perms::owner_all, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + directory);
  absl::Status done = process::WriteFileAtomically(directory + "/ca.crt", issued.ca);
  if (done.ok())
    done = process::WriteFileAtomically(directory + "/tls.key", issued.key, kSecretMode);
  return done.ok() ? process::WriteFileAtomically(directory + "/tls.crt", issued.certificate)
                   : done;
}

std::string PortLines(int port) {
  return absl::StrCat("PORT=", port, "\nMETRICS_PORT=", port + kHostMetricsOffset, "\n");
}

int PortIn(const std::string& address) {
  return topology::ParseAddress(address).value_or(topology::HostPort()).port;
}

// The variables of the units in cluster-scripts/deploy/systemd. No value needs quotes.
TarFiles EnvironmentFiles(const ClusterRecord& record, const HostRecord& host) {
  const auto options = [&record](const char* role, const std::string& others) {
    const std::string tls =
        record.deployment.insecure ? "" : absl::StrCat(" --tls /etc/hexad/", role);
    return absl::StrCat("CLUSTER_OPTIONS=", absl::StripAsciiWhitespace(tls + others), "\n");
  };
  TarFiles files;
  const std::vector<NodeRecord> nodes = NodesOn(record, host);
  const std::string rate =
      record.fill_rate == 0 ? "" : absl::StrCat(" --fill-rate ", record.fill_rate);
  for (const NodeRecord& node : nodes) {
    files["env/" + node.id] =
        absl::StrCat(PortLines(PortIn(node.address)), "NODES_ON_DISK=", nodes.size(), "\n",
                     options("node", rate));
  }
  std::string compute = " --volume " + record.volume;
  if (const HostedTables& tables = record.deployment.dynamodb; !tables.volumes.empty()) {
    absl::StrAppend(&compute, ",", absl::StrJoin(tables.volumes, ","), " --dynamodb :", tables.port,
                    " --dynamodb-keys /etc/hexad/dynamodb/keys --dynamodb-tls /etc/hexad/dynamodb");
  }
  if (record.repair_after_ms != 0) {
    absl::StrAppend(&compute, " --repair-after ", record.repair_after_ms, "ms");
  }
  files["env/compute"] =
      absl::StrCat("ID=", host.Compute().id, "\n", PortLines(PortIn(host.Compute().address)),
                   options("compute", compute));
  files["env/server"] = absl::StrCat("HOST=", host.name, "\n", options("writer", ""));
  for (const HostedServer& server : record.deployment.servers) {
    files["env/server-" + server.volume] = PortLines(server.mount_port);
  }
  return files;
}

std::vector<std::string> NamesOfServers(const Deployment& deployment) {
  std::vector<std::string> names = deployment.server_names;
  for (const HostRecord& host : deployment.hosts) names.push_back(host.name);
  return names;
}

absl::StatusOr<std::string> MakeBundle(const ClusterRecord& record, const HostRecord& host,
                                       const Authority& authority, const SharedSecrets& secrets) {
  const Deployment& deployment = record.deployment;
  TarFiles files = EnvironmentFiles(record, host);
  files["topology.toml"] = topology::FormatTopology(record.Topology());
  for (const HostRecord& other : deployment.hosts) {
    absl::StrAppend(&files["computes"], other.Compute().id, " ", other.Compute().address, "\n");
  }
  ASSIGN_OR_RETURN(const auto server,
                   authority.IssueForServers(NamesOfServers(deployment), std::time(nullptr)));
  AddCertificate("server", server, files);
  files["server/password"] = secrets.password + "\n";
  if (!secrets.dynamodb_keys.empty()) {
    ASSIGN_OR_RETURN(const auto own,
                     authority.IssueForServers(NamesOfServers(deployment), std::time(nullptr)));
    AddCertificate("dynamodb", own, files);
    files["dynamodb/keys"] = secrets.dynamodb_keys;
  }
  for (const Role role : {Role::kNode, Role::kCompute, Role::kWriter}) {
    if (deployment.insecure) break;
    ASSIGN_OR_RETURN(const auto issued, authority.Issue(role, host.name, std::time(nullptr)));
    AddCertificate(proto::tls::NameOf(role), issued, files);
  }
  return EncodeBundle({deployment.id,
                       deployment.serial,
                       host.name,
                       {},
                       deployment.lineage,
                       host.renamed_from,
                       deployment.Clones()},
                      std::move(files));
}

// libpq's password file. It names each host, so that the password goes to no other.
std::string Pgpass(const Deployment& deployment, const std::string& password) {
  const auto escaped = [](const std::string& field) {
    return absl::StrReplaceAll(field, {{"\\", "\\\\"}, {":", "\\:"}});
  };
  std::string lines;
  for (const std::string& name : NamesOfServers(deployment)) {
    absl::StrAppend(&lines, escaped(name), ":*:*:postgres:", escaped(password), "\n");
  }
  return lines;
}

absl::Status WriteBundles(const ClusterDir& dir, const Authority& authority,
                          const SharedSecrets& secrets) {
  const ClusterRecord& record = dir.record();
  for (const HostRecord& host : record.deployment.hosts) {
    ASSIGN_OR_RETURN(const auto bundle, MakeBundle(record, host, authority, secrets));
    const std::string file = absl::StrCat(dir.folder(), "/", BundleFileOf(host.name));
    RETURN_IF_ERROR(process::WriteFileAtomically(file, bundle, kSecretMode));
  }
  if (!record.deployment.insecure) {
    ASSIGN_OR_RETURN(const auto admin, authority.Issue(Role::kAdmin, "init", std::time(nullptr)));
    RETURN_IF_ERROR(WriteCertificate(dir.tls_dir(), admin));
  }
  return process::WriteFileAtomically(dir.folder() + "/pgpass",
                                      Pgpass(record.deployment, secrets.password), kSecretMode);
}

void RaiseSerial(Deployment& deployment) {
  constexpr size_t kMaxLineage = 100;
  ++deployment.serial;
  deployment.lineage.push_back(RandomId());
  if (deployment.lineage.size() > kMaxLineage) deployment.lineage.erase(deployment.lineage.begin());
}

// REQUIRES: the directory's lock.
absl::Status ApplyPlan(ClusterDir& dir, HostsPlan& plan) {
  RETURN_IF_ERROR(CreateMissingSecrets(dir, plan));
  ASSIGN_OR_RETURN(const auto authority, LoadAuthority(dir));
  ASSIGN_OR_RETURN(const auto password, LoadPassword(dir));
  SharedSecrets secrets{password};
  if (!plan.record.deployment.dynamodb.volumes.empty()) {
    ASSIGN_OR_RETURN(secrets.dynamodb_keys, LoadDynamodbKeys(dir));
  }
  for (const char* part : {"/pids", "/logs"}) {  // absent if only cluster.json was restored
    std::error_code error;
    std::filesystem::create_directory(dir.folder() + part, error);
    if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + dir.folder() + part);
  }
  RaiseSerial(plan.record.deployment);
  absl::Status done = dir.Save(plan.record);
  if (done.ok()) done = dir.EnsureTopologyFile();
  if (done.ok()) done = WriteBundles(dir, authority, secrets);
  for (const std::string& name : plan.old_names) done.Update(DeleteBundle(dir, name));
  if (!done.ok() || plan.replaced.empty()) return done;
  return DeleteBundle(dir, plan.replaced);
}

}  // namespace

std::string BundleFileOf(const std::string& host) {
  return absl::StrReplaceAll(host, {{":", "_"}}) + ".tar";
}

absl::Status DeleteBundle(const ClusterDir& dir, const std::string& host) {
  const std::string file = absl::StrCat(dir.folder(), "/", BundleFileOf(host));
  std::error_code error;
  std::filesystem::remove(file, error);
  return error ? absl::ErrnoToStatus(error.value(), "cannot delete " + file) : absl::OkStatus();
}

absl::StatusOr<HostsPlan> InitDirectory(const std::string& directory, const InitRequest& request,
                                        bool dry_run) {
  auto dir = ClusterDir::Open(directory);
  if (!dir.ok() && !absl::IsNotFound(dir.status())) return dir.status();
  auto plan = PlanHosts(request, dir.ok() ? &dir->record() : nullptr);
  if (!plan.ok() || dry_run) return plan;
  if (!dir.ok()) dir = ClusterDir::Create(directory, plan->record, /*choose_ports=*/false);
  if (!dir.ok()) return dir.status();
  ASSIGN_OR_RETURN(const auto lock, dir->Lock());
  // Another command may have changed the record while we waited.
  RETURN_IF_ERROR(dir->Reload());
  plan = PlanHosts(request, &dir->record());
  if (!plan.ok()) return plan;
  RETURN_IF_ERROR(ApplyPlan(*dir, *plan));
  return plan;
}

absl::StatusOr<int64_t> IssueClientCertificate(const ClusterDir& dir, Role role,
                                               const std::string& name, const std::string& out) {
  if (dir.tls_dir().empty()) {
    return process::Refused({absl::StrCat("the cluster in ", dir.shown(), " does not use TLS"),
                             "it is local, or was created with --insecure",
                             "connect without a certificate"});
  }
  ASSIGN_OR_RETURN(const auto authority, LoadAuthority(dir));
  ASSIGN_OR_RETURN(const auto issued, authority.Issue(role, name, std::time(nullptr)));
  absl::Status done = WriteCertificate(out, issued);
  if (done.ok()) {
    done = process::WriteFileAtomically(out + "/topology.toml",
                                        topology::FormatTopology(dir.record().Topology()));
  }
  if (!done.ok()) return done;
  ASSIGN_OR_RETURN(const auto identity, proto::tls::ReadIdentity(out));
  return identity.expires_s;
}

}  // namespace hexad::launcher
