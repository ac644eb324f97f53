// Global tables through partitions, lost and repeated batches, crashes, clock steps, expiry, joins
// and losses.
#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/regions/membership.h"
#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/tables/jobs.h"
#include "compute/dynamodb/values/json_writer.h"
#include "compute/dynamodb/values/number.h"
#include "process/status_macros.h"
#include "quorum/base/prng.h"
#include "tests/sim/dynamodb/runs.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kRegionKeys = 6;
constexpr uint64_t kHourMs = 3'600'000;
constexpr char kDueMark[] = "due";  // begins the value of an item whose TTL has passed

struct SimRegion {
  std::string name;
  MemoryTables tables = {};
  bool is_cut_off = false;
  bool is_lost = false;
  std::array<Version, kRegionKeys> newest = {};      // that it has held of each key
  std::array<uint64_t, kRegionKeys> unstamped = {};  // the number of its last expiry with time 0

  Table table() {
    Store store(tables, 0, 0);
    return *store.FindAnyTable("abc").value();
  }
};

class RegionsWorld {
 public:
  RegionsWorld(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts)
      : prng_(seed), run_(run), counts_(counts) {}

  void Run() {
    CreateTable(regions_.emplace_back(SimRegion{"region0"}));
    for (size_t key = 0; key < kRegionKeys; ++key) writes_[{key, Stamp()}] = "";
    for (size_t key = 0; key < kRegionKeys; key += 2) Write(regions_[0], key);
    Join();
    for (int step = 0; step < 1200 && !run_.failed(); ++step) Step();
    Settle();
  }

 private:
  std::string Call(SimRegion& region, std::string_view operation, const std::string& body) {
    const auto result = region.tables.Call(operation, body);
    run_.Expect(result.ok(), region.name, " ", std::string(operation), ": ",
                result.status().ToString());
    return result.value_or("{}");
  }

  void CreateTable(SimRegion& region) {
    Call(region, "CreateTable", kCreatePlainTable);
    if (prng_.OneIn(4)) return;
    Call(region, "UpdateTimeToLive", R"({"TableName": "abc",
      "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "t"}})");
  }

  std::vector<SimRegion*> Live() {
    std::vector<SimRegion*> live;
    for (SimRegion& region : regions_) {
      if (!region.is_lost) live.push_back(&region);
    }
    return live;
  }

  void Step() {
    const std::vector<SimRegion*> live = Live();
    SimRegion& region = *live[prng_.Below(live.size())];
    SimRegion& other = regions_[prng_.Below(regions_.size())];
    region.tables.now_ms += prng_.Below(2);
    const uint64_t event = prng_.Below(100);
    if (event < 8) return Write(region, prng_.Below(kRegionKeys));
    if (event < 45) return Request(other, region);
    if (event < 83) return Deliver();
    if (event < 95) return RunJobs(region, /*expires=*/prng_.OneIn(6));
    if (event < 97) region.is_cut_off = prng_.OneIn(4);
    if (event == 97) region.tables.now_ms += prng_.Below(2 * kHourMs) - kHourMs;
    if (event == 98) UpdatePeers(region);
    if (event == 99) live.size() == 2 ? Join() : Lose(region);
  }

