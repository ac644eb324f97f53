#include "compute/dynamodb/api/regions/exchange.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/api/regions/membership.h"
#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr uint64_t kMaxLeadMs = uint64_t{365} * 24 * 3600 * 1000;
constexpr uint64_t kMaxHops = 8;  // a table has no more regions, so by then it has come round
constexpr size_t kMaxChanges = 512;
constexpr size_t kMaxChangeBytes = size_t{1} << 20;  // of JSON; the last one may exceed it

struct FeedCursor {
  std::string table;
  std::string source;
  std::string reader;
  uint64_t after = 0;
  std::optional<std::string> copy_from = {};  // while the reader copies the table
};

struct RemoteChange {
  Item item;
  bool is_deleted = false;
  Stamp stamp;
  uint64_t number = 0;
  uint64_t hops = 0;
};

// From one snapshot of the source.
struct ChangeBatch {
  FeedCursor cursor;
  std::vector<RemoteChange> changes = {};
  uint64_t end = 0;
  FeedHead head = {};
  uint64_t confirmed = 0;                        // of the reader's feed
  uint64_t forgotten = 0;                        // of its own, because the reader has confirmed it
  std::map<std::string, uint64_t> seen_us = {};  // by region, as in PeerRegion
};

uint64_t Unsigned(Json json) { return static_cast<uint64_t>(json.integer()); }

absl::StatusOr<FeedCursor> ParseCursor(Json json) {
  FeedCursor cursor{json["TableName"].string(), json["Source"].string(), json["Reader"].string(),
                    Unsigned(json["After"])};
  if (json["CopyFrom"] &&
      !absl::Base64Unescape(json["CopyFrom"].string(), &cursor.copy_from.emplace()))
    return Invalid("CopyFrom is not base64");
  return cursor;
}

absl::StatusOr<Table> FindPaired(Store& store, const std::string& name, const std::string& own,
                                 const std::string& peer) {
  const auto found = store.FindAnyTable(name);
  if (!found.ok() && ErrorType(found.status()) != kNotFoundError) return found.status();
  if (!found.ok() || !IsPairedHere(store, **found) || (*found)->pairing.region != own) {
    return ApiError(kNotPairedError,
                    Concat("table ", name,
                           " has left: it was stopped or deleted there, or its volume went back"));
  }
  if ((*found)->pairing.FindPeer(peer) != nullptr) return **found;
  return ApiError(kNotPairedError, Concat("it has removed this region from table ", name));
}

absl::Status WriteCopy(Store& store, const Table& table, const std::string& from, JsonWriter& out) {
  ASSIGN_OR_RETURN(const auto entries,
                   store.tree(table.root).List({.from = from, .read_ahead = 16}, kMaxChanges));
  for (const Tree::Entry& entry : entries) {
    ASSIGN_OR_RETURN(const Item item, DecodeItem(entry.value));
    WriteItem(out.Object(), "Item", item, FormatScientific);
    if (out.End().size() > kMaxChangeBytes) break;
  }
  return absl::OkStatus();
}

// Returns the number up to which it has written them.
absl::StatusOr<uint64_t> WriteFeed(Store& store, const Table& table, const FeedCursor& cursor,
                                   JsonWriter& out) {
  ASSIGN_OR_RETURN(const FeedHead head, ChangeFeed(store, table).Head());
  ASSIGN_OR_RETURN(const auto changes,
                   ChangeFeed(store, table).ReadAfter(cursor.after, kMaxChanges));
  for (const auto& [key, version] : changes) {
    const bool is_deleted = !version.deleted_key.empty();
    const bool is_own = version.stamp.region == cursor.reader;
    if ((is_own && !is_deleted) || version.hops >= kMaxHops) continue;
    ASSIGN_OR_RETURN(const Item item,
                     is_deleted ? DecodeItem(version.deleted_key) : ReadItem(store, table, key));
    if (is_own && !IsExpiry(table, item)) continue;
    WriteItem(out.Object(), "Item", item, FormatScientific);
    out.Bool("Deleted", is_deleted)
        .Number("Number", version.number)
        .Number("Time", version.stamp.time_us)
        .Text("Origin", version.stamp.region);
    if (version.hops > 0) out.Number("Hops", version.hops);
    if (out.End().size() > kMaxChangeBytes) return version.number;
  }
  return changes.empty() ? head.last_number : changes.back().second.number;
}

