// Parallel query's formats: the program that PostgreSQL's module sends through the mount to the nodes,
// and the results that come back (docs/internals/parallel-query.md). The module is C, and so is this
// header. Integers are little-endian. Nothing here is stored.
#pragma once

#include <stdint.h>

enum {
  kScanVersion = 1,
  kScanPageBytes = 8192,
  kScanMaxProgramBytes = 12288,
  kScanMaxRunPages = 256,
  // Of one run's rows. The pages whose rows do not fit are left to the server.
  kScanMaxRowBytes = 256 * 1024,
};

// ---- the program: this header, the columns, the tests, and then the bytes of their operands

struct ScanProgramHeader {
  uint16_t version;
  uint16_t columns;  // the table's first ones, up to the last that is tested or wanted
  uint16_t tests;
  uint16_t entry;   // where each row starts
  uint16_t totals;  // 1: the result has the wanted columns' totals; 0: their values
};

enum { kScanVarlena = -1 };
enum { kScanTested = 1, kScanWanted = 2, kScanHasDefault = 4 };

struct ScanColumn {
  int16_t length;     // in bytes, or kScanVarlena
  uint8_t alignment;  // 1, 2, 4 or 8
  uint8_t flags;      // kScanHasDefault: an older row lacks the column, and that does not mean NULL
};

// The tests are a decision graph. A target is one of these, or kScanFirstTest plus the index of an
// earlier test, so every program ends.
enum { kScanReject = 0, kScanAccept = 1, kScanFirstTest = 2 };

// How a test compares its column with its operand.
enum {
  kScanNoOperand,  // every value is equal
  kScanInteger,    // signed, of 1, 2, 4 or 8 bytes; the two lengths may differ
  kScanFloat,      // of the column's length; NaN is equal to itself, and greater than all else
  kScanBytes,      // as memcmp
  kScanPrefix,     // these three: equal if the value has the operand there, and otherwise less
  kScanSuffix,
  kScanSubstring,
};
enum { kScanLess = 1, kScanEqual = 2, kScanGreater = 4, kScanNull = 8 };

struct ScanTest {
  uint16_t column;
  uint8_t comparison;
  uint8_t outcomes;  // for which the test is true
  uint16_t if_true;
  uint16_t if_false;
  uint16_t operand_offset;
  uint16_t operand_bytes;
};

// ---- a run's result: a verdict for each page, and then the rows or the totals
//
//   rows    for each page with kScanComplete: u16 count; for each row: u16 item number; for each
//           wanted column: u16 length or kScanNullLength, and the bytes as the page has them
//   totals  u64 rows; a ScanTotals for each wanted column

enum {
  kScanNoMatch,   // no row version on the page can match
  kScanComplete,  // the result has the page's matching rows
  kScanReadHere,  // the server must read the page itself
};
enum { kScanNullLength = 0xffff };

// Of the values that are not NULL. All but `count` mean something only for integers.
struct ScanTotals {
  __int128 sum;
  int64_t count;
  int64_t min;
  int64_t max;
  int64_t unused;
};

static inline void ScanAddTotals(struct ScanTotals* to, const struct ScanTotals* from) {
  if (from->count == 0) return;
  if (to->count == 0 || from->min < to->min) to->min = from->min;
  if (to->count == 0 || from->max > to->max) to->max = from->max;
  to->sum += from->sum;
  to->count += from->count;
}

static inline void ScanAddValue(struct ScanTotals* to, int64_t value) {
  if (to->count == 0 || value < to->min) to->min = value;
  if (to->count == 0 || value > to->max) to->max = value;
  to->sum += value;
  to->count += 1;
}

// ---- a scan of a file: frames in the order of its blocks

enum { kScanNoNode = 0xffff };

// It is followed by a run's result, which has a verdict for each of its blocks.
struct ScanFrame {
  uint32_t result_bytes;
  uint16_t blocks;
  uint16_t
      node;  // a small number for the one that scanned them. kScanNoNode: there are only verdicts
};
