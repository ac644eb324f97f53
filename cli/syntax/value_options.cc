#include "cli/syntax/value_options.h"

#include <CLI/CLI.hpp>
#include <cstdint>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "process/value_syntax.h"

namespace hexad::cli {

CLI::Validator InBytes() {
  const auto convert = [](std::string& text) -> std::string {
    if (text.starts_with("0x")) return "";
    const auto bytes = process::ParseByteSize(text);
    if (!bytes) return "'" + text + "' is not a size; write 4096, 8KiB or 1.5MB";
    text = absl::StrCat(*bytes);
    return "";
  };
  return {convert, ""};
}

CLI::Validator InMegabytes() {
  const auto convert = [](std::string& text) -> std::string {
    constexpr uint64_t kMegabyte = 1'000'000;
    if (int64_t bare = 0; absl::SimpleAtoi(text, &bare)) return "";
    const uint64_t bytes = process::ParseByteRate(text).value_or(0);
    if (bytes < kMegabyte) return "'" + text + "' is not 1MB or more";
    text = absl::StrCat(bytes / kMegabyte);
    return "";
  };
  return {convert, ""};
}

CLI::Option* AddSecondsOption(CLI::App& verb, const std::string& flag, double& seconds,
                              std::pair<double, double> least_and_most, const std::string& help) {
  const auto convert = [least_and_most](std::string& text) -> std::string {
    const auto [least, most] = least_and_most;
    double value = 0;
    if (const auto duration = process::ParseDuration(text)) {
      value = absl::ToDoubleSeconds(*duration);
    } else if (!absl::SimpleAtod(text, &value)) {
      return "'" + text + "' is not a duration; write 0.5, 30s or 2min";
    }
    if (least <= value && value <= most) {
      text = absl::StrFormat("%.9f", value);
      return "";
    }
    return absl::StrCat(text, " is not between ", DurationText(absl::Seconds(least)), " and ",
                        DurationText(absl::Seconds(most)));
  };
  return verb.add_option(flag, seconds, help)
      ->transform(CLI::Validator(convert, ""))
      ->type_name("DURATION")
      ->capture_default_str();
}

void AddNumberListOption(CLI::App& verb, const std::string& flag, std::vector<uint64_t>& numbers,
                         const CLI::Validator& each, const std::string& help) {
  const auto convert = [each](std::string& text) -> std::string {
    std::vector<std::string> items = process::SplitList(text);
    for (std::string& item : items) {
      if (item.empty()) return "the list has an empty item";
      if (std::string error = each(item); !error.empty()) return error;
    }
    text = absl::StrJoin(items, ",");
    return "";
  };
  const auto store = [&numbers](const std::vector<std::string>& lists) {
    numbers.clear();
    for (const std::string& item : process::SplitList(absl::StrJoin(lists, ","))) {
      numbers.push_back(std::strtoull(item.c_str(), nullptr, 0));
    }
  };
  verb.add_option_function<std::vector<std::string>>(flag, store, help)
      ->transform(CLI::Validator(convert, ""))
      ->type_name("LIST")
      ->default_str(absl::StrJoin(numbers, ","));
}

// CLI11 processes options in the order of their declaration, so VOLUME comes first.
void AddTimeOption(CLI::App& verb, std::string& when, const std::string& help,
                   const std::string& flags) {
  const auto split = [&when](std::string& text) -> std::string {
    const size_t at = text.find('@');
    if (at == std::string::npos || text.find_first_of(" /-") == 0 ||
        text.find_first_of(" \t\r\n'\"(") < at)
      return "";  // hexad sql "select '@'"
    if (at == 0 || at + 1 == text.size()) {
      return "'" + text + "' is not VOLUME@WHEN; is a shell variable unset?";
    }
    when = text.substr(at + 1);
    text.erase(at);
    return "";
  };
  verb.get_option("VOLUME")->transform(CLI::Validator(split, ""));
  verb.add_option(flags, when, help)
      ->type_name("WHEN")
      ->check([&when](const std::string&) -> std::string {
        return when.empty() ? "" : "the time is given twice, also as VOLUME@WHEN";
      });
}

}  // namespace hexad::cli
