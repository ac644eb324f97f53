// A stream's records, by counter.
//
// The first entry is no record: it marks the start, or the last record that was trimmed. A reader's
// position is an entry with its tag. After the volume has gone back, a counter is used again with
// another tag, so a reader that saw an undone record gets an error, and any other continues.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"

namespace hexad::dynamodb {

struct StreamPosition {
  uint64_t counter = 0;
  uint32_t tag = 0;
};

struct StreamRecord {
  enum class Event : uint8_t { kInsert, kModify, kRemove, kExpire };  // stored

  StreamPosition position = {};
  uint64_t time_ms = 0;
  Event event = Event::kInsert;
  // Encoded items, or empty. The key is stored only if there is no image.
  std::string key = {};
  std::string old_image = {};
  std::string new_image = {};

  static auto Fields(auto& self) {
    return std::tie(self.position.tag, self.time_ms, self.event, self.key, self.old_image,
                    self.new_image);
  }
};

std::string StreamKey(std::string_view table, uint64_t created_ms);
absl::StatusOr<Stream> FindStream(Store& store, std::string_view key);
// Both change `table.stream`, whose images say what the new one gets. The caller saves the table.
absl::Status OpenStream(Store& store, Table& table);
absl::Status CloseStream(Store& store, Table& table);

class StreamLog {
 public:
  StreamLog(Store& store, const Stream& stream)
      : store_(store), stream_(stream), tree_(store.tree(stream.root)) {}

  absl::Status Append(StreamRecord::Event event, const Item& before, const Item& after);
  absl::StatusOr<StreamPosition> Oldest();
  absl::StatusOr<StreamPosition> Newest();
  // These three give TrimmedDataAccessException if the position was trimmed or undone.
  absl::Status Check(StreamPosition position);
  absl::StatusOr<StreamPosition> Before(StreamPosition position);
  absl::StatusOr<std::vector<StreamRecord>> ReadAfter(StreamPosition position, size_t limit);
  // Removes up to `limit` expired records, or the stream itself once it has expired. False if nothing
  // was due.
  absl::StatusOr<bool> Trim(size_t limit);

 private:
  absl::StatusOr<std::vector<StreamRecord>> Read(KeyRange range, size_t limit);
  absl::StatusOr<StreamPosition> FirstIn(KeyRange range);

  Store& store_;
  const Stream& stream_;
  Tree tree_;
};

}  // namespace hexad::dynamodb
