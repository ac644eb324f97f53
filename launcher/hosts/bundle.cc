#include "launcher/hosts/bundle.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "process/status_macros.h"
#include "quorum/base/checksum.h"

namespace hexad::launcher {
namespace {

constexpr int kBundleFormat = 1;
constexpr std::string_view kServerEnvironment = "env/server-";

std::string HexText(uint64_t value) { return absl::StrCat(absl::Hex(value, absl::kZeroPad16)); }

uint64_t HexValue(const nlohmann::json& text) {
  uint64_t value = 0;
  if (!absl::SimpleHexAtoi(text.get<std::string>(), &value)) {
    throw nlohmann::json::other_error::create(501, "not a hexadecimal number", &text);
  }
  return value;
}

bool IsBundlePath(const std::string& path) {
  if (path == "topology.toml" || path == "computes") return true;
  if (!IsSafeTarPath(path) || std::ranges::count(path, '/') != 1) return false;
  const std::string directory = path.substr(0, path.find('/'));
  const std::string name = path.substr(directory.size() + 1);
  if (directory == "env") return path != kServerEnvironment;
  if (path == "server/password" || path == "dynamodb/keys") return true;
  const std::set<std::string> directories = {"node", "compute", "writer", "server", "dynamodb"};
  return directories.contains(directory) &&
         (name == "ca.crt" || name == "tls.crt" || name == "tls.key");
}

absl::StatusOr<Manifest> ManifestFromJson(const nlohmann::json& from) {
  if (const int format = from.at("format"); format != kBundleFormat) {
    return absl::InvalidArgumentError(absl::StrCat("it has format ", format,
                                                   " and this hexad reads format ", kBundleFormat,
                                                   "; install the release that ran hexad init"));
  }
  Manifest manifest{HexValue(from.at("deployment")), from.at("serial"), from.at("host")};
  const auto in_host = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == ':';
  };
  if (manifest.host.empty() || !std::ranges::all_of(manifest.host, in_host)) {
    return absl::InvalidArgumentError("its host name is invalid");
  }
  for (const auto& [path, checksum] : from.at("files").items()) {
    if (!IsBundlePath(path)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", absl::CHexEscape(path), "' does not belong in a bundle"));
    }
    manifest.checksums[path] = HexValue(checksum);
  }
  for (const nlohmann::json& id : from.value("lineage", nlohmann::json::array())) {
    manifest.lineage.push_back(HexValue(id));
  }
  manifest.renamed_from = from.value("renamed_from", "");
  if (from.contains("clones"))
    servers::ClonePolicyFields(process::JsonValue(&from["clones"], "clones"), manifest.clones);
  return manifest;
}

}  // namespace

std::string UnitOfFile(const std::string& path) {
  constexpr std::string_view kEnvironment = "env/";
  if (!path.starts_with(kEnvironment) || path == "env/server") return "";
  if (path == "env/compute") return "hexad-compute";
  if (path.starts_with(kServerEnvironment)) {
    return "hexad-server@" + path.substr(kServerEnvironment.size());
  }
  return "hexad-node@" + path.substr(kEnvironment.size());
}

bool Manifest::MayDescendFrom(const Manifest& earlier) const {
  const auto age = static_cast<size_t>(int64_t{serial} - earlier.serial);
  if (age >= lineage.size()) return age > 0 || checksums == earlier.checksums;
  return !earlier.lineage.empty() && lineage[lineage.size() - 1 - age] == earlier.lineage.back();
}

std::set<std::string> Manifest::Units() const {
  std::set<std::string> units;
  for (const auto& [path, checksum] : checksums) units.insert(UnitOfFile(path));
  if (checksums.contains("env/server")) units.insert("hexad-runner");  // it shares that file
  if (!clones.origins.empty()) units.insert("hexad-clones");
  units.erase("");
  return units;
}

std::string EncodeBundle(Manifest manifest, TarFiles files) {
  nlohmann::json out = {{"format", kBundleFormat},
                        {"deployment", HexText(manifest.deployment)},
                        {"serial", manifest.serial},
                        {"host", std::move(manifest.host)},
                        {"files", nlohmann::json::object()}};
  for (const auto& [path, contents] : files) out["files"][path] = HexText(Checksum(contents));
  for (const uint64_t id : manifest.lineage) out["lineage"].push_back(HexText(id));
  if (!manifest.renamed_from.empty()) out["renamed_from"] = manifest.renamed_from;
  out["clones"] =
      nlohmann::json::parse(process::WriteJson(manifest.clones, servers::ClonePolicyFields));
  files[kManifestFile] = out.dump(2) + "\n";
  return WriteTar(files);
}

absl::StatusOr<Manifest> DecodeManifest(const std::string& text) {
  try {
    return ManifestFromJson(nlohmann::json::parse(text));
  } catch (const std::exception& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(kManifestFile, " is damaged: ", absl::CHexEscape(error.what())));
  }
}

absl::StatusOr<Bundle> DecodeBundle(std::string_view archive) {
  if (archive.size() > kMaxBundleBytes) {
    return absl::InvalidArgumentError("it is larger than 1 MiB, the limit for a bundle");
  }
  ASSIGN_OR_RETURN(auto files, ReadTar(archive));
  for (const char* needed : {kManifestFile, "topology.toml", "computes", "env/compute"}) {
    if (!files.contains(needed)) {
      return absl::InvalidArgumentError(absl::StrCat("it lacks ", needed));
    }
  }
  ASSIGN_OR_RETURN(auto manifest, DecodeManifest(files.at(kManifestFile)));
  for (const auto& [path, checksum] : manifest.checksums) {
    if (!files.contains(path)) return absl::InvalidArgumentError("it lacks " + path);
    if (Checksum(files.at(path)) != checksum) {
      return absl::InvalidArgumentError(path + " does not match its checksum");
    }
  }
  for (const auto& [path, contents] : files) {
    if (path != kManifestFile && !manifest.checksums.contains(path)) {
      return absl::InvalidArgumentError(path + " is not listed in its manifest");
    }
  }
  return Bundle{std::move(manifest), std::move(files)};
}

}  // namespace hexad::launcher
