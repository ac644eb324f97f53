// I24: after every put and delete, all that the catalog offers restores exactly, and the window and
// the snapshots stay on offer.
//
// Each object is compared with the model once, when it is stored. A plan then restores exactly if its
// objects exist and each one has the state at which the one before it ends.
//
// If the store loses objects, the window need not stay on offer. But each listing must reveal the loss.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "replication/core/catalog.h"
#include "replication/core/image.h"
#include "replication/core/inventory.h"
#include "replication/core/log_object.h"
#include "tests/sim/replication/follow_checkers.h"

namespace hexad::sim {

class RestorableChecker : public Checker {
 public:
  RestorableChecker(FollowedChecker& followed, JumpsChecker& jumps, Duration keep)
      : followed_(followed), jumps_(jumps), keep_(keep) {}

  std::string name() const override { return "I24 restorable"; }
  void See(const Event&) override {}
  const backup::Catalog& catalog() const { return catalog_; }

  // Paths are relative to the series.
  void OnPut(const std::string& path, const std::string& bytes);
  void OnDelete(const std::string& path);
  void OnLoss(const std::string& path);
  bool has_losses() const { return has_losses_; }
  // A lifecycle rule deletes the object. `is_kept_up`: the backup has had no fault for long.
  void OnAged(const std::string& path, bool is_kept_up);
  // Changes whenever an object goes.
  uint64_t removals() const { return removals_; }
  // What `backup list` and `status` would show. REQUIRES: no object went during the listing.
  void OnInventory(const backup::Inventory& inventory, const backup::Diagnosis& diagnosis,
                   Lsn stored_to);
  // A backup says that it has stored the log up to here, and perhaps that it can be restored.
  void OnReport(const follow::LogPosition& position, bool has_base);
  // A restored volume has opened. `finished`: the state that its restore announced, if any.
  void OnRestored(std::optional<Lsn> finished, uint64_t digest);
  // The product has found fault with an archive that nobody has damaged.
  void OnComplaint(const std::string& complaint) { Fail(complaint); }

 private:
  struct StoredLog {
    follow::Commits commits;
    std::set<Lsn> states;
  };

  void AddLog(const backup::LogName& name, const std::string& bytes);
  void AddImage(const backup::ImageName& name, const std::string& bytes);
  void Remove(const std::string& path);
  void CheckOffers();
  void CheckPlan(Lsn state);
  void CheckTime(CommitTime time);
  void CheckStillOffered(const backup::Catalog& before, const std::string& deleted);

  FollowedChecker& followed_;
  JumpsChecker& jumps_;
  const Duration keep_;
  TimelineId timeline_;
  std::map<std::string, uint64_t> checksums_;  // of every object that was ever stored
  std::map<backup::LogName, StoredLog> log_;
  std::map<backup::ImageName, std::set<std::string>> images_;  // with their chunks' paths
  std::set<backup::SnapshotName> snapshots_;
  std::map<std::string, std::string> chunks_;
  std::set<std::string> lost_chunks_;  // they stay in `chunks_`, to check images against
  bool has_losses_ = false;
  uint64_t removals_ = 0;
  backup::Catalog catalog_{{}};  // without the images that lack a chunk
  Lsn stored_to_;
  CommitTime newest_time_;
};

}  // namespace hexad::sim