  // Two of the large values fill a batch.
  std::string DrawValue(bool is_due) {
    const std::string filler(has_large_items_ && prng_.OneIn(2) ? 90'000 : 0, '\1');
    return Concat(is_due ? kDueMark : "", prng_.Next(), filler);
  }

  void Write(SimRegion& region, size_t key) {
    if (region.table().is_loading()) return;
    const bool is_due = prng_.OneIn(2);
    const std::string value = prng_.OneIn(3) ? "" : DrawValue(is_due);
    JsonWriter out;
    out.Text("TableName", "abc")
        .Object(value.empty() ? "Key" : "Item")
        .Object("k")
        .Text("N", Concat(key))
        .End();
    if (!value.empty()) {
      out.Object("t")
          .Text("N", Concat((is_due ? 1'700'000'000 : 1'900'000'000) + prng_.Below(2)))
          .End();
      out.Object("v").Text("S", value);
    }
    Call(region, value.empty() ? "DeleteItem" : "PutItem", out.Finish());
    const Stamp stamp = Look(region, key).first.value_or(Version()).stamp;
    run_.Note({}, region.name, value.empty() ? " deletes " : " writes ", key, " at ",
              stamp.time_us);
    writes_[{key, stamp}] = value;
    Check(region);
  }

  static std::pair<std::optional<Version>, std::string> Look(SimRegion& region, size_t number) {
    const Table table = region.table();
    Store store(region.tables, 0, 0);
    Item key;
    key.Set("k", {Type::kNumber, *ParseNumber(Concat(number))});
    const std::string located = table.LocateKey(key).value();
    const Item item = ReadItem(store, table, located).value();
    return {table.pairing.exists() ? ChangeFeed(store, table).Find(located).value() : std::nullopt,
            Exists(item) ? item.Find("v")->bytes : ""};
  }

  void Check(SimRegion& region) {
    for (size_t key = 0; key < kRegionKeys; ++key) {
      const auto [version, value] = Look(region, key);
      Version& newest = region.newest[key];
      if (version.has_value() && version->stamp.time_us == 0) {
        if (std::exchange(region.unstamped[key], version->number) != version->number)
          ++counts_["a forgotten write expires"];
      } else if (version.has_value() && version->number != newest.number) {
        CheckChange(region, key, *version);
        newest = *version;
      }
      const auto write = writes_.find({key, newest.stamp});
      run_.Expect(write != writes_.end(), "no client made the newest write of key ", key, " in ",
                  region.name);
      if (write == writes_.end() || region.table().is_loading()) continue;
      run_.Expect(value == write->second || (value.empty() && write->second.starts_with(kDueMark)),
                  "key ", key, " in ", region.name, " is not its newest write");
    }
  }

  void CheckChange(const SimRegion& region, size_t key, const Version& version) {
    const Version& newest = region.newest[key];
    const bool has_origin = std::ranges::count(Live(), version.stamp.region, &SimRegion::name) > 0;
    const bool has_expired = newest.deleted_key.empty() && !version.deleted_key.empty();
    run_.Expect(version.stamp >= newest.stamp, "key ", key, " went back to an older write in ",
                region.name);
    run_.Expect(version.stamp != newest.stamp || newest.number == 0 || !has_origin || has_expired,
                "a change of key ", key, " came to ", region.name, " again");
  }

  void Request(SimRegion& from, SimRegion& to) {
    const Table table = to.table();
    const PeerRegion* peer = table.pairing.FindPeer(from.name);
    if (peer == nullptr || from.is_cut_off || to.is_cut_off) return;
    const auto batch = from.tables.Call("HexadReadChanges", CursorOf(table, *peer));
    run_.Expect(!batch.ok() || !from.is_lost, from.name, " went back, and still sends changes");
    if (batch.ok()) in_flight_.emplace_back(&to, *batch);
  }

  void Deliver() {
    if (in_flight_.empty()) return;
    std::swap(in_flight_[prng_.Below(in_flight_.size())], in_flight_.back());
    const auto [to, batch] = in_flight_.back();
    if (!prng_.OneIn(5)) in_flight_.pop_back();
    if (to->is_lost || prng_.OneIn(10)) return;  // the job or the writer crashed before the commit
    const auto result = to->tables.Call("HexadApplyChanges", batch);
    run_.Expect(result.ok() || ErrorType(result.status()) == kNotPairedError,
                result.status().ToString());
    run_.Note({}, to->name, " applies ", result.value_or("nothing"));
    if (result.value_or("").ends_with("false}") && !to->table().is_loading())
      ++counts_["a batch is partial"];
    Check(*to);
  }

  void RunJobs(SimRegion& region, bool expires) {
    const auto step = [this, expires](Store& store) -> absl::StatusOr<std::string> {
      ASSIGN_OR_RETURN(const auto jobs, ListJobs(store));
      for (const Job& job : jobs) {
        if (job.kind == Job::Kind::kExpireItems && !expires) continue;
        ASSIGN_OR_RETURN(const bool had_work, RunJobStep(store, job, 3));
        if (had_work && job.kind == Job::Kind::kTrimChanges) ++counts_["changes are forgotten"];
      }
      return "";
    };
    run_.Expect(region.tables.Run(step).ok(), "a job failed in ", region.name);
    if (expires) Check(region);
  }

  void UpdatePeers(SimRegion& region, const std::string& seed = "") {
    JsonWriter out;
    if (!seed.empty()) out.Text("Seed", seed);
    out.Text("TableName", "abc").Text("Region", region.name).Array("Before");
    for (const PeerRegion& peer : region.table().pairing.peers) out.Text({}, peer.region);
    out.End().Array("After");
    for (const SimRegion* other : Live()) {
      if (other != &region) out.Text({}, other->name);
    }
    Call(region, "HexadSetPeers", out.Finish());
  }

  void Join() {
    const std::vector<SimRegion*> members = Live();
    SimRegion& seed = *members[prng_.Below(members.size())];
    if (seed.table().is_loading()) return;
    SimRegion& joiner = regions_.emplace_back(SimRegion{Concat("region", regions_.size())});
    for (size_t key = 0; key < kRegionKeys; ++key)
      joiner.newest[key].stamp = seed.newest[key].stamp;
    CreateTable(joiner);
    for (SimRegion* member : members) UpdatePeers(*member);
    UpdatePeers(joiner, seed.name);
    run_.Note({}, joiner.name, " joins from ", seed.name);
  }

  // By a backtrack or a recovery. Each other region learns of it at its own time.
  void Lose(SimRegion& region) {
    if (std::ranges::any_of(Live(), [](SimRegion* one) { return one->table().is_loading(); }))
      return;
    ++(prng_.OneIn(2) ? region.tables.past.last_backtrack : region.tables.past.timeline);
    region.is_lost = true;
    run_.Note({}, region.name, " goes back");
    ++counts_["a region is lost"];
  }

  void Settle() {
    for (SimRegion* region : Live()) {
      region->is_cut_off = false;
      UpdatePeers(*region);
    }
    for (int round = 0; round < 25 && !run_.failed(); ++round) {
      for (SimRegion& to : regions_) {
        for (SimRegion* from : Live()) Request(*from, to);
        while (!in_flight_.empty()) Deliver();
        RunJobs(to, /*expires=*/false);
      }
    }
    for (SimRegion& region : regions_) {
      Store store(region.tables, 0, 0);
      const absl::Status audit = AuditTables(store);
      run_.Expect(audit.ok(), audit.ToString());
      run_.Expect(region.table().pairing.exists() != region.is_lost, region.name,
                  " has the wrong pairing");
      for (size_t key = 0; key < kRegionKeys && !region.is_lost; ++key) {
        const auto [version, value] = Look(region, key);
        run_.Expect(value == Look(*Live().front(), key).second, "the regions differ in key ", key);
        run_.Expect(!version.has_value(), region.name, " never forgets its change of key ", key);
      }
    }
  }

  Prng prng_;
  sim::StandaloneRun& run_;
  sim::CaseCounts& counts_;
  const bool has_large_items_ = prng_.OneIn(4);
  std::deque<SimRegion> regions_;
  std::vector<std::pair<SimRegion*, std::string>> in_flight_;
  std::map<std::pair<size_t, Stamp>, std::string> writes_;  // empty: a deletion
};

}  // namespace

void RunRegions(uint64_t seed, sim::StandaloneRun& run, sim::CaseCounts& counts) {
  RegionsWorld(seed, run, counts).Run();
}

}  // namespace hexad::dynamodb
