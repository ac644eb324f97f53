// hexad volume create|list|show|retain|drop.
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/branches/policy_text.h"
#include "cli/branches/volume_protect.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/past.h"
#include "cli/servers/groups.h"
#include "cli/snapshots/commands.h"
#include "cli/status/volume_space.h"
#include "cli/status_view.h"
#include "cli/syntax/value_options.h"
#include "cli/table.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "cli/verbs/volume_drop.h"
#include "cli/verbs/volume_retain.h"
#include "control/status/picture.h"
#include "control/status/slack.h"
#include "launcher/look.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/leftovers.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;
using process::WrongUsage;

struct VolumeOptions {
  std::string name;
  uint32_t page_size = 4096;
  uint32_t pages_per_pg = 0;
  std::optional<std::string> quorum;
  RetainOptions retain;
};

constexpr uint32_t kMinPageSize = 4096;
constexpr uint32_t kMaxPageSize = 65536;

absl::StatusOr<compute::CreateOptions> CheckedOptions(const VolumeOptions& options) {
  const std::string quorum = options.quorum.value_or("4/6");
  const uint32_t size = options.page_size;
  if ((size & (size - 1)) != 0 || size < kMinPageSize || size > kMaxPageSize) {
    return WrongUsage({absl::StrCat("--page-size ", size, " is invalid"),
                       "the page size must be a power of two from 4096 to 65536 bytes",
                       "--page-size 4096"});
  }
  const std::vector<std::string> parts = absl::StrSplit(quorum, '/');
  compute::CreateOptions create;
  create.page_size = size;
  create.pages_per_pg = options.pages_per_pg;
  const bool numbers = parts.size() == 2 && absl::SimpleAtoi(parts[0], &create.write) &&
                       absl::SimpleAtoi(parts[1], &create.of);
  if (!numbers ||
      !quorum::QuorumSet::KOfN(static_cast<int>(create.write), static_cast<int>(create.of)).ok()) {
    return WrongUsage({absl::StrCat("--quorum ", quorum, " is invalid"),
                       "the format is WRITE/COPIES, and WRITE must be a majority of the copies",
                       "--quorum 4/6"});
  }
  const auto retention = RetentionOf(options.retain, create.retention);
  if (!retention.ok()) return retention.status();
  create.retention = *retention;
  ASSIGN_OR_RETURN(create.snapshots_ms, SnapshotsMsOf(options.retain));
  ASSIGN_OR_RETURN(const auto max_bytes, ParseMaxSize(options.retain.max_size));
  create.max_bytes = max_bytes.value_or(0);
  return create;
}

// What the engine says, with what was tried and what to do next.
absl::Status Explained(const absl::Status& status, const std::string& what,
                       const std::string& next) {
  if (status.ok()) return status;
  return Failed(status.code(), {what, std::string(status.message()), next});
}

// Every volume that there is: UNAVAILABLE if so few nodes answer that one may be missed.
absl::StatusOr<control::ClusterStatus> LookAt(launcher::Launcher& launcher) {
  control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  if (absl::Status known = control::CheckVolumesKnown(cluster); !known.ok()) return known;
  return cluster;
}

absl::Status RunCreate(const Session& session, const VolumeOptions& options) {
  if (absl::Status named = launcher::CheckVolumeName(options.name); !named.ok()) return named;
  auto create = CheckedOptions(options);
  if (!create.ok()) return create.status();
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto cluster = launcher::ConnectToNodes(launcher->dir());
  if (!cluster.ok()) return cluster.status();
  if (auto free = launcher::CheckIsNoGroup(*launcher, options.name); !free.ok()) return free;
  if (create->max_bytes != 0)
    RETURN_IF_ERROR(launcher::RequireSnapshotLevel(*launcher, "--max-size"));
  RETURN_IF_ERROR(launcher::PrepareName(*launcher, options.name));
  if (!options.quorum) *create = launcher::WithDefaultQuorum(launcher->record(), *create);
  const absl::Status created = (*cluster)->Create(options.name, *create);
  if (!created.ok()) {
    return Explained(created, absl::StrCat("cannot create volume ", options.name),
                     absl::IsAlreadyExists(created) ? process::Command({"volume", "list"})
                                                    : process::Command({"status"}));
  }
  if (session.json) session.Print({{"name", options.name}, {"page_size", create->page_size}});
  session.Say(absl::StrCat("volume ", options.name, " created: pages of ", create->page_size,
                           " bytes, write quorum ", create->write, "/", create->of));
  return absl::OkStatus();
}

