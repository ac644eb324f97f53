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
  void RunExpiry(Actor& actor);
  void RunSnapshotsAndVerify(Actor& actor);
  void RunRestores(Actor& actor, SimCluster& cluster);
  // False if it could not finish.
  bool Verify(Actor& actor, backup::VerifyDepth depth);

  // From now on the store works, and restores take the newest state.
  void EndFaults();
  // The last state that was restored and compared.
  std::optional<Lsn> restored() const { return restored_; }
  std::string Describe() const { return backup_state_ + "; " + restore_state_; }

 private:
  void InterruptStoreLater();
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
  uint64_t snapshots_ = 0;
  bool has_forgotten_ = false;
  std::string backup_state_;

  uint64_t restores_ = 0;         // that have ended
  std::optional<Lsn> target_;     // of the one under way
  std::optional<Lsn> announced_;  // by its last step
  bool has_returned_ok_ = false;
  std::optional<Lsn> restored_;
  std::string restore_state_;
};

}  // namespace hexad::sim
