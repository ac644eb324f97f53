#include "compute/dynamodb/server/overview.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/baton.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

absl::StatusOr<std::string> DescribeVolume(Store& store) {
  ASSIGN_OR_RETURN(const auto tables, store.AllTables());
  const auto paired =
      std::ranges::count_if(tables, [&](const Table& table) { return IsPairedHere(store, table); });
  return JsonWriter()
      .Number("tables", tables.size())
      .Number("global_tables", static_cast<uint64_t>(paired))
      .Bool("throttle", store.pager().throttles())
      .Finish();
}

}  // namespace

std::string DescribeVolumes(TableVolumes& volumes, Traffic& traffic, const AccessKey& key) {
  using Result = absl::StatusOr<std::string>;
  process::PassBaton();
  std::map<std::string, std::future<Result>> results;
  for (const auto& [name, tables] : volumes.Opened()) {
    if (key.On(name) == Permission::kNone) continue;
    const auto promise = std::make_shared<std::promise<Result>>();
    results[name] = promise->get_future();
    tables->Read(DescribeVolume,
                 [promise](Result result) { promise->set_value(std::move(result)); });
  }
  // A result may need one of the server's threads, so this one must not wait for ever.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  JsonWriter out;
  out.Object("volumes");
  for (auto& [name, pending] : results) {
    const Result result = pending.wait_until(deadline) == std::future_status::ready
                              ? pending.get()
                              : absl::UnavailableError("its lease was not confirmed in time");

    out.Raw(name,
            result.ok()
                ? JsonWriter().Merge(*result).Merge(traffic.DescribeHotKeys(name, "", 5)).Finish()
                : JsonWriter().Text("error", std::string(result.status().message())).Finish());
  }
  return out.Finish();
}

}  // namespace hexad::dynamodb
