// The three forms of a sweep's result. REQUIRES, for each: the result has all its cells.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>

#include "cli/bench/sweep/sweep_result.h"

namespace hexad::sweep {

// Tables for people (sweep_text.cc).
void PrintSweep(const SweepResult& result, bool colour, std::ostream& out);
// For programs, and for the page (sweep_json.cc). docs/guides/benchmarks.md lists the fields.
nlohmann::ordered_json SweepJson(const SweepResult& result);
// One HTML file that needs no other (sweep_page.cc, and the folder page).
std::string SweepPage(const SweepResult& result);

}  // namespace hexad::sweep
