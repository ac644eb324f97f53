// What `hexad init` packs for one host and `hexad join` installs: a tar archive with the files of
// /etc/hexad, and a manifest that lists them with their checksums (docs/reference/formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/hosts/tar.h"
#include "servers/settings/clone_policy.h"

namespace hexad::launcher {

inline constexpr size_t kMaxBundleBytes = size_t{1} << 20;
inline constexpr char kManifestFile[] = "bundle.json";

struct Manifest {
  uint64_t deployment = 0;  // Deployment::id
  int serial = 0;
  std::string host;
  std::map<std::string, uint64_t> checksums = {};  // by path
  std::vector<uint64_t> lineage = {};  // Deployment::lineage; empty from release 0.2.0 and before
  std::string renamed_from = {};
  servers::ClonePolicy clones = {};

  // False if two copies of the directory made them. REQUIRES: `earlier` has no higher serial.
  bool MayDescendFrom(const Manifest& earlier) const;
  // The systemd units to enable. They follow from the files in env/.
  std::set<std::string> Units() const;
};

// The unit that reads this file, such as hexad-node@n1 for env/n1. Empty if there is no single one.
std::string UnitOfFile(const std::string& path);

struct Bundle {
  Manifest manifest;
  TarFiles files;  // including the manifest's
};

// Adds the manifest, with the checksums of `files`.
std::string EncodeBundle(Manifest manifest, TarFiles files);

// INVALID_ARGUMENT says what is wrong. The result has only paths that /etc/hexad may contain.
absl::StatusOr<Bundle> DecodeBundle(std::string_view archive);
absl::StatusOr<Manifest> DecodeManifest(const std::string& text);

}  // namespace hexad::launcher
