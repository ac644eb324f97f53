#include "cli/hosts/subcommands.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "launcher/hosts/host_list.h"
#include "launcher/machine/runner_name.h"
#include "launcher/plan_cluster.h"
#include "launcher/record_json.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/messages/host_commands.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "proto/tls/certificate.h"

namespace hexad::cli {
namespace {

enum class OnHosts : uint8_t {
  kWorks,
  kOffline,    // works without the administrator's certificate
  kSystemd,    // `text` is the command for a unit; mounts and benches started here are still ours
  kLocalOnly,  // `text` says what to do instead
  kReplaced,   // `text` has the words of the subcommand to run instead
  kAddHost,
  kWipe,
};

struct SubcommandRow {
  std::string_view path;
  OnHosts handling = OnHosts::kWorks;
  const char* text = "";
  const char* why = "systemd runs its processes on other hosts";
};

constexpr char kTestCluster[] = "up --faults --dir lab";

constexpr auto kSubcommandRows = std::to_array<SubcommandRow>({
    {"init", OnHosts::kOffline},
    {"join", OnHosts::kOffline},
    {"cert", OnHosts::kOffline},
    {"up"},
    {"status"},
    {"doctor"},
    {"console"},
    {"replace"},
    {"hold"},
    {"recover"},
    {"upgrade"},
    {"node drain"},
    {"node remove"},
    {"node spread"},
    {"volume create"},
    {"volume list"},
    {"volume show"},
    {"volume retain"},
    {"volume protect"},
    {"volume unprotect"},
    {"volume drop"},
    {"volume undrop"},
    {"snapshot create"},
    {"snapshot list"},
    {"snapshot drop"},
    {"bisect"},
    {"backtrack"},
    {"clone"},
    {"history"},
    {"backup start"},
    {"backup stop"},
    {"backup snapshot"},
    {"backup list", OnHosts::kOffline},
    {"backup forget", OnHosts::kOffline},
    {"backup verify", OnHosts::kOffline},
    {"backup expire", OnHosts::kOffline},
    {"backup rekey", OnHosts::kOffline},
    {"restore"},
    {"mirror start"},
    {"mirror stop"},
    {"mirror switch"},
    {"mirror promote"},
    {"postgres"},
    {"mariadb"},
    {"mysql"},
    {"redis"},
    {"dynamodb import"},
    {"dynamodb export"},
    {"dynamodb top"},
    {"dynamodb replicate"},
    {"dynamodb"},
    {"serve", OnHosts::kOffline},  // its form for hosts ignores the directory
    {"runner", OnHosts::kOffline},
    {"sqlite"},
    {"page"},
    {"verify"},
    {"mount"},
    {"umount", OnHosts::kOffline},
    {"run"},
    {"bench write"},
    {"bench read"},
    {"bench replica-lag"},
    {"bench time-travel"},
    {"bench sweep", OnHosts::kOffline},  // on a local cluster of its own
    {"node add", OnHosts::kAddHost, "", "nodes come with their host"},
    {"logs", OnHosts::kSystemd, "journalctl -u"},
    {"kill", OnHosts::kSystemd, "systemctl kill -s KILL"},
    {"pause", OnHosts::kSystemd, "systemctl kill -s STOP"},
    {"resume", OnHosts::kSystemd, "systemctl kill -s CONT"},
    {"restart", OnHosts::kSystemd, "systemctl restart"},
    {"down", OnHosts::kLocalOnly, "on each host: systemctl stop 'hexad-*'"},
    {"wipe", OnHosts::kWipe},
    {"sql", OnHosts::kReplaced, "postgres",
     "its computes have no SQL endpoint, which would let any local user backtrack a volume"},
    {"cut", OnHosts::kReplaced, kTestCluster},
    {"slow", OnHosts::kReplaced, kTestCluster},
    {"heal", OnHosts::kReplaced, kTestCluster},
    {"disk fail", OnHosts::kReplaced, kTestCluster},
    {"disk full", OnHosts::kReplaced, kTestCluster},
    {"disk corrupt", OnHosts::kReplaced, kTestCluster},
    {"chaos", OnHosts::kOffline},  // on a local cluster of its own
    {"demo", OnHosts::kReplaced, "demo --dir lab"},
    {"bench overwrites", OnHosts::kReplaced, kTestCluster, "it reads the nodes' I/O from /proc"},
    {"bench scrub", OnHosts::kReplaced, kTestCluster, "it restarts the nodes, which systemd runs"},
});

const SubcommandRow* RowOf(const std::vector<std::string>& words) {
  const std::string line = absl::StrJoin(words, " ") + " ";
  const auto* const row = std::ranges::find_if(kSubcommandRows, [&](const SubcommandRow& one) {
    return line.starts_with(std::string(one.path) + " ");
  });
  return row == kSubcommandRows.end() ? nullptr : &*row;
}

// Opening a directory looks at every process, which a local command should not pay for twice. The
// subcommand reports a directory that cannot be opened.
std::optional<launcher::ClusterDir> OpenIfOnHosts(const std::string& directory) {
  const auto text = process::ReadFile(directory + "/cluster.json");
  const auto record = text.ok() ? launcher::DecodeRecord(*text) : text.status();
  if (!record.ok() || !record->on_hosts()) return std::nullopt;
  auto dir = launcher::ClusterDir::Open(directory);
  return dir.ok() ? std::optional(*std::move(dir)) : std::nullopt;
}

// A mount or bench that was started from this directory.
bool IsLocalProcess(const launcher::ClusterDir& dir, const std::string& name) {
  std::error_code error;
  return name == launcher::kBench || dir.StateOf(name) != launcher::ProcessState::kDown ||
         std::filesystem::exists(dir.log_file(name), error);
}

std::optional<std::string> SystemdCommand(const launcher::ClusterDir& dir, const char* command,
                                          const std::string& target) {
  const launcher::ClusterRecord& record = dir.record();
  std::vector<std::string> lines;
  for (const std::string& process :
       launcher::ResolveTarget(dir, target).value_or(launcher::ProcessNames())) {
    const launcher::HostRecord* host = record.HostOf(process);
    if (host == nullptr) continue;
    const bool is_node = record.FindNode(process) != nullptr;
    lines.push_back(
        absl::StrCat("ssh ", process::Quoted("root@" + host->name), " ", command, " ",
                     is_node ? process::Quoted("hexad-node@" + process) : "hexad-compute"));
  }
  if (!lines.empty()) return absl::StrJoin(lines, "; ");
  if (target == launcher::kCompute)
    return absl::StrCat("on each host: ", command, " hexad-compute");
  if (IsLocalProcess(dir, target)) return std::nullopt;
  if (target == launcher::kRunner || target == launcher::kRunnerAlias) {
    return absl::StrCat("on each host: ", command, " hexad-runner");
  }
  std::string volume = target.substr(0, target.find('.'));  // a replica is VOLUME.N
  if (!launcher::CheckVolumeName(volume).ok()) volume = "VOLUME";
  if (volume == target && std::string_view(command).ends_with("restart")) return std::nullopt;
  return absl::StrCat("for a server, on its host: ", command, " 'hexad-*@", volume, "'");
}

// It deletes nothing, and first checks that the other zones have everything.
std::string WipeCommand(const launcher::ClusterRecord& record, const std::string& node) {
  const launcher::HostRecord* host = record.HostOf(node);
  if (host == nullptr || record.FindNode(node) == nullptr)
    return "name one node, or see \"Replace a disk\" in docs/guides/deploy.md";
  std::string others;
  for (const launcher::NodeRecord& other : record.nodes) {
    if (other.az != host->az) absl::StrAppend(&others, " ", other.id);
  }
  const std::string steps = absl::Substitute(
      "systemctl stop hexad-node@$0 && mv -T /var/lib/hexad/$0 /var/lib/hexad/$0.old && "
      "systemctl start hexad-node@$0",
      node);
  return absl::StrCat("printf '%s\\n'", others, " | xargs -I NODE ",
                      process::Command({"status", "--wait", "--node", "NODE"}), " && ssh ",
                      process::Quoted("root@" + host->name), " ", process::Quoted(steps));
}

// For a subcommand that would need systemd, or a change of the bundles.
std::string KubernetesCommand(const launcher::ClusterRecord& record, const process::Pod& first,
                              std::string_view path, const std::string& target) {
  if (path == "init")
    return first.HelmUpgrade("-f VALUES") + ", with its servers, dynamodb or clones";
  if (path == "down") return first.HelmUpgrade("--set recovery=true") + " stops all but the nodes";
  if (path == "cert") return first.Kubectl("get secret " + first.release() + "-writer-tls -o yaml");
  if (path.starts_with("node "))
    return "see Limits in docs/guides/kubernetes.md: the chart has six nodes";
  if (path == "pause" || path == "resume")
    return process::Command(absl::StrSplit(kTestCluster, ' '));
  const launcher::HostRecord* host = record.HostOf(target);
  const auto pod = host == nullptr ? std::nullopt : process::PodOf(host->name);
  const std::string name = pod ? pod->name : "POD";
  if (path == "logs") return first.Kubectl("logs --all-containers " + name);
  if (path != "wipe") return first.Kubectl("delete pod " + name);
  return absl::StrCat(first.Kubectl("delete statefulset " + first.service + " --cascade=orphan"),
                      " && ", first.Kubectl(absl::StrCat("delete pod/", name, " pvc/data-", name)),
                      " && ", first.HelmUpgrade("--wait"));
}

// The subcommand's path, and its first positional argument if it has one.
std::vector<std::string> ParsedWords(const CLI::App& app) {
  std::vector<std::string> words;
  const CLI::App* at = &app;
  while (!at->get_subcommands().empty()) {
    at = at->get_subcommands().front();
    words.push_back(at->get_name());
  }
  for (const CLI::Option* option : at->get_options()) {
    if (!option->get_positional() || option->results().empty()) continue;
    words.push_back(option->results().front());
    break;
  }
  return words;
}

}  // namespace

std::vector<std::string> ClassifiedSubcommands() {
  std::vector<std::string> paths;
  paths.reserve(kSubcommandRows.size());
  for (const SubcommandRow& row : kSubcommandRows) paths.emplace_back(row.path);
  return paths;
}

std::optional<std::string> InsteadOnHosts(const launcher::ClusterDir& dir,
                                          const std::vector<std::string>& words) {
  const SubcommandRow* row = RowOf(words);
  if (row == nullptr || std::ranges::count(words, "--dir") != 0) return std::nullopt;
  if (row->handling == OnHosts::kReplaced) return process::Command(absl::StrSplit(row->text, ' '));
  const std::string target = words.size() > 1 ? words[1] : "";
  std::optional<std::string> instead;
  if (row->handling == OnHosts::kLocalOnly) instead = row->text;
  if (row->handling == OnHosts::kSystemd) instead = SystemdCommand(dir, row->text, target);
  if (row->handling == OnHosts::kWipe) instead = WipeCommand(dir.record(), target);
  const bool needs_bundles = row->path == "init" || row->path == "cert" ||
                             row->path == "node add" || row->path == "node remove";
  if (const auto pod = dir.record().deployment.FirstPod(); pod && (instead || needs_bundles))
    return KubernetesCommand(dir.record(), *pod, row->path, target);
  if (row->handling != OnHosts::kAddHost) return instead;
  const bool has_zone = words.size() > 2 && words[words.size() - 2] == "--az";
  return process::Command({"init", "--hosts",
                           absl::StrCat(launcher::FormatHostList(dir.record().deployment.hosts),
                                        ",", has_zone ? words.back() : "ZONE", "=HOST")});
}

absl::Status CheckRunsOnHosts(const CLI::App& app, const std::string& directory) {
  const auto dir = OpenIfOnHosts(directory);
  if (!dir) return absl::OkStatus();
  const std::vector<std::string> words = ParsedWords(app);
  const SubcommandRow* row = RowOf(words);
  if (row == nullptr) {
    return process::Refused({"this subcommand does not support a cluster on hosts", "", ""});
  }
  if (auto instead = InsteadOnHosts(*dir, words)) {
    if (dir->record().deployment.FirstPod()) {
      return process::Refused(
          {absl::StrCat("hexad ", std::string(row->path), " does not apply on Kubernetes"), "",
           *std::move(instead)});
    }
    return process::Refused({absl::StrCat("hexad ", std::string(row->path), " does not apply to ",
                                          directory, ", a cluster on hosts"),
                             row->why, *std::move(instead)});
  }
  if (row->handling != OnHosts::kWorks) return absl::OkStatus();
  if (row->path != "recover" && row->path != "status") {
    RETURN_IF_ERROR(dir->CheckNotRecovering());
  }
  if (dir->tls_dir().empty()) return absl::OkStatus();
  absl::Status usable = proto::tls::ReadIdentity(dir->tls_dir()).status();
  if (usable.ok()) return usable;
  return process::Failed(
      usable.code(), {"the administrator's certificate is unusable", std::string(usable.message()),
                      "issue a new one: " + process::Command({"init"})});
}

void SuggestHostCommands(const std::string& directory) {
  auto dir = OpenIfOnHosts(directory);
  if (!dir) return;
  process::RewriteCommandsWith([dir = *std::move(dir)](const std::vector<std::string>& words) {
    return InsteadOnHosts(dir, words);
  });
}

}  // namespace hexad::cli
