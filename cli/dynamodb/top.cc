#include "cli/dynamodb/top.h"

#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "absl/strings/escaping.h"
#include "cli/dynamodb/tables_client.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/table.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

void PrintHotKeys(const Session& session, const nlohmann::json& keys) {
  Table table({{"UNITS/S", Align::kRight},
               {"REQUESTS/S", Align::kRight},
               {"KIND"},
               {"TABLE"},
               {"PARTITION KEY"}});
  for (const nlohmann::json& hot : keys) {
    const std::string index = hot.value("index", "");
    table.AddRow({TwoDecimals(hot.value("units_per_s", 0.0)),
                  TwoDecimals(hot.value("requests_per_s", 0.0)), hot.value("kind", ""),
                  hot.value("table", "") + (index.empty() ? "" : "/" + index),
                  absl::Utf8SafeCHexEscape(hot.value("key", ""))});
  }
  if (table.empty()) return session.Say("no key was read or written in the last minute");
  table.Print(std::cout, session.colour);
}

}  // namespace

absl::Status RunTop(const Session& session, const std::string& volume, const TopOptions& options) {
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(dynamodb::ApiClient api, ConnectToTables(launcher.dir(), volume));
  nlohmann::json request = {{"Limit", options.limit}};
  if (!options.table.empty()) request["TableName"] = options.table;
  while (!Interrupted()) {
    ASSIGN_OR_RETURN(nlohmann::json response, CallTables(api, "HexadDescribeHotKeys", request));
    if (options.watch && session.colour && !session.json) std::cout << "\033[H\033[2J";
    session.json ? session.Print(response) : PrintHotKeys(session, response["hot_keys"]);
    if (!options.watch) return absl::OkStatus();
    session.Flush();
    std::cout.flush();
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return absl::CancelledError("interrupted");
}

}  // namespace hexad::cli
