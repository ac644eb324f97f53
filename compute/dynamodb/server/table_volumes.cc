#include "compute/dynamodb/server/table_volumes.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/values/error.h"
#include "compute/io/clocks.h"
#include "compute/pages/last_commit.h"
#include "process/baton.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kOpenTimeout = Duration::Seconds(10);

absl::StatusOr<bool> HoldsTables(compute::Volume& volume) {
  if (volume.page_size() != kTablePageBytes) return false;
  const auto view = volume.PinReadPoint();
  ASSIGN_OR_RETURN(const compute::PageSnapshot first,
                   volume.ReadPage(PageNo(0), view->read_point()));
  return first.page.starts_with(kTablesMagic);
}

}  // namespace

bool TableVolumes::HoldsLease() const {
  if (!is_writer()) return false;
  for (const auto& [name, volume] : source_.opened->All()) {
    if (volume->Status().mode != compute::VolumeMode::kFenced)
      return compute::AwaitLease(*volume, Duration::Millis(500)).ok();
  }
  return source_.opened->Describe().empty();
}

std::shared_ptr<TableVolume> TableVolumes::Wrap(const std::string& name,
                                                std::shared_ptr<compute::Volume> volume) {
  std::shared_ptr<TableVolume> replaced;  // closing it takes a while, so it ends after the lock
  const absl::MutexLock lock(&mutex_);
  std::shared_ptr<TableVolume>& known = by_name_[name];
  if (known == nullptr || &known->database().volume() != volume.get()) {
    traffic_.NoteTimeline(name, volume->Status().manifest.timeline);
    compute::ReplicaHooks hooks;
    if (is_replica())
      hooks.admit = std::bind_front(&compute::ReplicaVolumes::Admit, source_.followed);
    replaced = std::exchange(
        known, std::make_shared<TableVolume>(
                   std::make_shared<compute::Database>(std::move(volume), hooks), environment_));
  }
  return known;
}

absl::StatusOr<std::shared_ptr<TableVolume>> TableVolumes::Find(const std::string& name) {
  const size_t at = name.find('@');
  const std::string volume_name = name.substr(0, at);
  uint64_t lsn = 0;
  if (!quorum::CheckVolumeName(volume_name).ok() ||
      (at != std::string::npos && !absl::SimpleAtoi(name.substr(at + 1), &lsn))) {
    return Invalid("The URL's path must be /VOLUME or /VOLUME@LSN; hexad dynamodb prints it");
  }
  if (is_replica()) {
    ASSIGN_OR_RETURN(auto followed, source_.followed->Serve(name));
    return Wrap(name, std::move(followed));
  }
  auto volume = source_.opened->Find(volume_name);
  if (absl::IsNotFound(volume.status())) {
    process::PassBaton();
    ASSIGN_OR_RETURN(volume, source_.opened->Look(volume_name));
    ASSIGN_OR_RETURN(const bool holds_tables, HoldsTables(**volume));
    if (!holds_tables) return absl::FailedPreconditionError("the volume holds no DynamoDB tables");
  }
  // A backup stays as it is, so not even its items expire.
  const bool is_present = at == std::string::npos && !name.starts_with(kBackupPrefix);
  if (is_present) volume = source_.opened->Serve(name, compute::MonotonicNow() + kOpenTimeout);
  RETURN_IF_ERROR(volume.status());
  if (is_present) return Wrap(name, *std::move(volume));
  ASSIGN_OR_RETURN(
      const Lsn commit,
      compute::LastCommitUpTo(**volume, at == std::string::npos ? (*volume)->vdl() : Lsn(lsn)));
  ASSIGN_OR_RETURN(auto past, compute::Database::AsOf(*volume, commit));
  return std::make_shared<TableVolume>(std::move(past), environment_);
}

std::map<std::string, std::shared_ptr<TableVolume>> TableVolumes::Opened() {
  std::map<std::string, std::shared_ptr<TableVolume>> opened;
  if (is_replica()) return opened;
  for (const auto& [name, volume] : source_.opened->All()) {
    if (volume->page_size() != kTablePageBytes || name.starts_with(kBackupPrefix) ||
        volume->Status().mode == compute::VolumeMode::kFenced)
      continue;
    // Whoever uses an unreadable one gets its error.
    if (HoldsTables(*volume).value_or(true)) opened[name] = Wrap(name, volume);
  }
  return opened;
}

void TableVolumes::Close(const std::string& name) {
  source_.opened->Close(name).IgnoreError();  // NOT_FOUND: it is closed already
}

void TableVolumes::Tidy() {
  std::vector<std::shared_ptr<TableVolume>> idle;
  const absl::MutexLock lock(&mutex_);
  for (auto& [name, tables] : by_name_) {
    if (tables.use_count() > 1) continue;
    // A new one would have to wait for the commits that only this one can read.
    const compute::Database& database = tables->database();
    if (database.has_volume_alone() || database.volume().newest() == database.volume().vdl())
      idle.push_back(std::exchange(tables, nullptr));
  }
  std::erase_if(by_name_, [](const auto& entry) { return entry.second == nullptr; });
}

}  // namespace hexad::dynamodb
