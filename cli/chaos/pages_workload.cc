#include <filesystem>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cli/chaos/steady_load.h"
#include "cli/chaos/workload.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/verify/verification.h"
#include "process/status_macros.h"

namespace hexad::chaos {
namespace {

class PagesWorkload : public Workload {
 public:
  PagesWorkload(launcher::Launcher& launcher, workload::Timeline& timeline)
      : launcher_(launcher),
        timeline_(timeline),
        ack_log_(launcher.dir().folder() + "/chaos.acks") {}

  // Each check covers the commits since the last, which keeps the ack log small.
  absl::Status Start() override {
    std::filesystem::remove(ack_log_);
    load_.emplace(launcher_, SteadyLoad::Options{.ack_log = ack_log_, .timeline = &timeline_});
    return absl::OkStatus();
  }

  bool IsDone() override { return false; }

  absl::StatusOr<Check> StopAndCheck() override {
    load_.reset();
    RETURN_IF_ERROR(RecoverBenchVolume(launcher_));
    ASSIGN_OR_RETURN(const cli::Verification verification,
                     cli::Verify(launcher_, {.volume = "bench", .ack_log = ack_log_},
                                 {.interrupted = cli::Interrupted}));
    const workload::AckVerdict acks = verification.acks.value_or(workload::AckVerdict());
    acknowledged_ += acks.acked;
    Check check{absl::StrCat("all ", cli::Count(acknowledged_, "acknowledged MTR"),
                             " are present, and none is partly applied")};
    absl::Status verdict = cli::VerdictOf(verification);
    if (acks.undone > 0) verdict.Update(absl::DataLossError("an unrequested backtrack undid MTRs"));
    if (!verdict.ok()) {
      check.violations.push_back({acks.present == acks.acked ? "damaged_data" : "lost_commit",
                                  std::string(verdict.message())});
    }
    return check;
  }

 private:
  launcher::Launcher& launcher_;
  workload::Timeline& timeline_;
  const std::string ack_log_;
  std::optional<SteadyLoad> load_;
  uint64_t acknowledged_ = 0;
};

}  // namespace

std::unique_ptr<Workload> MakePagesWorkload(launcher::Launcher& launcher,
                                            workload::Timeline& timeline) {
  return std::make_unique<PagesWorkload>(launcher, timeline);
}

}  // namespace hexad::chaos
