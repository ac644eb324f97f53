#include "compute/dynamodb/api/stream_operations.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/table_description.h"
#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr uint64_t kIteratorLifeMs = 900'000;
constexpr size_t kMaxRecordsBytes = size_t{1} << 20;  // of one response; two images always fit

// The leading 1 keeps the length for clients that store it as a number.
std::string SequenceNumber(StreamPosition position) {
  return absl::StrFormat("1%019d%010d", position.counter, position.tag);
}

absl::StatusOr<StreamPosition> ParseSequenceNumber(const std::string& text) {
  StreamPosition position;
  if (text.size() == 30 && absl::SimpleAtoi(text.substr(1, 19), &position.counter) &&
      absl::SimpleAtoi(text.substr(20), &position.tag) && SequenceNumber(position) == text)
    return position;
  return Invalid(Quote(text), " is no SequenceNumber of this stream");
}

std::string ShardIdOf(const Stream& stream) {
  return absl::StrFormat("shardId-%020d-%08x", stream.created_ms, stream.root);
}

struct ShardIterator {
  std::string stream;  // its key
  StreamPosition last_read;
  uint64_t issued_ms = 0;
  bool is_at_horizon = false;  // which moves on while old records are trimmed

  static auto Fields(auto& self) {
    return std::tie(self.stream, self.last_read.counter, self.last_read.tag, self.issued_ms,
                    self.is_at_horizon);
  }
  std::string Text() const { return absl::Base64Escape(EncodeRecord(*this)); }
};

void WriteStreamNames(JsonWriter& out, const Stream& stream, std::string_view region) {
  out.Text("StreamArn", StreamArn(region, stream))
      .Text("StreamLabel", StreamLabel(stream))
      .Text("TableName", stream.table);
}

// Returns its SizeBytes.
absl::StatusOr<size_t> WriteRecord(JsonWriter& out, const Stream& stream,
                                   const StreamRecord& record, std::string_view region) {
  using Event = StreamRecord::Event;
  const std::string sequence = SequenceNumber(record.position);
  const std::string_view of_write = record.event == Event::kInsert ? "INSERT" : "MODIFY";
  out.Text("eventID", absl::BytesToHexString(KeyHash(ShardIdOf(stream) + sequence)));
  out.Text("eventName", record.event >= Event::kRemove ? "REMOVE" : of_write);
  out.Text("eventVersion", "1.1").Text("eventSource", "aws:dynamodb").Text("awsRegion", region);
  if (record.event == Event::kExpire)
    out.Object("userIdentity")
        .Text("Type", "Service")
        .Text("PrincipalId", "dynamodb.amazonaws.com")
        .End();
  out.Object("dynamodb").Number("ApproximateCreationDateTime", record.time_ms / 1000);
  out.Text("SequenceNumber", sequence).Text("StreamViewType", ViewTypeOf(stream));
  ASSIGN_OR_RETURN(Item key, record.key.empty() ? Item() : DecodeItem(record.key));
  size_t bytes = 0;
  for (const std::string* stored : {&record.old_image, &record.new_image}) {
    if (stored->empty()) continue;
    ASSIGN_OR_RETURN(const Item image, DecodeItem(*stored));
    WriteItem(out, stored == &record.old_image ? "OldImage" : "NewImage", image);
    key = KeyOf(stream.key, image);
    bytes += ItemSize(image);
  }
  WriteItem(out, "Keys", key);
  bytes += ItemSize(key);
  out.Number("SizeBytes", bytes);
  return bytes;
}

absl::StatusOr<StreamPosition> StartOfIterator(StreamLog log, std::string_view type,
                                               StreamPosition given) {
  if (type == "TRIM_HORIZON") return log.Oldest();
  if (type == "LATEST") return log.Newest();
  if (type == "AT_SEQUENCE_NUMBER") return log.Before(given);
  RETURN_IF_ERROR(log.Check(given));
  return given;
}

}  // namespace

absl::StatusOr<Plan> PlanListStreams(const Request& request) {
  const std::string table = TableNameIn(request["TableName"].text());
  KeyRange range = table.empty() ? KeyRange() : KeyRange::WithPrefix(table + '/');
  if (const Json start = request["ExclusiveStartStreamArn"]) {
    ASSIGN_OR_RETURN(const std::string key, ParseStreamArn(start.text()));
    range.from = std::max(range.from, key + '\0');
  }
  const auto limit = static_cast<size_t>(request["Limit"].integer(100));
  return [range, limit, region = request.region](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const auto entries, store.tree(Store::kStreams).List(range, limit + 1));
    JsonWriter out;
    out.Array("Streams");
    Stream stream;
    for (size_t i = 0; i < std::min(limit, entries.size()); ++i) {
      ASSIGN_OR_RETURN(stream, DecodeRecord<Stream>(entries[i].value));
      WriteStreamNames(out.Object(), stream, region);
      out.End();
    }
    if (entries.size() > limit) out.End().Text("LastEvaluatedStreamArn", StreamArn(region, stream));
    return out.Finish();
  };
}

