#include "cli/dynamodb/import.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/dynamodb/export_files.h"
#include "cli/dynamodb/export_lines.h"
#include "cli/dynamodb/line_sorter.h"
#include "cli/dynamodb/table_download.h"
#include "cli/dynamodb/tables_client.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/tables/table.h"
#include "compute/dynamodb/values/value_json.h"
#include "launcher/servers/branch_lock.h"
#include "process/line_file.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr size_t kItemsPerRequest = 512;  // the server's limit
constexpr size_t kBytesPerRequest = size_t{1} << 20;

absl::StatusOr<nlohmann::json> ReadDefinition(const std::string& path) {
  ASSIGN_OR_RETURN(const process::LineFile file, process::ReadLineFile(path));
  std::string text;
  for (const process::Line& line : file.lines) text += line.text;
  // That parser limits the depth.
  if (dynamodb::Json::Parse(text, [](dynamodb::Json) { return absl::OkStatus(); }).ok())
    return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  return process::WrongUsage({process::Quoted(path) + " is not JSON", "",
                              "save the output of aws dynamodb describe-table --output json"});
}

absl::StatusOr<nlohmann::json> DefinitionOf(const ImportOptions& options, const Export& source) {
  if (!options.definition_file.empty()) return ReadDefinition(options.definition_file);
  if (options.key.empty() && !source.definition_file.empty())
    return ReadDefinition(source.definition_file);
  nlohmann::json definition;
  const auto is_typed = [](const std::string& part) {
    return part.ends_with(":S") || part.ends_with(":N") || part.ends_with(":B");
  };
  if (options.key.empty() || options.key.size() > 2 ||
      !std::ranges::all_of(options.key, is_typed)) {
    return process::WrongUsage(
        {"the import needs the table's key", "an export from AWS does not have it",
         "--key customer:S,day:N with the types S, N or B; or --definition FILE"});
  }
  for (const std::string& part : options.key) {
    const std::string name = part.substr(0, part.size() - 2);
    definition["KeySchema"].push_back(
        {{"AttributeName", name}, {"KeyType", &part == options.key.data() ? "HASH" : "RANGE"}});
    definition["AttributeDefinitions"].push_back(
        {{"AttributeName", name}, {"AttributeType", std::string(1, part.back())}});
  }
  return definition;
}

