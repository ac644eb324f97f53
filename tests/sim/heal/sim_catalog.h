// The client that creates, names and drops volumes in a run with repairs. The repairer maintains
// only timelines that a name points to. Requests run in order, and are retried through outages.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/sim/sim_decider.h"

namespace hexad::sim {

class SimCatalog {
 public:
  using OnNamed = std::function<void(const quorum::Manifest&)>;

  SimCatalog(SimDecider& client, uint64_t seed) : client_(client), prng_(seed) {}

  // Creates an empty volume with the geometry of `like`. Without a write quorum it gives up, and
  // leaves segments that have neither a name nor a drop record.
  void Create(quorum::Manifest like, OnNamed done);
  void Register(const quorum::Manifest& volume, OnNamed done);
  // The client may crash at any step. It retries only while the name still points to the volume.
  void Drop(TimelineId timeline);
  // A drop whose client crashes after the first step and never returns: the volume must survive.
  void AbandonDrop(TimelineId timeline);

  bool idle() const { return client_.idle(); }
  // With the PGs that each had when it was created.
  const std::map<TimelineId, quorum::Manifest>& volumes() const { return volumes_; }
  const std::set<TimelineId>& dropped() const { return dropped_; }

 private:
  bool CreateFirstPg(quorum::Manifest& volume);
  void CrashSoon();

  SimDecider& client_;
  Prng prng_;
  uint64_t created_ = 0;
  std::map<TimelineId, quorum::Manifest> volumes_;
  std::set<TimelineId> dropped_;
};

// Does the volume's name point to it? Runs a full Paxos round, so it needs a write quorum of voters.
absl::StatusOr<bool> HasItsName(SimDecider& client, const quorum::Manifest& volume);

// The part of a manifest that a name stores.
quorum::Manifest AsNamed(quorum::Manifest volume);

}  // namespace hexad::sim
