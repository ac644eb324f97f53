#include "compute/dynamodb/values/number.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxDigits = 38;
constexpr int64_t kMinExponent = -130;
constexpr int64_t kMaxExponent = 125;
constexpr char kNegative = 1;
constexpr char kZero = 2;
constexpr char kPositive = 3;

// digits * 10^scale
struct Decimal {
  bool negative = false;
  std::string digits;
  int64_t scale = 0;

  int64_t exponent() const { return scale + std::ssize(digits) - 1; }
  void Trim() {
    digits.erase(0, digits.find_first_not_of('0'));
    for (; digits.ends_with('0'); ++scale) digits.pop_back();
  }
};

absl::StatusOr<std::string> Pack(Decimal decimal) {
  decimal.Trim();
  if (decimal.digits.empty()) return std::string(1, kZero);
  if (decimal.exponent() > kMaxExponent)
    return Invalid(phrase::kOverflow, ": it must be below 1E126");
  if (decimal.exponent() < kMinExponent)
    return Invalid("Number underflow: the magnitude must be at least 1E-130");
  if (decimal.digits.size() > kMaxDigits)
    return Invalid("A number has at most 38 significant digits, not ", decimal.digits.size());
  std::string number = {kPositive, static_cast<char>(decimal.exponent() - kMinExponent)};
  decimal.digits += '0';
  for (size_t i = 0; i + 1 < decimal.digits.size(); i += 2) {
    number += static_cast<char>((decimal.digits[i] - '0') * 10 + decimal.digits[i + 1] - '0' + 1);
  }
  number += '\0';
  return decimal.negative ? NegateNumber(number) : number;
}

Decimal Unpack(std::string_view number) {
  Decimal decimal;
  if (number.size() < 4) return decimal;
  decimal.negative = number.front() == kNegative;
  const auto byte = [&](size_t i) {
    return static_cast<uint8_t>(decimal.negative ? ~number[i] : number[i]);
  };
  for (size_t i = 2; i + 1 < number.size(); ++i) {
    const int pair = (byte(i) + 99) % 100;
    decimal.digits += {static_cast<char>('0' + pair / 10), static_cast<char>('0' + pair % 10)};
  }
  decimal.scale = byte(1) + kMinExponent + 1 - std::ssize(decimal.digits);
  decimal.Trim();
  return decimal;
}

bool TakeOneOf(std::string_view& text, std::string_view characters) {
  if (text.empty() || characters.find(text.front()) == std::string_view::npos) return false;
  text.remove_prefix(1);
  return true;
}

// Returns whether it is a minus.
bool TakeSign(std::string_view& text) { return !TakeOneOf(text, "+") && TakeOneOf(text, "-"); }

std::string_view TakeDigits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

}  // namespace

absl::StatusOr<std::string> ParseNumber(std::string_view text) {
  std::string_view rest = text;
  Decimal decimal;
  decimal.negative = TakeSign(rest);
  decimal.digits = TakeDigits(rest);
  if (TakeOneOf(rest, ".")) {
    const std::string_view fraction = TakeDigits(rest);
    decimal.digits += fraction;
    decimal.scale = -std::ssize(fraction);
  }
  bool is_valid = !decimal.digits.empty();
  if (TakeOneOf(rest, "eE")) {
    const bool negative = TakeSign(rest);
    is_valid = is_valid && !rest.empty();
    int64_t exponent = 0;
    for (const char digit : TakeDigits(rest))
      exponent = std::min<int64_t>(exponent * 10 + digit - '0', INT32_MAX);
    decimal.scale += negative ? -exponent : exponent;
  }
  if (!is_valid || !rest.empty()) return Invalid(Quote(text), " is not a number");
  return Pack(std::move(decimal));
}

std::string FormatNumber(std::string_view number) {
  auto [negative, text, scale] = Unpack(number);
  if (text.empty()) return "0";
  if (scale >= 0) {
    text.append(static_cast<size_t>(scale), '0');
  } else {
    const auto places = static_cast<size_t>(-scale);
    if (text.size() <= places) text = std::string(places + 1 - text.size(), '0') + text;
    text.insert(text.size() - places, 1, '.');
  }
  return negative ? '-' + text : text;
}

std::string FormatScientific(std::string_view number) {
  const auto [negative, digits, scale] = Unpack(number);
  return digits.empty() ? "0" : Concat(negative ? "-" : "", digits, "E", scale);
}

absl::StatusOr<std::string> AddNumbers(std::string_view a, std::string_view b) {
  Decimal sum = Unpack(a);
  Decimal other = Unpack(b);
  const int64_t scale = std::min(sum.scale, other.scale);
  const int64_t exponent = std::max(sum.exponent(), other.exponent()) + 1;
  for (Decimal* term : {&sum, &other}) {
    term->digits =
        std::string(static_cast<size_t>(exponent - term->exponent()), '0') + term->digits;
    term->digits.append(static_cast<size_t>(term->scale - scale), '0');
    term->scale = scale;
  }
  if (sum.digits < other.digits) std::swap(sum, other);
  const int sign = sum.negative == other.negative ? 1 : -1;
  int carry = 0;
  for (size_t i = sum.digits.size(); i-- > 0;) {
    const int digit = 10 + (sum.digits[i] - '0') + sign * (other.digits[i] - '0') + carry;
    sum.digits[i] = static_cast<char>('0' + digit % 10);
    carry = digit / 10 - 1;
  }
  INVARIANT(carry == 0);
  return Pack(std::move(sum));
}

std::string NegateNumber(std::string_view number) {
  std::string negated(number);
  if (number.size() < 2) return negated;
  for (char& byte : negated) byte = static_cast<char>(~byte);
  negated.front() = number.front() == kNegative ? kPositive : kNegative;
  return negated;
}

// AWS counts pairs of digits, aligned at the decimal point.
size_t NumberSize(std::string_view number) {
  const Decimal decimal = Unpack(number);
  const size_t digits = decimal.digits.size() + (decimal.scale % 2 != 0 ? 1 : 0);
  return 1 + (digits + 1) / 2 + (decimal.negative ? 1 : 0);
}

}  // namespace hexad::dynamodb
