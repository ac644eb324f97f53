#include "cli/bench/replica_lag_bench.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "cli/bench/bench_pages.h"
#include "cli/bench/bench_volume.h"
#include "cli/bench/report_page.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace replica_lag {
namespace {

using Clock = std::chrono::steady_clock;
using compute::Volume;

constexpr char kVolume[] = "bench-replica-lag";
constexpr uint32_t kRowPages = 256;
constexpr auto kCatchUpTimeout = std::chrono::seconds(30);
constexpr auto kOvertime = std::chrono::seconds(2);  // for a writer that cannot keep its rate
constexpr auto kReadEvery = std::chrono::milliseconds(2);

// Commit n writes its row to page 0 and to one more page, so a view of half a commit shows.
PageNo RowPageOf(uint64_t commit) { return PageNo(static_cast<uint32_t>(1 + commit % kRowPages)); }
std::string RowOf(uint64_t commit) { return absl::StrFormat("%-*d", kReplicaLagRowBytes, commit); }

// The times at which a handle's durable or applied LSN rose. Thread-safe.
class LsnTimes {
 public:
  using Entries = std::vector<std::pair<Lsn, Clock::time_point>>;

  void Add(Lsn lsn) {
    const absl::MutexLock lock(&mutex_);
    entries_.emplace_back(lsn, Clock::now());
    last_ = lsn;
  }
  void End(const absl::Status& why) {
    const absl::MutexLock lock(&mutex_);
    ended_.Update(why);
  }
  absl::Status ended() const {
    const absl::MutexLock lock(&mutex_);
    return ended_;
  }
  Entries Take() {
    const absl::MutexLock lock(&mutex_);
    return std::exchange(entries_, {});
  }
  absl::Status Await(Lsn lsn, const std::string& who) const {
    const auto deadline = Clock::now() + kCatchUpTimeout;
    for (; !Interrupted(); std::this_thread::sleep_for(kReadEvery)) {
      const absl::MutexLock lock(&mutex_);
      if (last_ >= lsn || !ended_.ok()) return ended_;
      if (Clock::now() < deadline) continue;
      return absl::DeadlineExceededError(absl::StrCat(who, " did not reach LSN ", lsn.value(),
                                                      " in ", kCatchUpTimeout.count(), " s"));
    }
    return absl::CancelledError("interrupted");
  }

 private:
  mutable absl::Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  Lsn last_ ABSL_GUARDED_BY(mutex_);
  absl::Status ended_ ABSL_GUARDED_BY(mutex_);
};

// A following handle with connections of its own, as another process would have.
class WatchedReplica {
 public:
  WatchedReplica(std::unique_ptr<compute::Cluster> cluster, std::shared_ptr<Volume> volume)
      : cluster_(std::move(cluster)), volume_(std::move(volume)) {
    Watch(*volume_, applied_);
  }
  ~WatchedReplica() { applied_->End(absl::CancelledError("closed")); }

  Volume& volume() const { return *volume_; }
  LsnTimes& applied() const { return *applied_; }

 private:
  // The volume runs the callback, and so outlives it. A timeout only starts the next wait.
  static void Watch(Volume& volume, const std::shared_ptr<LsnTimes>& applied) {
    if (!applied->ended().ok()) return;
    const Lsn seen = volume.vdl();
    applied->Add(seen);
    volume.OnDurable(seen.Next(), [&volume, applied](const auto&) { Watch(volume, applied); });
  }

  const std::unique_ptr<compute::Cluster> cluster_;
  const std::shared_ptr<Volume> volume_;
  const std::shared_ptr<LsnTimes> applied_ = std::make_shared<LsnTimes>();
};

struct RateResult {
  uint32_t rate = 0;
  uint64_t commits_per_s = 0;
  compute::Histogram lag_us = {};
  uint64_t pages_verified = 0;
  uint64_t jumps = 0;
};

class LagBench {
 public:
  LagBench(const Session& session, Volume& writer) : session_(session), writer_(writer) {}

  absl::Status Prepare(const launcher::Launcher& launcher, uint32_t replicas) {
    for (uint32_t i = 0; i < kRowPages; ++i) {
      RETURN_IF_ERROR(Commit());
    }
    const std::vector<quorum::Member> members = writer_.Status().manifest.pgs.front().members;
    for (uint32_t i = 0; i < replicas; ++i) {
      if (Interrupted()) return absl::CancelledError("interrupted");
      ASSIGN_OR_RETURN(auto cluster, launcher::ConnectToNodes(launcher.dir(), launcher::kBench));
      compute::OpenOptions options;
      options.read_only = options.follow = true;
      options.zone = members[i % members.size()].az;
      options.reader_name = absl::StrCat("bench replica ", i + 1);
      ASSIGN_OR_RETURN(auto volume, cluster->Open(kVolume, options));
      replicas_.push_back(std::make_unique<WatchedReplica>(std::move(cluster), std::move(volume)));
    }
    return VerifyAll();  // which fills the caches
  }

