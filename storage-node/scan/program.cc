#include "storage-node/scan/program.h"

#include <string.h>

#include <cstddef>
#include <optional>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::storage_node::scan {
namespace {

// Zeros if the reader has too few bytes.
template <class Struct>
Struct ReadStruct(ByteReader& reader) {
  Struct read{};
  reader.Bytes(sizeof read).copy(reinterpret_cast<char*>(&read), sizeof read);
  return read;
}

bool IsIntegerLength(int bytes) { return bytes == 1 || bytes == 2 || bytes == 4 || bytes == 8; }

// Orders IEEE numbers of one length as PostgreSQL does. REQUIRES: 4 or 8 bytes.
int64_t OrderOfFloat(std::string_view bytes) {
  const bool is_single = bytes.size() == 4;
  const int64_t infinity = is_single ? 0x7f80'0000 : 0x7ff0'0000'0000'0000;
  const int64_t bits = IntegerOf(bytes);
  const int64_t magnitude = bits & (is_single ? INT32_MAX : INT64_MAX);
  if (magnitude > infinity) return INT64_MAX;
  return bits < 0 ? -magnitude : magnitude;
}

uint8_t OutcomeOf(int64_t value, int64_t operand) {
  return value < operand ? kScanLess : value == operand ? kScanEqual : kScanGreater;
}

uint8_t CompareText(uint8_t comparison, std::string_view text, std::string_view operand) {
  if (comparison == kScanBytes) return OutcomeOf(text.compare(operand), 0);
  // Unlike string_view::find, memmem takes linear time.
  const bool has_it = comparison == kScanPrefix   ? text.starts_with(operand)
                      : comparison == kScanSuffix ? text.ends_with(operand)
                                                  : memmem(text.data(), text.size(), operand.data(),
                                                           operand.size()) != nullptr;
  return has_it ? kScanEqual : kScanLess;
}

absl::Status BadProgram(const std::string& why) {
  return absl::InvalidArgumentError("a scan's program " + why);
}

}  // namespace

int64_t IntegerOf(std::string_view bytes) {
  switch (bytes.size()) {
    case 1:
      return LoadLe<int8_t>(bytes.data());
    case 2:
      return LoadLe<int16_t>(bytes.data());
    case 4:
      return LoadLe<int32_t>(bytes.data());
    case 8:
      return LoadLe<int64_t>(bytes.data());
    default:
      return 0;
  }
}

absl::StatusOr<Program> Program::Parse(std::string_view bytes) {
  if (bytes.size() > kScanMaxProgramBytes) return BadProgram("is too long");
  ByteReader reader(bytes);
  const auto header = ReadStruct<ScanProgramHeader>(reader);
  if (header.version != kScanVersion)
    return BadProgram(absl::StrCat("has version ", header.version));
  ByteReader columns(reader.Bytes(header.columns * sizeof(ScanColumn)));
  ByteReader tests(reader.Bytes(header.tests * sizeof(ScanTest)));
  const std::string_view operands = reader.Bytes(reader.remaining());
  if (!reader.ok()) return BadProgram("is cut short");
  if (header.entry >= kScanFirstTest + header.tests) return BadProgram("starts at no test");
  Program program;
  program.entry_ = header.entry;
  program.wants_totals_ = header.totals != 0;
  for (uint16_t i = 0; i < header.columns; ++i) {
    const auto column = ReadStruct<ScanColumn>(columns);
    if (!IsIntegerLength(column.alignment) ||
        (column.length < 1 && column.length != kScanVarlena)) {
      return BadProgram(absl::StrCat("has an invalid column ", i));
    }
    program.columns_.push_back(column);
    if ((column.flags & kScanWanted) != 0) program.wanted_.push_back(i);
  }
  for (uint16_t i = 0; i < header.tests; ++i) {
    const auto test = ReadStruct<ScanTest>(tests);
    if (!program.IsValid(test) ||
        size_t{test.operand_offset} + test.operand_bytes > operands.size()) {
      return BadProgram(absl::StrCat("has an invalid test ", i));
    }
    const std::string_view operand = operands.substr(test.operand_offset, test.operand_bytes);
    const int64_t key = test.comparison == kScanFloat ? OrderOfFloat(operand) : IntegerOf(operand);
    program.tests_.push_back({test, std::string(operand), key});
  }
  return program;
}

// As the next test.
bool Program::IsValid(const ScanTest& test) const {
  const size_t itself = kScanFirstTest + tests_.size();
  if (test.if_true >= itself || test.if_false >= itself || test.column >= columns_.size()) {
    return false;
  }
  const ScanColumn& column = columns_[test.column];
  if ((column.flags & kScanTested) == 0) return false;
  switch (test.comparison) {
    case kScanInteger:
      return IsIntegerLength(column.length) && IsIntegerLength(test.operand_bytes);
    case kScanFloat:
      return (column.length == 4 || column.length == 8) && test.operand_bytes == column.length;
    default:
      return test.comparison <= kScanSubstring;
  }
}

uint8_t Program::Compare(const Test& test, StoredValue value) const {
  if (value.empty()) return kScanNull;
  if (test.comparison == kScanInteger) return OutcomeOf(IntegerOf(value), test.key);
  if (test.comparison == kScanFloat) return OutcomeOf(OrderOfFloat(value), test.key);
  if (test.comparison == kScanNoOperand) return kScanEqual;
  const std::optional<std::string_view> text =
      columns_[test.column].length == kScanVarlena ? VarlenaContent(value) : value;
  return text.has_value() ? CompareText(test.comparison, *text, test.operand) : 0;
}

Program::Judgement Program::Judge(std::span<const StoredValue> row) const {
  INVARIANT(row.size() == columns_.size());
  uint16_t target = entry_;
  while (target >= kScanFirstTest) {
    const Test& test = tests_[target - kScanFirstTest];
    const uint8_t outcome = Compare(test, row[test.column]);
    if (outcome == 0) return Judgement::kUnknown;
    target = (test.outcomes & outcome) != 0 ? test.if_true : test.if_false;
  }
  return target == kScanAccept ? Judgement::kAccepted : Judgement::kRejected;
}

}  // namespace hexad::storage_node::scan
