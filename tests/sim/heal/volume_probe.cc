#include "tests/sim/heal/volume_probe.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::sim {
namespace {

ComputeOptions WithoutClients(ComputeOptions options) {
  options.load.clients = 0;
  options.load.read_every = options.load.backtrack_every = Duration();
  return options;
}

}  // namespace

using compute::PagedVolume;

VolumeProbe::VolumeProbe(Fabric& fabric, ComputeOptions options, const Fabric::Tell& tell,
                         ProcessId& next_process)
    : next_process_(next_process),
      compute_(fabric, fabric.EndpointOf(0), WithoutClients(std::move(options)), tell,
               Mix64(next_process)) {}

bool VolumeProbe::Advance() {
  if (step_ == Step::kDone) return true;
  if (compute_.over()) compute_.Stop();  // fenced by a dead process's delayed message
  if (compute_.down()) {
    step_ = Step::kOpen;
    pending_ = 0;
    compute_.Start(next_process_++, {backtrack::OpenMode::kOperator});
  }
  if (pending_ > 0 || !compute_.Is(SimCompute::Phase::kWriting)) return false;
  error_ = absl::OkStatus();
  step_ == Step::kWrite ? WriteAndGrow() : ReadAllPages();
  return false;
}

void VolumeProbe::Finished(const absl::Status& status) {
  error_.Update(status);
  if (--pending_ == 0 && error_.ok()) step_ = step_ == Step::kRead ? Step::kWrite : Step::kDone;
}

void VolumeProbe::ReadAllPages() {
  const quorum::Manifest& manifest = compute_.core().manifest();
  const auto pages = static_cast<uint32_t>(manifest.pgs.size() * manifest.pages_per_pg);
  const Lsn vdl = compute_.core().vdl();
  const auto done = [this](const auto& page) { Finished(page.status()); };
  step_ = Step::kRead;
  pending_ = pages;
  compute_.Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    volume.pages().Pin(vdl, now, out);
    for (uint32_t page = 0; page < pages; ++page) {
      volume.pages().Read(PageNo(page), vdl, now, done, out);
    }
  });
}

void VolumeProbe::WriteAndGrow() {
  const quorum::Manifest& manifest = compute_.core().manifest();
  compute::Mtr mtr(manifest.page_size);
  const std::string bytes = absl::StrCat("process ", compute_.id());
  for (uint32_t pg = 0; pg <= manifest.pgs.size(); ++pg) {
    INVARIANT(mtr.Write(PageNo(pg * manifest.pages_per_pg), 0, bytes).ok());
  }
  const auto ordered = [this](const absl::StatusOr<Lsn>& commit) {
    if (!commit.ok()) return Finished(commit.status());
    const auto done = [this](const absl::Status& status) { Finished(status); };
    compute_.Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
      volume.WaitFor(*commit, now, done, out);
    });
  };
  pending_ = 1;
  compute_.Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    volume.Commit(std::move(mtr), {compute_.WallClock(), std::nullopt}, now, ordered, out);
  });
}

std::string VolumeProbe::Describe() const {
  const char* const steps[] = {"cannot be opened", "cannot be read", "cannot write and grow",
                               "works"};
  std::string members;
  if (compute_.Is(SimCompute::Phase::kWriting)) {
    for (const quorum::PgDescription& pg : compute_.core().Describe()) {
      absl::StrAppend(&members, "; PG ", pg.pg.value(), " ends at ", pg.last_lsn.value(), ":");
      for (const auto& member : pg.members) {
        if (!member.up) continue;
        absl::StrAppend(&members, " ", member.node.value(), " ", member.scl.value(), " ",
                        member.trouble);
      }
    }
  }
  return absl::StrCat(steps[static_cast<size_t>(step_)], " (", compute_.Describe(), members, ") ",
                      error_.message());
}

}  // namespace hexad::sim