  absl::StatusOr<RateResult> Measure(uint32_t rate, double seconds) {
    acked_->Take();
    const uint64_t verified_before = pages_verified_;
    const uint64_t jumps_before = Jumps();
    absl::Status read;
    std::jthread reader([&](const std::stop_token& stop) { read = ReadUntil(stop); });
    const auto began = Clock::now();
    absl::Status status = Write(rate, seconds);
    const std::chrono::duration<double> took = Clock::now() - began;
    reader.request_stop();
    reader.join();
    status.Update(read);
    if (status.ok()) status = VerifyAll();
    if (!status.ok()) return status;
    const LsnTimes::Entries acked = acked_->Take();
    const double per_s =
        static_cast<double>(acked.size()) / std::max<double>(took.count(), seconds);
    RateResult result{rate, static_cast<uint64_t>(per_s)};
    for (const auto& replica : replicas_) AddLags(acked, replica->applied().Take(), result.lag_us);
    result.pages_verified = pages_verified_ - verified_before;
    result.jumps = Jumps() - jumps_before;
    return result;
  }

 private:
  // REQUIRES: `applied` reaches the last of `acked`.
  static void AddLags(const LsnTimes::Entries& acked, const LsnTimes::Entries& applied,
                      compute::Histogram& lag_us) {
    auto visible = applied.begin();
    for (const auto& [lsn, acked_at] : acked) {
      while (visible->first < lsn) ++visible;
      const auto lag = std::max(visible->second - acked_at, Clock::duration::zero());
      lag_us.Add(static_cast<uint64_t>(lag / std::chrono::microseconds(1)));
    }
  }

  // Holds the mutex, so that no reader sees a commit whose LSN is not listed yet.
  absl::Status Commit() {
    const absl::MutexLock lock(&mutex_);
    const uint64_t number = commits_.size();
    compute::Mtr mtr = writer_.BeginMtr();
    absl::Status status = mtr.Write(PageNo(0), 0, RowOf(number));
    status.Update(mtr.Write(RowPageOf(number), 0, RowOf(number)));
    if (!status.ok()) return status;
    ASSIGN_OR_RETURN(const Lsn lsn, writer_.Commit(std::move(mtr)));
    commits_.push_back(lsn);
    writer_.OnDurable(lsn, [acked = acked_, commit = lsn](const absl::Status& fate) {
      fate.ok() ? acked->Add(commit) : acked->End(fate);
    });
    return acked_->ended();
  }

  // An open loop: commit n is due at n / rate seconds.
  absl::Status Write(uint32_t rate, double seconds) {
    Progress progress(absl::StrCat(Thousands(rate), " a second"), "commits", session_.progress);
    const auto began = Clock::now();
    const auto deadline = began + std::chrono::duration<double>(seconds) + kOvertime;
    const int64_t count = static_cast<int64_t>(std::ceil(rate * seconds));
    for (int64_t n = 0; n < count && Clock::now() < deadline; ++n) {
      std::this_thread::sleep_until(began + std::chrono::microseconds(n * 1'000'000 / rate));
      if (Interrupted()) return absl::CancelledError("interrupted");
      RETURN_IF_ERROR(Commit());
      progress.Set(static_cast<uint64_t>(n), static_cast<uint64_t>(count));
    }
    return absl::OkStatus();
  }

  absl::Status ReadUntil(const std::stop_token& stop) {
    for (size_t turn = 0; !stop.stop_requested(); ++turn) {
      RETURN_IF_ERROR(Verify(turn % replicas_.size(), 1));
      std::this_thread::sleep_for(kReadEvery);
    }
    return absl::OkStatus();
  }

  absl::Status VerifyAll() {
    const Lsn last = writer_.newest();
    absl::Status status = acked_->Await(last, "the writer");
    for (size_t i = 0; i < replicas_.size() && status.ok(); ++i) {
      status = replicas_[i]->applied().Await(last, absl::StrCat("replica ", i + 1));
    }
    for (size_t i = 0; i < replicas_.size() && status.ok(); ++i) status = Verify(i, kRowPages);
    return status;
  }

