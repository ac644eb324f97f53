#include "cli/verbs/recover_pages.h"

#include <nlohmann/json.hpp>
#include <ranges>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

constexpr size_t kListedPages = 20;

std::string PageCount(size_t count) {
  return absl::StrCat(Thousands(count), count == 1 ? " page" : " pages");
}

nlohmann::ordered_json LostPagesJson(const LostVolumes& volumes) {
  auto json = nlohmann::ordered_json::array();
  for (const auto& [volume, pages] : volumes) {
    if (!pages.ok()) continue;
    for (const launcher::LostPage& lost : *pages) {
      json.push_back({{"volume", volume}, {"page", lost.page.value()}});
      if (!lost.remark.empty() && lost.file.empty()) json.back()["remark"] = lost.remark;
      if (lost.file.empty()) continue;
      json.back()["file"] = lost.file;
      json.back()["offset"] = lost.offset;
    }
  }
  return json;
}

void ListPages(const Session& session, const launcher::LostPages& lost) {
  if (!lost.pages.ok()) {
    return session.Say(absl::StrCat("volume ", lost.volume,
                                    " cannot be checked: ", lost.pages.status().message()));
  }
  const size_t count = lost.pages->size();
  session.Say(
      absl::StrCat("volume ", lost.volume, " has ", PageCount(count), " that no copy can read:"));
  for (const launcher::LostPage& page : *lost.pages | std::views::take(kListedPages)) {
    session.Say("  " + Describe(page));
  }
  if (count > kListedPages)
    session.Say(absl::StrCat("  and ", Thousands(count - kListedPages), " more"));
}

}  // namespace

absl::StatusOr<LostVolumes> ShowLostPages(const Session& session, launcher::Launcher& launcher,
                                          launcher::ScanScope scope) {
  auto volumes = [&] {
    Progress progress("checking", "pages", session.progress && !session.json);
    return launcher::FindLostPages(launcher, scope,
                                   [&](uint64_t done, uint64_t of) { progress.Set(done, of); });
  }();
  if (!volumes.ok() || volumes->empty()) return volumes;
  for (const launcher::LostPages& lost : *volumes) ListPages(session, lost);
  if (session.json) session.Add("lost_pages", LostPagesJson(*volumes));
  return volumes;
}

absl::Status ZeroLostPages(const Session& session, launcher::Launcher& launcher,
                           const LostVolumes& volumes) {
  absl::Status first_failure;
  for (const auto& [volume, pages] : volumes) {
    const absl::Status zeroed =
        pages.ok() ? launcher::ZeroLostPages(launcher, volume, *pages) : pages.status();
    if (zeroed.ok()) {
      session.Say(absl::StrCat("stored zeros in ", PageCount(pages->size()), " of volume ", volume,
                               "; the list is in ", launcher::ZeroedPagesFile(launcher.dir())));
      continue;
    }
    const process::Problem cause = process::ProblemOf(zeroed);
    const std::string retry = "retry: " + process::Command({"recover", "--unsafe"});
    first_failure.Update(process::Failed(
        absl::StatusCode::kDataLoss,
        {absl::StrCat("volume ", volume, pages.ok() ? " is still damaged" : " cannot be checked"),
         cause.what,
         cause.next.empty() ? absl::StrCat("restore a backup, or ", retry) : cause.next}));
  }
  return first_failure;
}

process::Problem LostPagesProblem() {
  return {"some pages are damaged on every copy", "reads of them fail; all other pages are served",
          "restore a backup, or store zeros in them: " + process::Command({"recover", "--unsafe"})};
}

}  // namespace hexad::cli
