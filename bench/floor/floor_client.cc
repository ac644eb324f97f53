#include "bench/floor/floor_client.h"

#include <algorithm>
#include <array>
#include <memory>
#include <thread>

#include "absl/strings/str_cat.h"
#include "bench/floor/floor_streams.h"
#include "process/cond_var.h"

namespace hexad::floor {
namespace {

using Clock = std::chrono::steady_clock;

constexpr uint64_t kMaxBehind = uint64_t{16} * 1024;  // boxcars that the slowest node may lag
constexpr std::chrono::seconds kPatience{10};

// Keeps the load's boxcars in flight, and notes how long each one takes. Thread-safe.
class FloorClient {
 public:
  explicit FloorClient(const FloorLoad& load) : load_(load) {}

  absl::StatusOr<FloorResult> Run(const std::vector<std::string>& addresses) {
    FloorStreams streams(addresses, load_.boxcar_bytes,
                         [this](const FloorProgress& progress) { return Issue(progress); });
    if (absl::Status connected = streams.Connect(); !connected.ok()) return connected;
    const auto start = Clock::now();
    streams.Send();
    std::this_thread::sleep_for(load_.duration);
    const absl::MutexLock lock(&mutex_);
    stopping_ = true;
    const auto deadline = Clock::now() + kPatience;
    while (durable_ != issued_ && drained_.WaitUntil(&mutex_, deadline)) {
    }
    if (durable_ != issued_ || latencies_us_.empty()) {
      return absl::UnavailableError("fewer than four nodes of the floor answer");
    }
    return Summary(std::chrono::duration<double>(Clock::now() - start).count());
  }

 private:
  uint64_t Issue(const FloorProgress& progress) {
    const absl::MutexLock lock(&mutex_);
    const auto now = Clock::now();
    while (durable_ < progress.durable) {
      const auto issued_at = issued_at_[++durable_ % issued_at_.size()];
      latencies_us_.push_back(std::chrono::duration<float, std::micro>(now - issued_at).count());
    }
    while (!stopping_ && issued_ - durable_ < static_cast<uint64_t>(load_.depth) &&
           issued_ - progress.everywhere < kMaxBehind) {
      issued_at_[++issued_ % issued_at_.size()] = now;
    }
    if (stopping_ && durable_ == issued_) drained_.Signal();
    return issued_;
  }

  FloorResult Summary(double seconds) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    std::vector<float> latencies = std::move(latencies_us_);
    std::sort(latencies.begin(), latencies.end());
    const auto at = [&latencies](double share) {
      return latencies[static_cast<size_t>(share * double(latencies.size() - 1))];
    };
    const double rate = double(latencies.size()) / seconds;
    return FloorResult{latencies.size(), rate,     rate * double(load_.boxcar_bytes),
                       at(0.5),          at(0.95), at(0.99),
                       at(1.0)};
  }

  const FloorLoad load_;
  absl::Mutex mutex_;
  process::CondVar drained_;
  std::array<Clock::time_point, 2 * kMaxBehind> issued_at_ ABSL_GUARDED_BY(mutex_);
  std::vector<float> latencies_us_ ABSL_GUARDED_BY(mutex_);
  uint64_t issued_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t durable_ ABSL_GUARDED_BY(mutex_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

absl::StatusOr<FloorResult> DriveFloor(const std::vector<std::string>& addresses,
                                       const FloorLoad& load) {
  if (load.depth < 1 || load.depth > static_cast<int>(kMaxBehind) || load.boxcar_bytes < 1 ||
      load.boxcar_bytes > kFullFrameBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("a floor of ", load.boxcar_bytes, " bytes at depth ", load.depth));
  }
  return std::make_unique<FloorClient>(load)->Run(addresses);
}

}  // namespace hexad::floor