  // A new view must be at a commit, and show the rows of the last `rows` commits up to that one.
  absl::Status Verify(size_t replica, uint32_t rows) {
    Volume& volume = replicas_[replica]->volume();
    const auto view = volume.PinReadPoint();
    const Lsn at = view->read_point();
    const auto wrong = [&](const std::string& what) {
      return absl::DataLossError(
          absl::StrCat("replica ", replica + 1, " at LSN ", at.value(), " shows ", what));
    };
    const std::optional<uint64_t> newest = NumberOf(at);
    if (!newest.has_value()) return wrong("a state that is no commit");
    std::vector<std::pair<PageNo, uint64_t>> expected = {{PageNo(0), *newest}};
    for (uint64_t n = *newest + 1 - rows; n <= *newest; ++n) expected.emplace_back(RowPageOf(n), n);
    for (const auto& [page, commit] : expected) {
      ASSIGN_OR_RETURN(const auto read, volume.ReadPage(page, at));
      if (!read.page.starts_with(RowOf(commit))) {
        return wrong(absl::StrCat("wrong bytes in page ", page.value()));
      }
    }
    pages_verified_ += expected.size();
    return absl::OkStatus();
  }

  std::optional<uint64_t> NumberOf(Lsn commit) {
    const absl::MutexLock lock(&mutex_);
    const auto found = std::ranges::lower_bound(commits_, commit);
    if (found == commits_.end() || *found != commit) return std::nullopt;
    return found - commits_.begin();
  }

  uint64_t Jumps() const {
    uint64_t jumps = 0;
    for (const auto& replica : replicas_) {
      jumps += replica->volume().Status().following.value_or(compute::FollowStatus()).jumps;
    }
    return jumps;
  }

  const Session& session_;
  Volume& writer_;
  const std::shared_ptr<LsnTimes> acked_ = std::make_shared<LsnTimes>();
  std::vector<std::unique_ptr<WatchedReplica>> replicas_;
  uint64_t pages_verified_ = 0;  // by one thread at a time
  absl::Mutex mutex_;
  std::vector<Lsn> commits_ ABSL_GUARDED_BY(mutex_);
};

void Report(const Session& session, uint32_t replicas, const std::vector<RateResult>& results) {
  FigureTable table;
  for (const char* title : {"RATE", "COMMITS/S", "LAG P50", "P99", "MAX", "JUMPS"}) {
    table.columns.push_back({title, Align::kRight});
  }
  nlohmann::ordered_json rates = nlohmann::ordered_json::array();
  uint64_t verified = 0;
  for (const RateResult& result : results) {
    const uint64_t p50 = result.lag_us.Percentile(5'000);
    const uint64_t p99 = result.lag_us.Percentile(9'900);
    table.rows.push_back({Thousands(result.rate), Thousands(result.commits_per_s), Micros(p50),
                          Micros(p99), Micros(result.lag_us.max()), Thousands(result.jumps)});
    rates.push_back({{"rate", result.rate},
                     {"commits_per_s", result.commits_per_s},
                     {"lag_us", {{"p50", p50}, {"p99", p99}, {"max", result.lag_us.max()}}},
                     {"samples", result.lag_us.count()},
                     {"jumps", result.jumps},
                     {"pages_verified", result.pages_verified}});
    verified += result.pages_verified;
  }
  if (session.json) return session.Print({{"replicas", replicas}, {"rates", rates}});
  table.Print(session.colour);
  std::cout << "  " << Count(replicas, "replica") << "; " << Thousands(verified)
            << " pages read from them, all correct" << std::endl;
}

absl::Status Explained(const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status)) return status;
  return process::Failed(status.code(), {"the run ended early", std::string(status.message()),
                                         process::Command({"status"})});
}

absl::Status Run(const Session& session, const ReplicaLagOptions& options) {
  ASSIGN_OR_RETURN(auto launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto writer, BenchVolume::Open(launcher, kVolume, options.force));
  LagBench bench(session, writer->volume());
  session.Say(absl::StrCat("opening ", Count(options.replicas, "replica"), " of volume ", kVolume));
  absl::Status status = bench.Prepare(launcher, options.replicas);
  std::vector<RateResult> results;
  for (size_t i = 0; i < options.rates.size() && status.ok(); ++i) {
    auto result = bench.Measure(static_cast<uint32_t>(options.rates[i]), options.seconds);
    status = result.status();
    if (status.ok()) results.push_back(*std::move(result));
  }
  if (!results.empty() && (status.ok() || absl::IsCancelled(status))) {
    Report(session, options.replicas, results);
  }
  return Explained(status);
}

}  // namespace
}  // namespace replica_lag

absl::Status RunReplicaLagBench(const Session& session, const ReplicaLagOptions& options) {
  return replica_lag::Run(session, options);
}

}  // namespace hexad::cli
