#include "cli/dynamodb/export.h"

#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/dynamodb/export_writer.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/past.h"
#include "cli/progress.h"
#include "cli/target.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/table_description.h"
#include "compute/dynamodb/host/snapshot_pages.h"
#include "compute/dynamodb/values/error.h"
#include "control/snapshots.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr char kExportRegion[] = "us-east-1";
// A Store keeps every page that it has read, so each step has its own.
constexpr size_t kExportStepBytes = size_t{16} << 20;

struct ExportedState {
  std::string volume;  // or a snapshot's own
  uint64_t lsn = 0;
  int64_t time_us = 0;
};

absl::StatusOr<ExportedState> FindExportedState(const launcher::Launcher& launcher,
                                                const std::string& volume, const std::string& at) {
  const bool is_now = at.empty() || absl::EqualsIgnoreCase(at, "now");
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), volume));
  uint64_t lsn = 0;
  if (is_now) {
    ASSIGN_OR_RETURN(const Lsn newest, view.ConfirmNewest());
    lsn = newest.value();
  } else {
    ASSIGN_OR_RETURN(const auto snapshot, control::FindSnapshot(launcher.cluster(), volume, at));
    if (snapshot)
      return ExportedState{control::VolumeNameOf(*snapshot), snapshot->lsn.value(),
                           snapshot->commit_us};
    ASSIGN_OR_RETURN(lsn, ReadPointOf(view, at));
  }
  ASSIGN_OR_RETURN(const v1::LocateAnswer commits, LocateLsn(view, lsn));
  return ExportedState{volume, lsn, commits.before().time_us()};
}

class TableExporter {
 public:
  TableExporter(std::shared_ptr<compute::Database> database, compute::Snapshot snapshot,
                ExportWriter& writer)
      : database_(std::move(database)), snapshot_(std::move(snapshot)), writer_(writer) {}

  absl::Status Run(const Session& session, const std::string& name, int64_t time_us) {
    dynamodb::Tree::Counts counts;
    const auto describe = [&](dynamodb::Store& store) -> absl::StatusOr<std::string> {
      ASSIGN_OR_RETURN(const dynamodb::Table* table, store.FindTable(name));
      root_ = table->root;
      ASSIGN_OR_RETURN(counts, store.tree(root_).ReadCounts());
      return DescribeTable(store, *table, "ACTIVE", kExportRegion);
    };
    ASSIGN_OR_RETURN(const std::string description, Read(describe));
    const std::string began = TimeText(NowMicros());
    RETURN_IF_ERROR(writer_.Begin());
    Progress progress("exporting", "items", session.progress);
    while (!is_at_end_) {
      if (Interrupted()) return absl::CancelledError("interrupted");
      RETURN_IF_ERROR(Read([this](dynamodb::Store& store) { return Step(store); }).status());
      progress.Set(writer_.items(), counts.items);
    }
    if (writer_.items() != counts.items) return dynamodb::DamagedPage(root_);
    return writer_.Finish(dynamodb::JsonWriter().Raw("Table", description).Finish(),
                          {{"tableArn", dynamodb::TableArn(kExportRegion, name)},
                           {"exportTime", TimeText(time_us)},
                           {"startTime", began},
                           {"endTime", TimeText(NowMicros())},
                           {"billedSizeBytes", counts.bytes}});
  }

 private:
  absl::StatusOr<std::string> Read(
      absl::FunctionRef<absl::StatusOr<std::string>(dynamodb::Store&)> plan) {
    dynamodb::SnapshotPages pages(*database_, snapshot_);
    return dynamodb::Store(pages, 0, 0).Run(plan);
  }

  absl::StatusOr<std::string> Step(dynamodb::Store& store) {
    const auto add = [&](std::string_view key, std::string_view item) -> absl::StatusOr<bool> {
      RETURN_IF_ERROR(writer_.Add(std::string(item)));
      if (store.pager().loaded_bytes() < kExportStepBytes) return true;
      rest_.ResumeAfter(std::string(key));
      return false;
    };
    ASSIGN_OR_RETURN(is_at_end_, store.tree(root_).Scan(rest_, add));
    return "";
  }

  const std::shared_ptr<compute::Database> database_;
  const compute::Snapshot snapshot_;
  ExportWriter& writer_;
  dynamodb::PageId root_ = 0;
  dynamodb::KeyRange rest_{.read_ahead = dynamodb::KeyRange::kMaxReadAhead};
  bool is_at_end_ = false;
};

absl::StatusOr<TableExporter> OpenForExport(const launcher::Launcher& launcher,
                                            const ExportedState& state, ExportWriter& writer) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  compute::OpenOptions open = compute::OpenOptions::ForInspection();
  open.freshness = compute::Freshness::kConfirmed;
  open.only_at = Lsn(state.lsn);
  open.cache_bytes = size_t{16} << 20;
  open.reader_name = "hexad dynamodb export";
  ASSIGN_OR_RETURN(auto volume, engine->Open(state.volume, open));
  ASSIGN_OR_RETURN(const auto database, compute::Database::AsOf(std::move(volume), Lsn(state.lsn)));
  ASSIGN_OR_RETURN(compute::Snapshot snapshot, database->Begin(compute::SnapshotAt::kDurable));
  return TableExporter(database, std::move(snapshot), writer);
}

}  // namespace

absl::Status RunExport(const Session& session, const std::string& volume,
                       const ExportOptions& options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const ExportedState state, FindExportedState(launcher, volume, options.at));
  ExportWriter writer(options.path);
  ASSIGN_OR_RETURN(TableExporter exporter, OpenForExport(launcher, state, writer));
  absl::Status done = exporter.Run(session, options.table, state.time_us);
  if (dynamodb::ErrorType(done) == dynamodb::kNotFoundError) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {absl::StrCat("volume ", volume, options.at.empty() ? " has" : " then had",
                      " no complete table ", process::Quoted(options.table)),
         "", "check the name, --volume and --at"});
  }
  if (!done.ok()) {
    if (!process::ProblemOf(done).next.empty()) return done;
    return process::Failed(
        absl::IsCancelled(done) ? done.code() : absl::StatusCode::kUnavailable,
        {"the export of " + options.table + " stopped, and left no files",
         std::string(done.message()), "remove the cause, and repeat the command"});
  }
  if (session.json) {
    session.Print({{"volume", volume},
                   {"table", options.table},
                   {"items", writer.items()},
                   {"bytes", writer.file_bytes()},
                   {"lsn", state.lsn},
                   {"time", TimeText(state.time_us)}});
  }
  session.Say(absl::StrCat("exported ", Count(writer.items(), "item"), " of table ", options.table,
                           " as of LSN ", Thousands(state.lsn), " (", TimeText(state.time_us),
                           ") to ", options.path, ", ", Bytes(writer.file_bytes())));
  return absl::OkStatus();
}

}  // namespace hexad::cli
