// Tellers commit transfers and number them. An auditor asks for the newest one that was acknowledged,
// and for the sum of all balances. At the end, every acknowledged transfer must be in the ledger,
// and the balances must be those that the ledger's transfers give.
#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <optional>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "cli/chaos/bank_client.h"
#include "cli/chaos/workload.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "process/status_macros.h"
#include "process/stop_signal.h"
#include "process/wait.h"
#include "quorum/base/prng.h"

namespace hexad::chaos {
namespace {

constexpr int kTellers = 4;
constexpr uint64_t kEntriesPerQuery = 20'000;
constexpr std::chrono::milliseconds kAfterError{50};
constexpr std::chrono::milliseconds kBetweenAudits{2};

// A teller abandons a server that hangs, while the auditor stays: that is how a stale read would show.
constexpr std::chrono::seconds kTellerTimeout{2};
constexpr std::chrono::seconds kAuditorTimeout{20};

// It follows from its number, so nobody has to remember it.
Transfer TransferOf(int teller, uint64_t entry) {
  Prng prng(entry * kTellers + static_cast<uint64_t>(teller));
  const uint64_t to = 1 + prng.Below(kAccounts - 1);
  return {teller, entry, static_cast<int>(prng.Below(to)), static_cast<int>(to),
          static_cast<int>(1 + prng.Below(100))};
}

int64_t WeightOf(const Entries& entries) {
  int64_t weight = 0;
  for (uint64_t entry = entries.first; entry <= entries.last; ++entry) {
    const Transfer transfer = TransferOf(entries.teller, entry);
    weight += int64_t{transfer.amount} * (transfer.to - transfer.from);
  }
  return weight;
}

// Repeats a request that must succeed on a healthy cluster.
absl::Status Insist(const std::string& what, const std::function<absl::Status()>& request) {
  absl::Status last;
  absl::Status done =
      process::WaitUntil({what, process::Millis(60'000), "", cli::Interrupted},
                         [&]() -> absl::StatusOr<bool> { return (last = request()).ok(); });
  if (!absl::IsDeadlineExceeded(done)) return done;
  return {last.code(), absl::StrCat("cannot get ", what, ": ", last.message())};
}

class BankWorkload : public Workload {
 public:
  BankWorkload(Database database, workload::Timeline& timeline)
      : database_(std::move(database)), timeline_(timeline) {}
  ~BankWorkload() override { StopClients(); }
  BankWorkload(const BankWorkload&) = delete;
  BankWorkload& operator=(const BankWorkload&) = delete;

  absl::Status Start() override {
    RETURN_IF_ERROR(Insist("the accounts created", [this] { return primary_->CreateAccounts(); }));
    for (int teller = 0; teller < kTellers; ++teller) {
      clients_.emplace_back(
          [this, teller, client = MakeBankClient(database_, ConnectTo::kPrimary, kTellerTimeout)] {
            RunTeller(teller, *client);
          });
    }
    const ConnectTo role = database_.replica_port == 0 ? ConnectTo::kPrimary : ConnectTo::kReplica;
    clients_.emplace_back(
        [this, client = MakeBankClient(database_, role, kAuditorTimeout)] { RunAuditor(*client); });
    return absl::OkStatus();
  }

  bool IsDone() override {
    const absl::MutexLock lock(&mutex_);
    return missed_.has_value() || wrong_sum_.has_value();
  }

  absl::Status AwaitReads(process::Millis timeout) override;
  absl::StatusOr<Check> StopAndCheck() override;

 private:
  void RunTeller(int teller, BankClient& client);
  void RunAuditor(BankClient& client);
  absl::StatusOr<BankClient::Audit> ReadFromPrimary(const Entries& entries);
  absl::StatusOr<int64_t> WeightOfPresent(const Entries& entries);
  absl::StatusOr<bool> BalancesMatchLedger() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StopClients();

  const Database database_;
  workload::Timeline& timeline_;
  const std::unique_ptr<BankClient> primary_ =
      MakeBankClient(database_, ConnectTo::kPrimary, kAuditorTimeout);
  process::StopSignal stop_;
  std::vector<std::thread> clients_;
  absl::Mutex mutex_;
  // Ranges of at most kEntriesPerQuery. A transfer that failed may or may not have committed.
  std::array<std::vector<Entries>, kTellers> acknowledged_ ABSL_GUARDED_BY(mutex_);
  std::array<uint64_t, kTellers> last_sent_
      ABSL_GUARDED_BY(mutex_) = {};  // once the teller has stopped
  absl::Status read_error_ ABSL_GUARDED_BY(mutex_);
  std::optional<Entries> newest_ ABSL_GUARDED_BY(mutex_);
  std::optional<Entries> missed_ ABSL_GUARDED_BY(mutex_);  // by a read that began after its ack
  std::optional<int64_t> wrong_sum_ ABSL_GUARDED_BY(mutex_);
  uint64_t audits_ ABSL_GUARDED_BY(mutex_) = 0;
};

void BankWorkload::RunTeller(int teller, BankClient& client) {
  uint64_t entry = 0;
  while (!stop_.is_raised()) {
    const Transfer transfer = TransferOf(teller, ++entry);
    const double start_s = timeline_.Now();
    if (const absl::Status committed = client.Commit(transfer); !committed.ok()) {
      timeline_.AddError(std::string(committed.message()));
      stop_.Await(kAfterError);
      continue;
    }
    timeline_.AddCommit(static_cast<uint64_t>((timeline_.Now() - start_s) * 1e6));
    const absl::MutexLock lock(&mutex_);
    newest_ = {teller, entry, entry};
    std::vector<Entries>& ranges = acknowledged_.at(static_cast<size_t>(teller));
    if (!ranges.empty() && ranges.back().last + 1 == entry &&
        ranges.back().size() < kEntriesPerQuery) {
      ranges.back().last = entry;
    } else {
      ranges.push_back(*newest_);
    }
  }
  const absl::MutexLock lock(&mutex_);
  last_sent_.at(static_cast<size_t>(teller)) = entry;
}

void BankWorkload::RunAuditor(BankClient& client) {
  for (std::chrono::milliseconds pause{0}; !stop_.Await(pause);) {
    mutex_.Lock();
    const std::optional<Entries> asked = newest_;
    mutex_.Unlock();
    const auto audit = asked ? client.Read(*asked) : absl::UnavailableError("no transfer yet");
    pause = audit.ok() ? kBetweenAudits : kAfterError;
    const absl::MutexLock lock(&mutex_);
    read_error_ = audit.status();
    if (!audit.ok()) continue;
    ++audits_;
    if (audit->sum != 0) wrong_sum_ = audit->sum;
    if (audit->entries != 1 && !missed_) missed_ = asked;
  }
}

absl::Status BankWorkload::AwaitReads(process::Millis timeout) {
  std::optional<uint64_t> before;
  absl::Status read =
      process::WaitUntil({"a read", timeout, "", cli::Interrupted}, [&]() -> absl::StatusOr<bool> {
        const absl::MutexLock lock(&mutex_);
        if (!before) before = audits_;
        return audits_ > *before;
      });
  if (!absl::IsDeadlineExceeded(read)) return read;
  const absl::MutexLock lock(&mutex_);
  return absl::DeadlineExceededError(absl::StrCat("reads fail: ", read_error_.message()));
}

void BankWorkload::StopClients() {
  stop_.Raise();
  for (std::thread& client : std::exchange(clients_, {})) client.join();
}

absl::StatusOr<BankClient::Audit> BankWorkload::ReadFromPrimary(const Entries& entries) {
  absl::StatusOr<BankClient::Audit> audit;
  RETURN_IF_ERROR(Insist("the ledger", [&] { return (audit = primary_->Read(entries)).status(); }));
  return audit;
}

absl::StatusOr<int64_t> BankWorkload::WeightOfPresent(const Entries& entries) {
  if (entries.last < entries.first) return 0;
  ASSIGN_OR_RETURN(const BankClient::Audit audit, ReadFromPrimary(entries));
  if (audit.entries == 0) return 0;
  if (audit.entries == entries.size()) return WeightOf(entries);
  const uint64_t middle = entries.first + entries.size() / 2;
  ASSIGN_OR_RETURN(const int64_t early,
                   WeightOfPresent({entries.teller, entries.first, middle - 1}));
  ASSIGN_OR_RETURN(const int64_t late, WeightOfPresent({entries.teller, middle, entries.last}));
  return early + late;
}

// Any old version of the accounts has the right sum, but not the right weighted sum.
absl::StatusOr<bool> BankWorkload::BalancesMatchLedger() {
  int64_t expected = 0;
  for (int teller = 0; teller < kTellers; ++teller) {
    const uint64_t last = last_sent_.at(static_cast<size_t>(teller));
    for (uint64_t first = 1; first <= last; first += kEntriesPerQuery) {
      ASSIGN_OR_RETURN(
          const int64_t weight,
          WeightOfPresent({teller, first, std::min(last, first + kEntriesPerQuery - 1)}));
      expected += weight;
    }
  }
  ASSIGN_OR_RETURN(const BankClient::Audit audit, ReadFromPrimary({0, 1, 1}));
  return audit.weighted_sum == expected;
}

absl::StatusOr<Check> BankWorkload::StopAndCheck() {
  StopClients();
  const absl::MutexLock lock(&mutex_);
  uint64_t acknowledged = 0;
  uint64_t present = 0;
  for (const std::vector<Entries>& ranges : acknowledged_) {
    for (const Entries& entries : ranges) {
      ASSIGN_OR_RETURN(const BankClient::Audit audit, ReadFromPrimary(entries));
      acknowledged += entries.size();
      present += audit.entries;
      if (audit.sum != 0) wrong_sum_ = audit.sum;
    }
  }
  Check check{absl::StrCat("all ", cli::Count(acknowledged, "acknowledged transfer"),
                           " are present; the sum held, and none of ", cli::Count(audits_, "read"),
                           " was stale")};
  if (present != acknowledged) {
    check.violations.push_back(
        {"lost_commit",
         absl::StrCat("lost commits: ", cli::Thousands(acknowledged - present), " of ",
                      cli::Thousands(acknowledged), " acknowledged transfers are gone")});
  }
  if (missed_) {
    const Entries missed = *missed_;
    ASSIGN_OR_RETURN(const BankClient::Audit audit, ReadFromPrimary(missed));
    if (audit.entries == 1) {
      check.violations.push_back(
          {"stale_read",
           absl::StrCat("a stale read: it missed transfer ", missed.first, " of teller ",
                        missed.teller, ", which was acknowledged before the read began")});
    }
  }
  if (wrong_sum_) {
    check.violations.push_back(
        {"broken_sum",
         absl::StrCat("a broken sum: the balances added up to ", *wrong_sum_, " instead of 0")});
  } else {
    // A transfer that timed out may commit during the first comparison.
    ASSIGN_OR_RETURN(bool match, BalancesMatchLedger());
    if (!match) {
      ASSIGN_OR_RETURN(match, BalancesMatchLedger());
    }
    if (!match)
      check.violations.push_back(
          {"broken_sum", "the balances are not those that the ledger's transfers give"});
  }
  if (audits_ == 0)
    check.violations.push_back(
        {"unavailable", absl::StrCat("no read succeeded: ", read_error_.message())});
  return check;
}

}  // namespace

std::unique_ptr<Workload> MakeBankWorkload(const Database& database, workload::Timeline& timeline) {
  return std::make_unique<BankWorkload>(database, timeline);
}

}  // namespace hexad::chaos
