#include "cli/dynamodb/export_writer.h"

#include <libdeflate.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "cli/dynamodb/export_files.h"
#include "cli/dynamodb/line_reader.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "quorum/base/check.h"
#include "replication/store/durable_file.h"

namespace hexad::cli {
namespace {

constexpr size_t kStoredBytesPerFile = size_t{8} << 20;
constexpr unsigned kMaxExportThreads = 4;

// With its zeros written out, a number can make the line longer than an import accepts.
std::string ExportLineOf(const dynamodb::Item& item) {
  std::string line;
  for (const dynamodb::NumberFormat format : {dynamodb::FormatNumber, dynamodb::FormatScientific}) {
    dynamodb::JsonWriter out;
    WriteItem(out, "Item", item, format);
    line = out.Finish();
    if (line.size() < LineReader::kMaxLineBytes / 2) break;
  }
  return line;
}

std::string Gzip(const std::string& text) {
  const std::unique_ptr<libdeflate_compressor, void (*)(libdeflate_compressor*)> compressor(
      libdeflate_alloc_compressor(1), libdeflate_free_compressor);
  INVARIANT(compressor != nullptr);
  std::string packed(libdeflate_gzip_compress_bound(compressor.get(), text.size()), '\0');
  packed.resize(libdeflate_gzip_compress(compressor.get(), text.data(), text.size(), packed.data(),
                                         packed.size()));
  INVARIANT(!packed.empty());
  return packed;
}

absl::StatusOr<std::string> Md5Of(const std::string& bytes) {
  std::array<uint8_t, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) != 1)
    return absl::UnavailableError("OpenSSL refuses MD5, which the manifest needs");
  return std::string(digest.begin(), digest.begin() + size);
}

absl::Status SyncExportDirectory(const std::filesystem::path& path) {
  return absl::ErrnoToStatus(backup::SyncDirectory(path), "cannot sync " + path.string());
}

}  // namespace

ExportWriter::~ExportWriter() {
  under_way_.clear();
  // In reverse, so that _started outlasts the data.
  for (; !to_delete_.empty(); to_delete_.pop_back()) {
    std::error_code error;
    // Somebody may have put files of their own into the top directory.
    if (to_delete_.back() != directory_) {
      std::filesystem::remove_all(to_delete_.back(), error);
    } else if (std::filesystem::is_empty(directory_, error)) {
      std::filesystem::remove(directory_, error);
    }
    if (!error) continue;
    std::cerr << "warning: cannot delete " << to_delete_.back() << ": " << error.message() << "\n";
    return;
  }
}

absl::Status ExportWriter::Begin() {
  std::error_code error;
  const bool is_new = std::filesystem::create_directories(directory_, error);
  // Of two exports into one directory, only one creates data/.
  const bool is_ours = !error && std::filesystem::is_empty(directory_, error) &&
                       std::filesystem::create_directory(directory_ / "data", error);
  if (!is_ours) {
    return process::WrongUsage({"cannot export to " + process::Quoted(directory_),
                                error ? error.message() : "it is not empty",
                                "name a new directory, or delete this one"});
  }
  if (is_new) to_delete_.push_back(directory_);
  for (const char* name : {kStartedFile, "data", kDefinitionFile, kFileManifest, kSummaryManifest})
    to_delete_.push_back(directory_ / name);
  RETURN_IF_ERROR(process::WriteFileAtomically(directory_ / kStartedFile, ""));
  return SyncExportDirectory(directory_);
}

absl::StatusOr<ExportWriter::WrittenFile> ExportWriter::WriteDataFile(
    const std::filesystem::path& path, const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& stored : items) {
    ASSIGN_OR_RETURN(const dynamodb::Item item, dynamodb::DecodeItem(stored));
    text.append(ExportLineOf(item)).push_back('\n');
  }
  const std::string packed = Gzip(text);
  ASSIGN_OR_RETURN(const std::string md5, Md5Of(packed));
  RETURN_IF_ERROR(process::WriteFileAtomically(path, packed));
  const nlohmann::ordered_json line = {{"itemCount", items.size()},
                                       {"md5Checksum", absl::Base64Escape(md5)},
                                       {"etag", absl::BytesToHexString(md5)},
                                       {"dataFileS3Key", "data/" + path.filename().string()}};
  return WrittenFile{line.dump() + "\n", packed.size()};
}

absl::Status ExportWriter::AwaitFiles(size_t left) {
  while (under_way_.size() > left) {
    const absl::StatusOr<WrittenFile> file = under_way_.front().get();
    under_way_.pop_front();
    RETURN_IF_ERROR(file.status());
    manifest_ += file->manifest_line;
    file_bytes_ += file->bytes;
  }
  return absl::OkStatus();
}

absl::Status ExportWriter::StartFile() {
  if (files_ == kMaxExportFiles)
    return absl::ResourceExhaustedError("an export has at most 100,000 files, or about 800 GB");
  RETURN_IF_ERROR(
      AwaitFiles(std::clamp(std::thread::hardware_concurrency(), 1U, kMaxExportThreads) - 1));
  const std::filesystem::path path =
      directory_ / "data" / absl::StrFormat("%06d.json.gz", files_++);
  under_way_.push_back(
      std::async(std::launch::async, WriteDataFile, path, std::exchange(batch_, {})));
  batch_bytes_ = 0;
  return absl::OkStatus();
}

absl::Status ExportWriter::Add(std::string item) {
  ++items_;
  batch_bytes_ += item.size();
  batch_.push_back(std::move(item));
  return batch_bytes_ < kStoredBytesPerFile ? absl::OkStatus() : StartFile();
}

absl::Status ExportWriter::Finish(const std::string& definition, nlohmann::ordered_json summary) {
  if (!batch_.empty() || files_ == 0) RETURN_IF_ERROR(StartFile());
  RETURN_IF_ERROR(AwaitFiles(0));
  RETURN_IF_ERROR(SyncExportDirectory(directory_ / "data"));
  RETURN_IF_ERROR(process::WriteFileAtomically(directory_ / kDefinitionFile, definition + "\n"));
  summary.update({{"version", "2020-06-30"},
                  {"manifestFilesS3Key", kFileManifest},
                  {"itemCount", items_},
                  {"outputFormat", "DYNAMODB_JSON"},
                  {"exportType", "FULL_EXPORT"}});
  RETURN_IF_ERROR(process::WriteFileAtomically(directory_ / kFileManifest, manifest_));
  RETURN_IF_ERROR(
      process::WriteFileAtomically(directory_ / kSummaryManifest, summary.dump() + "\n"));
  RETURN_IF_ERROR(SyncExportDirectory(directory_));
  to_delete_.clear();
  return absl::OkStatus();
}

}  // namespace hexad::cli
