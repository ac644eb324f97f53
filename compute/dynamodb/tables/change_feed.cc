#include "compute/dynamodb/tables/change_feed.h"

#include <algorithm>

#include "compute/dynamodb/tables/record.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

absl::StatusOr<FeedHead> ChangeFeed::Head() {
  ASSIGN_OR_RETURN(const auto stored, feed_.Get(OrderedInteger(0)));
  return stored.has_value() ? DecodeRecord<FeedHead>(*stored) : FeedHead();
}

absl::Status ChangeFeed::Save(const FeedHead& head) {
  return feed_.Put(OrderedInteger(0), EncodeRecord(head)).status();
}

absl::StatusOr<std::optional<Version>> ChangeFeed::Find(std::string_view key) {
  ASSIGN_OR_RETURN(const auto stored, versions_.Get(key));
  if (!stored.has_value()) return std::nullopt;
  return DecodeRecord<Version>(*stored);
}

absl::StatusOr<std::vector<std::pair<std::string, Version>>> ChangeFeed::ReadAfter(uint64_t number,
                                                                                   size_t limit) {
  ASSIGN_OR_RETURN(const auto entries, feed_.List({OrderedInteger(number + 1)}, limit));
  std::vector<std::string> keys;
  keys.reserve(entries.size());
  for (const Tree::Entry& entry : entries) keys.push_back(entry.value);
  RETURN_IF_ERROR(versions_.Prefetch(keys));
  RETURN_IF_ERROR(store_.tree(table_.root).Prefetch(keys));
  std::vector<std::pair<std::string, Version>> changes;
  for (const std::string& key : keys) {
    ASSIGN_OR_RETURN(const auto version, Find(key));
    if (!version.has_value()) return DamagedPage(table_.pairing.versions);
    changes.emplace_back(key, *version);
  }
  return changes;
}

absl::StatusOr<bool> ChangeFeed::IsNews(std::string_view key, const Stamp& stamp) {
  // Only an expiry lacks a time, or comes back to the region of its write.
  if (stamp.time_us == 0 || stamp.region == table_.pairing.region) return false;
  // A new region passes on changes that were forgotten here before it joined.
  const PeerRegion* origin = table_.pairing.FindPeer(stamp.region);
  if (origin != nullptr && stamp.time_us <= origin->seen_us) return false;
  ASSIGN_OR_RETURN(const auto held, Find(key));
  return !held.has_value() || held->stamp < stamp;
}

absl::Status ChangeFeed::Record(const std::string& key, const Item& deleted_key,
                                const std::optional<Stamp>& stamp, uint64_t hops) {
  ASSIGN_OR_RETURN(FeedHead head, Head());
  ASSIGN_OR_RETURN(const auto replaced, Find(key));
  if (!stamp.has_value()) head.own_stamp_us = std::max(store_.now_ms() * 1000, head.clock_us + 1);
  Version version{stamp.value_or(Stamp{head.own_stamp_us, table_.pairing.region}),
                  ++head.last_number, "", hops};
  if (Exists(deleted_key)) version.deleted_key = EncodeItem(deleted_key);
  head.clock_us = std::max(head.clock_us, version.stamp.time_us);
  if (replaced.has_value()) RETURN_IF_ERROR(feed_.Erase(OrderedInteger(replaced->number)).status());
  RETURN_IF_ERROR(feed_.Put(OrderedInteger(version.number), key).status());
  RETURN_IF_ERROR(versions_.Put(key, EncodeRecord(version)).status());
  return Save(head);
}

absl::Status ChangeFeed::RecordExpiry(const std::string& key, const Item& deleted_key) {
  // The TTL attribute is part of the key, so no write can renew the item.
  if (!IsExpiry(table_, deleted_key)) return Record(key, deleted_key);
  ASSIGN_OR_RETURN(const auto held, Find(key));
  return Record(key, deleted_key, held.has_value() ? held->stamp : Stamp{0, table_.pairing.region});
}

absl::Status ChangeFeed::AdvanceClock(uint64_t to_us) {
  ASSIGN_OR_RETURN(FeedHead head, Head());
  head.clock_us = std::max(head.clock_us, to_us);
  return Save(head);
}

absl::StatusOr<bool> ChangeFeed::Trim(size_t limit) {
  INVARIANT(table_.pairing.exists());
  const uint64_t confirmed =
      std::ranges::min(table_.pairing.peers, {}, &PeerRegion::confirmed).confirmed;
  ASSIGN_OR_RETURN(const auto entries,
                   feed_.List({OrderedInteger(1), OrderedInteger(confirmed + 1)}, limit));
  for (const auto& [number, key] : entries) {
    RETURN_IF_ERROR(feed_.Erase(number).status());
    RETURN_IF_ERROR(versions_.Erase(key).status());
    if (store_.is_step_full()) break;
  }
  return !entries.empty();
}

bool IsPairedHere(Store& store, const Table& table) {
  if (!table.pairing.exists()) return false;
  const VolumeHistory history = store.pager().history();
  return history.timeline == table.pairing.timeline &&
         history.last_backtrack <= table.pairing.last_backtrack;
}

absl::Status Unpair(Store& store, Table table) {
  INVARIANT(table.pairing.exists());
  if (table.is_loading()) return DropTable(store, table);
  RETURN_IF_ERROR(store.DropTree(table.pairing.feed));
  RETURN_IF_ERROR(store.DropTree(table.pairing.versions));
  table.pairing = {};
  return store.SaveTable(table);
}

}  // namespace hexad::dynamodb
