#include "cli/dynamodb/join_regions.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/dynamodb/table_cluster.h"
#include "cli/dynamodb/tables_client.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "control/volume_policy.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/servers/leftovers.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr size_t kMaxRegions = 8;
constexpr char kReplaceOne[] =
    "compare the two, delete the one whose items you give up, and repeat the command";

// Such as "customer:S,day:N".
std::string KeyTextOf(const nlohmann::json& description) {
  std::vector<std::string> parts;
  for (const nlohmann::json& key : description.at("KeySchema")) {
    for (const nlohmann::json& defined : description.at("AttributeDefinitions")) {
      if (defined.at("AttributeName") == key.at("AttributeName"))
        parts.push_back(key.value("AttributeName", "") + ":" + defined.value("AttributeType", ""));
    }
  }
  return absl::StrJoin(parts, ",");
}

std::string NewRegionOf(const TableCluster& cluster) {
  return absl::StrCat(cluster.self.label, ".", absl::Hex(launcher::RandomId() >> 32));
}

class RegionJoin {
 public:
  RegionJoin(const Session& session, std::string volume, std::string table)
      : session_(session), volume_(std::move(volume)), table_(std::move(table)) {}

  absl::Status Run(const std::vector<std::string>& directories) {
    RETURN_IF_ERROR(AddNamedRegions(directories));
    RETURN_IF_ERROR(AddOtherRegions());
    std::vector<TableCluster*> joiners;
    for (TableCluster& cluster : clusters_) {
      (&cluster == seed_ || !cluster.RegionOf(table_).empty() ? members_ : joiners)
          .push_back(&cluster);
    }
    RETURN_IF_ERROR(CheckLabels());
    RETURN_IF_ERROR(CheckMembers());
    for (TableCluster* joiner : joiners) RETURN_IF_ERROR(CheckJoiner(*joiner));
    for (TableCluster* joiner : joiners) RETURN_IF_ERROR(Join(*joiner));
    RETURN_IF_ERROR(StartJobs());
    std::vector<std::string> labels;
    for (TableCluster& cluster : clusters_) {
      RETURN_IF_ERROR(AwaitCopy(cluster));
      labels.push_back(cluster.self.label);
    }
    if (session_.json)
      session_.Print({{"volume", volume_}, {"table", table_}, {"regions", labels}});
    session_.Say(absl::StrCat("table ", table_, " is replicated between ",
                              absl::StrJoin(labels.begin(), labels.end() - 1, ", "), " and ",
                              labels.back()));
    return absl::OkStatus();
  }

 private:
  // Creating a volume can restart that cluster's compute, so it waits until the table is found.
  absl::Status AddNamedRegions(const std::vector<std::string>& directories) {
    RETURN_IF_ERROR(Add(session_.dir));
    std::vector<std::string> without_volume;
    for (const std::string& directory : directories) {
      ASSIGN_OR_RETURN(const launcher::ClusterDir dir, launcher::ClusterDir::Open(directory));
      const launcher::Launcher other(dir, session_.LauncherOptions());
      if (absl::IsNotFound(control::FindVolume(other.cluster(), volume_).status())) {
        without_volume.push_back(directory);
      } else {
        RETURN_IF_ERROR(ServeAndAdd(directory));
      }
    }
    RETURN_IF_ERROR(ChooseSeed());
    for (const std::string& directory : without_volume) RETURN_IF_ERROR(ServeAndAdd(directory));
    return absl::OkStatus();
  }

  absl::Status ServeAndAdd(const std::string& directory) {
    ASSIGN_OR_RETURN(const launcher::ClusterDir dir, launcher::ClusterDir::Open(directory));
    launcher::Launcher other(dir, session_.LauncherOptions());
    RETURN_IF_ERROR(launcher::PrepareName(other, volume_));
    RETURN_IF_ERROR(launcher::ServeTables(other, volume_).status());
    return Add(directory);
  }

  absl::Status Add(const std::string& directory) {
    ASSIGN_OR_RETURN(TableCluster cluster, TableCluster::Open(session_, directory, volume_));
    if (absl::Status own = cluster.jobs.Read(cluster.job).status(); absl::IsFailedPrecondition(own))
      return own;
    if (!regions_.emplace(cluster.self.label, cluster.self).second) {
      return process::WrongUsage(
          {"two of the clusters are called " + cluster.self.label,
           "a region has the name of its directory",
           "name each cluster once, and give their directories different names"});
    }
    if (regions_.size() > kMaxRegions)
      return process::Refused({"a table has at most 8 regions", "", "remove one with --remove"});
    clusters_.push_back(std::move(cluster));
    return absl::OkStatus();
  }

