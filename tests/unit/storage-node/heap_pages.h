// PostgreSQL's heap pages and parallel query's programs, for tests and fuzzers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "quorum/base/bytes.h"
#include "quorum/scan/format.h"

namespace hexad::unit {

template <class T>
std::string BytesOfValue(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Of at most eight columns. `data` has their padding, and `present` a bit for each that is not NULL.
inline std::string HeapTuple(uint16_t columns, uint8_t present, const std::string& data) {
  std::string tuple(24, '\0');
  StoreLe(&tuple[18], columns);
  StoreLe<uint16_t>(&tuple[20], present == (1 << columns) - 1 ? 0 : 1);
  tuple[22] = 24;
  tuple[23] = static_cast<char>(present);
  return tuple + data;
}

// An empty tuple is a dead item.
inline std::string HeapPageOf(const std::vector<std::string>& tuples, bool is_all_visible) {
  std::string page(kScanPageBytes, '\0');
  size_t lower = 24;
  size_t upper = kScanPageBytes;
  for (const std::string& tuple : tuples) {
    upper = (upper - tuple.size()) & ~size_t{7};
    page.replace(upper, tuple.size(), tuple);
    const size_t item = tuple.empty() ? 3 << 15 : upper | 1 << 15 | tuple.size() << 17;
    StoreLe(&page[lower], static_cast<uint32_t>(item));
    lower += 4;
  }
  StoreLe<uint16_t>(&page[10], is_all_visible ? 4 : 0);
  StoreLe(&page[12], static_cast<uint16_t>(lower));
  StoreLe(&page[14], static_cast<uint16_t>(upper));
  StoreLe<uint16_t>(&page[16], kScanPageBytes);
  StoreLe<uint16_t>(&page[18], kScanPageBytes | 4);
  return page;
}

// It starts at its last test.
struct ScanProgramText {
  std::vector<ScanColumn> columns;
  std::vector<ScanTest> tests = {};
  std::string operands = {};
  bool totals = false;

  std::string Bytes() const {
    const auto count = static_cast<uint16_t>(tests.size());
    std::string bytes =
        BytesOfValue(ScanProgramHeader{kScanVersion, static_cast<uint16_t>(columns.size()), count,
                                       static_cast<uint16_t>(kScanAccept + count), totals});
    for (const ScanColumn& column : columns) bytes += BytesOfValue(column);
    for (const ScanTest& test : tests) bytes += BytesOfValue(test);
    return bytes + operands;
  }
};

// A table of an int4 and a text, and `WHERE number >= 10 OR text LIKE '%ee%'`.
inline ScanProgramText ExampleScanProgram() {
  return {
      .columns = {{4, 4, kScanTested | kScanWanted}, {kScanVarlena, 4, kScanTested}},
      .tests = {{1, kScanSubstring, kScanEqual, kScanAccept, kScanReject, 4, 2},
                {0, kScanInteger, kScanEqual | kScanGreater, kScanAccept, kScanFirstTest, 0, 4}},
      .operands = BytesOfValue(10) + "ee"};
}

inline std::string ExampleTuple(int32_t number, const std::string& text) {
  return HeapTuple(2, 0b11,
                   BytesOfValue(number) + static_cast<char>((text.size() + 1) << 1 | 1) + text);
}

}  // namespace hexad::unit
