#include "cli/chaos/report.h"

#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/bench/timeline_report.h"
#include "cli/format.h"
#include "process/messages/explain.h"

namespace hexad::chaos {

absl::Status VerdictOf(const History& history, const absl::Status& ended) {
  if (history.check.violations.empty()) return ended;
  std::vector<std::string> found;
  found.reserve(history.check.violations.size() + 1);
  for (const Violation& violation : history.check.violations) {
    found.push_back(violation.what.substr(0, violation.what.find('\n')));
  }
  if (!ended.ok()) found.push_back(process::ProblemOf(ended).what);
  return process::Failed(absl::StatusCode::kDataLoss,
                         {"FAILED: " + absl::StrJoin(found, "; "), "", ""});
}

std::string SummaryOf(const History& history) {
  std::string summary = absl::StrCat(cli::Count(history.episodes.size(), "episode"), " in ",
                                     cli::Seconds(history.seconds));
  if (history.timeline == nullptr || history.timeline->commits() == 0) return summary;
  return absl::StrCat(summary, ": ", cli::Count(history.timeline->commits(), "commit"), ", ",
                      cli::Count(history.timeline->errors(), "error"), ", ",
                      cli::OutagesText(history.timeline->outages()));
}

nlohmann::ordered_json ReportJson(const History& history, const absl::Status& verdict) {
  using Json = nlohmann::ordered_json;
  Json json = {{"passed", verdict.ok()},
               {"violations", Json::array()},
               {"seconds", history.seconds},
               {"episodes", Json::array()}};
  for (const Violation& violation : history.check.violations) {
    json["violations"].push_back({{"kind", violation.kind}, {"what", violation.what}});
  }
  for (const PlayedEpisode& episode : history.episodes) {
    json["episodes"].push_back({{"from_ms", std::llround(episode.from_s * 1'000)},
                                {"to_ms", std::llround(episode.to_s * 1'000)},
                                {"faults", episode.faults},
                                {"effect", episode.effect}});
  }
  if (history.timeline == nullptr) return json;
  json["commits"] = history.timeline->commits();
  json["errors"] = history.timeline->errors();
  json.update(cli::TimelineJson(*history.timeline));
  return json;
}

cli::RunPage ReportPage(const History& history, const absl::Status& verdict) {
  using cli::RunPage;
  RunPage page{.title = "Hexad chaos",
               .verdict = verdict.ok() ? "Passed: " + history.check.summary
                                       : process::ProblemOf(verdict).what,
               .good = verdict.ok(),
               .seconds = history.seconds,
               .figures = {{cli::Seconds(history.seconds), "in all"},
                           {absl::StrCat(history.episodes.size()), "episodes"}}};
  for (const PlayedEpisode& episode : history.episodes) {
    page.rows.push_back({episode.from_s, episode.to_s, episode.faults, episode.effect,
                         episode.passed ? RunPage::Mood::kPlain : RunPage::Mood::kBad});
  }
  cli::DrawFaults(history.faults, history.cluster, history.start_ms, page);
  if (history.timeline == nullptr || history.timeline->commits() == 0) return page;
  cli::DrawTimeline(*history.timeline, page);
  page.figures.emplace_back(cli::Thousands(history.timeline->commits()), "commits");
  page.figures.emplace_back(absl::StrCat(history.timeline->outages().size()), "outages");
  for (auto& median : cli::MediansOf(page)) page.figures.push_back(std::move(median));
  return page;
}

}  // namespace hexad::chaos
