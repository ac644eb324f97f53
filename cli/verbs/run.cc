// hexad run VOLUME -- COMMAND...: a command whose working folder is a volume. Only it sees the files,
// and it ends if another writer takes the volume.
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "cli/mount_target.h"
#include "cli/syntax/value_options.h"
#include "cli/verbs/verbs.h"
#include "launcher/mounts.h"
#include "launcher/servers/leftovers.h"
#include "launcher/users/allowed_users.h"
#include "launcher/volumes.h"
#include "process/cache_flags.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/users/own_filter.h"

namespace hexad::cli {
namespace {

using process::Failed;

constexpr uint32_t kPageSize = 8192;  // what databases write at once

struct RunOptions {
  std::string volume;
  std::string at;
  std::string user;
  bool force = false;
  bool use_reserve = false;
  process::CacheSettings cache;
  std::vector<std::string> command;
};

// hexad-mount takes this process's place: Ctrl-C, exit code and pid are the command's.
absl::Status BecomeMount(const std::vector<std::string>& words) {
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (const std::string& word : words) argv.push_back(const_cast<char*>(word.c_str()));
  argv.push_back(nullptr);
  execv(argv[0], argv.data());
  return Failed(absl::StatusCode::kInternal,
                {absl::StrCat("cannot start ", words[0]), std::strerror(errno),
                 "build Hexad (cluster-scripts/build), or install it again"});
}

absl::Status RunCommand(const Session& session, const RunOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  ASSIGN_OR_RETURN(auto spec, ParseMountTarget(*launcher, options.volume, options.at));
  if (!spec.at) RETURN_IF_ERROR(launcher::PrepareName(*launcher, spec.volume));
  ASSIGN_OR_RETURN(const auto lock, launcher->Lock());
  if (!spec.at) {
    ASSIGN_OR_RETURN(auto cluster, launcher::ConnectToNodes(launcher->dir()));
    compute::CreateOptions create;
    create.page_size = kPageSize;
    RETURN_IF_ERROR(launcher::EnsureVolume(*launcher, *cluster, spec.volume, create));
  }
  const std::string name = launcher::NameOf(spec);
  ASSIGN_OR_RETURN(auto folder, launcher::MountFolder(launcher->dir(), name));
  spec.folder = std::move(folder);
  spec.hidden = true;
  spec.force = options.force;
  spec.use_reserve = options.use_reserve;
  spec.cache = options.cache;
  spec.user = options.user;
  spec.command = options.command;
  spec.log_level = "warn";  // the terminal is the command's
  RETURN_IF_ERROR(launcher::CheckMayMount(*launcher, spec));
  ASSIGN_OR_RETURN(const auto words, launcher::MountCommand(*launcher, spec));
  const auto self = launcher::Inspect(getpid());
  // With --force a mount may run, and outlive this one: its record stays. Once that mount has ended,
  // this one is found among the folder's processes.
  const bool is_first = launcher->StateOf(name) == launcher::ProcessState::kDown;
  if (self && is_first) {
    launcher::ProcessIdentity identity = self->identity;
    if (!spec.at) identity.writes_to = spec.volume;
    RETURN_IF_ERROR(launcher->dir().Remember(name, identity));
  }
  if (!launcher->record().on_hosts()) {
    setenv(process::kUsersDirVariable, launcher::UsersDir(launcher->dir().folder()).c_str(), 1);
  }
  session.Flush();
  absl::Status failed = BecomeMount(words);
  if (is_first) launcher->dir().Forget(name);
  return failed;
}

}  // namespace

void AddRun(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("run", "Run a command with a volume as its working directory");
  auto options = std::make_shared<RunOptions>();
  verb->add_option("VOLUME", options->volume,
                   "Volume name, created if it does not exist; VOLUME@WHEN is a read-only view as "
                   "of an LSN or time")
      ->required();
  verb->add_option("COMMAND", options->command, "The command and its arguments, after --")
      ->required();
  verb->add_option("--as", options->user, "User to run the command as (default: the caller)");
  AddTimeOption(*verb, options->at,
                "Read-only, as of an LSN, a timestamp or a relative time (-10m)");
  verb->add_flag("--force", options->force, "Take over the volume, fencing its current writer");
  verb->add_flag("--use-reserve", options->use_reserve,
                 "Keep writing when disk space is low, in order to delete data");
  process::AddCacheFlags(*verb, options->cache);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunCommand(session, *options); };
  });
}

}  // namespace hexad::cli