absl::StatusOr<std::string> ReadChanges(const FeedCursor& cursor, Store& store) {
  ASSIGN_OR_RETURN(const Table table,
                   FindPaired(store, cursor.table, cursor.source, cursor.reader));
  ASSIGN_OR_RETURN(const FeedHead head, ChangeFeed(store, table).Head());
  if (cursor.after > head.last_number)
    return ApiError(kNotPairedError,
                    Concat("table ", table.name, " has lost changes that it had sent"));
  JsonWriter out;
  out.Text("TableName", cursor.table)
      .Text("Source", cursor.source)
      .Text("Reader", cursor.reader)
      .Number("After", cursor.after);
  out.Number("Last", head.last_number)
      .Number("Clock", head.clock_us)
      .Number("OwnStamp", head.own_stamp_us);
  const PeerRegion& reader = *table.pairing.FindPeer(cursor.reader);
  out.Number("Confirmed", reader.applied).Number("Forgotten", reader.confirmed).Array("Seen");
  for (const PeerRegion& peer : table.pairing.peers)
    out.Object().Text("Origin", peer.region).Number("Time", peer.seen_us).End();
  out.End().Array("Changes");
  if (cursor.copy_from.has_value()) {
    if (table.is_loading()) return Invalid("Table ", table.name, " is still being filled");
    RETURN_IF_ERROR(WriteCopy(store, table, *cursor.copy_from, out));
    return out.End().Text("CopyFrom", absl::Base64Escape(*cursor.copy_from)).Finish();
  }
  ASSIGN_OR_RETURN(const uint64_t end, WriteFeed(store, table, cursor, out));
  return out.End().Number("End", end).Finish();
}

// The seed keeps every later change for this region, so the items need no versions.
absl::Status ApplyCopy(const ChangeBatch& batch, Store& store, Table& table) {
  for (const RemoteChange& change : batch.changes) {
    ASSIGN_OR_RETURN(const std::string key, table.LocateItem(change.item));
    if (key < table.load.cursor) return Invalid("The items of a copy must be in the table's order");
    RETURN_IF_ERROR(ApplyChange(store, table, {key, {}, change.item}).status());
    table.load.cursor = key + '\0';
    if (store.is_step_full()) break;
  }
  if (batch.changes.empty()) table.load.kind = Load::Kind::kSeedChanges;
  return ChangeFeed(store, table).AdvanceClock(batch.head.clock_us);
}

bool HasAttributesOf(const Item& item, const Item& part) {
  return std::ranges::all_of(part.elements, [&item](const Value& attribute) {
    const Value* own = item.Find(attribute.name);
    return own != nullptr && *own == attribute;
  });
}

absl::Status MergeChange(const RemoteChange& change, const std::string& key, Store& store,
                         const Table& table) {
  ChangeFeed feed(store, table);
  ASSIGN_OR_RETURN(const bool is_news, feed.IsNews(key, change.stamp));
  if (!is_news && !(change.is_deleted && IsExpiry(table, change.item))) return absl::OkStatus();
  ASSIGN_OR_RETURN(Item before, ReadItem(store, table, key));
  // A copy lacks what had expired in its seed, and passes that on in case the seed is lost.
  const bool was_not_copied = table.is_loading() && !Exists(before);
  if (!is_news && !was_not_copied && !HasAttributesOf(before, change.item)) return absl::OkStatus();
  RETURN_IF_ERROR(
      ApplyChange(store, table, {key, std::move(before), change.is_deleted ? Item() : change.item})
          .status());
  if (!is_news) return feed.RecordExpiry(key, change.item);
  const bool has_origin = table.pairing.FindPeer(change.stamp.region) != nullptr;
  return feed.Record(key, change.is_deleted ? change.item : Item(), change.stamp,
                     has_origin ? 0 : change.hops + 1);
}

// Returns the number up to which it has applied them.
absl::StatusOr<uint64_t> MergeChanges(const ChangeBatch& batch, Store& store, const Table& table) {
  std::vector<std::string> keys;
  for (const RemoteChange& change : batch.changes) {
    ASSIGN_OR_RETURN(keys.emplace_back(), table.LocateItem(change.item));
  }
  RETURN_IF_ERROR(store.tree(table.root).Prefetch(keys));
  for (size_t i = 0; i < keys.size(); ++i) {
    RETURN_IF_ERROR(MergeChange(batch.changes[i], keys[i], store, table));
    if (store.is_step_full()) return batch.changes[i].number;
  }
  return batch.end;
}