absl::Status RunList(const Session& session) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto looked = LookAt(*launcher);
  if (!looked.ok()) return looked.status();
  FindRoles(*launcher, *looked);
  const control::ClusterStatus& cluster = *looked;
  if (session.json) {
    session.Print({{"volumes", StatusJson(cluster)["volumes"]},
                   {"dropped_volumes", DroppedVolumesJson(cluster)}});
    return absl::OkStatus();
  }
  Table table({{"VOLUME"},
               {"PAGE", Align::kRight},
               {"PGS", Align::kRight},
               {"EPOCH", Align::kRight},
               {"VDL", Align::kRight},
               {"QUORUM"},
               {"ROLE"},
               {"WRITER"},
               {"CLONE OF"},
               {"AGE", Align::kRight},
               {"LAST USE"},
               {"EXPIRY"}});
  for (const control::VolumePicture& volume : cluster.volumes) {
    const control::VolumeSlack slack = control::SlackOf(volume, cluster);
    const PolicyColumns policy = DescribePolicy(volume, cluster, NowMicros() / 1'000);
    table.AddRow(
        {volume.name, Thousands(volume.page_size), Thousands(volume.pgs.size()),
         Thousands(volume.epoch), Thousands(volume.vdl),
         absl::StrCat(slack.write_need, "/", slack.of,
                      control::AcceptsOnlyDeletions(volume, cluster) ? " for deletions only"
                      : control::TakesWrites(volume, cluster)        ? " ok"
                      : slack.can_write                              ? ""
                                                                     : " LOST"),
         volume.role ? NameOf(*volume.role) : "?", volume.writer.empty() ? "-" : volume.writer,
         volume.parent.empty() ? "-"
                               : absl::StrCat(volume.parent, " at ", Thousands(volume.forked_at)),
         policy.age, policy.last_use, policy.expiry});
  }
  if (table.empty()) {
    std::cout << "no volumes.  Next: " << process::Command({"volume", "create", "NAME"}) << "\n";
  } else {
    table.Print(std::cout, session.colour);
    PrintSpaceUsage(cluster, session.colour, std::cout);
  }
  PrintDroppedVolumes(cluster, std::cout);
  return absl::OkStatus();
}

void PrintPg(size_t index, const control::PgPicture& pg, uint32_t pages_per_pg, bool colour) {
  const uint64_t first = static_cast<uint64_t>(index) * pages_per_pg;
  std::cout << "PG " << index << "   pages " << Thousands(first) << " to "
            << Thousands(first + pages_per_pg - 1) << "   membership epoch "
            << pg.membership.epoch.value() << "   PGCL " << Thousands(pg.pgcl) << "\n";
  Table table({{"NODE"}, {"AZ"}, {"SEGMENT"}, {"SCL", Align::kRight}, {"LAG", Align::kRight}});
  for (size_t i = 0; i < pg.segments.size(); ++i) {
    const control::SegmentPicture& segment = pg.segments[i];
    table.AddRow({segment.node, pg.membership.members[i].az.value(), control::NameOf(segment.state),
                  Thousands(segment.scl),
                  segment.lag_records ? Thousands(*segment.lag_records) : "-"});
  }
  table.Print(std::cout, colour);
  for (const control::ReplacingPicture& change : pg.replacing) {
    std::cout << "  " << (change.joining == change.leaving ? "a new disk" : change.joining)
              << " is replacing " << change.leaving << ": " << change.fill.percent << " %"
              << (change.both ? "; quorums count in both sets" : "") << "\n";
  }
}

