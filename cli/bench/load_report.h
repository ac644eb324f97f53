// The result of `hexad bench write` for people: rate, commit latency, the six acks, and who was the
// fourth. (The JSON is bench/workload's own.)
#pragma once

#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "bench/floor/floor.h"
#include "bench/workload/write_workload.h"

namespace hexad::cli {

// What a reader must know before the figures: commits were counted before they were durable, or
// the rate could not be offered. One sentence each.
std::vector<std::string> WarningsOf(const workload::WriteResult& result);

void PrintLoadReport(const workload::WriteResult& result, bool colour, std::ostream& out);

}  // namespace hexad::cli
