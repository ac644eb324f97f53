// The processes that use one series of an archive: backups, expiry, snapshots, verification and
// restores. Each method with an Actor is one life of such a process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "replication/backup/archiver.h"
#include "replication/backup/restore.h"
#include "replication/backup/verify.h"
#include "tests/sim/replication/restorable.h"
#include "tests/sim/replication/sim_site.h"
#include "tests/sim/replication/sim_store.h"

namespace hexad::sim {

inline constexpr char kFollowedVolume[] = "main";

class ArchiveUsers {
 public:
  ArchiveUsers(Scheduler& scheduler, RestorableChecker& checker, Duration keep, uint64_t seed);

  void RunBackup(Actor& actor, SimCluster& cluster);
  void RunExpiry(Actor& actor);  // with the rest of a running backup's upkeep
  void RunSnapshotsAndVerify(Actor& actor);
  void RunRestores(Actor& actor, SimCluster& cluster);
  // False if it could not finish.
  bool Verify(Actor& actor, backup::VerifyDepth depth);

  // The store loses single objects until EndFaults, and deletes all that are two windows old.
  void StartLosingObjects();
  // While it is true, that rule must delete nothing that is needed.
  void set_kept_up(bool is_kept_up) { is_kept_up_ = is_kept_up; }
  // From now on the store works, and restores take the newest state.
  void EndFaults();
  // The last state that was restored and compared.
  std::optional<Lsn> restored() const { return restored_; }
  std::string Describe() const { return backup_state_ + "; " + restore_state_; }

 private:
  void InterruptStoreLater();
  void LoseObjectLater();
  void ApplyLifecycleRuleLater();
  void RunPass(Actor& actor, const backup::SeriesReader& series, backup::DeletionDelay& delay);
  // True if there is nothing more to do for the current volume.
  bool CheckRestored(SimSite& site, const std::string& name);
  void Restore(Actor& actor, SimSite& site, const std::string& name);
  std::optional<Lsn> DrawState(const backup::SeriesReader& series, const backup::Catalog& catalog);

  const backup::Series series_{kFollowedVolume, "first"};
  RestorableChecker& checker_;
  const Duration keep_;
  Prng prng_;
  SimBucket bucket_;
  backup::ArchiverOptions archiver_;
  bool has_faults_ = true;
  bool is_kept_up_ = false;
  std::optional<Lsn> stored_to_;  // by the last report, if that has a base
  uint64_t remedies_ = 0;         // each restarts the backups
  bool needs_image_ = false;
  uint64_t snapshots_ = 0;
  bool has_forgotten_ = false;
  std::string backup_state_;

  uint64_t restores_ = 0;         // that have ended
  std::optional<Lsn> target_;     // of the one under way
  std::optional<Lsn> announced_;  // by its last step
  bool has_returned_ok_ = false;
  bool has_cut_a_replay_ = false;
  std::optional<Lsn> restored_;
  std::string restore_state_;
};

}  // namespace hexad::sim
