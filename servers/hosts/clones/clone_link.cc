#include "servers/hosts/clones/clone_link.h"

#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/sockets.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/server_secrets.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {

absl::Status LeaveToCloneManager(const CandidateOptions& options, control::ServerSpec& spec) {
  if (spec.clone_id == 0 || spec.stopped) return absl::OkStatus();
  const auto policy = LoadClonePolicy(options.topology);
  if (policy.ok() && policy->IsOrigin(options.volume)) return absl::OkStatus();
  spec.stopped = true;
  return process::Refused({"the clone managers run this volume", "",
                           "to move it here: " + process::Command({spec.engine, options.volume})});
}

absl::StatusOr<CloneLink> CloneLink::Open(const CandidateOptions& options) {
  CloneLink link(options);
  ASSIGN_OR_RETURN(link.policy_, LoadClonePolicy(options.topology));
  const std::string secrets = link.secrets_dir();
  std::error_code error;
  std::filesystem::remove_all(secrets, error);
  if (!error) std::filesystem::create_directory(secrets, error);
  for (const char* name : {"/ca.crt", "/tls.crt", "/tls.key"}) {
    if (!error) std::filesystem::create_symlink(options.secrets_dir + name, secrets + name, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + secrets);
  return link;
}

absl::Status CloneLink::Reload() {
  ASSIGN_OR_RETURN(policy_, LoadClonePolicy(options_.topology));
  ASSIGN_OR_RETURN(const std::string shared, ReadServerPassword(options_.secrets_dir));
  const std::string own =
      ClonePassword(shared, group_.empty() ? options_.volume : group_, clone_id_);
  const std::string path = secrets_dir() + "/password";
  if (process::ReadFile(path).value_or("") == own) return absl::OkStatus();
  return process::WriteFileAtomically(path, own, {.mode = 0600, .sync = false});
}

absl::Status CloneLink::Admit(control::ServerSpec& spec, bool has_mount) {
  constexpr process::Millis kReloadInterval{2'000};
  constexpr process::Millis kLastReportTime{1'000};  // so that a waiting command sees it idle
  const process::Millis now = MonotonicMillis();
  if (clone_id_ == 0) {
    clone_id_ = spec.clone_id;
    group_ = spec.shard.group;
  }
  if (now >= reload_at_ && clone_id_ != 0) {
    reload_at_ = now + kReloadInterval;
    reloaded_ = Reload();
  }
  absl::Status permitted;
  if (!spec.stopped) permitted = CheckPermitted(policy_, options_.volume, spec);
  if (!permitted.ok() || spec.clone_id != clone_id_) spec.stopped = true;
  if (!spec.stopped || has_mount) needed_at_ = now;
  is_finished_ = is_finished_ || now - needed_at_ >= kLastReportTime;
  permitted.Update(reloaded_);
  return permitted;
}

absl::Status CloneLink::Swap(uint64_t generation, Listeners& listeners) const {
  const process::UniqueFd manager =
      process::ConnectUnix(absl::StrCat(options_.state_dir, "/../../", kManagerSocket),
                           {.timeout = process::Millis(10'000), .type = SOCK_SEQPACKET});
  if (!manager.is_open()) return absl::ErrnoToStatus(errno, "cannot reach the clone manager");
  RETURN_IF_ERROR(listeners.Send(manager.get(), absl::StrCat(options_.volume, " ", generation)));
  return listeners.Receive(manager.get()).status();
}

absl::Status CloneLink::TakeListeners(Listeners& listeners) const { return Swap(0, listeners); }

absl::Status CloneLink::Pause(uint64_t generation, Listeners& listeners) {
  RETURN_IF_ERROR(Swap(generation, listeners));
  is_finished_ = true;
  return absl::OkStatus();
}

}  // namespace hexad::servers
