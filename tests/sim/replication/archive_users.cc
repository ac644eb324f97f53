#include "tests/sim/replication/archive_users.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "quorum/base/marks.h"
#include "replication/backup/maintenance.h"
#include "tests/sim/replication/log_consumer.h"

namespace hexad::sim {
namespace {

// Longer than a slow call, a pause and a late effect together.
constexpr Duration kDeletionDelay = Duration::Seconds(4);
constexpr uint64_t kRestoresUnderFaults = 2;

class ModelScratch final : public backup::ScratchPages {
 public:
  absl::Status Truncate(uint32_t, PageNo first) override {
    pages_.Truncate(first);
    return absl::OkStatus();
  }
  absl::Status Write(PageNo page, std::string_view bytes) override {
    pages_.Set(page, std::string(bytes));
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Read(PageNo page) override { return pages_.Get(page); }

 private:
  ModelPages pages_;
};

}  // namespace

ArchiveUsers::ArchiveUsers(Scheduler& scheduler, RestorableChecker& checker, Duration keep,
                           uint64_t seed)
    : checker_(checker), keep_(keep), prng_(seed), bucket_{scheduler, nullptr} {
  bucket_.changed = [this](const std::string& name, const std::string* bytes) {
    bucket_.scheduler.Trace(name.size() + bucket_.objects.size());
    const std::string path = name.substr(series_.directory().size());
    bytes != nullptr ? checker_.OnPut(path, *bytes) : checker_.OnDelete(path);
  };
  if (!prng_.OneIn(3)) bucket_.faults_per_mille = prng_.Below(100);
  if (prng_.OneIn(2)) InterruptStoreLater();
  archiver_.every = Duration::Millis(100) + DrawUpTo(prng_, Duration::Millis(600));
  archiver_.object_bytes = size_t{2048} << prng_.Below(5);
  archiver_.image_every = Duration::Millis(700) + DrawUpTo(prng_, Duration::Seconds(5));
  archiver_.min_image_log_bytes = uint64_t{8192} << prng_.Below(6);
  archiver_.image.chunk_bytes = size_t{ModelPages::kPageSize} * (1 + prng_.Below(5));
  archiver_.image.chunks_per_step = 1 + prng_.Below(4);
  archiver_.bundles = {.min_objects = 2,
                       .max_objects = 2 + prng_.Below(8),
                       .max_bytes = archiver_.object_bytes * 8,
                       .max_span = DrawUpTo(prng_, Duration::Seconds(4))};
  archiver_.info.keep = keep;
  archiver_.info_every = Duration::Seconds(2);
}

void ArchiveUsers::StartLosingObjects() {
  LoseObjectLater();
  ApplyLifecycleRuleLater();
}

void ArchiveUsers::LoseObjectLater() {
  bucket_.scheduler.After(DrawUpTo(prng_, Duration::Seconds(6)), [this] {
    if (!has_faults_) return;
    LoseObjectLater();
    // One of the newest, whose loss matters most.
    std::vector<std::pair<Instant, std::string>> by_age;
    by_age.reserve(bucket_.objects.size());
    for (const auto& [name, bytes] : bucket_.objects) {
      by_age.emplace_back(bucket_.stored_at.at(name), name);
    }
    if (by_age.empty()) return;
    std::ranges::sort(by_age, std::greater());
    const std::string& name = by_age[prng_.Below(prng_.Below(by_age.size()) + 1)].second;
    bucket_.objects.erase(name);
    checker_.OnLoss(name.substr(series_.directory().size()));
  });
}

void ArchiveUsers::ApplyLifecycleRuleLater() {
  bucket_.scheduler.After(Duration::Millis(250), [this] {
    for (const auto& [name, stored_at] : bucket_.stored_at) {
      if (bucket_.scheduler.now() - stored_at < keep_ * 2) continue;
      if (bucket_.objects.erase(name) == 0) continue;
      checker_.OnAged(name.substr(series_.directory().size()), is_kept_up_);
    }
    ApplyLifecycleRuleLater();
  });
}

void ArchiveUsers::InterruptStoreLater() {
  bucket_.scheduler.After(DrawUpTo(prng_, Duration::Seconds(16)), [this] {
    if (!has_faults_) return;
    bucket_.down_until = bucket_.scheduler.now() + DrawUpTo(prng_, Duration::Seconds(3));
    InterruptStoreLater();
  });
}

void ArchiveUsers::EndFaults() {
  has_faults_ = false;
  bucket_.faults_per_mille = 0;
}

void ArchiveUsers::RunBackup(Actor& actor, SimCluster& cluster) {
  const auto entry = cluster.names.find(series_.volume);
  if (entry == cluster.names.end()) return;
  SimSite site({actor, cluster});
  SimObjectStore store(actor, bucket_);
  backup::ArchiverOptions options = archiver_;
  options.follower = DrawFollowerOptions(prng_);
  options.wants_full_image = [this] { return has_faults_ && prng_.OneIn(300); };
  options.note = [&](const std::string& line) { actor.Say(line); };
  options.needs_image = std::exchange(needs_image_, false);
  options.report = [this, &actor, remedies = remedies_](const backup::BackupProgress& progress) {
    if (remedies != remedies_) actor.RequestStop();
    if (!progress.log.position.has_value()) return;
    const bool is_current = progress.has_base && remedies == remedies_;
    stored_to_ = is_current ? std::optional(progress.log.position->read_to) : std::nullopt;
    checker_.OnReport(*progress.log.position, progress.has_base);
    backup_state_ = absl::StrCat("a backup is at LSN ", progress.log.position->lsn.value(), " ",
                                 progress.log.waiting_for, " ", progress.error.ToString());
  };
  const absl::Status status =
      RunArchiver(site, backup::SeriesReader(store, series_), entry->second.timeline, options);
  actor.Say("ends: " + status.ToString());
  if (absl::IsFailedPrecondition(status)) checker_.OnComplaint(std::string(status.message()));
}

void ArchiveUsers::RunExpiry(Actor& actor) {
  SimObjectStore store(actor, bucket_);
  const backup::SeriesReader series(store, series_);
  backup::DeletionDelay delay(kDeletionDelay);
  while (actor.SleepUpTo(Duration::Millis(1500))) RunPass(actor, series, delay);
}

void ArchiveUsers::RunPass(Actor& actor, const backup::SeriesReader& series,
                           backup::DeletionDelay& delay) {
  const std::optional<Lsn> stored_to = stored_to_;
  const uint64_t removals = checker_.removals();
  auto pass =
      backup::MaintenancePass::Begin(series, keep_, CommitTime(actor.port().Now().nanos() / 1000));
  if (!pass.ok()) return;
  const backup::Diagnosis found = pass->Diagnose(stored_to.value_or(Lsn()));
  if (removals == checker_.removals()) {
    checker_.OnInventory(pass->inventory(), found, stored_to.value_or(Lsn()));
  }
  if (!pass->SaveCatalog().ok()) actor.Say("cannot save the catalog");
  // Without losses, a remedy would hide a bug.
  if (found.remedy != backup::Diagnosis::Remedy::kNone && checker_.has_losses() &&
      stored_to.has_value() && stored_to_.has_value()) {
    SOMETIMES(sim_backup_heals_a_loss);
    actor.Say("heals: " + found.defect);
    needs_image_ = found.remedy == backup::Diagnosis::Remedy::kStoreImage;
    stored_to_.reset();
    ++remedies_;
  }
  const auto counts = pass->Expire(delay, actor.port().Now());
  if (counts.ok() && counts->images + counts->log_objects + counts->chunks > 0) {
    actor.Say(absl::StrCat("deletes ", counts->images, " images, ", counts->log_objects,
                           " log objects and ", counts->chunks, " chunks"));
    if (counts->chunks > 0) SOMETIMES(sim_expiry_deletes_chunks);
  }
  const uint64_t refreshed = keep_ < Duration::Seconds(1) ? 0 : pass->Refresh().value_or(0);
  if (refreshed > 0) actor.Say(absl::StrCat("stores ", refreshed, " objects again"));
}

void ArchiveUsers::RunSnapshotsAndVerify(Actor& actor) {
  SimObjectStore store(actor, bucket_);
  const backup::SeriesReader series(store, series_);
  while (actor.SleepUpTo(Duration::Seconds(3)) && has_faults_) {
    const std::vector<backup::Range> ranges = checker_.catalog().Ranges();
    if (ranges.empty() || prng_.OneIn(2)) {
      Verify(actor, static_cast<backup::VerifyDepth>(prng_.Below(3)));
    } else if (snapshots_ > 0 && prng_.OneIn(3)) {
      const std::string name = absl::StrCat("s", prng_.Below(snapshots_));
      has_forgotten_ = true;
      actor.Say("forgets " + name + ": " + ForgetSnapshot(series, name).ToString());
    } else {
      const std::string name = absl::StrCat("s", snapshots_++);
      const auto made = CreateSnapshot(series, name, ranges.back().last_state);
      actor.Say("makes " + name + ": " + made.status().ToString());
    }
  }
}

bool ArchiveUsers::Verify(Actor& actor, backup::VerifyDepth depth) {
  SimObjectStore store(actor, bucket_);
  ModelScratch scratch;
  const bool is_final = !has_faults_;
  const auto verified = backup::Verify(backup::SeriesReader(store, series_), depth, scratch,
                                       [](const backup::Verified&) {});
  if (!verified.ok()) return false;
  if (verified->compared_images > 0) SOMETIMES(sim_verify_compares_images);
  for (const std::string& problem : verified->problems) {
    // Until a forgotten snapshot's image expires, the log after it looks lost.
    // The newest state needs the image after a gap, which faults can delay.
    const bool is_excused = checker_.has_losses() ||
                            (has_forgotten_ && problem.starts_with("the log before ")) ||
                            (!is_final && problem.starts_with("the newest state"));
    if (!is_excused) checker_.OnComplaint("verify: " + problem);
  }
  return true;
}

// --- restores ------------------------------------------------------------------------------------

void ArchiveUsers::RunRestores(Actor& actor, SimCluster& cluster) {
  SimSite site({actor, cluster});
  while (actor.SleepUpTo(Duration::Seconds(2))) {
    if (has_faults_ && restores_ >= kRestoresUnderFaults) continue;
    const std::string name = absl::StrCat("restored-", restores_);
    if (!CheckRestored(site, name)) Restore(actor, site, name);
  }
}

bool ArchiveUsers::CheckRestored(SimSite& site, const std::string& name) {
  const auto contents = site.ReadVolume(name);
  if (has_returned_ok_ && absl::IsFailedPrecondition(contents.status())) {
    checker_.OnComplaint("after a restore: " + contents.status().ToString());
  }
  if (!contents.ok()) return has_returned_ok_;
  SOMETIMES(sim_restored_volume_is_compared);
  checker_.OnRestored(announced_, contents->digest);
  restored_ = std::exchange(announced_, std::nullopt);
  target_.reset();
  has_returned_ok_ = false;
  ++restores_;
  return true;
}

std::optional<Lsn> ArchiveUsers::DrawState(const backup::SeriesReader& series,
                                           const backup::Catalog& catalog) {
  const std::vector<backup::Range> ranges = catalog.Ranges();
  backup::Target target = backup::Newest();
  if (has_faults_ && !catalog.snapshots().empty() && prng_.OneIn(4)) {
    target = catalog.snapshots()[prng_.Below(catalog.snapshots().size())].name;
  } else if (has_faults_ && !ranges.empty() && prng_.OneIn(2)) {
    const backup::Range& range = ranges[prng_.Below(ranges.size())];
    const Duration length = Duration::Micros(range.to.value() - range.from.value());
    target = CommitTime(range.from.value() + DrawUpTo(prng_, length).micros());
  }
  return FindState(series, catalog, target).value_or(std::nullopt);
}

void ArchiveUsers::Restore(Actor& actor, SimSite& site, const std::string& name) {
  SimObjectStore store(actor, bucket_);
  const backup::SeriesReader series(store, series_);
  auto catalog = prng_.OneIn(2) ? series.ReadCatalog() : series.ReadCatalogQuickly();
  if (!catalog.ok()) return;
  if (!has_faults_ || !target_.has_value() || !catalog->CanRestore(*target_) || prng_.OneIn(5)) {
    target_ = DrawState(series, *catalog);
  }
  if (!target_.has_value()) return;
  const bool damages = has_faults_ && prng_.OneIn(4);
  store.set_damage(damages ? 12 : 0);
  backup::RestoreOptions options;
  options.replayer.batch_bytes = size_t{ModelPages::kPageSize} << prng_.Below(4);
  options.publish_bytes = uint64_t{256} << prng_.Below(6);
  // Random kills almost never hit the short replay of the log.
  options.report = [&](const backup::RestoreProgress& progress) {
    if (2 * progress.done_log_objects > progress.log_objects &&
        !std::exchange(has_cut_a_replay_, true))
      actor.DieAtNextStep();
  };
  options.before_open = [this](const backup::Restored&) {
    announced_ = target_;
    return absl::OkStatus();
  };
  const auto restored = backup::Restore(site, series, *catalog, *target_, name, options);
  restore_state_ =
      absl::StrCat("the restore of LSN ", target_->value(), ": ", restored.status().ToString());
  actor.Say("ends " + restore_state_);
  has_returned_ok_ = restored.ok();
  // An object may have expired meanwhile.
  const std::optional<std::string> bad = backup::BadObjectOf(restored.status());
  const bool is_excused =
      damages || (bad.has_value() && restore_state_.find(" is missing") != std::string::npos);
  if (absl::IsDataLoss(restored.status()) && !is_excused) checker_.OnComplaint(restore_state_);
}

}  // namespace hexad::sim
