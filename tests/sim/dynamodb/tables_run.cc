// Table "counters" checks linearizability. Each counter only rises, so what a response shows must lie
// between its durable values at the request and at the response. Table "things" has the indexes, the
// expiry and the stream.
#include <algorithm>
#include <set>

#include "absl/strings/substitute.h"
#include "compute/dynamodb/host/snapshot_pages.h"
#include "compute/dynamodb/host/table_volume.h"
#include "compute/dynamodb/tables/jobs.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/number.h"
#include "tests/sim/dynamodb/model_volume.h"
#include "tests/sim/dynamodb/runs.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

constexpr char kCreateTable[] = R"({"TableName": "$0", "BillingMode": "PAY_PER_REQUEST",
  "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
  "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "N"}],
  "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES"}})";
constexpr char kKeyRequest[] = R"({"TableName": "$0", "Key": {"id": {"N": "$1"}}})";
constexpr char kIncrement[] = R"({"TableName": "counters", "Key": {"id": {"N": "$0"}},
  "UpdateExpression": "ADD n :one", "ConditionExpression": "NOT n > :max", "ReturnValues": "ALL_NEW",
  "ReturnValuesOnConditionCheckFailure": "ALL_OLD",
  "ExpressionAttributeValues": {":one": {"N": "1"}, ":max": {"N": "$1"}}})";
constexpr char kTransaction[] =
    R"({"ClientRequestToken": "$0", "TransactItems": [{"Put": $1}, {"Update": $2}, {"Update": $3}]})";
constexpr char kPutThing[] = R"({"TableName": "$0", "Item": {"id": {"N": "$1"}, "g": {"$2": "$3"},
  "due": {"N": "$4"}, "filler": {"S": "$5"}}})";
constexpr char kChangeIndex[] =
    R"({"TableName": "things", "GlobalSecondaryIndexUpdates": [{"$0": {"IndexName": "by_g",
  "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}], "Projection": {"ProjectionType": "$1"}}}],
  "AttributeDefinitions": [{"AttributeName": "g", "AttributeType": "S"}]})";
constexpr char kChangeExpiry[] =
    R"({"TableName": "things", "TimeToLiveSpecification": {"Enabled": $0, "AttributeName": "due"}})";
constexpr uint64_t kCounters = 3;  // the later ones count the uses of a token

uint64_t CounterIn(const std::string& json) {
  constexpr std::string_view kBefore = R"("n":{"N":")";
  const size_t at = json.find(kBefore);
  return at == std::string::npos ? 0 : std::stoull(json.substr(at + kBefore.size()));
}

class TablesWorld final : Environment {
 public:
  TablesWorld(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts)
      : prng_(seed), run_(run), counts_(counts) {
    MemoryTables first;
    for (const char* name : {"counters", "things"})
      INVARIANT(first.Call("CreateTable", absl::Substitute(kCreateTable, name)).ok());
    compute::Mtr mtr = storage_->BeginMtr();
    for (const auto& [page, bytes] : first.pages)
      INVARIANT(mtr.WriteImage(PageNo(page), bytes).ok());
    history_ = {*storage_->Commit(std::move(mtr))};
    storage_->durable_at_once = false;
    now_ms_ = first.now_ms;
    StartWriter();
  }

  void Run() {
    for (int step = 1; step <= 600 && !run_.failed(); ++step) {
      now_ms_ += prng_.Below(100);
      StartRequest();
      while (!tasks_.empty() && !prng_.OneIn(3)) RunTask();
      if (prng_.OneIn(3)) MakeDurable();
      if (prng_.OneIn(40)) Fault();
      if (prng_.OneIn(15)) Observe([this](Store& store) { return Consume(store); });
      if (step % 50 == 0) Observe(AuditTables);
    }
    for (MakeDurable(); !tasks_.empty(); MakeDurable()) RunTask();
    run_.Expect(unanswered_ == 0, "a request got no response");
  }

 private:
  void Post(Duration /*delay*/, std::function<void()> task) override {
    tasks_.push_back(std::move(task));
  }
  uint64_t WallClockMs() override { return now_ms_; }
  uint32_t NewTag() override { return static_cast<uint32_t>(prng_.Next()); }
  void CountPageWaits(size_t /*count*/) override {}

