// The parts of the workload --dynamodb (docs/internals/simulator.md). Together they check I32.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "compute/dynamodb/tables/store.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"

namespace hexad::dynamodb {

// A tree equals a std::map, also after undone requests.
void RunTree(uint64_t seed, sim::StandaloneRun& run);
// Two and three regions converge. No item goes back to an older write, no change arrives twice, and
// only an item that is due expires.
void RunRegions(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts);
// Through crashes, a restored table equals its source, and exactly the users' backups remain.
void RunRestores(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts);

inline constexpr char kCreatePlainTable[] =
    R"({"TableName": "abc", "BillingMode": "PAY_PER_REQUEST",
  "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
  "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "N"}]})";

absl::StatusOr<std::map<std::string, std::string>> ReadWholeTree(Tree tree);
// Each page is in one tree or free, once, and a free page is zeros. `roots` are besides the catalog's.
absl::Status AuditPages(Pager& pager, std::vector<PageId> roots);
// Also: all counts are exact, each complete index has its table's items, and no index has others.
absl::Status AuditTables(Store& store);

}  // namespace hexad::dynamodb
