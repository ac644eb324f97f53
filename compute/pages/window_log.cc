#include "compute/pages/window_log.h"

#include <algorithm>
#include <array>
#include <bit>

#include "compute/core/deltas/page_difference.h"
#include "compute/core/log_limit.h"
#include "quorum/log/record.h"

namespace hexad::compute {
namespace {

constexpr std::array<char, quorum::kMaxPageSize> kZeros{};
constexpr size_t kMaxWindowBytes = size_t{512} << 20;

// Eight times while the window doubles.
bool IsTimeToCount(size_t bytes_before, size_t bytes) {
  if (bytes <= kMaxMtrBytes) return false;
  const size_t step = std::max(std::bit_floor(bytes) / 8, size_t{1});
  return bytes / step != bytes_before / step;
}

}  // namespace

std::string_view PageBefore(const WriteWindow::Changed& changed) {
  if (!changed.before.empty()) return changed.before;
  return std::string_view(kZeros.data(), changed.now.size());
}

absl::Status CheckWindow(const WriteWindow& window, size_t pages_before, size_t page_size) {
  const size_t bytes = window.pages().size() * page_size;
  if (!IsTimeToCount(pages_before * page_size, bytes)) return absl::OkStatus();
  if (bytes > kMaxWindowBytes) {
    return absl::ResourceExhaustedError(
        "the transaction changes too many pages: they are in memory until it commits");
  }
  const auto images = std::ranges::count_if(window.pages(), [](const auto& entry) {
    return TakesAnImage(PageBefore(entry.second), entry.second.now);
  });
  const size_t log = static_cast<size_t>(images) * page_size;
  return log > kMaxMtrBytes ? TooMuchLog(log) : absl::OkStatus();
}

}  // namespace hexad::compute
