#include "cli/chaos/dynamodb_bank.h"

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "compute/dynamodb/values/json_reader.h"
#include "compute/dynamodb/wire/api_client.h"
#include "process/status_macros.h"

namespace hexad::chaos {
namespace {

constexpr int kAccountsPartition = -1;

constexpr char kBankTable[] = R"({"TableName": "bank", "BillingMode": "PAY_PER_REQUEST",
  "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "id", "KeyType": "RANGE"}],
  "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "N"},
                           {"AttributeName": "id", "AttributeType": "N"}]})";
constexpr char kAddToItem[] = R"({"Update": {"TableName": "bank",
  "Key": {"p": {"N": "$0"}, "id": {"N": "$1"}},
  "UpdateExpression": "ADD amount :a", "ExpressionAttributeValues": {":a": {"N": "$2"}}}})";
constexpr char kQueryIds[] = R"({"TableName": "bank",
  "KeyConditionExpression": "p = :p AND id BETWEEN :a AND :b",
  "ExpressionAttributeValues": {":p": {"N": "$0"}, ":a": {"N": "$1"}, ":b": {"N": "$2"}}})";

class DynamodbBankClient : public BankClient {
 public:
  DynamodbBankClient(int port, std::chrono::seconds timeout)
      : client_({{absl::StrCat("127.0.0.1:", port)}}, "", {absl::FromChrono(timeout)}) {}

  absl::Status CreateAccounts() override {
    const absl::Status created = client_.Call("CreateTable", kBankTable).status();
    return dynamodb::ErrorType(created) == "ResourceInUseException" ? absl::OkStatus() : created;
  }

  absl::Status Commit(const Transfer& transfer) override {
    const std::string body = absl::Substitute(
        R"({"TransactItems": [$0, $1, $2]})",
        absl::Substitute(kAddToItem, kAccountsPartition, transfer.from, -transfer.amount),
        absl::Substitute(kAddToItem, kAccountsPartition, transfer.to, transfer.amount),
        absl::Substitute(kAddToItem, transfer.teller, transfer.entry, 1));
    return client_.Call("TransactWriteItems", body).status();
  }

  // The accounts fit on one page, so they are one snapshot.
  absl::StatusOr<Audit> Read(const Entries& entries) override {
    ASSIGN_OR_RETURN(const Audit ledger, Sum(entries));
    ASSIGN_OR_RETURN(const Audit accounts, Sum({kAccountsPartition, 0, kAccounts}));
    return Audit{accounts.sum, accounts.weighted_sum, ledger.entries};
  }

 private:
  absl::StatusOr<Audit> Sum(Entries range) {
    Audit total;
    bool has_more = true;
    const auto add_page = [&](dynamodb::Json page) {
      for (const dynamodb::Json item : page["Items"].elements()) {
        int64_t id = 0;
        int64_t amount = 0;
        if (!absl::SimpleAtoi(item["id"]["N"].string(), &id) ||
            !absl::SimpleAtoi(item["amount"]["N"].string(), &amount))
          return absl::DataLossError("an item lacks its id or amount");
        total = {total.sum + amount, total.weighted_sum + id * amount, total.entries + 1};
        range.first = static_cast<uint64_t>(id) + 1;
      }
      has_more = static_cast<bool>(page["LastEvaluatedKey"]);
      return absl::OkStatus();
    };
    while (has_more && range.first <= range.last) {
      ASSIGN_OR_RETURN(const std::string page,
                       client_.Call("Query", absl::Substitute(kQueryIds, range.teller, range.first,
                                                              range.last)));
      RETURN_IF_ERROR(dynamodb::Json::Parse(page, add_page));
    }
    return total;
  }

  dynamodb::ApiClient client_;
};

}  // namespace

std::unique_ptr<BankClient> MakeDynamodbBankClient(int port, std::chrono::seconds timeout) {
  return std::make_unique<DynamodbBankClient>(port, timeout);
}

}  // namespace hexad::chaos
