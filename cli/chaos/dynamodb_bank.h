// The bank workload on DynamoDB's API. The accounts are one partition, and each ledger is another.
#pragma once

#include <chrono>
#include <memory>

#include "cli/chaos/bank_client.h"

namespace hexad::chaos {

std::unique_ptr<BankClient> MakeDynamodbBankClient(int port, std::chrono::seconds timeout);

}  // namespace hexad::chaos
