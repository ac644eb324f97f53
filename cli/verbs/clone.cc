// hexad clone VOLUME NEW [--at LSN|TIME|-5m]: a new volume that begins as another one was, without
// copying anything (docs/internals/forks.md).
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/status_view.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "control/admin_client.h"
#include "control/base/explain.h"
#include "control/status/picture.h"
#include "control/volume_view.h"
#include "launcher/look.h"
#include "launcher/plan_cluster.h"
#include "launcher/server_files.h"
#include "launcher/servers/site_commands.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using control::Failed;

struct CloneOptions {
  std::string volume;
  std::string name;
  std::string at;
  bool dry_run = false;
};

absl::Status CannotClone(const CloneOptions& options, const absl::Status& why) {
  if (absl::IsUnavailable(why) && !control::StoryOf(why).next.empty()) return why;
  const std::string next = absl::IsAlreadyExists(why) || absl::IsNotFound(why)
                               ? control::Command({"volume", "list"})
                               : control::Command({"history", options.volume});
  return Failed(why.code(), {absl::StrCat("cannot clone volume ", options.volume),
                             std::string(why.message()), next});
}

// What the clone's own keys hold on all disks; nothing if its segments do not tell.
std::optional<uint64_t> CopiedBytes(launcher::Launcher& launcher, const std::string& clone) {
  const control::ClusterPicture cluster = launcher::Look(launcher);
  const auto volume = std::ranges::find(cluster.volumes, clone, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) return std::nullopt;
  return volume->own_bytes;
}

void Print(const launcher::Launcher& launcher, const CloneOptions& options,
           const control::CloneResult& clone, std::optional<uint64_t> copied) {
  const v1::CloneVolumeAnswer& made = clone.answer;
  std::cout << "volume " << options.name << " cloned from " << options.volume << " at "
            << CommitText(made.forked_at()) << " in " << Micros(made.clone_us());
  if (copied.has_value()) std::cout << ", " << Bytes(*copied) << " copied";
  std::cout << "\n";
  if (clone.flush.has_value() && !clone.flush->vdl.has_value() &&
      !launcher::IsPaused(launcher.dir(), options.volume)) {
    std::cout << "no mount of " << options.volume
              << " responds; the clone has all durable writes\n";
  }
  // What holds files is for a mount, and no compute remembers it.
  if (std::ranges::count(launcher.record().clones, options.name) == 0) {
    const auto server = launcher::FindServerSpec(launcher, options.volume);
    std::cout << "Next:  "
              << (!server.ok() ? control::Command({"mount", options.name, "FOLDER"})
                               : control::Command({server->engine, options.name}))
              << "\n";
    return;
  }
  if (!made.has_volume()) {
    std::cout << "the compute is not running; start it to write to the clone:  "
              << control::Command({"up"}) << "\n";
    return;
  }
  std::cout << "writer: compute at " << control::AdminClient(launcher.cluster()).Writer().address
            << ", epoch " << made.volume().epoch_number() << ", opened in "
            << Micros(made.opening_us()) << "\n";
}

absl::Status ShowClonePlan(const Session& session, const launcher::Launcher& launcher,
                           const CloneOptions& options, const v1::CloneVolumeRequest& request) {
  auto parent = control::VolumeView::Of(launcher.cluster(), options.volume);
  if (!parent.ok()) return CannotClone(options, parent.status());
  const absl::Status taken = control::VolumeView::Of(launcher.cluster(), options.name).status();
  if (taken.ok()) {
    return CannotClone(options, absl::AlreadyExistsError("volume " + options.name + " exists"));
  }
  if (!absl::IsNotFound(taken)) return CannotClone(options, taken);
  absl::StatusOr<uint64_t> lsn = parent->state().vdl();
  if (request.has_target()) {
    lsn = request.target().has_lsn() ? request.target().lsn() : ReadPointOf(*parent, options.at);
  }
  if (!lsn.ok()) return CannotClone(options, lsn.status());
  session.Say(absl::StrCat("would clone volume ", options.volume, " as ", options.name, " at LSN ",
                           Thousands(*lsn), ", and copy no data"));
  if (session.json) {
    session.Print({{"name", options.name},
                   {"parent", options.volume},
                   {"forked_at", *lsn},
                   {"dry_run", true}});
  }
  return absl::OkStatus();
}

absl::Status RunClone(const Session& session, const CloneOptions& options) {
  for (const std::string& name : {options.volume, options.name}) {
    if (absl::Status named = launcher::CheckVolumeName(name); !named.ok()) return named;
  }
  v1::CloneVolumeRequest request;
  request.set_volume(options.volume);
  request.set_name(options.name);
  const int64_t typed_us = NowMicros();
  if (!options.at.empty() && !absl::EqualsIgnoreCase(options.at, "now")) {
    const auto target = ParseTarget(options.at, typed_us);
    if (!target.ok()) return target.status();
    *request.mutable_target() = *target;
  }
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (request.has_target()) {
    auto view = control::VolumeView::Of(launcher->cluster(), options.volume);
    if (!view.ok()) return view.status();
    const auto target = ParseTargetAt(*view, options.at, typed_us);
    if (!target.ok()) return target.status();
    *request.mutable_target() = *target;
    const absl::Status possible =
        CheckTarget(*view, request.target(), options.at, PastOf::kBranches);
    if (!possible.ok()) return CannotClone(options, possible);
  }
  if (options.dry_run) return ShowClonePlan(session, *launcher, options, request);
  const auto clone = launcher::CloneVolume(*launcher, request);
  if (!clone.ok()) return CannotClone(options, clone.status());
  const v1::CloneVolumeAnswer& made = clone->answer;
  const std::optional<control::MountFlush>& flush = clone->flush;
  if (flush.has_value() && !flush->skipped.empty()) {
    std::cerr << "warning: the clone may lack unsynced writes: " << flush->skipped
              << ". To include them, run sync on a file of that mount and clone again\n";
  }
  RETURN_IF_ERROR(launcher::InheritServer(*launcher, options.volume, options.name));
  const auto copied = CopiedBytes(*launcher, options.name);
  if (!session.json) {
    Print(*launcher, options, *clone, copied);
    return absl::OkStatus();
  }
  nlohmann::ordered_json json{{"name", options.name},
                              {"parent", options.volume},
                              {"forked_at", made.forked_at().lsn()},
                              {"clone_us", made.clone_us()}};
  if (made.forked_at().time_us() != 0) json["time"] = TimeText(made.forked_at().time_us());
  if (copied.has_value()) json["copied_bytes"] = *copied;
  if (flush.has_value()) json["flushed"] = flush->vdl.has_value() && flush->skipped.empty();
  if (made.has_volume()) {
    json["compute"] = launcher->client().Writer().address;
    json["opening_us"] = made.opening_us();
  }
  session.Print(json);
  return absl::OkStatus();
}

}  // namespace

void AddClone(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand(
      "clone", "Create a copy-on-write clone of a volume, now or at an earlier time");
  auto options = std::make_shared<CloneOptions>();
  verb->add_option("VOLUME", options->volume, "Source volume")->required();
  verb->add_option("NEW", options->name, "Name of the clone")->required();
  AddTimeOption(
      *verb, options->at,
      "An LSN, a timestamp (2026-01-31T12:00:00Z) or a relative time (-5m); default: now");
  verb->add_flag("--dry-run", options->dry_run, "Check the name and the time; change nothing");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunClone(session, *options); };
  });
}

}  // namespace hexad::cli
