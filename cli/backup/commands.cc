#include "cli/backup/commands.h"

#include <CLI/App.hpp>
#include <CLI/Validators.hpp>
#include <memory>
#include <optional>
#include <string>

#include "cli/backup/groups.h"
#include "cli/backup/options.h"
#include "cli/syntax/value_options.h"
#include "control/server_register.h"

namespace hexad::cli {
namespace {

// Declares one subcommand.
class BackupCommand {
 public:
  using Runner = absl::Status (*)(const Session&, const BackupOptions&);

  BackupCommand(CLI::App* app, Session& session, Runner runner) : app_(app) {
    app_->fallthrough();
    app_->callback([&session, runner, options = options_] {
      session.run = [&session, runner, options] { return runner(session, *options); };
    });
  }

  BackupCommand& Argument(const char* name, std::string BackupOptions::* field, const char* help) {
    app_->add_option(name, (*options_).*field, help)->required();
    return *this;
  }
  BackupCommand& Option(const char* name, const char* type, std::string BackupOptions::* field,
                        const char* help) {
    AddValue(name, type, (*options_).*field, help);
    return *this;
  }
  BackupCommand& Flag(const char* name, bool BackupOptions::* field, const char* help) {
    app_->add_flag(name, (*options_).*field, help);
    return *this;
  }

  BackupCommand& Time(const char* help) {
    AddTimeOption(*app_, options_->at, help);
    return *this;
  }

  // --NAME and --no-NAME.
  BackupCommand& Switch(const std::string& name, std::optional<bool> BackupOptions::* field,
                        const char* help_on, const char* help_off) {
    std::optional<bool>& value = (*options_).*field;
    CLI::Option* on = app_->add_flag_callback("--" + name, [&value] { value = true; }, help_on);
    app_->add_flag_callback("--no-" + name, [&value] { value = false; }, help_off)->excludes(on);
    return *this;
  }

  BackupCommand& Archive(const char* name, const char* help) {
    backup::ArchiveLocation& location = options_->location;
    app_->add_option(name, location.url, help)->required();
    AddValue("--key-file", "FILE", location.key_file,
             "The archive's key (default: $HEXAD_BACKUP_KEY_FILE)");
    AddValue("--endpoint", "URL", location.endpoint,
             "S3 endpoint (default: $AWS_ENDPOINT_URL, ~/.aws/config, or Amazon S3)");
    AddValue("--region", "NAME", location.region,
             "S3 region (default: $AWS_REGION, ~/.aws/config, or us-east-1)");
    app_->add_flag("--instance-role", location.instance_role,
                   "Get S3 credentials from this machine's EC2 role");
    app_->add_option("--parallel", options_->parallel, "S3 requests at a time (default: 32)")
        ->type_name("N")
        ->check(CLI::Range(uint32_t{1}, backup::ArchiveLocation::kMaxParallel));
    return *this;
  }
  BackupCommand& Url() { return Archive("URL", "s3://BUCKET/PREFIX, or a directory"); }
  BackupCommand& UrlOrVolume() {
    return Archive("ARCHIVE", "s3://BUCKET/PREFIX, a directory, or a volume whose backup runs");
  }
  BackupCommand& Shards() {
    app_->add_option("--shards", options_->shards,
                     "VOLUME is a Redis Cluster with this many shards")
        ->type_name("N")
        ->check(CLI::Range(2, control::kMaxShards))
        ->excludes("--series");
    return *this;
  }
  BackupCommand& Filters() {
    return Option("--volume", "NAME", &BackupOptions::volume, "Only this volume's series")
        .Option("--series", "ID", &BackupOptions::series, "Only this series");
  }

 private:
  void AddValue(const char* name, const char* type, std::string& value, const char* help) {
    app_->add_option(name, value, help)->type_name(type);
  }

