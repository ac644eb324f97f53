// The verdict of a chaos run, for people, for programs and as a page.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/status/status.h"
#include "cli/bench/run_page.h"
#include "cli/chaos/run.h"

namespace hexad::chaos {

// `ended` is what Run returned. OK if the run passed; else the violations, or why it broke off.
absl::Status VerdictOf(const History& history, const absl::Status& ended);

// "12 episodes in 1 min 2 s: 61,204 commits, 35 errors, 3 outages, ...".
std::string SummaryOf(const History& history);

nlohmann::ordered_json ReportJson(const History& history, const absl::Status& verdict);
cli::RunPage ReportPage(const History& history, const absl::Status& verdict);

}  // namespace hexad::chaos
