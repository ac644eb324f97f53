// A volume as compute/engine.h promises it, for several writers in turn. The other workloads check that
// the real one keeps these promises.
#pragma once

#include <memory>
#include <optional>

#include "compute/dynamodb/tree/pager.h"
#include "quorum/base/prng.h"
#include "tests/unit/expired_lease.h"
#include "tests/unit/memory_volume.h"

namespace hexad::dynamodb {

struct ModelStorage final : unit::MemoryVolume {
  uint32_t page_size() const override { return kTablePageBytes; }
  void Rewind(Lsn commit) {
    INVARIANT(Commit(BeginMtr()).ok());  // each epoch needs an LSN of its own
    GoBackTo(commit);
  }
};

class ModelWriter final : public unit::IdleVolume {
 public:
  ModelWriter(ModelStorage& storage, Prng& prng) : storage_(storage), prng_(prng) {
    writer_lease = lease_;
  }

  // It still reads what it had.
  void Replace() {
    last_vdl_ = storage_.vdl();
    lease_->renewable = false;
    storage_.GiveUpOnWhatWaits(Fenced());
  }

  absl::StatusOr<Lsn> CommitAfter(Lsn newest, compute::Mtr mtr) override {
    if (last_vdl_) return Fenced();
    return storage_.CommitAfter(newest, std::move(mtr));
  }
  void OnDurable(Lsn lsn, DurableCallback done) override {
    storage_.OnDurable(lsn, std::move(done));
  }
  std::shared_ptr<const compute::ReadView> PinReadPoint() override {
    return *storage_.PinReadPointAt(vdl());
  }
  absl::StatusOr<compute::PageSnapshot> ReadPage(PageNo page, Lsn at) override {
    if (prng_.OneIn(300))
      return compute::MakeUserError(compute::UserError::kRetry, "no node responds");
    return storage_.ReadPage(page, at);
  }
  bool IsCached(PageNo /*page*/) const override { return !prng_.OneIn(200); }
  Lsn vdl() const override { return last_vdl_.value_or(storage_.vdl()); }
  Lsn newest() const override { return last_vdl_.value_or(storage_.newest()); }
  uint32_t page_size() const override { return kTablePageBytes; }

 private:
  static absl::Status Fenced() {
    return compute::MakeUserError(compute::UserError::kFenced, "replaced");
  }

  ModelStorage& storage_;
  Prng& prng_;
  const std::shared_ptr<unit::ExpiredLease> lease_ = std::make_shared<unit::ExpiredLease>();
  std::optional<Lsn> last_vdl_;
};

}  // namespace hexad::dynamodb
