// Pages that are damaged on every copy. Reads of them fail until a writer replaces them with zeros
// (docs/guides/cluster.md, "Damaged pages").
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/recovery/local_host.h"

namespace hexad::launcher {

struct LostPage {
  PageNo page;
  std::string file = {};    // empty if none is known
  uint64_t offset = 0;      // in `file`
  std::string remark = {};  // without a file
};

struct LostPages {
  std::string volume;
  absl::StatusOr<std::vector<LostPage>> pages;  // not empty; or why they cannot be listed
};

// Nodes report only the damage that they have met since they started.
enum class ScanScope : uint8_t { kDamagedVolumes, kAllVolumes };

// Reads every page of these volumes. Changes nothing.
absl::StatusOr<std::vector<LostPages>> FindLostPages(Launcher& launcher, ScanScope scope,
                                                     const ShowProgress& progress);

// Appends the pages to ZeroedPagesFile, then zeroes those that are still unreadable. Stops all
// writers if the volume has one.
absl::Status ZeroLostPages(Launcher& launcher, const std::string& volume,
                           const std::vector<LostPage>& pages);

// "page 7, at byte 8192 of /a/b"
std::string Describe(const LostPage& lost);
std::string ZeroedPagesFile(const ClusterDir& dir);

}  // namespace hexad::launcher
