#include "cli/dynamodb/export_files.h"

#include <filesystem>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/dynamodb/line_reader.h"
#include "cli/format.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/values/json_reader.h"
#include "process/line_file.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

namespace fs = std::filesystem;

absl::Status UnusableExport(
    const std::string& path, const std::string& why,
    const std::string& next = "copy the whole export again, with aws s3 sync") {
  return process::WrongUsage({"cannot import " + process::Quoted(path), why, next});
}

absl::StatusOr<std::set<fs::path>> FilesBelow(const std::string& directory) {
  std::set<fs::path> files;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error); !error && at != fs::end(at);
       at.increment(error)) {
    if (at->path().filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else {
      files.insert(at->path());
    }
    if (files.size() > kMaxExportFiles)
      return UnusableExport(directory, "it has more than 100,000 files",
                            "name the export's own directory");
  }
  if (error) return UnusableExport(directory, error.message(), "check the path");
  return files;
}

// Only the summary shows that the list of files has lost whole lines.
absl::Status CheckAgainstSummary(const fs::path& manifest, const std::vector<ExportFile>& files) {
  const fs::path summary = manifest.parent_path() / kSummaryManifest;
  std::error_code error;
  if (!fs::exists(summary, error) && !error) return absl::OkStatus();
  ASSIGN_OR_RETURN(const process::LineFile file, process::ReadLineFile(summary));
  std::string text;
  for (const process::Line& line : file.lines) text += line.text;
  uint64_t listed = 0;
  for (const ExportFile& one : files) listed += one.items.value_or(0);
  uint64_t exported = 0;
  const absl::Status parsed = dynamodb::Json::Parse(text, [&](dynamodb::Json json) {
    exported = static_cast<uint64_t>(json["itemCount"].integer());
    return absl::OkStatus();
  });
  if (!parsed.ok()) return UnusableExport(summary, "it is not JSON");
  if (listed >= exported) return absl::OkStatus();
  return UnusableExport(manifest,
                        absl::StrCat("it lists ", Count(listed, "item"), ", but ", kSummaryManifest,
                                     " says ", exported),
                        "copy the export again; if you left items out on purpose, delete " +
                            process::Quoted(summary));
}

// Keys are those of the bucket, so only their last part is used. A file may have been unpacked.
absl::StatusOr<std::vector<ExportFile>> FilesInManifest(const fs::path& manifest) {
  std::vector<ExportFile> files;
  const auto add = [&](dynamodb::Json json) {
    if (!json["dataFileS3Key"] || !json["itemCount"])
      return absl::InvalidArgumentError("it lacks dataFileS3Key or itemCount");
    if (files.size() == kMaxExportFiles)
      return absl::InvalidArgumentError("it lists more than 100,000 files");
    const fs::path packed =
        manifest.parent_path() / "data" / fs::path(json["dataFileS3Key"].text()).filename();
    const fs::path plain = fs::path(packed).replace_extension();
    std::error_code error;
    files.push_back({!fs::exists(packed, error) && fs::exists(plain, error) ? plain : packed,
                     json["itemCount"].integer()});
    return absl::OkStatus();
  };
  for (LineReader lines(manifest);;) {
    const auto line = lines.Next();
    if (line.ok() && line->empty()) break;
    const absl::Status added = line.ok() ? dynamodb::Json::Parse(*line, add) : line.status();
    if (!added.ok()) return UnusableExport(lines.place(), std::string(added.message()));
  }
  RETURN_IF_ERROR(CheckAgainstSummary(manifest, files));
  return files;
}

absl::StatusOr<std::vector<ExportFile>> FilesInDirectory(const std::string& directory) {
  const fs::path parent = fs::path(directory) / "..";
  std::error_code error;
  const bool is_data = fs::equivalent(directory, parent / "data", error);
  if (is_data && fs::exists(parent / kFileManifest, error))
    return FilesInManifest(fs::weakly_canonical(parent / kFileManifest, error));
  ASSIGN_OR_RETURN(const std::set<fs::path> all, FilesBelow(directory));
  bool needs_manifest = is_data && fs::exists(parent / kStartedFile, error);
  std::vector<fs::path> manifests;
  std::vector<ExportFile> files;
  for (const fs::path& path : all) {
    if (path.filename() == kFileManifest) manifests.push_back(path);
    needs_manifest = needs_manifest || path.filename() == kStartedFile ||
                     path.filename() == kSummaryManifest || path.filename() == "AWSDynamoDB";
    const bool has_items =
        path.extension() == ".json" || path.extension() == ".jsonl" || path.extension() == ".gz";
    if (has_items && !path.filename().string().starts_with("manifest-")) files.push_back({path});
  }
  if (manifests.size() > 1)
    return UnusableExport(directory, "it has several exports",
                          "name one, such as " + process::Quoted(manifests.back().parent_path()));
  if (manifests.size() == 1) return FilesInManifest(manifests.front());
  if (needs_manifest)
    return UnusableExport(directory, "it lacks manifest-files.json, so it may lack data too",
                          "repeat the export, or copy all of it again");
  return files;
}

}  // namespace

absl::StatusOr<Export> FindExport(const std::string& path) {
  Export found;
  std::error_code error;
  ASSIGN_OR_RETURN(found.files, fs::is_regular_file(path, error) ? std::vector<ExportFile>{{path}}
                                                                 : FilesInDirectory(path));
  if (found.files.empty()) return UnusableExport(path, "it has no data file");
  std::string identity;
  for (ExportFile& file : found.files) {
    if (file.path.ends_with(".ion.gz") || file.path.ends_with(".ion"))
      return UnusableExport(file.path, "it is Amazon Ion", "export the table as DYNAMODB_JSON");
    file.bytes = fs::file_size(file.path, error);
    if (error)
      return UnusableExport(file.path, error.message(),
                            "copy all files of a full export; incremental ones are not supported");
    found.bytes += file.bytes;
    absl::StrAppend(&identity, fs::path(file.path).filename().string(), "/", file.bytes, "/",
                    fs::last_write_time(file.path, error).time_since_epoch().count(), "/");
  }
  const fs::path definition =
      fs::path(found.files.front().path).parent_path().parent_path() / kDefinitionFile;
  if (found.files.front().items.has_value() && fs::exists(definition, error))
    found.definition_file = definition;
  found.fingerprint = absl::BytesToHexString(dynamodb::KeyHash(identity));
  return found;
}

}  // namespace hexad::cli
