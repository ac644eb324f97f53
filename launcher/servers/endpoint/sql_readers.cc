#include "launcher/servers/endpoint/sql_readers.h"

#include <array>
#include <utility>

#include "launcher/replicas/sql_replicas.h"
#include "launcher/servers/endpoint/local_endpoint.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kReaderCheckInterval{500};
constexpr process::Millis kReaderCheckTimeout{1'000};
// A withdrawal closes sessions, so neither a late response nor the survey after a backtrack of
// another volume must cause it. Meanwhile the replica refuses statements by itself.
constexpr int kMaxMissedReaderChecks = 5;

}  // namespace

SqlReaders::SqlReaders(ClusterDir dir, endpoint::Forwarder& forwarder)
    : endpoint_(forwarder, {.is_postgres = true}),
      dir_(std::move(dir)),
      checker_([this](const std::stop_token& stop) { CheckHealth(stop); }) {}

void SqlReaders::Apply(const ClusterDir& dir) {
  const absl::MutexLock lock(&mutex_);
  dir_ = dir;
  listening_ = endpoint_.Listen(endpoint::Route::kReader, dir.record().reader_sql).status();
}

endpoint::EndpointReport SqlReaders::Report() {
  endpoint::EndpointReport report;
  report.is_known = true;
  const absl::MutexLock lock(&mutex_);
  report.problem.why = std::string(listening_.message());
  return report;
}

void SqlReaders::Offer(const endpoint::Backend& backend) {
  if (const absl::Status offered = endpoint_.Offer(backend); !offered.ok()) {
    EndpointLog(std::string(offered.message()));
  }
}

void SqlReaders::CheckHealth(const std::stop_token& stop) {
  std::array<int, kMaxSqlReplicas> missed = {};
  for (; !stop.stop_requested(); std::this_thread::sleep_for(kReaderCheckInterval)) {
    const ClusterDir dir = [this] {
      const absl::MutexLock lock(&mutex_);
      return dir_;
    }();
    const auto reports = ProbeSqlReplicas(dir, kReaderCheckTimeout);
    for (size_t i = 0; i < missed.size(); ++i) {
      const int index = static_cast<int>(i) + 1;
      const ComputeRecord* replica = i < reports.size() ? &dir.record().replicas[i] : nullptr;
      const auto process = replica == nullptr ? std::nullopt : dir.Remembered(replica->id);
      const bool runs = replica != nullptr && process && StateOf(*process) == ProcessState::kUp;
      const bool serves = runs && reports[i] && reports[i]->serving;
      missed[i] = runs && !serves ? missed[i] + 1 : 0;
      if (serves) {
        Offer({.index = index, .address = replica->sql, .pids = {process->pid}});
      } else if (missed[i] == 0 || missed[i] > kMaxMissedReaderChecks) {
        endpoint_.Withdraw(index);
      }
    }
    const bool needs_writer = endpoint_.state().replicas.empty();
    if (const auto writer = needs_writer ? SqlAddressOf(dir).value_or("") : ""; !writer.empty()) {
      Offer({.address = writer});
    } else {
      endpoint_.Withdraw(endpoint::kWriterIndex);
    }
  }
}

}  // namespace hexad::launcher
