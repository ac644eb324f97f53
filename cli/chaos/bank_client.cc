#include "cli/chaos/bank_client.h"

#include <mysql.h>

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/chaos/dynamodb_bank.h"
#include "process/status_macros.h"
#include "servers/replicas/postgres_session.h"
#include "servers/replicas/redis_session.h"

namespace hexad::chaos {
namespace {

using Row = std::vector<std::string>;

absl::StatusOr<BankClient::Audit> AuditOf(const absl::StatusOr<Row>& row) {
  RETURN_IF_ERROR(row.status());
  BankClient::Audit audit;
  if (row->size() == 3 && absl::SimpleAtoi((*row)[0], &audit.sum) &&
      absl::SimpleAtoi((*row)[1], &audit.weighted_sum) &&
      absl::SimpleAtoi((*row)[2], &audit.entries)) {
    return audit;
  }
  return absl::DataLossError("the accounts are gone: " + absl::StrJoin(*row, ", "));
}

class SqlBankClient : public BankClient {
 public:
  absl::Status CreateAccounts() override {
    std::vector<std::string> rows(kAccounts);
    for (size_t id = 0; id < rows.size(); ++id) rows[id] = absl::StrCat("(", id, ", 0)");
    return Query(
               "create table if not exists accounts (id int primary key, balance bigint not null);"
               "create table if not exists ledger (teller int, entry bigint, primary key (teller, "
               "entry));"
               "delete from accounts; insert into accounts values " +
               absl::StrJoin(rows, ", "))
        .status();
  }

  absl::Status Commit(const Transfer& transfer) override {
    return Query(absl::StrFormat("begin;"
                                 "update accounts set balance = balance - %d where id = %d;"
                                 "update accounts set balance = balance + %d where id = %d;"
                                 "insert into ledger values (%d, %d);"
                                 "commit",
                                 transfer.amount, transfer.from, transfer.amount, transfer.to,
                                 transfer.teller, transfer.entry))
        .status();
  }

  absl::StatusOr<Audit> Read(const Entries& entries) override {
    return AuditOf(Query(absl::StrFormat(
        "select (select sum(balance) from accounts), (select sum(id * balance) from accounts),"
        " (select count(*) from ledger where teller = %d and entry between %d and %d)",
        entries.teller, entries.first, entries.last)));
  }

 private:
  // Returns the first row of the last result.
  virtual absl::StatusOr<Row> Query(const std::string& statements) = 0;
};

// After an error, it tries the next address.
class PostgresBankClient : public SqlBankClient {
 public:
  PostgresBankClient(std::vector<std::string> urls, bool is_server, std::chrono::seconds timeout)
      : urls_(std::move(urls)), is_server_(is_server), timeout_(timeout) {}

  // With synchronous_commit=off, transfers may be lost, but without the tables nobody could count them.
  absl::Status CreateAccounts() override {
    RETURN_IF_ERROR(SqlBankClient::CreateAccounts());
    return is_server_ ? Query(
                            "begin; set local synchronous_commit = on; update accounts set balance "
                            "= 0; commit")
                            .status()
                      : absl::OkStatus();
  }

 private:
  absl::StatusOr<Row> Query(const std::string& statements) override {
    if (!session_) session_.emplace(urls_[attempts_++ % urls_.size()], timeout_);
    auto row = session_->Query(statements, 0);
    if (!row.ok()) session_.reset();
    return row;
  }

  const std::vector<std::string> urls_;
  const bool is_server_;  // not Hexad's own endpoint
  const std::chrono::seconds timeout_;
  size_t attempts_ = 0;
  std::optional<servers::PostgresSession> session_;
};

class MariadbBankClient : public SqlBankClient {
 public:
  // The library's initialization is not thread-safe, so it must not wait for the first connection.
  MariadbBankClient(int port, const char* database, std::chrono::seconds timeout)
      : port_(port), database_(database), timeout_(timeout) {
    mysql_library_init(0, nullptr, nullptr);
  }

  absl::Status CreateDatabase() { return Query("create database chaos").status(); }

 private:
  absl::Status Connect() {
    connection_.reset(mysql_init(nullptr));
    if (connection_ == nullptr) return absl::ResourceExhaustedError("out of memory");
    const auto timeout_s = static_cast<unsigned>(timeout_.count());
    const my_bool no = 0;
    for (const mysql_option timeout :
         {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT}) {
      mysql_options(connection_.get(), timeout, &timeout_s);
    }
    mysql_options(connection_.get(), MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &no);
    const bool connected = mysql_real_connect(connection_.get(), "127.0.0.1", "root", "", database_,
                                              static_cast<unsigned>(port_), nullptr,
                                              CLIENT_MULTI_STATEMENTS) != nullptr;
    return connected ? absl::OkStatus() : Fail();
  }

  absl::StatusOr<Row> Query(const std::string& statements) override {
    if (connection_ == nullptr) RETURN_IF_ERROR(Connect());
    MYSQL* const mysql = connection_.get();
    Row row;
    int next = mysql_real_query(mysql, statements.data(), statements.size());
    if (next != 0) return Fail();
    for (; next == 0; next = mysql_next_result(mysql)) {
      const std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)> result(
          mysql_store_result(mysql), mysql_free_result);
      if (mysql_errno(mysql) != 0) return Fail();
      MYSQL_ROW values = result == nullptr ? nullptr : mysql_fetch_row(result.get());
      for (unsigned i = 0; values != nullptr && i < mysql_num_fields(result.get()); ++i) {
        row.emplace_back(values[i] == nullptr ? "" : values[i]);
      }
    }
    if (next > 0) return Fail();
    return row;
  }

