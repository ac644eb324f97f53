// Backups, restores and imports on a site that may crash between any two of their steps.
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/backups/copied_ttl.h"
#include "compute/dynamodb/api/backups/restore.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/base/prng.h"
#include "tests/sim/dynamodb/runs.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

class RestoresWorld final : private Site {
 public:
  RestoresWorld(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts)
      : prng_(seed), run_(run), counts_(counts) {}

  void Run() {
    INVARIANT(tables_.Call("CreateTable", kCreatePlainTable).ok());
    for (int step = 0; step < 120; ++step) Step(Concat("copy", prng_.Below(8)));
    Import();
    CopyThePast();
    crashes_ = false;
    for (const auto& [table, items] : expected_) {
      while (ContinueRestore(*this, table, 4).value_or(false)) ++counts_["a restore continues"];
      run_.Expect(ItemsOf(table) == items, "the restored table ", table,
                  " differs from its source");
    }
    tables_.now_ms += Stream::kRetentionMs;
    run_.Expect(
        RemoveLeftovers(*this).ok() && *ListClones() == kept_ && backups_.size() == kept_.size(),
        "other backups remain than the users'");
  }

 private:
  void Step(const std::string& target) {
    tables_.now_ms += prng_.Below(200'000);
    const uint64_t event = prng_.Below(10);
    if (event < 3)
      INVARIANT(tables_
                    .Call("PutItem", Concat(R"({"TableName": "abc", "Item": {"k": {"N": ")",
                                            prng_.Next(), "\"}}}"))
                    .ok());
    if (event == 3) Call("CreateBackup", R"({"TableName": "abc", "BackupName": "daily"})");
    if (event == 4) run_.Note({}, "cleanup: ", RemoveLeftovers(*this).message());
    if (event > 5)
      run_.Note({}, target, ": ", ContinueRestore(*this, target, 4).status().message());
    if (event != 5) return;
    Call("RestoreTableToPointInTime",
         Concat(
             R"({"SourceTableName": "abc", "UseLatestRestorableTime": true, "TargetTableName": ")",
             target, "\"}"));
    if (Store(tables_, 0, 0).FindAnyTable(target).ok())
      expected_.try_emplace(target, ItemsOf("abc"));
  }

  // TTL is off once in each copy of the past, and then stays as its user sets it.
  void CopyThePast() {
    const auto enables_ttl = [this] {
      return tables_
          .Call(
              "UpdateTimeToLive",
              R"({"TableName": "abc", "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "t"}})")
          .ok();
    };
    INVARIANT(enables_ttl());
    for (int step = 0; step < 8; ++step) {
      const bool is_new_copy = prng_.OneIn(2);
      if (is_new_copy) past_copy_ms_ += 1 + prng_.Below(1000);
      while (!DisableCopiedTtl(*this).ok()) run_.Note({}, "TTL may still be on");
      run_.Expect(enables_ttl() == is_new_copy, "TTL is wrong in a copy of the past");
    }
  }

  // Its requests arrive in any order, and more than once.
  void Import() {
    constexpr uint64_t kItems = 12;
    MemoryTables target;
    const std::string source = R"({"Source": "export"})";
    for (int step = 0; step < 2000; ++step) {
      run_.Expect(target
                      .Call("HexadBeginImport",
                            JsonWriter().Merge(kCreatePlainTable).Merge(source).Finish())
                      .ok(),
                  "an import cannot resume");
      JsonWriter out;
      const uint64_t offset = prng_.Below(kItems + 1);
      out.Merge(source).Text("TableName", "abc").Number("Offset", offset).Array("Items");
      for (uint64_t key = offset; key < std::min(kItems, offset + 5); ++key)
        out.Raw({}, Concat(R"({"Item": {"k": {"N": ")", key, "\"}}}"));
      run_.Expect(target.Call("HexadImportItems", out.Finish()).ok(),
                  "an import takes a repeated request for a duplicate");
      const auto scan = target.Call("Scan", R"({"TableName": "abc", "Select": "COUNT"})");
      if (scan.ok() && run_.Expect(scan->starts_with(Concat("{\"Count\":", kItems)),
                                   "half an import is visible"))
        return;
    }
    run_.Expect(false, "an import never ends");
  }

  void Call(const std::string& name, const std::string& body) {
    run_.Note({}, name, ": ",
              FindOperation("DynamoDB_20120810." + name)
                  .value()
                  ->RunAt(*this, body, "here")
                  .status()
                  .message());
  }
  std::string ItemsOf(const std::string& table) {
    return tables_.Call("Scan", Concat(R"({"TableName": ")", table, "\"}")).value_or("none");
  }
  absl::Status MayCrash() {
    return crashes_ && prng_.OneIn(8) ? absl::UnknownError("crashed") : absl::OkStatus();
  }

  uint64_t NowMs() override { return tables_.now_ms; }
  uint32_t Random() override { return static_cast<uint32_t>(prng_.Next()); }
  absl::StatusOr<std::string> Read(const Plan& plan) override { return tables_.Run(plan); }
  absl::StatusOr<std::string> Write(const Plan& plan) override {
    RETURN_IF_ERROR(MayCrash());
    auto result = tables_.Run(plan);
    RETURN_IF_ERROR(MayCrash());
    return result;
  }
  // Every restore here is of the present.
  absl::StatusOr<uint64_t> LsnAt(std::optional<uint64_t> /*time_us*/) override { return 1; }
  absl::StatusOr<uint64_t> OldestRetainedMs() override { return NowMs(); }
  uint64_t RetentionMs() override { return 0; }
  absl::Status SetRetentionMs(uint64_t /*age_ms*/) override {
    return absl::UnimplementedError("no history");
  }
  uint64_t PastCopyMs() override { return past_copy_ms_; }
  absl::StatusOr<bool> HasEncryptedDisks() override { return false; }
  absl::StatusOr<std::string> ReadAt(uint64_t /*lsn*/, const Plan& plan) override {
    return Read(plan);
  }
  absl::StatusOr<std::vector<Backup>> ListBackups() override { return backups_; }
  absl::StatusOr<std::set<std::string>> ListClones() override {
    std::set<std::string> names;
    for (const auto& [name, clone] : clones_) {
      if (MayCrash().ok()) names.insert(name);
    }
    return names;
  }
  absl::Status AddBackup(const Backup& backup, uint64_t /*lsn*/) override {
    backups_.push_back(backup);
    RETURN_IF_ERROR(MayCrash());
    clones_[backup.clone] = tables_;
    if (!backup.is_temporary) kept_.insert(backup.clone);
    return RemoveLeftovers(*this);  // the job's thread may run just now
  }
  absl::Status RemoveBackup(const std::string& clone) override {
    clones_.erase(clone);
    RETURN_IF_ERROR(MayCrash());
    std::erase_if(backups_, [&](const Backup& backup) { return backup.clone == clone; });
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> ReadClone(const std::string& clone, const Plan& plan) override {
    RETURN_IF_ERROR(MayCrash());
    return clones_.contains(clone) ? clones_[clone].Run(plan) : absl::NotFoundError(clone);
  }
  std::string DescribeHotKeys(const std::string& /*table*/, size_t /*limit*/) override {
    return "{}";
  }

  Prng prng_;
  sim::StandaloneRun& run_;
  sim::CaseCounts& counts_;
  bool crashes_ = true;
  uint64_t past_copy_ms_ = 0;
  MemoryTables tables_;
  std::map<std::string, MemoryTables> clones_;
  std::vector<Backup> backups_;
  std::set<std::string> kept_;
  std::map<std::string, std::string> expected_;  // each restored table's scan
};

}  // namespace

void RunRestores(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts) {
  RestoresWorld(seed, run, counts).Run();
}

}  // namespace hexad::dynamodb
