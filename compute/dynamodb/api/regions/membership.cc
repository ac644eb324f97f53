#include "compute/dynamodb/api/regions/membership.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

struct PeerChange {
  std::string table;
  std::string region;
  std::string seed;
  std::set<std::string> before = {};
  std::set<std::string> after = {};
};

absl::Status BeginPairing(const PeerChange& change, Store& store, Table& table) {
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  if (table.is_loading()) return Invalid("Table ", table.name, " is still being filled");
  if (!change.seed.empty()) {
    if (counts.items > 0)
      return Invalid("Table ", table.name, " has items, and a region joins empty");
    table.load = {Load::Kind::kSeed, change.seed};
  }
  const VolumeHistory history = store.pager().history();
  table.pairing = {change.region, history.timeline, history.last_backtrack};
  ASSIGN_OR_RETURN(table.pairing.feed, Tree::Create(store.pager()));
  ASSIGN_OR_RETURN(table.pairing.versions, Tree::Create(store.pager()));
  return absl::OkStatus();
}

absl::StatusOr<std::string> SetPeers(const PeerChange& change, Store& store) {
  ASSIGN_OR_RETURN(const Table* stored, store.FindAnyTable(change.table));
  if (stored->pairing.exists() && !IsPairedHere(store, *stored)) {
    RETURN_IF_ERROR(Unpair(store, *stored));
    return SetPeers(change, store);
  }
  Table table = *stored;
  const Pairing old = table.pairing;
  if (!std::ranges::equal(old.peers, change.before, {}, &PeerRegion::region) ||
      (old.exists() && old.region != change.region)) {
    return ApiError(kConditionError,
                    Concat("Another command has changed the regions of table ", table.name));
  }
  if (change.after.empty() ||
      (table.is_loading() && old.exists() && !change.after.contains(table.load.source))) {
    if (old.exists()) RETURN_IF_ERROR(Unpair(store, table));
    return "{}";
  }
  if (!old.exists()) RETURN_IF_ERROR(BeginPairing(change, store, table));
  table.pairing.peers.clear();
  for (const std::string& region : change.after) {
    const PeerRegion* known = old.FindPeer(region);
    table.pairing.peers.push_back(known != nullptr ? *known : PeerRegion{region});
  }
  RETURN_IF_ERROR(store.SaveTable(table));
  return "{}";
}

absl::StatusOr<std::string> ListPairings(Store& store) {
  ASSIGN_OR_RETURN(const std::vector<Table> tables, store.AllTables());
  JsonWriter out;
  for (const Table& table : tables) {
    if (!IsPairedHere(store, table)) continue;
    out.Object(table.name)
        .Text("Region", table.pairing.region)
        .Text("Seed", table.load.source)
        .Object("Peers");
    for (const PeerRegion& peer : table.pairing.peers) out.Text(peer.region, CursorOf(table, peer));
    out.End().End();
  }
  return out.Finish();
}

}  // namespace

std::string CursorOf(const Table& table, const PeerRegion& peer) {
  JsonWriter out;
  out.Text("TableName", table.name)
      .Text("Source", peer.region)
      .Text("Reader", table.pairing.region)
      .Number("After", peer.applied);
  if (table.load.kind == Load::Kind::kSeed)
    out.Text("CopyFrom", absl::Base64Escape(table.load.cursor));
  return out.Finish();
}

absl::StatusOr<Plan> PlanListPairings(const Request& /*request*/) { return Plan(ListPairings); }

absl::StatusOr<Plan> PlanSetPeers(const Request& request) {
  PeerChange change{request["TableName"].string(), request["Region"].string(),
                    request["Seed"].string()};
  for (const Json region : request["Before"].elements()) change.before.insert(region.string());
  for (const Json region : request["After"].elements()) change.after.insert(region.string());
  if (change.after.contains(change.region) ||
      (!change.seed.empty() && !change.after.contains(change.seed))) {
    return Invalid("The peers must include the seed, but not the region itself");
  }
  return std::bind_front(SetPeers, std::move(change));
}

}  // namespace hexad::dynamodb
