// A lease that has always just expired, so that every check is a renewal.
#pragma once

#include <atomic>
#include <functional>
#include <utility>

#include "compute/engine.h"

namespace hexad::unit {

class ExpiredLease final : public compute::WriterLease {
 public:
  explicit ExpiredLease(std::function<void()> on_renewal = [] {})
      : on_renewal_(std::move(on_renewal)) {}

  compute::LeaseState state() const override { return {}; }
  bool IsValid() override { return false; }
  absl::Status Await(Duration /*timeout*/) override {
    ++renewals;
    on_renewal_();
    if (renewable) return absl::OkStatus();
    return compute::MakeUserError(compute::UserError::kRetry, "the lease was not renewed");
  }
  void Confirm(Duration timeout, ConfirmCallback done) override { std::move(done)(Await(timeout)); }
  void Listen(Listener listener) override {
    if (listener != nullptr) std::move(listener)(state());
  }

  std::atomic<bool> renewable = true;
  std::atomic<int> renewals = 0;

 private:
  const std::function<void()> on_renewal_;
};

}  // namespace hexad::unit
