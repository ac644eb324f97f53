#include "compute/dynamodb/tables/jobs.h"

#include <algorithm>
#include <string_view>

#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/tables/tokens.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

// As on AWS: an older time is more likely a mistake, such as a duration.
constexpr uint64_t kMaxOverdueSeconds = uint64_t{5} * 365 * 24 * 3600;

absl::StatusOr<bool> FillIndex(Store& store, Table table, size_t limit) {
  const auto index = std::ranges::find_if(table.indexes, &Index::is_filling);
  if (index == table.indexes.end()) return false;
  ASSIGN_OR_RETURN(const auto entries, store.tree(table.root).List({index->filled_to}, limit));
  for (const auto& [key, value] : entries) {
    ItemChange change{key};
    ASSIGN_OR_RETURN(change.after, DecodeItem(value));
    RETURN_IF_ERROR(UpdateIndex(store, table, *index, change).status());
  }
  index->is_filling = !entries.empty();
  index->filled_to = entries.empty() ? "" : entries.back().key + '\0';
  RETURN_IF_ERROR(store.SaveTable(table));
  return true;
}

absl::StatusOr<bool> ExpireItems(Store& store, const Table& table, size_t limit) {
  const Index* index = table.expiry();
  if (index == nullptr || table.is_loading()) return false;
  const uint64_t now = store.now_ms() / 1000;
  const KeyRange due{OrderedInteger(now - std::min(now, kMaxOverdueSeconds)),
                     OrderedInteger(now + 1)};
  ASSIGN_OR_RETURN(const auto entries, store.tree(index->root).List(due, limit));
  for (const Tree::Entry& entry : entries) {
    ItemChange change{.key = entry.key.substr(std::min(sizeof now, entry.key.size())),
                      .is_expiry = true};
    ASSIGN_OR_RETURN(change.before, ReadItem(store, table, change.key));
    // The item decides, not the index.
    ASSIGN_OR_RETURN(const auto expected, EntryOf(table, *index, change.key, change.before));
    if (!expected.has_value() || expected->key != entry.key) return DamagedPage(index->root);
    RETURN_IF_ERROR(ApplyChange(store, table, change).status());
    if (table.pairing.exists())
      RETURN_IF_ERROR(ChangeFeed(store, table)
                          .RecordExpiry(change.key, KeyOf(index->key, change.before,
                                                          KeyOf(table.key, change.before))));
    if (store.is_step_full()) break;
  }
  return !entries.empty();
}

absl::StatusOr<bool> FreeDroppedPages(Store& store, size_t limit) {
  Tree dropped = store.tree(Store::kDropped);
  ASSIGN_OR_RETURN(const auto first, dropped.List({}, 1));
  if (first.empty()) return false;
  const auto root = static_cast<PageId>(LeadingInteger(first.front().key));
  if (root <= Store::kDropped) return DamagedPage(Store::kDropped);
  for (size_t step = 0; step < limit; ++step) {
    ASSIGN_OR_RETURN(const bool is_gone, store.tree(root).DropSome());
    if (is_gone) return dropped.Erase(first.front().key);
    if (store.is_step_full()) break;
  }
  return true;
}

absl::StatusOr<bool> TrimChanges(Store& store, const Table& table, size_t limit) {
  if (!table.pairing.exists()) return false;
  if (IsPairedHere(store, table)) return ChangeFeed(store, table).Trim(limit);
  RETURN_IF_ERROR(Unpair(store, table));
  return true;
}

// The subject may have been deleted since the job was listed.
absl::StatusOr<bool> IdleIfGone(const absl::Status& error) {
  if (ErrorType(error) == kNotFoundError) return false;
  return error;
}

}  // namespace

absl::StatusOr<std::vector<Job>> ListJobs(Store& store) {
  std::vector<Job> jobs = {{Job::Kind::kFreePages}, {Job::Kind::kTrimTokens}};
  const auto add_stream = [&](std::string_view key,
                              std::string_view /*stored*/) -> absl::StatusOr<bool> {
    jobs.push_back({Job::Kind::kTrimStream, std::string(key)});
    return true;
  };
  RETURN_IF_ERROR(store.pager().CheckFormat());
  ASSIGN_OR_RETURN(const std::vector<Table> tables, store.AllTables());
  for (const Table& table : tables) {
    if (std::ranges::any_of(table.indexes, &Index::is_filling))
      jobs.push_back({Job::Kind::kFillIndex, table.name});
    if (table.expiry() != nullptr) jobs.push_back({Job::Kind::kExpireItems, table.name});
    if (table.pairing.exists()) jobs.push_back({Job::Kind::kTrimChanges, table.name});
    if (table.load.kind == Load::Kind::kRestore) jobs.push_back({Job::Kind::kRestore, table.name});
  }
  RETURN_IF_ERROR(store.tree(Store::kStreams).Scan({}, add_stream).status());
  return jobs;
}

absl::StatusOr<bool> RunJobStep(Store& store, const Job& job, size_t limit) {
  INVARIANT(limit > 0);
  if (job.kind == Job::Kind::kFreePages) return FreeDroppedPages(store, limit);
  if (job.kind == Job::Kind::kTrimTokens) return TrimTokens(store, limit);
  if (job.kind == Job::Kind::kTrimStream) {
    const auto stream = FindStream(store, job.subject);
    return stream.ok() ? StreamLog(store, *stream).Trim(limit) : IdleIfGone(stream.status());
  }
  const auto table = store.FindAnyTable(job.subject);
  if (!table.ok()) return IdleIfGone(table.status());
  if (job.kind == Job::Kind::kRestore) return false;
  if (job.kind == Job::Kind::kTrimChanges) return TrimChanges(store, **table, limit);
  return job.kind == Job::Kind::kFillIndex ? FillIndex(store, **table, limit)
                                           : ExpireItems(store, **table, limit);
}

}  // namespace hexad::dynamodb