  absl::Status Fail() {
    absl::Status error = absl::UnavailableError(mysql_error(connection_.get()));
    connection_.reset();
    return error;
  }

  const int port_;
  const char* const database_;
  const std::chrono::seconds timeout_;
  std::unique_ptr<MYSQL, decltype(&mysql_close)> connection_{nullptr, mysql_close};
};

// A script is Redis's transaction. Each ledger is a bitmap.
class RedisBankClient : public BankClient {
 public:
  RedisBankClient(int port, std::chrono::seconds timeout, std::string hash_tag = "")
      : session_({.port = port}, timeout), hash_tag_(std::move(hash_tag)) {}

  absl::Status CreateAccounts() override {
    return session_.Call({"HSET", hash_tag_ + "accounts", "0", "0"}).status();
  }

  absl::Status Commit(const Transfer& transfer) override {
    return Evaluate(absl::StrFormat("%d %d %d %d", transfer.from, transfer.to, transfer.amount,
                                    transfer.entry),
                    transfer.teller,
                    "redis.call('HINCRBY', KEYS[1], ARGV[1], -ARGV[3]) "
                    "redis.call('HINCRBY', KEYS[1], ARGV[2], ARGV[3]) "
                    "return redis.call('SETBIT', KEYS[2], ARGV[4], 1)")
        .status();
  }

  absl::StatusOr<Audit> Read(const Entries& entries) override {
    return AuditOf(Evaluate(
        absl::StrFormat("%d %d", entries.first, entries.last), entries.teller,
        "local all, sum, weighted = redis.call('HGETALL', KEYS[1]), 0, 0 "
        "for i = 1, #all, 2 do sum = sum + all[i + 1] weighted = weighted + all[i] * all[i + 1] "
        "end "
        "local entries = redis.call('BITCOUNT', KEYS[2], ARGV[1], ARGV[2], 'BIT') "
        "return {string.format('%d', sum), string.format('%d', weighted), tostring(entries)}"));
  }

 private:
  absl::StatusOr<Row> Evaluate(const std::string& arguments, int teller, const char* script) {
    Row words = {"EVAL", script, "2", hash_tag_ + "accounts",
                 absl::StrCat(hash_tag_, "ledger:", teller)};
    for (const absl::string_view word : absl::StrSplit(arguments, ' ')) words.emplace_back(word);
    return session_.Call(words);
  }

  servers::RedisSession session_;
  const std::string hash_tag_;  // selects a shard
};

// A transaction cannot span shards, so each has its own accounts. A ledger's entries go to each in turn.
class ShardedBankClient : public BankClient {
 public:
  ShardedBankClient(const std::vector<int>& ports, std::chrono::seconds timeout) {
    constexpr std::array kTags = {"{b}", "{c}", "{a}"};  // slots 3300, 7365 and 15495
    for (const int port : ports) shards_.emplace_back(port, timeout, kTags.at(shards_.size()));
  }

  absl::Status CreateAccounts() override {
    for (RedisBankClient& shard : shards_) RETURN_IF_ERROR(shard.CreateAccounts());
    return absl::OkStatus();
  }

  // It stays with a shard that fails, so that the run notices one that never returns.
  absl::Status Commit(const Transfer& transfer) override {
    RETURN_IF_ERROR(shards_[next_].Commit(transfer));
    next_ = (next_ + 1) % shards_.size();
    return absl::OkStatus();
  }

  absl::StatusOr<Audit> Read(const Entries& entries) override {
    Audit all;
    for (RedisBankClient& shard : shards_) {
      ASSIGN_OR_RETURN(const Audit one, shard.Read(entries));
      all = {all.sum + one.sum, all.weighted_sum + one.weighted_sum, all.entries + one.entries};
    }
    return all;
  }

 private:
  std::deque<RedisBankClient> shards_;
  size_t next_ = 0;
};

}  // namespace

absl::Status CreateMariadbDatabase(int port) {
  return MariadbBankClient(port, nullptr, std::chrono::seconds(30)).CreateDatabase();
}

std::unique_ptr<BankClient> MakeBankClient(const Database& database, ConnectTo role,
                                           std::chrono::seconds timeout) {
  const bool is_primary = role == ConnectTo::kPrimary;
  const std::vector<int> ports = is_primary ? database.ports : std::vector{database.replica_port};
  if (database.kind == WorkloadKind::kDynamodb) return MakeDynamodbBankClient(ports[0], timeout);
  if (database.kind == WorkloadKind::kRedis)
    return std::make_unique<RedisBankClient>(ports[0], timeout);
  if (database.kind == WorkloadKind::kShards)
    return std::make_unique<ShardedBankClient>(ports, timeout);
  if (IsMysqlFamily(database.kind))
    return std::make_unique<MariadbBankClient>(ports[0], "chaos", timeout);
  std::vector<std::string> urls;
  urls.reserve(ports.size());
  for (const int port : ports) {
    urls.push_back(absl::StrCat(database.Url(port), "?gssencmode=disable&sslmode=disable",
                                "&target_session_attrs=", is_primary ? "read-write" : "any"));
  }
  return std::make_unique<PostgresBankClient>(std::move(urls), HasServer(database.kind), timeout);
}

}  // namespace hexad::chaos