  void Note(const std::string& what) {
    ++counts_[what];
    run_.Note(Instant() + Duration::Millis(static_cast<int64_t>(now_ms_ % 100'000'000'000)), what);
  }

  void RunTask() {
    std::swap(tasks_[prng_.Below(tasks_.size())], tasks_.back());
    const auto task = std::move(tasks_.back());
    tasks_.pop_back();
    task();
  }

  void StartWriter() {
    writer_ = std::make_shared<ModelWriter>(*storage_, prng_);
    servers_.push_back(std::make_shared<TableVolume>(std::make_shared<compute::Database>(writer_),
                                                     static_cast<Environment&>(*this)));
  }

  void MakeDurable() {
    storage_->MakeDurable();
    history_.push_back(storage_->vdl());
  }

  void Fault() {
    if (prng_.OneIn(8)) {
      Note("a day passes");
      now_ms_ += Stream::kRetentionMs;
      ++token_;
      ++era_;
      may_lose_position_ = true;
    } else if (prng_.OneIn(3)) {
      Note("backtrack");
      history_.resize(history_.size() - prng_.Below(std::min<size_t>(history_.size(), 10)));
      storage_->GiveUpOnWhatWaits(compute::MakeUserError(compute::UserError::kRetry, "undone"));
      storage_->Rewind(history_.back());
      ++era_;
      may_lose_position_ = may_lose_position_ || history_.back() < consumed_at_;
    } else {
      Note("takeover");
      writer_->Replace();
      prng_.OneIn(2) ? MakeDurable() : storage_->Rewind(storage_->vdl());
      StartWriter();
    }
  }

  // Reads what is durable, past the code under test.
  void Observe(const std::function<absl::Status(Store&)>& look) {
    const auto database = *compute::Database::AsOf(storage_, storage_->vdl());
    const auto snapshot = *database->Begin(compute::SnapshotAt::kDurable);
    SnapshotPages pages(*database, snapshot);
    Store store(pages, now_ms_, 0);
    const absl::Status status = look(store);
    run_.Expect(status.ok(), status.message());
  }

  uint64_t DurableCounter(uint64_t id) {
    absl::StatusOr<std::string> item;
    const Plan get = *PlanRequest("GetItem", absl::Substitute(kKeyRequest, "counters", id));
    Observe([&](Store& store) { return (item = get(store)).status(); });
    return CounterIn(item.value_or(""));
  }

  // Some go to a writer that was replaced. `check` runs only if no backtrack came between.
  void Send(const std::string& name, const Plan& plan, const TableVolume::Done& check = nullptr) {
    TableVolume& server =
        *servers_[servers_.size() - (servers_.size() > 1 && prng_.OneIn(8) ? 2 : 1)];
    ++unanswered_;
    const auto done = [this, name, check, era = era_](const absl::StatusOr<std::string>& result) {
      --unanswered_;
      const std::string error =
          Concat(ErrorType(result.status()), NameOf(compute::UserErrorOf(result.status())));
      run_.Expect(result.ok() || !error.empty(), name, " failed: ", result.status().message());
      Note(Concat(name, " ", result.ok() ? "OK" : error));
      if (check != nullptr && era == era_) check(result);
    };
    name == "GetItem" ? server.Read(plan, done)
                      : server.Write({std::make_shared<Plan>(plan), done});
  }

  void Call(const std::string& name, const std::string& body,
            const TableVolume::Done& check = nullptr) {
    Send(name, PlanRequest(name, body).value(), check);
  }

  void UseCounter(bool writes) {
    const uint64_t id = prng_.Below(kCounters);
    const uint64_t before = DurableCounter(id);
    const auto check = [=, this](const absl::StatusOr<std::string>& result) {
      if (!result.ok() && ErrorType(result.status()) != kConditionError) return;
      const uint64_t seen = CounterIn(result.value_or(ErrorFields(result.status())));
      run_.Expect(seen >= before, "a response is stale");
      run_.Expect(seen <= DurableCounter(id), "a response shows what is not durable");
      if (writes && result.ok())
        run_.Expect(increments_.insert({era_, id, seen}).second, "an update was lost");
    };
    if (writes) return Call("UpdateItem", absl::Substitute(kIncrement, id, before), check);
    Call("GetItem", absl::Substitute(kKeyRequest, "counters", id), check);
  }

  // The last action cancels some after the others have been written.
  void Transact() {
    if (prng_.OneIn(3)) ++token_;
    const uint64_t token = token_;
    const std::string body = absl::Substitute(
        kTransaction, token, absl::Substitute(kPutThing, "things", token % 40, "S", 1, 0, token),
        absl::Substitute(kIncrement, token, 99), absl::Substitute(kIncrement, 0, token % 3 * 999));
    ++may_have_run_[token];
    Call("TransactWriteItems", body, [this, token](const absl::StatusOr<std::string>& result) {
      if (!result.ok() && !absl::IsUnknown(result.status())) --may_have_run_[token];
      const uint64_t uses = DurableCounter(token);
      run_.Expect(uses <= may_have_run_[token], "a refused transaction took effect");
      run_.Expect(!result.ok() || uses == 1, "a token took effect ", uses, " times");
    });
  }

  std::string DrawThing(const char* table) {
    const std::string filler(prng_.Below(prng_.OneIn(10) ? 9000 : 400), 'x');
    const uint64_t id = prng_.Below(40);
    const char* type = prng_.OneIn(8) ? "N" : "S";
    const uint64_t group = prng_.Below(4);
    return absl::Substitute(kPutThing, table, id, type, group, now_ms_ / 1000 + prng_.Below(20),
                            filler);
  }

  void ChangeSchema() {
    const bool adds = prng_.OneIn(2);
    switch (prng_.Below(3)) {
      case 0:
        return Call("UpdateTable", absl::Substitute(kChangeIndex, adds ? "Create" : "Delete",
                                                    prng_.OneIn(2) ? "ALL" : "KEYS_ONLY"));
      case 1:
        return Call("UpdateTimeToLive", absl::Substitute(kChangeExpiry, adds));
      default:
        return Call(adds ? "CreateTable" : "DeleteTable", absl::Substitute(kCreateTable, "other"));
    }
  }

  void StartJobStep() {
    absl::StatusOr<std::vector<Job>> jobs;
    Observe([&](Store& store) { return (jobs = ListJobs(store)).status(); });
    if (!jobs.ok()) return;
    Send("job",
         [this,
          job = (*jobs)[prng_.Below(jobs->size())]](Store& store) -> absl::StatusOr<std::string> {
           ASSIGN_OR_RETURN(const bool had_work, RunJobStep(store, job, 8));
           if (had_work) Note(Concat("job of kind ", static_cast<int>(job.kind)));
           return "";
         });
  }

  void StartRequest() {
    const uint64_t draw = prng_.Below(100);
    if (draw < 35) return UseCounter(draw < 25);
    if (draw < 45) return Transact();
    if (draw < 65) return Call("PutItem", DrawThing(draw < 48 ? "other" : "things"));
    if (draw < 70)
      return Call("DeleteItem", absl::Substitute(kKeyRequest, "things", prng_.Below(40)));
    draw < 74 ? ChangeSchema() : StartJobStep();
  }

  absl::Status Replay(const StreamRecord& record) {
    run_.Expect(record.old_image.empty() || replayed_.erase(record.old_image) == 1,
                "a stream record does not follow the last");
    if (!record.new_image.empty()) replayed_.insert(record.new_image);
    position_ = record.position;
    if (record.event != StreamRecord::Event::kExpire) return absl::OkStatus();
    ASSIGN_OR_RETURN(const Item item, DecodeItem(record.old_image));
    const uint64_t due = std::stoull(FormatNumber(item.Find("due")->bytes));
    run_.Expect(due > 0 && due * 1000 <= record.time_ms, "an item expired that was not due");
    return absl::OkStatus();
  }

  absl::Status Consume(Store& store) {
    ASSIGN_OR_RETURN(const Table* table, store.FindTable("things"));
    ASSIGN_OR_RETURN(const auto entries, ReadWholeTree(store.tree(table->root)));
    std::set<std::string> items;
    for (const auto& [key, item] : entries) items.insert(item);
    StreamLog log(store, table->stream);
    if (absl::Status lost = log.Check(position_); !lost.ok()) {
      if (!may_lose_position_) return lost;
      Note("the consumer starts again");
      ASSIGN_OR_RETURN(position_, log.Newest());
      replayed_ = items;
    }
    ASSIGN_OR_RETURN(const auto records, log.ReadAfter(position_, 1000));
    for (const StreamRecord& record : records) RETURN_IF_ERROR(Replay(record));
    run_.Expect(replayed_ == items, "the stream's replay differs from the table");
    consumed_at_ = storage_->vdl();
    // Records from before a jump of the clock may still be on their way.
    if (storage_->newest() == consumed_at_) may_lose_position_ = false;
    return absl::OkStatus();
  }

  Prng prng_;
  sim::StandaloneRun& run_;
  sim::CaseCounts& counts_;
  uint64_t now_ms_ = 0;
  const std::shared_ptr<ModelStorage> storage_ = std::make_shared<ModelStorage>();
  std::vector<Lsn> history_;
  std::shared_ptr<ModelWriter> writer_;
  std::vector<std::shared_ptr<TableVolume>> servers_;
  std::vector<std::function<void()>> tasks_;

  uint64_t era_ = 0;  // rises with each backtrack and jump of the clock
  int unanswered_ = 0;
  std::set<std::array<uint64_t, 3>> increments_;
  uint64_t token_ = kCounters;
  std::map<uint64_t, uint64_t> may_have_run_;  // requests by token

  StreamPosition position_;
  std::set<std::string> replayed_;
  Lsn consumed_at_;
  bool may_lose_position_ = false;
};

sim::Verdict RunAllParts(uint64_t seed, const sim::World::Narrate& narrate,
                         sim::CaseCounts& counts) {
  sim::StandaloneRun run("I32 dynamodb", narrate);
  RunTree(seed, run);
  TablesWorld(seed, run, counts).Run();
  RunRegions(seed, run, counts);
  RunRestores(seed, run, counts);
  return run.verdict();
}

}  // namespace
}  // namespace hexad::dynamodb

namespace hexad::sim {

SimOptions DrawDynamodbOptions(uint64_t seed) {
  const auto run = [](const SimOptions& options, const FaultPlan&, const World::Narrate& narrate) {
    CaseCounts counts;
    return dynamodb::RunAllParts(options.seed, narrate, counts);
  };
  return StandaloneOptions(seed, {"--dynamodb", run});
}

void CountDynamodbCases(uint64_t seed, CaseCounts& counts) {
  dynamodb::RunAllParts(seed, nullptr, counts);
}

}  // namespace hexad::sim
