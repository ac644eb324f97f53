// The work of fills on this node's disk: what it gives to joining disks, and what it checks of its own
// copies. Each has a thread at low priority.
#pragma once

#include "storage-node/host/scrub_work.h"
#include "storage-node/host/work_threads.h"

namespace hexad::storage_node {

// Thread-safe.
class FillWork {
 public:
  explicit FillWork(ScrubWork::Site site);

  void On(ServeFill serve);
  void On(CheckFill check);
  void Stop();

 private:
  void CarryOut(const ServeFill& serve);
  void CarryOut(const CheckFill& check);

  const ScrubWork::Site site_;
  WorkThreads giving_;
  WorkThreads checking_;
};

}  // namespace hexad::storage_node