absl::StatusOr<Plan> PlanDescribeStream(const Request& request) {
  ASSIGN_OR_RETURN(const std::string key, ParseStreamArn(request["StreamArn"].text()));
  const bool wants_children = static_cast<bool>(request["ShardFilter"]);
  return [key, wants_children, after = request["ExclusiveStartShardId"].string(),
          region = request.region](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Stream stream, FindStream(store, key));
    JsonWriter out;
    WriteStreamNames(out.Object("StreamDescription"), stream, region);
    WriteKeySchema(out, stream.key);
    out.Text("StreamStatus", stream.is_open() ? "ENABLED" : "DISABLED")
        .Text("StreamViewType", ViewTypeOf(stream));
    out.Time("CreationRequestDateTime", stream.created_ms).Array("Shards");
    if (wants_children || ShardIdOf(stream) <= after) return out.Finish();
    out.Object().Text("ShardId", ShardIdOf(stream)).Object("SequenceNumberRange");
    out.Text("StartingSequenceNumber", SequenceNumber({}));
    if (stream.is_open()) return out.Finish();
    ASSIGN_OR_RETURN(const StreamPosition last, StreamLog(store, stream).Newest());
    return out.Text("EndingSequenceNumber", SequenceNumber(last)).Finish();
  };
}

absl::StatusOr<Plan> PlanGetShardIterator(const Request& request) {
  ASSIGN_OR_RETURN(const std::string key, ParseStreamArn(request["StreamArn"].text()));
  std::string type = request["ShardIteratorType"].string();
  const Json sequence = request["SequenceNumber"];
  if (type.ends_with("NUMBER") == !sequence)
    return Invalid(type, sequence ? " takes no" : " needs a", " SequenceNumber");
  ASSIGN_OR_RETURN(const StreamPosition given,
                   sequence ? ParseSequenceNumber(sequence.string()) : StreamPosition());
  // The shard's StartingSequenceNumber stays valid.
  if (sequence && given.counter == 0) type = "TRIM_HORIZON";
  return [key, type, given,
          shard = request["ShardId"].string()](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Stream stream, FindStream(store, key));
    if (shard != ShardIdOf(stream))
      return ApiError(kNotFoundError, "The stream's only shard is " + ShardIdOf(stream));
    ASSIGN_OR_RETURN(const StreamPosition start, StartOfIterator({store, stream}, type, given));
    return JsonWriter()
        .Text("ShardIterator",
              ShardIterator{key, start, store.now_ms(), type == "TRIM_HORIZON"}.Text())
        .Finish();
  };
}

absl::StatusOr<Plan> PlanGetRecords(const Request& request) {
  std::string bytes;
  const bool is_base64 = absl::Base64Unescape(request["ShardIterator"].string(), &bytes);
  const auto parsed = DecodeRecord<ShardIterator>(bytes);
  if (!is_base64 || !parsed.ok())
    return Invalid("ShardIterator is invalid; get one with GetShardIterator");
  const auto limit = static_cast<size_t>(request["Limit"].integer(1000));
  return [iterator = *parsed, limit,
          region = request.region](Store& store) -> absl::StatusOr<std::string> {
    if (iterator.issued_ms + kIteratorLifeMs < store.now_ms()) {
      return ApiError("ExpiredIteratorException",
                      "An iterator lasts 15 minutes; get a new one after the last SequenceNumber");
    }
    ASSIGN_OR_RETURN(const Stream stream, FindStream(store, iterator.stream));
    StreamLog log(store, stream);
    ASSIGN_OR_RETURN(const StreamPosition start,
                     iterator.is_at_horizon ? log.Oldest() : iterator.last_read);
    ASSIGN_OR_RETURN(const auto records, log.ReadAfter(start, limit));
    JsonWriter out;
    out.Array("Records");
    ShardIterator next{iterator.stream, start, store.now_ms()};
    size_t bytes = 0;
    for (const StreamRecord& record : records) {
      JsonWriter one;
      ASSIGN_OR_RETURN(const size_t size, WriteRecord(one, stream, record, region));
      bytes += size;
      if (bytes > kMaxRecordsBytes && bytes > size) break;
      out.Raw({}, one.Finish());
      next.last_read = record.position;
    }
    if (stream.is_open() || !records.empty()) out.End().Text("NextShardIterator", next.Text());
    return out.Finish();
  };
}

}  // namespace hexad::dynamodb
