// Any bytes as an HTTP stream or keys, an expression or statement, a request or a part of a stored page. The first byte
// chooses, and the second is the size of a read, the kind of expression, the operation or the page.
#include <array>
#include <cstdint>

#include "compute/dynamodb/http/message.h"
#include "compute/dynamodb/tables/jobs.h"
#include "compute/dynamodb/values/json_writer.h"
#include "compute/dynamodb/wire/access_keys.h"
#include "compute/dynamodb/wire/signature.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

std::string PutOf(int id, size_t bytes) {
  return Concat(R"({"TableName": "abc", "Item": {"p": {"S": "x"}, "s": {"N": ")", id,
                R"("}, "n": {"N": "1799999999"},
    "l": {"L": [{"M": {"a": {"SS": ["x"]}}}]}, "b": {"S": ")",
                std::string(bytes, 'x'), "\"}}}");
}

MemoryTables FilledTables() {
  MemoryTables tables;
  const auto call = [&](std::string_view name, std::string_view body) {
    INVARIANT(tables.Call(name, body).ok());
  };
  call("CreateTable", R"({"TableName": "abc", "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}, {"AttributeName": "s", "AttributeType": "N"}],
    "GlobalSecondaryIndexes": [{"IndexName": "def", "Projection": {"ProjectionType": "KEYS_ONLY"},
                                "KeySchema": [{"AttributeName": "s", "KeyType": "HASH"}]}],
    "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}})");
  call(
      "UpdateTimeToLive",
      R"({"TableName": "abc", "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "n"}})");
  for (int id = 0; id < 6; ++id) call("PutItem", PutOf(id, id == 0 ? 9000 : 2000));
  return tables;
}

void FuzzSignature(const HttpRequest& request) {
  const auto signature = Signature::Of(request);
  const absl::Status verified = signature.ok()
                                    ? signature->Verify(request, "unknown", absl::UnixEpoch())
                                    : signature.status();
  INVARIANT(!ErrorType(verified).empty());
}

void FuzzKeys(std::string_view text) {
  const auto file = process::ParseLineFile(text, "keys");
  const auto keys = file.ok() ? ParseAccessKeys(*file) : file.status();
  for (const auto& [id, key] : keys.value_or(AccessKeys()))
    INVARIANT(key.On(key.patterns.front().first) != Permission::kNone);
}

void FuzzHttp(size_t read_bytes, std::string_view bytes) {
  HttpParser parser;
  for (size_t at = 0; at < bytes.size(); at += read_bytes) {
    parser.Append(bytes.substr(at, read_bytes));
    const auto parsed = parser.Next();
    if (!parsed.ok()) return;
    if (const auto& request = *parsed) FuzzSignature(*request);
    parser.TakeExpectation();
    INVARIANT(parser.buffered_bytes() <= bytes.size());
  }
}

// On intact pages, every error is the client's, and every response is JSON.
void FuzzRequest(MemoryTables tables, std::string_view operation, std::string_view body) {
  const auto result = tables.Call(operation, body);
  INVARIANT(Json::Parse(result.ok() ? *result : ErrorBody(result.status()), [](Json) {
              return absl::OkStatus();
            }).ok());
  const auto scan = tables.Call("Scan", R"({"TableName": "abc", "Select": "COUNT"})");
  INVARIANT(scan.ok() || operation == "DeleteTable");
}

void FuzzExpression(const MemoryTables& tables, size_t kind, std::string_view text) {
  constexpr std::array kParameters = {"UpdateExpression", "ConditionExpression",
                                      "ProjectionExpression", "KeyConditionExpression"};
  constexpr std::array kOperations = {"UpdateItem", "DeleteItem", "GetItem", "Query"};
  constexpr auto kValues =
      std::to_array<std::pair<std::string_view, std::string_view>>({{":s", R"({"S": "x"})"},
                                                                    {":n", R"({"N": "-1.5"})"},
                                                                    {":l", R"({"L": []})"},
                                                                    {":t", R"({"SS": ["x"]})"}});
  JsonWriter out;
  out.Merge(R"({"TableName": "abc", "Key": {"p": {"S": "x"}, "s": {"N": "1"}}})")
      .Text(kParameters[kind], text);
  if (text.find(':') != std::string_view::npos) out.Object("ExpressionAttributeValues");
  for (const auto& [name, value] : kValues) {
    if (text.find(name) != std::string_view::npos) out.Raw(name, value);
  }
  FuzzRequest(tables, kOperations[kind], out.Finish());
}

void FuzzStatement(const MemoryTables& tables, size_t kind, std::string_view text) {
  constexpr std::array kOperations = {"ExecuteStatement", "BatchExecuteStatement",
                                      "ExecuteTransaction"};
  JsonWriter out;
  if (kind > 0) out.Array(kind == 1 ? "Statements" : "TransactStatements").Object();
  out.Text("Statement", text).Number("Limit", 2);
  if (text.find('?') != std::string_view::npos) out.Raw("Parameters", R"([{"S": "x"}])");
  FuzzRequest(tables, kOperations[kind], out.Finish());
}

// Any error will do. The offsets are near the page's two ends, where its structure is.
void FuzzPage(MemoryTables tables, size_t number, std::string_view edits) {
  std::string& page = tables.pages[static_cast<PageId>(number % tables.pages.size())];
  for (ByteReader in(edits); in.remaining() >= 2;) {
    const size_t at = (in.Int<uint8_t>() + page.size() - 200) % page.size();
    page[at] = in.Int<char>();
  }
  for (const int id : {0, 7, 2})
    tables.Call("PutItem", PutOf(id, id == 2 ? 9000 : 2500)).IgnoreError();
  const auto run_jobs = [](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const auto jobs, ListJobs(store));
    for (const Job& job : jobs) RETURN_IF_ERROR(RunJobStep(store, job, 3).status());
    return "";
  };
  for (const std::string_view operation : {"Scan", "ListStreams", "DeleteTable"}) {
    tables.Call(operation, R"({"TableName": "abc"})").IgnoreError();
    tables.Run(run_jobs).IgnoreError();
    tables.now_ms += Stream::kRetentionMs;
  }
}

void Fuzz(size_t target, size_t choice, std::string_view bytes) {
  static const MemoryTables kFilled = FilledTables();
  if (target == 0) FuzzHttp(choice + 1, bytes);
  if (target == 0) FuzzKeys(bytes);
  if (target == 1)
    choice < 'a' ? FuzzExpression(kFilled, choice % 4, bytes)
                 : FuzzStatement(kFilled, choice % 3, bytes);
  if (target == 2)
    FuzzRequest(kFilled, AllOperations()[choice % AllOperations().size()].name, bytes);
  if (target == 3) FuzzPage(kFilled, choice, bytes);
}

}  // namespace
}  // namespace hexad::dynamodb

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size >= 2)
    hexad::dynamodb::Fuzz(data[0] % 4, data[1],
                          {reinterpret_cast<const char*>(data) + 2, size - 2});
  return 0;
}
