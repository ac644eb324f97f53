#include "compute/sql/values/binary_values.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <limits>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "compute/sql/values/fields.h"
#include "compute/sql/values/intervals.h"
#include "compute/sql/values/json_values.h"
#include "compute/sql/values/pg_array.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/time_values.h"
#include "compute/sql/values/types.h"
#include "quorum/base/hex.h"

namespace hexad::compute::sql {
namespace {

enum : uint32_t { kName = 19, kXml = 142, kBpchar = 1042 };

absl::Status NoValue(uint32_t type, const char* more = "") {
  return absl::InvalidArgumentError(
      absl::StrCat("a binary parameter is no value of type ", FormatType(type, -1), more));
}

// --- numbers -------------------------------------------------------------------------------------

// Digits of four decimals each, the first one times 10000 to the power of `weight`.
absl::StatusOr<std::string> DecimalOf(Fields& fields) {
  constexpr uint16_t kNegative = 0x4000;
  const size_t count = fields.U16();
  const int weight = static_cast<int16_t>(fields.U16());
  const uint16_t sign = fields.U16();
  const size_t scale = fields.U16();
  const std::string_view digits = fields.Bytes(2 * count);
  // Longer ones are no double's, and few bytes would become much text.
  constexpr int kMostGroups = 100;
  const bool short_enough = std::abs(weight) <= kMostGroups && scale <= 4 * kMostGroups;
  if (!fields.Whole() || (sign != 0 && sign != kNegative) || !short_enough) {
    return NoValue(kNumeric);  // also NaN and infinity
  }
  std::vector<uint16_t> groups;
  for (Fields rest(digits); groups.size() < count;) {
    groups.push_back(rest.U16());
    if (groups.back() > 9999) return NoValue(kNumeric);
  }
  const auto group = [&](int power) {
    const int at = weight - power;
    const bool there = at >= 0 && static_cast<size_t>(at) < count;
    return absl::StrFormat("%04d", there ? groups[static_cast<size_t>(at)] : 0);
  };
  std::string whole;
  for (int power = weight; power >= 0; --power) whole += group(power);
  whole.erase(0, whole.find_first_not_of('0'));
  std::string fraction;
  for (int power = -1; fraction.size() < scale; --power) fraction += group(power);
  fraction.resize(scale);
  return absl::StrCat(sign == 0 ? "" : "-", whole.empty() ? "0" : whole, scale == 0 ? "" : ".",
                      fraction);
}

// --- arrays --------------------------------------------------------------------------------------

struct ArrayType {
  uint32_t array;
  uint32_t element;
};
constexpr std::array kArrays = {
    ArrayType{199, kJson},       ArrayType{1000, kBool},    ArrayType{1001, kBytea},
    ArrayType{1005, kInt2},      ArrayType{1007, kInt4},    ArrayType{1009, kText},
    ArrayType{1014, kBpchar},    ArrayType{1015, kVarchar}, ArrayType{1016, kInt8},
    ArrayType{1021, kFloat4},    ArrayType{1028, kOid},     ArrayType{1022, kFloat8},
    ArrayType{1115, kTimestamp}, ArrayType{1182, kDate},    ArrayType{1185, kTimestamptz},
    ArrayType{1187, kInterval},  ArrayType{1231, kNumeric}, ArrayType{2951, kUuid},
    ArrayType{3807, kJsonb}};

absl::StatusOr<std::string> ReadArray(Fields& fields) {
  constexpr uint32_t kNull = 0xffff'ffff;
  const uint32_t dimensions = fields.U32();
  fields.U32();  // whether there are nulls
  const uint32_t of = fields.U32();
  if (dimensions == 0 && fields.Whole()) return std::string("{}");
  const uint32_t count = fields.U32();
  fields.U32();  // the first one's index
  if (dimensions != 1 || IsArray(of)) return NoValue(of, "[]");
  std::vector<PgArrayElement> elements;
  for (uint32_t i = 0; i < count && fields.ok(); ++i) {
    const uint32_t size = fields.U32();
    if (size == kNull) {
      elements.emplace_back();
      continue;
    }
    auto element = TextOfBinary(of, fields.Bytes(size));
    if (!element.ok()) return element.status();
    elements.emplace_back(*std::move(element));
  }
  if (!fields.Whole()) return NoValue(of, "[]");
  return TextOfArray(elements);
}

// --- the others ----------------------------------------------------------------------------------

// Of 32 digits.
std::string UuidOf(const std::string& hex) {
  return absl::StrCat(hex.substr(0, 8), "-", hex.substr(8, 4), "-", hex.substr(12, 4), "-",
                      hex.substr(16, 4), "-", hex.substr(20));
}

// The smallest and the largest integer are the ends of time.
constexpr std::string_view kFuture = "infinity";
constexpr std::string_view kPast = "-infinity";

std::optional<std::string_view> EndOfTime(std::string_view text) {
  const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(std::string(text)));
  if (word == kFuture) return kFuture;
  if (word == kPast) return kPast;
  return std::nullopt;
}

template <class Integer>
absl::StatusOr<std::string> TimeText(Integer count, std::optional<std::string> (*write)(int64_t)) {
  if (count == std::numeric_limits<Integer>::max()) return std::string(kFuture);
  if (count == std::numeric_limits<Integer>::min()) return std::string(kPast);
  auto text = write(count);
  if (!text.has_value()) return NoValue(sizeof(Integer) == 4 ? kDate : kTimestamp);
  return *std::move(text);
}

template <class Integer>
std::string BinaryTime(std::string_view end) {
  return BigEndian(end == kFuture ? std::numeric_limits<Integer>::max()
                                  : std::numeric_limits<Integer>::min());
}

absl::StatusOr<std::string> TextOf(uint32_t type, Fields& fields) {
  switch (type) {
    case kBool:
      return std::string(fields.Bytes(1) == std::string_view("\0", 1) ? "f" : "t");
    case kInt2:
      return absl::StrCat(static_cast<int16_t>(fields.U16()));
    case kInt4:
      return absl::StrCat(static_cast<int32_t>(fields.U32()));
    case kOid:
      return absl::StrCat(fields.U32());
    case kInt8:
      return absl::StrCat(static_cast<int64_t>(fields.U64()));
    case kFloat4:
      return TextOfDouble(double{std::bit_cast<float>(fields.U32())});
    case kFloat8:
      return TextOfDouble(std::bit_cast<double>(fields.U64()));
    case kDate:
      return TimeText(static_cast<int32_t>(fields.U32()), WriteDate);
    case kTime: {
      const uint64_t micros = fields.U64();
      constexpr uint64_t kDay = 86'400'000'000;
      if (micros > kDay) return NoValue(type);
      return WriteTimeOfDay(static_cast<int64_t>(micros));
    }
    case kTimestamp:
    case kTimestamptz:
      return TimeText(static_cast<int64_t>(fields.U64()), WriteTimestamp);
    case kInterval: {
      Interval interval;
      interval.micros = static_cast<int64_t>(fields.U64());
      interval.days = static_cast<int32_t>(fields.U32());
      interval.months = static_cast<int32_t>(fields.U32());
      const auto within = Sum(interval, Interval());
      if (!within.has_value()) return NoValue(type);
      return WriteInterval(*within);
    }
    case kUuid: {
      const std::string_view bytes = fields.Bytes(16);
      if (bytes.empty()) return NoValue(type);
      return UuidOf(absl::BytesToHexString(std::string(bytes)));
    }
    case kBytea:
      return absl::StrCat("\\x", absl::BytesToHexString(std::string(fields.Rest())));
    case kJsonb:
      if (fields.Bytes(1) != "\1") return NoValue(type);  // the form's version
      return std::string(fields.Rest());
    case kText:
    case kVarchar:
    case kBpchar:
    case kUnknown:
    case kChar:
    case kName:
    case kJson:
    case kXml:
      return std::string(fields.Rest());
    default:
      return absl::InvalidArgumentError(absl::StrCat("binary parameters of type ",
                                                     FormatType(type, -1), " (OID ", type,
                                                     ") are not taken: send text"));
  }
}

// {"a", "b"} is {a,b}. One of several dimensions stays as it is written.
std::string KeptArray(std::string_view text) {
  const bool flat = text.starts_with('{') && text.ends_with('}') && text.size() > 1 &&
                    text.find('{', 1) == std::string_view::npos;
  if (!flat) return std::string(text);
  std::string kept = "{";
  for (std::string_view rest = text.substr(1, text.size() - 2); !rest.empty();) {
    bool quoted = false;
    size_t end = 0;
    for (; end < rest.size() && (quoted || rest[end] != ','); ++end) {
      if (rest[end] == '"') quoted = !quoted;
      if (rest[end] == '\\') ++end;
    }
    end = std::min(end, rest.size());
    const std::string element(absl::StripAsciiWhitespace(std::string(rest.substr(0, end))));
    const std::string alone = TextOfArray(ElementsOf(absl::StrCat("{", element, "}")));
    absl::StrAppend(&kept, kept.size() > 1 ? "," : "", alone.substr(1, alone.size() - 2));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return kept + "}";
}

}  // namespace

absl::StatusOr<std::string> TextOfBinary(uint32_t type, std::string_view bytes) {
  Fields fields(bytes);
  if (type == kNumeric) return DecimalOf(fields);
  if (IsArray(type)) return ReadArray(fields);
  auto text = TextOf(type, fields);
  if (text.ok() && !fields.Whole()) return NoValue(type);
  return text;
}

bool IsArray(uint32_t type) { return std::ranges::count(kArrays, type, &ArrayType::array) > 0; }

uint32_t ArrayOf(uint32_t element) {
  const auto found = std::ranges::find(kArrays, element, &ArrayType::element);
  return found == kArrays.end() ? uint32_t{kUnspecified} : found->array;
}

uint32_t ElementOf(uint32_t array) {
  const auto found = std::ranges::find(kArrays, array, &ArrayType::array);
  return found == kArrays.end() ? uint32_t{kUnspecified} : found->element;
}

std::optional<std::string> KeptText(uint32_t type, std::string_view text) {
  switch (type) {
    case kTimestamp:
    case kTimestamptz:
    case kDate: {
      if (const auto end = EndOfTime(text); end.has_value()) return std::string(*end);
      const auto micros = ReadTimestamp(text, type == kTimestamptz);
      if (!micros.has_value() || text.starts_with("0000")) return std::nullopt;
      return type == kDate ? WriteDate(DayOf(*micros)) : WriteTimestamp(*micros);
    }
    case kTime: {
      const auto micros = ReadTimeOfDay(text);
      if (!micros.has_value()) return std::nullopt;
      return WriteTimeOfDay(*micros);
    }
    case kInterval: {
      const auto interval = ReadInterval(text);
      if (!interval.has_value()) return std::nullopt;
      return WriteInterval(*interval);
    }
    case kUuid: {
      if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
      std::string hex;
      for (const char c : text) {
        if (absl::ascii_isxdigit(static_cast<unsigned char>(c))) {
          hex += absl::ascii_tolower(static_cast<unsigned char>(c));
        } else if (c != '-' || hex.size() % 4 != 0 || hex.size() % 32 == 0) {
          return std::nullopt;
        }
      }
      if (hex.size() != 32) return std::nullopt;
      return UuidOf(hex);
    }
    case kJson:
      if (!ReadJson(text, JsonKeys::kAsWritten).has_value()) return std::nullopt;
      return std::string(text);
    case kJsonb: {
      auto json = ReadJson(text, JsonKeys::kOnce);
      if (!json.has_value()) return std::nullopt;
      return std::move(json->text);
    }
    default:
      return IsArray(type) ? KeptArray(text) : std::string(text);
  }
}

std::optional<std::string> BinaryOfText(uint32_t type, std::string_view kept) {
  const bool dated = type == kTimestamp || type == kTimestamptz || type == kDate;
  if (const auto end = EndOfTime(kept); dated && end.has_value()) {
    return type == kDate ? BinaryTime<int32_t>(*end) : BinaryTime<int64_t>(*end);
  }
  std::optional<int64_t> number;
  switch (type) {
    case kTimestamp:
    case kTimestamptz:
      number = ReadTimestamp(kept, type == kTimestamptz);
      break;
    case kDate:
      number = ReadTimestamp(kept, /*zoned=*/false);
      if (number.has_value()) return BigEndian(static_cast<int32_t>(DayOf(*number)));
      break;
    case kTime:
      number = ReadTimeOfDay(kept);
      break;
    case kInterval: {
      const auto interval = ReadInterval(kept);
      if (!interval.has_value()) return std::nullopt;
      return absl::StrCat(BigEndian(interval->micros),
                          BigEndian(static_cast<int32_t>(interval->days)),
                          BigEndian(static_cast<int32_t>(interval->months)));
    }
    case kUuid: {
      const auto uuid = KeptText(type, kept);
      if (!uuid.has_value()) return std::nullopt;
      return BytesOfHex(absl::StrReplaceAll(*uuid, {{"-", ""}}));
    }
    case kJsonb:
      return absl::StrCat("\1", std::string(kept));
    default:
      return std::string(kept);
  }
  if (!number.has_value()) return std::nullopt;
  return BigEndian(*number);
}

std::string BinaryNumeric(std::string_view decimal) {
  const bool negative = decimal.starts_with('-');
  if (negative) decimal.remove_prefix(1);
  const size_t point = std::min(decimal.find('.'), decimal.size());
  std::string digits(decimal.substr(0, point));
  const std::string_view fraction = decimal.substr(std::min(point + 1, decimal.size()));
  digits.insert(0, (4 - digits.size() % 4) % 4, '0');
  int weight = static_cast<int>(digits.size() / 4) - 1;
  digits += fraction;
  digits.append((4 - digits.size() % 4) % 4, '0');
  std::vector<uint16_t> groups;
  for (size_t at = 0; at < digits.size(); at += 4) {
    int group = 0;
    for (const char digit : digits.substr(at, 4)) group = group * 10 + (digit - '0');
    if (groups.empty() && group == 0) {
      --weight;
    } else {
      groups.push_back(static_cast<uint16_t>(group));
    }
  }
  while (!groups.empty() && groups.back() == 0) groups.pop_back();
  if (groups.empty()) weight = 0;
  std::string bytes;
  const auto put = [&bytes](size_t value) {
    bytes += static_cast<char>(value >> 8);
    bytes += static_cast<char>(value);
  };
  put(groups.size());
  put(static_cast<uint16_t>(weight));
  put(negative && !groups.empty() ? 0x4000 : 0);
  put(fraction.size());
  for (const uint16_t group : groups) put(group);
  return bytes;
}

}  // namespace hexad::compute::sql
