// The page reads of a volume's writer in about the last second, from its counters.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "cli/status/page_reads.h"

namespace hexad::cli {

class ReadRates {
 public:
  // `reads`: nothing while no writer reports them. Returns the sentence for the page, if any.
  const std::string& Update(const std::optional<compute::ReadStatistics>& reads,
                            std::chrono::steady_clock::time_point now) {
    const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - sampled_at_);
    const bool has_both = reads.has_value() && sample_.has_value();
    if (has_both && age < kInterval) return text_;
    // Nothing is sampled while no page is visible.
    const bool is_recent = has_both && age < kInterval * 10;
    text_ = is_recent ? PageReadRatesText(*sample_, *reads, age) : "";
    sample_ = reads;
    sampled_at_ = now;
    return text_;
  }

 private:
  static constexpr std::chrono::seconds kInterval{1};

  std::optional<compute::ReadStatistics> sample_;
  std::chrono::steady_clock::time_point sampled_at_;
  std::string text_;
};

}  // namespace hexad::cli