// Without the counts and states that change between two runs of describe-table.
std::string SchemaOf(const nlohmann::json& definition) {
  const nlohmann::json leaves = definition.flatten();
  nlohmann::json schema;
  for (const auto& [path, value] : leaves.items()) {
    for (const char* part : {"/KeySchema/", "/AttributeDefinitions/", "/IndexName", "/Projection/",
                             "/StreamSpecification/"}) {
      if (absl::StrContains(path, part)) schema[path] = value;
    }
  }
  return schema.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// REQUIRES: the server has accepted the request.
dynamodb::KeySchema KeySchemaOf(const nlohmann::json& request) {
  dynamodb::KeySchema schema;
  for (const nlohmann::json& key : request.at("KeySchema")) {
    for (const nlohmann::json& attribute : request.at("AttributeDefinitions")) {
      if (attribute.at("AttributeName") != key.at("AttributeName")) continue;
      const auto type = dynamodb::ParseType(attribute.at("AttributeType").get<std::string>());
      schema.push_back({key.at("AttributeName").get<std::string>(),
                        type.value_or(dynamodb::Type::kString), key.at("KeyType") == "RANGE"});
    }
  }
  return schema;
}

absl::StatusOr<std::string> TreeKeyOfLine(const dynamodb::Table& table, const std::string& text) {
  std::string key;
  RETURN_IF_ERROR(dynamodb::Json::Parse(text, [&](dynamodb::Json line) -> absl::Status {
    if (!line["Item"]) {
      return absl::InvalidArgumentError(line["Keys"] ? "incremental exports are not supported"
                                                     : R"(each line must be {"Item": {...}})");
    }
    ASSIGN_OR_RETURN(const dynamodb::Item item, dynamodb::ParseItem(line["Item"]));
    ASSIGN_OR_RETURN(key, table.LocateItem(item));
    return absl::OkStatus();
  }));
  return key;
}

absl::Status TableExists(const std::string& table) {
  return process::Refused(
      {"table " + table + " exists",
       "it is complete, or its import began with other files, another definition or an older hexad",
       "choose another name, or delete that table"});
}

// It sends the items in the order of the table's tree, so that each page is filled and written once.
// In the order of AWS's export, every item would change another page. The table's count of items says where
// an interrupted import continues.
class Importer {
 public:
  Importer(const Session& session, dynamodb::ApiClient& api, std::string table, const Export& files)
      : session_(session), api_(api), table_(std::move(table)), files_(files), lines_(files) {}

  absl::StatusOr<uint64_t> Run(nlohmann::json request, bool is_in_order) {
    source_ = absl::BytesToHexString(dynamodb::KeyHash(
        absl::StrCat(is_in_order ? "as read/" : "by key/", files_.fingerprint, SchemaOf(request))));
    request["Source"] = source_;
    RETURN_IF_ERROR(Begin(request));
    target_.name = table_;
    target_.key = KeySchemaOf(request);
    if (!is_in_order) RETURN_IF_ERROR(Sort());
    RETURN_IF_ERROR(Advance());
    RETURN_IF_ERROR(SendAll());
    if (stored_ == taken_) return stored_;
    return Unfinished(absl::AbortedError("the table has more items than the export"));
  }

 private:
  absl::Status Begin(const nlohmann::json& request) {
    const auto begun = CallTables(api_, "HexadBeginImport", request);
    if (dynamodb::ErrorType(begun.status()) == dynamodb::kInUseError) return TableExists(table_);
    if (!begun.ok())
      return dynamodb::ErrorType(begun.status()).empty() ? Unfinished(begun.status())
                                                         : begun.status();
    stored_ = begun->value("ItemCount", uint64_t{0});
    if (stored_ > 0) session_.Say("resuming after " + Count(stored_, "item"));
    return absl::OkStatus();
  }

  // Also sets `key`, the item's in the table's tree.
  absl::StatusOr<std::optional<PlacedLine>> ReadLine(std::string& key) {
    if (Interrupted()) return Unfinished(absl::CancelledError("interrupted"));
    auto line = lines_.Next();
    if (absl::IsInvalidArgument(line.status())) return Abandon(lines_.place(), line.status());
    if (!line.ok())
      return Unfinished(
          absl::UnavailableError(absl::StrCat(lines_.place(), ": ", line.status().message())));
    if (!line->has_value()) return line;
    auto located = TreeKeyOfLine(target_, (*line)->text);
    if (!located.ok()) return Abandon(lines_.place(), located.status());
    key = *std::move(located);
    return line;
  }

  absl::Status Sort() {
    ASSIGN_OR_RETURN(LineSorter sorter, LineSorter::Create());
    Progress progress("sorting", "items", session_.progress);
    for (std::string key;;) {
      ASSIGN_OR_RETURN(const std::optional<PlacedLine> line, ReadLine(key));
      if (!line.has_value()) break;
      if (lines_.count() % kItemsPerRequest == 0)
        progress.SetShare(lines_.bytes_read(), files_.bytes, lines_.count());
      if (const absl::Status added = sorter.Add(key, *line); !added.ok()) return Unfinished(added);
    }
    sorter_ = std::move(sorter);
    return absl::OkStatus();
  }

  absl::Status Advance() {
    std::string key;
    auto line = sorter_ ? sorter_->Next() : ReadLine(key);
    if (!line.ok()) return sorter_ ? Unfinished(line.status()) : line.status();
    next_ = *std::move(line);
    return absl::OkStatus();
  }

  // Enough for this request and the next.
  absl::Status ReadAhead() {
    while (next_.has_value() && pending_.size() < 2 * kItemsPerRequest &&
           pending_bytes_ < 2 * kBytesPerRequest) {
      if (++taken_ > stored_) {
        pending_bytes_ += next_->text.size();
        pending_.push_back(*std::move(next_));
      }
      RETURN_IF_ERROR(Advance());
    }
    return absl::OkStatus();
  }

  absl::Status SendAll() {
    Progress progress("importing", "items", session_.progress);
    const uint64_t resumed_at = stored_;
    while (next_.has_value() || !pending_.empty()) {
      RETURN_IF_ERROR(pending_.empty() ? ReadAhead() : Send());
      progress.SetShare(sorter_ ? stored_ : lines_.bytes_read(),
                        sorter_ ? lines_.count() : files_.bytes,
                        stored_ - std::min(resumed_at, stored_));
    }
    return Send();  // without items, which completes the table
  }

  std::string NextRequest(uint64_t offset) const {
    dynamodb::JsonWriter body;
    body.Text("TableName", table_).Text("Source", source_).Number("Offset", offset).Array("Items");
    const size_t count = std::min(pending_.size(), kItemsPerRequest);
    for (size_t i = 0, bytes = 0; i < count && bytes < kBytesPerRequest; ++i) {
      body.Raw({}, pending_[i].text);
      bytes += pending_[i].text.size();
    }
    return body.Finish();
  }

  absl::Status Send() {
    const uint64_t offset = taken_ - pending_.size();
    response_ = std::async(std::launch::async, CallPatiently, std::ref(api_), "HexadImportItems",
                           NextRequest(offset));
    RETURN_IF_ERROR(ReadAhead());
    const auto response = response_.get();
    if (dynamodb::ErrorType(response.status()) == dynamodb::kValidationError && !pending_.empty()) {
      return Abandon(lines_.PlaceOf(pending_.front()), response.status());
    }
    if (!response.ok()) return Unfinished(response.status());
    stored_ = response->value("ItemCount", uint64_t{0});
    if (stored_ < offset) return Unfinished(absl::AbortedError("the volume went back"));
    for (; !pending_.empty() && taken_ - pending_.size() < stored_; pending_.pop_front())
      pending_bytes_ -= pending_.front().text.size();
    return absl::OkStatus();
  }

  absl::Status Unfinished(const absl::Status& cause) const {
    return process::Failed(
        absl::IsCancelled(cause) ? cause.code() : absl::StatusCode::kUnavailable,
        {absl::StrCat("the import of ", table_, " stopped after about ", Count(stored_, "item"),
                      ", and can be resumed"),
         std::string(cause.message()), "repeat the command to resume it, or delete the table"});
  }

  absl::Status Abandon(const std::string& place, const absl::Status& cause) {
    if (response_.valid()) response_.wait();
    const absl::Status deleted = CallTables(api_, "HexadImportItems",
                                            {{"TableName", table_},
                                             {"Source", source_},
                                             {"Offset", 0},
                                             {"Items", nlohmann::json::array()},
                                             {"Abandon", true}})
                                     .status();
    return process::Failed(
        absl::StatusCode::kDataLoss,
        {"cannot import " + place, std::string(cause.message()),
         deleted.ok() ? "correct the file or the key, and import again; no table was created"
                      : absl::StrCat("delete the unfinished table ", table_,
                                     ", which failed just now: ", deleted.message())});
  }

  const Session& session_;
  dynamodb::ApiClient& api_;
  const std::string table_;
  const Export& files_;
  ExportLines lines_;
  std::optional<LineSorter> sorter_;  // has all lines, unless the files are in order
  std::string source_;
  dynamodb::Table target_;          // only its name and key
  std::optional<PlacedLine> next_;  // the first that is not taken
  uint64_t taken_ = 0;              // in order
  uint64_t stored_ = 0;
  std::deque<PlacedLine> pending_;  // the last ones that were taken
  size_t pending_bytes_ = 0;
  std::future<absl::StatusOr<nlohmann::json>> response_;  // while it is valid, it uses api_
};

absl::Status ImportFromServer(const Session& session, const std::string& volume,
                              const ImportOptions& options) {
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(dynamodb::ApiClient api, ConnectToTables(launcher.dir(), volume));
  const std::string source_table = options.from_table.empty() ? options.table : options.from_table;
  TableDownload download(launcher.dir().folder(), absl::StrCat(volume, "/", options.table));
  ASSIGN_OR_RETURN(const auto lock,
                   launcher::LockBranch(launcher, download.name(), process::Millis(1'000)));
  const auto existing = CallTables(api, "DescribeTable", {{"TableName", options.table}});
  const bool has_begun = dynamodb::ErrorType(existing.status()) != dynamodb::kNotFoundError;
  if (has_begun) {
    RETURN_IF_ERROR(existing.status());
    const nlohmann::json::json_pointer status("/Table/TableStatus");
    if (existing->value(status, "") != "CREATING" || !download.is_complete()) {
      RETURN_IF_ERROR(download.Delete());
      return TableExists(options.table);
    }
  }
  // Its table was deleted, so the source may be much newer.
  if (!has_begun && download.is_complete()) RETURN_IF_ERROR(download.Delete());
  ASSIGN_OR_RETURN(nlohmann::json definition, download.Run(session, options.from, source_table));
  ASSIGN_OR_RETURN(const Export files, FindExport(download.data_directory()));
  const auto items =
      Importer(session, api, options.table, files)
          .Run(CreateRequestOf(std::move(definition), options.table), /*is_in_order=*/false);
  const bool can_resume = absl::IsCancelled(items.status()) || absl::IsUnavailable(items.status());
  if (!can_resume) RETURN_IF_ERROR(download.Delete());
  if (absl::IsDataLoss(items.status())) {
    return process::Failed(
        absl::StatusCode::kDataLoss,
        {"cannot import the items of " + options.from, process::ProblemOf(items.status()).why,
         "repeat the command; if that fails too, correct the item there"});
  }
  RETURN_IF_ERROR(items.status());
  if (session.json)
    session.Print({{"volume", volume}, {"table", options.table}, {"items", *items}});
  session.Say(absl::StrCat("imported ", Count(*items, "item"), " from ", options.from,
                           " into table ", options.table));
  return absl::OkStatus();
}

}  // namespace

absl::Status RunImport(const Session& session, const std::string& volume,
                       const ImportOptions& options) {
  if (!options.from.empty()) return ImportFromServer(session, volume, options);
  ASSIGN_OR_RETURN(const Export source, FindExport(options.path));
  ASSIGN_OR_RETURN(nlohmann::json definition, DefinitionOf(options, source));
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(dynamodb::ApiClient api, ConnectToTables(launcher.dir(), volume));
  const bool is_in_order = options.key.empty() && options.definition_file.empty();
  ASSIGN_OR_RETURN(const uint64_t items,
                   Importer(session, api, options.table, source)
                       .Run(CreateRequestOf(std::move(definition), options.table), is_in_order));
  if (session.json)
    session.Print({{"volume", volume},
                   {"table", options.table},
                   {"items", items},
                   {"files", source.files.size()}});
  session.Say(absl::StrCat(
      "imported ", Count(items, "item"), " from ", Count(source.files.size(), "file"),
      " into table ", options.table,
      source.files.front().items.has_value() ? "" : "; no manifest confirms that these are all"));
  return absl::OkStatus();
}

}  // namespace hexad::cli
