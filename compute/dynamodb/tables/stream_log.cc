#include "compute/dynamodb/tables/stream_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

absl::Status SaveStream(Store& store, const Stream& stream) {
  return store.tree(Store::kStreams)
      .Put(StreamKey(stream.table, stream.created_ms), EncodeRecord(stream))
      .status();
}

absl::Status Trimmed(std::string_view why) {
  return ApiError("TrimmedDataAccessException",
                  Concat(why, "; get a new iterator at LATEST, and scan the table"));
}

constexpr std::string_view kTooOld = "This position is older than the stream's 24 hours";

}  // namespace

std::string StreamKey(std::string_view table, uint64_t created_ms) {
  return Concat(table, "/", OrderedInteger(created_ms));
}

absl::StatusOr<Stream> FindStream(Store& store, std::string_view key) {
  ASSIGN_OR_RETURN(const std::optional<std::string> stored, store.tree(Store::kStreams).Get(key));
  if (!stored.has_value())
    return ApiError(kNotFoundError,
                    "The stream was not found; DescribeTable has the current LatestStreamArn");
  return DecodeRecord<Stream>(*stored);
}

absl::Status OpenStream(Store& store, Table& table) {
  INVARIANT(!table.stream.is_open());
  Stream& stream = table.stream;
  stream.table = table.name;
  stream.key = table.key;
  stream.closed_ms = 0;
  for (stream.created_ms = store.now_ms();; ++stream.created_ms) {
    ASSIGN_OR_RETURN(const auto other,
                     store.tree(Store::kStreams).Get(StreamKey(table.name, stream.created_ms)));
    if (!other.has_value()) break;
  }
  ASSIGN_OR_RETURN(stream.root, Tree::Create(store.pager()));
  RETURN_IF_ERROR(
      store.tree(stream.root).Put(OrderedInteger(0), EncodeRecord(StreamRecord())).status());
  return SaveStream(store, stream);
}

absl::Status CloseStream(Store& store, Table& table) {
  INVARIANT(table.stream.is_open());
  table.stream.closed_ms = std::max<uint64_t>(store.now_ms(), 1);
  return SaveStream(store, table.stream);
}

absl::StatusOr<std::vector<StreamRecord>> StreamLog::Read(KeyRange range, size_t limit) {
  ASSIGN_OR_RETURN(const auto entries, tree_.List(std::move(range), limit));
  std::vector<StreamRecord> records;
  for (const auto& [key, value] : entries) {
    ASSIGN_OR_RETURN(records.emplace_back(), DecodeRecord<StreamRecord>(value));
    records.back().position.counter = LeadingInteger(key);
  }
  return records;
}

absl::StatusOr<StreamPosition> StreamLog::FirstIn(KeyRange range) {
  ASSIGN_OR_RETURN(const auto records, Read(std::move(range), 1));
  if (records.empty()) return DamagedPage(stream_.root);
  return records.front().position;
}

absl::StatusOr<StreamPosition> StreamLog::Oldest() { return FirstIn({}); }

absl::StatusOr<StreamPosition> StreamLog::Newest() { return FirstIn({.backward = true}); }

absl::Status StreamLog::Append(StreamRecord::Event event, const Item& before, const Item& after) {
  INVARIANT(stream_.is_open());
  ASSIGN_OR_RETURN(const auto last, tree_.List({.backward = true, .keys_only = true}, 1));
  if (last.empty()) return DamagedPage(stream_.root);
  StreamRecord record{{LeadingInteger(last.front().key) + 1, store_.tag()}, store_.now_ms(), event};
  if (stream_.has_old_images && Exists(before)) record.old_image = EncodeItem(before);
  if (stream_.has_new_images && Exists(after)) record.new_image = EncodeItem(after);
  if (record.old_image.empty() && record.new_image.empty())
    record.key = EncodeItem(KeyOf(stream_.key, Exists(after) ? after : before));
  return tree_.Put(OrderedInteger(record.position.counter), EncodeRecord(record)).status();
}

absl::Status StreamLog::Check(StreamPosition position) {
  ASSIGN_OR_RETURN(const auto found, Read({OrderedInteger(position.counter)}, 1));
  if (!found.empty() && found[0].position.counter != position.counter) return Trimmed(kTooOld);
  if (!found.empty() && found[0].position.tag == position.tag) return absl::OkStatus();
  return Trimmed("The volume went back to before this position, by a backtrack, clone or restore");
}

absl::StatusOr<StreamPosition> StreamLog::Before(StreamPosition position) {
  RETURN_IF_ERROR(Check(position));
  ASSIGN_OR_RETURN(const auto earlier,
                   Read({.to = OrderedInteger(position.counter), .backward = true}, 1));
  if (earlier.empty()) return Trimmed(kTooOld);
  return earlier.front().position;
}

absl::StatusOr<std::vector<StreamRecord>> StreamLog::ReadAfter(StreamPosition position,
                                                               size_t limit) {
  RETURN_IF_ERROR(Check(position));
  return Read({OrderedInteger(position.counter + 1)}, limit);
}

absl::StatusOr<bool> StreamLog::Trim(size_t limit) {
  const auto has_expired = [&](uint64_t time_ms) {
    return time_ms + Stream::kRetentionMs <= store_.now_ms();
  };
  if (!stream_.is_open() && has_expired(stream_.closed_ms)) {
    RETURN_IF_ERROR(
        store_.tree(Store::kStreams).Erase(StreamKey(stream_.table, stream_.created_ms)).status());
    RETURN_IF_ERROR(store_.DropTree(stream_.root));
    return true;
  }
  ASSIGN_OR_RETURN(const auto entries, Read({}, limit + 1));
  size_t last = 0;
  for (; last + 1 < entries.size() && has_expired(entries[last + 1].time_ms); ++last) {
    RETURN_IF_ERROR(tree_.Erase(OrderedInteger(entries[last].position.counter)).status());
  }
  if (last == 0) return false;
  const StreamRecord marker{entries[last].position};
  RETURN_IF_ERROR(
      tree_.Put(OrderedInteger(marker.position.counter), EncodeRecord(marker)).status());
  return true;
}

}  // namespace hexad::dynamodb