  CLI::App* app_;
  std::shared_ptr<BackupOptions> options_ = std::make_shared<BackupOptions>();
};

template <BackupCommand::Runner Run>
absl::Status OnVolumeOrGroup(const Session& session, const BackupOptions& options) {
  return ForEachSeries(session, options, Run);
}

}  // namespace

void AddBackup(CLI::App& app, Session& session) {
  using O = BackupOptions;
  CLI::App* parent =
      app.add_subcommand("backup", "Back up a volume continuously, to S3 or a directory");
  parent->require_subcommand(1);
  const auto add = [&](const char* name, BackupCommand::Runner runner, const char* description) {
    return BackupCommand(parent->add_subcommand(name, description), session, runner);
  };
  add("start", OnVolumeOrGroup<RunBackupStart>, "Start a volume's backup, or change its options")
      .Argument("VOLUME", &O::volume, "Volume name")
      .Url()
      .Option("--every", "DURATION", &O::every, "How often to store new commits (default: 1s)")
      .Option("--keep", "DURATION", &O::keep, "How far back a restore can go (default: 7d)")
      .Option("--verify", "HOW", &O::verify, "Daily verification: full (default), sample or off")
      .Switch("delete", &O::may_delete, "Delete expired objects (default)",
              "Delete nothing; a lifecycle rule or `backup expire` elsewhere does that")
      .Switch("refresh", &O::refreshes,
              "Store needed objects again before they are twice --keep old (default)",
              "Do not; only safe if the bucket has no lifecycle rule");
  add("stop", OnVolumeOrGroup<RunBackupStop>, "Store a volume's last commits and stop its backup")
      .Argument("VOLUME", &O::volume, "Volume name");
  add("list", OnVolumeOrGroup<RunBackupList>, "Show what an archive can restore")
      .UrlOrVolume()
      .Filters();
  add("snapshot", SnapshotVolumeOrGroup, "Name a volume's current state, and keep it from expiring")
      .Argument("VOLUME", &O::volume, "A volume whose backup runs")
      .Argument("NAME", &O::snapshot, "Snapshot name");
  add("forget", OnVolumeOrGroup<RunBackupForget>, "Remove a snapshot, so that its data can expire")
      .UrlOrVolume()
      .Argument("NAME", &O::snapshot, "Snapshot name")
      .Filters();
  add("verify", OnVolumeOrGroup<RunBackupVerify>,
      "Read an archive, and compare its replayed log with its images")
      .UrlOrVolume()
      .Filters()
      .Flag("--quick", &O::quick, "Only check that no object is missing")
      .Option("--scratch-dir", "DIR", &O::scratch_dir,
              "For a temporary copy of the volume (default: $TMPDIR, or /var/tmp)");
  add("expire", OnVolumeOrGroup<RunBackupExpire>, "Delete old data from an archive now")
      .UrlOrVolume()
      .Filters()
      .Option("--keep", "DURATION", &O::keep,
              "What to keep before each series' last commit (default: as in the volume's backup)")
      .Option("--older-than", "DURATION", &O::older_than,
              "Instead, delete the snapshots and stopped series that are older")
      .Option("--delete-series", "ID", &O::delete_series,
              "Instead, delete all of a stopped series, with its snapshots")
      .Flag("--dry-run", &O::dry_run, "Show what would be deleted; change nothing")
      .Flag("--force", &O::force,
            "Confirm --delete-series, --older-than, or expiry of several series");
  add("rekey", RunBackupRekey, "Replace an archive's key file")
      .UrlOrVolume()
      .Argument("NEW_KEY_FILE", &O::new_key_file, "Created if it does not exist");
}

void AddRestore(CLI::App& app, Session& session) {
  using O = BackupOptions;
  BackupCommand(
      app.add_subcommand("restore", "Restore a volume from a backup, at any point in time"),
      session, RestoreVolumeOrGroup)
      .Url()
      .Argument("VOLUME", &O::volume, "The volume's name in the archive")
      .Time(
          "A timestamp (in UTC unless it has an offset), a relative time (-5m), an LSN or a "
          "snapshot; default: the newest state")
      .Option("--as", "NAME", &O::restore_as, "Name of the new volume (default: VOLUME)")
      .Option("--series", "ID", &O::series, "The series to use, if several cover the target")
      .Shards()
      .Flag("--each-newest", &O::each_newest,
            "With --shards: give each shard its own newest commit, which can lose moving keys")
      .Flag("--dry-run", &O::dry_run, "Show the series, the time and the size; needs no cluster");
}

}  // namespace hexad::cli
