#include "cli/replicas/endpoint_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/target.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::StatusOr<int64_t> ParsePeriodFlag(const std::string& flag, const std::string& text) {
  constexpr int64_t kLongestMs = int64_t{8760} * 3'600'000;
  auto ms = ParseWindow(text);
  if (!ms.ok() || (*ms >= 1'000 && *ms <= kLongestMs)) return ms;
  return process::WrongUsage(
      {absl::StrCat(flag, " cannot be ", text), "it must be between 1s and 8760h",
       flag == "--pause-after" ? "--pause-after 5m, or never" : flag + " 30s"});
}

// The minimum and maximum of "N" or "MIN..MAX".
std::optional<std::pair<int, int>> ParseReplicaRange(const std::string& text) {
  const size_t dots = text.find("..");
  int min = 0;
  int max = 0;
  const bool is_valid =
      CLI::detail::lexical_cast(text.substr(0, dots), min) &&
      CLI::detail::lexical_cast(dots == std::string::npos ? text : text.substr(dots + 2), max) &&
      0 <= min && min <= max && max <= control::kMaxReplicas;
  return is_valid ? std::optional(std::pair(min, max)) : std::nullopt;
}

}  // namespace

void AddEndpointFlags(CLI::App& verb, const std::string& engine, EndpointFlags& flags) {
  CLI::Option* replicas = verb.add_option("--replicas", flags.replicas,
                                          "Read replicas behind one reader address; a range "
                                          "follows the load; saved for later starts")
                              ->type_name("N|MIN..MAX");
  CLI::Option* max_lag =
      verb.add_option("--max-lag", flags.max_lag,
                      "Send no clients to a replica that lags more (default: 30s)")
          ->type_name("DURATION");
  CLI::Option* pool = verb.add_flag_callback(
      "--pool", [&flags] { flags.pool = true; },
      "Pool connections with PgBouncer; saved for later starts");
  CLI::Option* no_pool =
      verb.add_flag_callback("--no-pool", [&flags] { flags.pool = false; }, "Remove the pool");
  CLI::Option* pool_size =
      verb.add_option("--pool-size", flags.pool_size,
                      "Server connections for each database and user (default: 20)")
          ->type_name("N")
          ->check(CLI::Range(1, control::kMaxPoolSize));
  verb.add_option("--pause-after", flags.pause_after,
                  "Pause after this long without a connection, such as 5m; a connection wakes it")
      ->type_name("DURATION|never");
  if (engine == "postgres") return;
  pool->group("");
  no_pool->group("");
  pool_size->group("");
  if (engine == "redis") return;
  replicas->group("");
  max_lag->group("");
}

absl::StatusOr<servers::EndpointChange> ParseEndpointFlags(const EndpointFlags& flags) {
  servers::EndpointChange change{.pool = flags.pool, .pool_size = flags.pool_size};
  if (flags.replicas) {
    const auto range = ParseReplicaRange(*flags.replicas);
    if (!range) {
      return process::WrongUsage(
          {"--replicas cannot be " + *flags.replicas,
           absl::StrCat("it must be a number or a rising range, from 0 to ", control::kMaxReplicas),
           "--replicas 2, or --replicas 0..4"});
    }
    change.replicas = range->second;
    change.elastic_replicas = range->second - range->first;
  }
  if (flags.pause_after == "never") {
    change.pause_after_ms = 0;
  } else if (flags.pause_after) {
    ASSIGN_OR_RETURN(const auto ms, ParsePeriodFlag("--pause-after", *flags.pause_after));
    change.pause_after_ms = ms;
  }
  if (flags.max_lag) {
    ASSIGN_OR_RETURN(const auto ms, ParsePeriodFlag("--max-lag", *flags.max_lag));
    change.max_lag_ms = ms;
  }
  return change;
}

nlohmann::ordered_json EndpointSettingsJson(const control::EndpointSpec& spec,
                                            const std::string& host) {
  using Json = nlohmann::ordered_json;
  return {{"replicas", spec.replicas},
          {"min_replicas", spec.min_replicas()},
          {"reader_address",
           spec.replicas > 0 ? Json(absl::StrCat(host, ":", spec.reader_port)) : Json()},
          {"pool", spec.pool},
          {"pool_size", spec.pool ? Json(spec.pool_size) : Json()},
          {"pause_after_ms", spec.pause_after_ms > 0 ? Json(spec.pause_after_ms) : Json()}};
}

}  // namespace hexad::cli