// A region that is filling listens only to its seed: another's older change would pass for news.
bool Continues(const FeedCursor& cursor, const Table& table, const PeerRegion& peer) {
  if (cursor.after != peer.applied || (table.is_loading() && table.load.source != peer.region))
    return false;
  return table.load.kind == Load::Kind::kSeed ? cursor.copy_from == table.load.cursor
                                              : !cursor.copy_from.has_value();
}

// The copy has whatever its seed has seen. Such a write may have expired there, and must not be news.
void FinishCopy(const ChangeBatch& batch, Table& table) {
  for (PeerRegion& peer : table.pairing.peers) {
    const auto seen = batch.seen_us.find(peer.region);
    if (seen != batch.seen_us.end()) peer.seen_us = std::max(peer.seen_us, seen->second);
  }
  table.load = {};
}

absl::StatusOr<std::string> ApplyChanges(const ChangeBatch& batch, Store& store) {
  const FeedCursor& cursor = batch.cursor;
  ASSIGN_OR_RETURN(Table table, FindPaired(store, cursor.table, cursor.reader, cursor.source));
  PeerRegion& peer = *std::ranges::find(table.pairing.peers, cursor.source, &PeerRegion::region);
  // All its disks went back to a snapshot, which the volume's history cannot show.
  ASSIGN_OR_RETURN(const FeedHead own, ChangeFeed(store, table).Head());
  if (batch.confirmed > own.last_number || batch.forgotten > peer.applied) {
    RETURN_IF_ERROR(Unpair(store, table));
    return CursorOf(table, peer);
  }
  if (batch.head.clock_us / 1000 > store.now_ms() + kMaxLeadMs)
    return Invalid(
        "Its writes are stamped over a year ahead; correct the clocks, and let it join again");
  if (!Continues(cursor, table, peer)) return CursorOf(table, peer);
  if (cursor.copy_from.has_value()) {
    RETURN_IF_ERROR(ApplyCopy(batch, store, table));
  } else {
    ASSIGN_OR_RETURN(peer.applied, MergeChanges(batch, store, table));
  }
  INVARIANT(peer.applied >= cursor.after);
  // Until then, the rest of its feed may have the very changes that it confirms.
  const bool is_current = !cursor.copy_from.has_value() && peer.applied == batch.head.last_number;
  if (is_current) {
    peer.confirmed = std::max(peer.confirmed, batch.confirmed);
    peer.seen_us = std::max(peer.seen_us, batch.head.own_stamp_us);
    if (table.is_loading()) FinishCopy(batch, table);
  }
  RETURN_IF_ERROR(store.SaveTable(table));
  return JsonWriter().Merge(CursorOf(table, peer)).Bool("Current", is_current).Finish();
}

}  // namespace

absl::StatusOr<Plan> PlanReadChanges(const Request& request) {
  ASSIGN_OR_RETURN(FeedCursor cursor, ParseCursor(request.json));
  return std::bind_front(ReadChanges, std::move(cursor));
}

absl::StatusOr<Plan> PlanApplyChanges(const Request& request) {
  ChangeBatch batch;
  ASSIGN_OR_RETURN(batch.cursor, ParseCursor(request.json));
  batch.end = Unsigned(request["End"]);
  batch.head = {Unsigned(request["Last"]), Unsigned(request["Clock"]),
                Unsigned(request["OwnStamp"])};
  batch.forgotten = Unsigned(request["Forgotten"]);
  batch.confirmed = Unsigned(request["Confirmed"]);
  for (const Json json : request["Seen"].elements())
    batch.seen_us[json["Origin"].string()] = Unsigned(json["Time"]);
  for (const Json json : request["Changes"].elements()) {
    ASSIGN_OR_RETURN(Item item, ParseItem(json["Item"]));
    batch.changes.push_back({std::move(item),
                             json["Deleted"].boolean(),
                             {Unsigned(json["Time"]), json["Origin"].string()},
                             Unsigned(json["Number"]),
                             Unsigned(json["Hops"])});
  }
  const auto is_in_range = [&batch](const RemoteChange& one) {
    return one.number > batch.cursor.after && one.number <= batch.end &&
           one.stamp.time_us <= batch.head.clock_us && !one.stamp.region.empty();
  };
  if (!batch.cursor.copy_from.has_value() &&
      (batch.end < batch.cursor.after || batch.end > batch.head.last_number ||
       !std::ranges::all_of(batch.changes, is_in_range))) {
    return Invalid("This is not a response of HexadReadChanges");
  }
  return std::bind_front(ApplyChanges, std::move(batch));
}

}  // namespace hexad::dynamodb
