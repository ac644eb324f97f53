#include "cli/console/past_moment.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "control/volume_view.h"
#include "launcher/launcher.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

constexpr Duration kLocatePatience = Duration::Seconds(1);

std::string InWords(const absl::Status& error) {
  const process::Problem story = process::ProblemOf(error);
  return absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why);
}

}  // namespace

absl::StatusOr<uint64_t> PastMoments::CommitAt(int64_t t_ms) const {
  v1::Target target;
  target.set_time_us(t_ms * 1'000);
  launcher::ClusterDir dir = dir_;  // the compute may have another port by now
  RETURN_IF_ERROR(dir.Reload());
  const launcher::Launcher local(std::move(dir), {});
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(local.cluster(), volume_, kLocatePatience));
  ASSIGN_OR_RETURN(const auto found, view.Locate(target));
  if (found.has_before()) return found.before().lsn();
  return absl::OutOfRangeError(absl::StrCat("volume ", volume_, " has no commit that is so old"));
}

nlohmann::ordered_json PastMoments::At(int64_t t_ms) const {
  nlohmann::ordered_json moment = {{"t", t_ms},       {"epoch", nullptr}, {"lsn", nullptr},
                                   {"rows", nullptr}, {"found", nullptr}, {"error", nullptr}};
  // An idle second repeats the LSN before it, even if a backtrack has hidden that since.
  const auto second = commits_.SecondAt(t_ms);
  if (second.is_object() && second["commits"] > 0) {
    for (const char* known : {"epoch", "lsn"}) moment[known] = second[known];
  }
  if (moment["lsn"].is_null()) {
    const auto lsn = CommitAt(t_ms);
    if (!lsn.ok()) {
      moment["error"] = InWords(lsn.status());
      return moment;
    }
    moment["lsn"] = *lsn;
    if (second.is_object() && second["lsn"] == *lsn) moment["epoch"] = second["epoch"];
  }
  if (!prober_.applies()) return moment;
  const auto found = prober_.AsOf(moment["lsn"].get<uint64_t>());
  if (found.ok()) {
    moment.update(*found);
  } else {
    moment["error"] = InWords(found.status());
  }
  return moment;
}

}  // namespace hexad::console