  // Null if there is no such table.
  absl::StatusOr<nlohmann::json> Describe(TableCluster& cluster) const {
    auto response = CallTables(cluster.api, "DescribeTable", {{"TableName", table_}});
    if (response.ok()) return (*response)["Table"];
    if (dynamodb::ErrorType(response.status()) == dynamodb::kNotFoundError) return nlohmann::json();
    return response.status();
  }

  // Null if TTL is off.
  absl::StatusOr<nlohmann::json> TtlAttributeIn(TableCluster& cluster) const {
    ASSIGN_OR_RETURN(nlohmann::json response,
                     CallTables(cluster.api, "DescribeTimeToLive", {{"TableName", table_}}));
    return response["TimeToLiveDescription"]["AttributeName"];
  }

  // The first that is paired, or else has items, or else has the table.
  absl::Status ChooseSeed() {
    std::pair best(false, false);
    for (TableCluster& cluster : clusters_) {
      ASSIGN_OR_RETURN(nlohmann::json description, Describe(cluster));
      const std::pair rank(cluster.pairings.contains(table_), description["ItemCount"] != 0);
      if (description["TableStatus"] != "ACTIVE" || (seed_ != nullptr && rank <= best)) continue;
      std::tie(seed_, definition_, best) = std::tuple(&cluster, description, rank);
    }
    if (seed_ != nullptr) return absl::OkStatus();
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("volume ", volume_, " has no active table ", table_), "",
                            "create it, finish its import, or name its volume with --volume"});
  }

  absl::Status AddOtherRegions() {
    for (const std::string& peer : seed_->PeersOf(table_)) {
      const std::string label = launcher::LabelOfRegion(peer);
      if (regions_.contains(label)) continue;
      absl::Status added = seed_->known.contains(label)
                               ? Add(seed_->known[label].path)
                               : absl::NotFoundError("its directory is unknown");
      if (absl::IsCancelled(added)) return added;
      if (added.ok()) continue;
      return process::Refused(
          {absl::StrCat("region ", label, " of table ", table_, " must take part"),
           process::ProblemOf(added).what,
           "start it, name it with --with, or give it up with --remove " + label});
    }
    return absl::OkStatus();
  }

  // A directory that was only moved still has its job.
  absl::Status CheckLabels() const {
    for (const TableCluster& one : clusters_) {
      for (const TableCluster& other : clusters_) {
        const auto known = one.known.find(other.self.label);
        if (known == one.known.end() || known->second.path == other.self.path ||
            other.known.contains(one.self.label))
          continue;
        return process::Refused(
            {absl::StrCat(one.self.label, " has another region called ", known->first),
             "that one is in " + known->second.path,
             "rename the directory, or give the other up with --remove " + known->first});
      }
    }
    return absl::OkStatus();
  }

  // Linking two tables that have drifted apart would bring deleted items back.
  absl::Status CheckMembers() const {
    for (const TableCluster* one : members_) {
      for (const TableCluster* other : members_) {
        if (one == other || one->PeersOf(table_).contains(other->RegionOf(table_))) continue;
        return process::Refused({absl::StrCat("table ", table_, " in ", one->self.label,
                                              " is not paired with the one in ", other->self.label),
                                 "a region that was removed joins again empty", kReplaceOne});
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckJoiner(TableCluster& joiner) const {
    ASSIGN_OR_RETURN(nlohmann::json own, Describe(joiner));
    if (own.is_null()) return absl::OkStatus();
    const std::string what = absl::StrCat("the tables ", table_, " in ", joiner.self.label, " and ",
                                          seed_->self.label, " cannot be paired");

    if (KeyTextOf(own) != KeyTextOf(definition_))
      return process::Refused(
          {what, absl::StrCat("their keys are ", KeyTextOf(own), " and ", KeyTextOf(definition_)),
           kReplaceOne});
    if (own["ItemCount"] == 0 && own["TableStatus"] == "ACTIVE") {
      ASSIGN_OR_RETURN(const nlohmann::json ttl, TtlAttributeIn(joiner));
      std::cerr << "warning: table " << table_ << " exists in " << joiner.self.label
                << ", and keeps its own indexes"
                << (ttl.is_null() ? " and stream\n" : ", stream and TTL\n");
      return absl::OkStatus();
    }
    return process::Refused({what, "neither is new, and one of them joins empty", kReplaceOne});
  }

  absl::Status CreateLikeSeed(TableCluster& joiner) const {
    ASSIGN_OR_RETURN(const nlohmann::json existing, Describe(joiner));
    if (existing.is_null()) {
      RETURN_IF_ERROR(
          CallTables(joiner.api, "CreateTable", CreateRequestOf(definition_, table_)).status());
    }
    // An existing table may be from an attempt that was interrupted here.
    ASSIGN_OR_RETURN(const nlohmann::json own, TtlAttributeIn(joiner));
    ASSIGN_OR_RETURN(const nlohmann::json attribute, TtlAttributeIn(*seed_));
    if (attribute.is_null() || !own.is_null()) return absl::OkStatus();
    return CallTables(
               joiner.api, "UpdateTimeToLive",
               {{"TableName", table_},
                {"TimeToLiveSpecification", {{"Enabled", true}, {"AttributeName", attribute}}}})
        .status();
  }

  // The members come first, and forget any earlier attempt (compute/dynamodb/api/regions/membership.h).
  absl::Status Join(TableCluster& joiner) {
    RETURN_IF_ERROR(CreateLikeSeed(joiner));
    const std::string region = NewRegionOf(joiner);
    const auto others_than = [this](const TableCluster* excluded, std::set<std::string> regions) {
      for (const TableCluster* member : members_) {
        if (member != excluded) regions.insert(member->RegionOf(table_));
      }
      return regions;
    };
    for (TableCluster* member : members_)
      RETURN_IF_ERROR(
          member->SetPeers(table_, others_than(member, {region}), {NewRegionOf(*member), "", {}}));
    RETURN_IF_ERROR(
        joiner.SetPeers(table_, others_than(nullptr, {}), {region, seed_->RegionOf(table_), {}}));
    members_.push_back(&joiner);
    return absl::OkStatus();
  }

  // On hosts, each cluster first needs files, and its error says which.
  absl::Status StartJobs() {
    absl::Status last;
    for (TableCluster& cluster : clusters_) {
      const absl::Status started = cluster.UpdateJob(regions_);
      if (!started.ok() && !last.ok()) std::cerr << "hexad: " << last.message() << "\n";
      if (!started.ok()) last = started;
    }
    return last;
  }

  absl::Status AwaitCopy(TableCluster& cluster) const {
    if (!cluster.pairings[table_].seed.empty())
      session_.Say(absl::StrCat("copying ",
                                Count(definition_.value("ItemCount", uint64_t{0}), "item"), " to ",
                                cluster.self.label, "; this continues after Ctrl-C"));
    Progress progress("copying", "items", session_.progress);
    auto advanced_at = std::chrono::steady_clock::now();
    uint64_t copied = 0;
    const auto is_active = [&](const control::JobReport& report) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(nlohmann::json own, Describe(cluster));
      if (own.is_null())
        return absl::NotFoundError(
            absl::StrCat("table ", table_, " was deleted in ", cluster.self.label));
      const auto now = std::chrono::steady_clock::now();
      const uint64_t count = own.value("ItemCount", uint64_t{0});
      if (std::exchange(copied, count) != count) advanced_at = now;
      progress.Set(count, std::max(count, definition_.value("ItemCount", uint64_t{0})));
      if (report.error.empty() || now - advanced_at < std::chrono::seconds(10))
        return own["TableStatus"] == "ACTIVE";
      return process::Failed(absl::StatusCode::kUnavailable,
                             {"the copy to " + cluster.self.label + " is stuck", report.error,
                              "remove the cause; it continues by itself"});
    };
    return cluster.jobs
        .Await(cluster.job, {"the copy", std::chrono::days(30), "", Interrupted}, is_active)
        .status();
  }

  const Session& session_;
  const std::string volume_;
  const std::string table_;
  std::deque<TableCluster> clusters_;
  RegionsByLabel regions_;  // of those
  std::vector<TableCluster*> members_;
  TableCluster* seed_ = nullptr;
  nlohmann::json definition_;  // the seed's
};

}  // namespace

absl::Status JoinRegions(const Session& session, const std::string& volume,
                         const std::string& table, const std::vector<std::string>& directories) {
  return RegionJoin(session, volume, table).Run(directories);
}

}  // namespace hexad::cli
