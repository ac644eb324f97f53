// One connection of the bank workload. It connects when needed, and disconnects after any error or
// timeout. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/chaos/database.h"

namespace hexad::chaos {

inline constexpr int kAccounts = 100;  // each starts with a balance of zero

// The entries `first` to `last` of one teller's ledger.
struct Entries {
  int teller = 0;
  uint64_t first = 0;
  uint64_t last = 0;

  uint64_t size() const { return last - first + 1; }
};

struct Transfer {
  int teller = 0;
  uint64_t entry = 0;
  int from = 0;  // less than `to`, so that transfers cannot deadlock
  int to = 0;
  int amount = 0;
};

class BankClient {
 public:
  struct Audit {
    int64_t sum = 0;           // of all balances
    int64_t weighted_sum = 0;  // of each balance times its account's number
    uint64_t entries = 0;      // that exist, of those asked for
  };

  virtual ~BankClient() = default;

  // It may be repeated until it succeeds.
  virtual absl::Status CreateAccounts() = 0;
  // Changes both balances and adds the ledger's entry, in one transaction.
  virtual absl::Status Commit(const Transfer& transfer) = 0;
  // From one snapshot.
  virtual absl::StatusOr<Audit> Read(const Entries& entries) = 0;
};

enum class ConnectTo : uint8_t { kPrimary, kReplica };
std::unique_ptr<BankClient> MakeBankClient(const Database& database, ConnectTo role,
                                           std::chrono::seconds timeout);

// MariaDB starts without a database for its clients.
absl::Status CreateMariadbDatabase(int port);

}  // namespace hexad::chaos
