// A scan's program (quorum/scan/format.h), checked and ready to judge rows. Any reader can send one, so
// Parse refuses whatever could make Judge read outside a row, or loop.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/scan/format.h"
#include "storage-node/scan/heap_page.h"

namespace hexad::storage_node::scan {

// 0 unless it has 1, 2, 4 or 8 bytes.
int64_t IntegerOf(std::string_view bytes);

// Immutable.
class Program {
 public:
  // INVALID_ARGUMENT says what is wrong.
  static absl::StatusOr<Program> Parse(std::string_view bytes);

  std::span<const ScanColumn> columns() const { return columns_; }
  std::span<const uint16_t> wanted() const { return wanted_; }  // indices of columns, ascending
  bool wants_totals() const { return wants_totals_; }

  // kUnknown: it depends on a value that only the server can expand.
  enum class Judgement : uint8_t { kRejected, kAccepted, kUnknown };
  // REQUIRES: `row` is from SplitTuple with columns().
  Judgement Judge(std::span<const StoredValue> row) const;

 private:
  struct Test : ScanTest {
    std::string operand;
    int64_t key = 0;  // of a number, in its order
  };

  bool IsValid(const ScanTest& test) const;
  // One of kScanLess to kScanNull, or 0 if that is unknown.
  uint8_t Compare(const Test& test, StoredValue value) const;

  std::vector<ScanColumn> columns_;
  std::vector<uint16_t> wanted_;
  std::vector<Test> tests_;  // each leads only to those before it
  uint16_t entry_ = kScanReject;
  bool wants_totals_ = false;
};

}  // namespace hexad::storage_node::scan