absl::Status RunShow(const Session& session, const std::string& name) {
  if (absl::Status named = launcher::CheckVolumeName(name); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto looked = LookAt(*launcher);
  if (!looked.ok()) return looked.status();
  control::ClusterStatus& cluster = *looked;
  std::erase_if(cluster.volumes, [&](const auto& volume) { return volume.name != name; });
  if (cluster.volumes.empty()) return launcher::UnknownVolume(name);
  FindOldest(*launcher, cluster);
  FindRoles(*launcher, cluster);
  if (session.json) {
    session.Print(StatusJson(cluster)["volumes"][0]);
    return absl::OkStatus();
  }
  const control::VolumePicture& volume = cluster.volumes[0];
  std::cout << "Volume " << volume.name << "   timeline "
            << absl::StrCat(absl::Hex(volume.timeline, absl::kZeroPad16)) << "   epoch "
            << volume.epoch << "   VDL " << Thousands(volume.vdl) << "   pages of "
            << Thousands(volume.page_size) << " bytes"
            << (volume.role ? absl::StrCat("   ", NameOf(*volume.role)) : "") << "\n";
  std::cout << "on all disks   " << Bytes(volume.own_bytes) << " its own";
  if (!volume.parent.empty()) {
    std::cout << "; " << Bytes(volume.shared_bytes) << " shared with " << volume.parent
              << ", cloned at LSN " << Thousands(volume.forked_at);
  }
  std::cout << "\n";
  PrintPast(volume, std::cout);
  for (size_t i = 0; i < volume.pgs.size(); ++i) {
    PrintPg(i, volume.pgs[i], volume.pages_per_pg, session.colour);
  }
  return absl::OkStatus();
}

using Options = std::shared_ptr<VolumeOptions>;

CLI::App* AddNamed(CLI::App& parent, const char* verb, const char* description, Options options) {
  CLI::App* app = parent.add_subcommand(verb, description);
  app->fallthrough();
  app->add_option("NAME", options->name, "Volume name")->required();
  return app;
}

}  // namespace

void AddVolume(CLI::App& app, Session& session) {
  CLI::App* volume = app.add_subcommand("volume", "Manage volumes and their retention");
  volume->require_subcommand(1);
  auto options = std::make_shared<VolumeOptions>();

  CLI::App* create = AddNamed(*volume, "create", "Create an empty volume", options);
  create->add_option("--page-size", options->page_size, "Page size, a power of two such as 8KiB")
      ->transform(InBytes())
      ->capture_default_str();
  create->add_option("--pages-per-pg", options->pages_per_pg,
                     "Pages per protection group (default: 1 GiB of pages)");
  create->add_option(
      "--quorum", options->quorum,
      "Write quorum, as WRITE/COPIES, such as 2/3 (default: 4/6, or as in hexad init)");
  create->callback([&session, options] {
    session.run = [&session, options] { return RunCreate(session, *options); };
  });

  for (CLI::App* verb : {create, AddNamed(*volume, "retain",
                                          "Show or set how far a volume can backtrack", options)}) {
    verb->add_option("--retention", options->retain.window,
                     "How long to keep history, such as 90s or 24h (new volumes: 1h)");
    verb->add_option(
        "--retention-log", options->retain.log,
        "How much log to keep, such as 512MiB (new volumes: auto, which follows the disks)");
    verb->add_option("--snapshots", options->retain.snapshots,
                     "How far back automatic snapshots reach, or off (new volumes: 7d)")
        ->type_name("DURATION|off");
    verb->add_option("--max-size", options->retain.max_size,
                     "How much data it may hold, such as 10GiB (new volumes: none)")
        ->type_name("SIZE|none");
  }
  CLI::App* retain = volume->get_subcommand("retain");
  retain->add_flag("--dry-run", options->retain.dry_run, "Show the new limits; change nothing");
  retain->add_flag("--force")->description("No effect; accepted for compatibility");
  retain->callback([&session, options] {
    session.run = [&session, options] {
      return ForVolumeOrGroup(session, options->name, [&](const std::string& name) {
        return RunRetain(session, name, options->retain);
      });
    };
  });

  CLI::App* list = volume->add_subcommand("list", "List all volumes");
  list->fallthrough();
  list->callback([&session] { session.run = [&session] { return RunList(session); }; });

  CLI::App* show =
      AddNamed(*volume, "show", "Show a volume's protection groups and segments", options);
  show->callback([&session, options] {
    session.run = [&session, options] { return RunShow(session, options->name); };
  });

  AddVolumeProtect(*volume, session);
  AddVolumeDrop(*volume, session);
  AddVolumeUndrop(*volume, session);
}

}  // namespace hexad::cli
