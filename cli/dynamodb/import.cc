#include "cli/dynamodb/import.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/dynamodb/export_files.h"
#include "cli/dynamodb/line_reader.h"
#include "cli/dynamodb/line_sorter.h"
#include "cli/dynamodb/tables_client.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/tables/table.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/line_file.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr size_t kItemsPerRequest = 512;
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

absl::StatusOr<nlohmann::json> DefinitionOf(const ImportOptions& options) {
  if (!options.definition_file.empty()) return ReadDefinition(options.definition_file);
  nlohmann::json definition;
  const auto is_typed = [](const std::string& part) {
    return part.ends_with(":S") || part.ends_with(":N") || part.ends_with(":B");
  };
  if (options.key.empty() || options.key.size() > 2 ||
      !std::ranges::all_of(options.key, is_typed)) {
    return process::WrongUsage(
        {"the import needs the table's key", "an export does not have it",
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

// It sends the items in the order of the table's tree, so that each page is filled and written once.
// In the export's order, every item would change another page. The table's count of items says where
// an interrupted import continues.
class Importer {
 public:
  Importer(const Session& session, dynamodb::ApiClient& api, std::string table, LineSorter sorter)
      : session_(session), api_(api), table_(std::move(table)), sorter_(std::move(sorter)) {}

  absl::StatusOr<uint64_t> Run(const Export& source, nlohmann::json request) {
    source_ = absl::BytesToHexString(
        dynamodb::KeyHash(absl::StrCat("by key/", source.fingerprint, SchemaOf(request))));
    request["Source"] = source_;
    RETURN_IF_ERROR(Begin(request));
    target_.name = table_;
    target_.key = KeySchemaOf(request);
    files_ = source.files;
    RETURN_IF_ERROR(Sort(source.bytes));
    RETURN_IF_ERROR(SendAll());
    if (stored_ == taken_) return stored_;
    return Unfinished(absl::AbortedError("the table has more items than the export"));
  }

 private:
  absl::Status Begin(const nlohmann::json& request) {
    const auto begun = CallTables(api_, "HexadBeginImport", request);
    if (dynamodb::ErrorType(begun.status()) == dynamodb::kInUseError) {
      return process::Refused({"table " + table_ + " exists",
                               "it is complete, or is being filled from other files, with another "
                               "definition or by 0.3.0",
                               "choose another name, or delete that table"});
    }
    RETURN_IF_ERROR(begun.status());
    stored_ = begun->value("ItemCount", uint64_t{0});
    if (stored_ > 0) session_.Say("resuming after " + Count(stored_, "item"));
    return absl::OkStatus();
  }

  absl::Status Sort(uint64_t total_bytes) {
    Progress progress("sorting", "items", session_.progress);
    uint64_t bytes_done = 0;
    for (size_t index = 0; index < files_.size(); ++index) {
      RETURN_IF_ERROR(ReadFile(index, [&](uint64_t bytes) {
        progress.SetShare(bytes_done + bytes, total_bytes, read_);
      }));
      bytes_done += files_[index].bytes;
    }
    return Advance();
  }

  absl::Status Advance() {
    auto line = sorter_.Next();
    if (!line.ok()) return Unfinished(line.status());
    next_ = *std::move(line);
    return absl::OkStatus();
  }

  absl::Status ReadFile(size_t index, absl::FunctionRef<void(uint64_t bytes)> report) {
    const ExportFile& file = files_[index];
    const uint64_t before = read_;
    LineReader lines(file.path);
    for (;;) {
      if (Interrupted()) return Unfinished(absl::CancelledError("interrupted"));
      auto line = lines.Next();
      if (absl::IsInvalidArgument(line.status())) return Abandon(lines.place(), line.status());
      if (!line.ok())
        return Unfinished(
            absl::UnavailableError(absl::StrCat(file.path, ": ", line.status().message())));
      if (line->empty()) break;
      if (++read_ % kItemsPerRequest == 0) report(lines.bytes_read());
      const absl::StatusOr<std::string> key = TreeKeyOfLine(target_, *line);
      if (!key.ok()) return Abandon(lines.place(), key.status());
      const absl::Status added = sorter_.Add(*key, {*std::move(line), index, lines.line()});
      if (!added.ok()) return Unfinished(added);
    }
    if (!file.items.has_value() || *file.items == read_ - before) return absl::OkStatus();
    return Abandon(lines.place(), absl::DataLossError(absl::StrCat(
                                      "the file ends after ", Count(read_ - before, "item"),
                                      ", but the manifest says ", *file.items)));
  }

  absl::Status SendAll() {
    Progress progress("importing", "items", session_.progress);
    const uint64_t resumed_at = stored_;
    while (next_.has_value()) {
      if (++taken_ > stored_) {
        pending_bytes_ += next_->text.size();
        pending_.push_back(*std::move(next_));
      }
      RETURN_IF_ERROR(Advance());
      while (pending_.size() >= kItemsPerRequest || pending_bytes_ >= kBytesPerRequest) {
        RETURN_IF_ERROR(Send());
        progress.SetShare(stored_, read_, stored_ - std::min(resumed_at, stored_));
      }
    }
    while (!pending_.empty()) RETURN_IF_ERROR(Send());
    return Send();  // without items, which completes the table
  }

  absl::Status Send() {
    const uint64_t offset = taken_ - pending_.size();
    dynamodb::JsonWriter body;
    body.Text("TableName", table_).Text("Source", source_).Number("Offset", offset).Array("Items");
    for (const PlacedLine& line : pending_) body.Raw({}, line.text);
    const auto response = CallPatiently(api_, "HexadImportItems", body.Finish());
    if (dynamodb::ErrorType(response.status()) == dynamodb::kValidationError && !pending_.empty()) {
      const PlacedLine& invalid = pending_.front();
      return Abandon(absl::StrCat(files_[invalid.file].path, ":", invalid.line), response.status());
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
  LineSorter sorter_;
  std::string source_;
  dynamodb::Table target_;  // only its name and key
  std::vector<ExportFile> files_;
  std::optional<PlacedLine> next_;  // the first that is not taken
  uint64_t read_ = 0;               // from the files
  uint64_t taken_ = 0;              // from the sorter
  uint64_t stored_ = 0;
  std::deque<PlacedLine> pending_;  // the last ones that were taken
  size_t pending_bytes_ = 0;
};

}  // namespace

absl::Status RunImport(const Session& session, const std::string& volume,
                       const ImportOptions& options) {
  ASSIGN_OR_RETURN(nlohmann::json definition, DefinitionOf(options));
  ASSIGN_OR_RETURN(const Export source, FindExport(options.path));
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(dynamodb::ApiClient api, ConnectToTables(launcher.dir(), volume));
  ASSIGN_OR_RETURN(LineSorter sorter, LineSorter::Create());
  ASSIGN_OR_RETURN(const uint64_t items,
                   Importer(session, api, options.table, std::move(sorter))
                       .Run(source, CreateRequestOf(std::move(definition), options.table)));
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
