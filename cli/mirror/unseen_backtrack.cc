#include "cli/mirror/unseen_backtrack.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "files/mount/lineage.h"
#include "files/overlay/base.h"
#include "process/status_macros.h"
#include "replication/core/roles.h"
#include "servers/engines/engine.h"

namespace hexad::cli {
namespace {

// Empty if the file is missing.
absl::StatusOr<std::istringstream> ReadLineageFile(compute::overlay::Base& files,
                                                   const std::string& path) {
  constexpr uint64_t kMaxBytes = 256;
  const auto found = files.FindPath(path);
  if (found.error == ENOENT || found.error == ENOTDIR) return std::istringstream();
  if (!found.ok()) return absl::ErrnoToStatus(found.error, "cannot find " + path);
  const auto text = files.Read(found.value.ino, 0, std::min(found.value.size, kMaxBytes));
  if (!text.ok()) return absl::ErrnoToStatus(text.error, "cannot read " + path);
  return std::istringstream(text.value);
}

// As classify_data decides it. The files are in docs/reference/formats.md.
absl::StatusOr<bool> HasEngineMissed(compute::overlay::Base& files, const std::string& engine,
                                     const quorum::Manifest& manifest, Lsn backtrack) {
  ASSIGN_OR_RETURN(std::istringstream lineage, ReadLineageFile(files, engine + "/lineage"));
  uint64_t timeline = 0;
  uint64_t known = 0;
  if (!(lineage >> timeline)) return false;
  if (timeline != manifest.timeline.value()) {
    const std::string path = absl::StrCat(engine, "/mirror-", mirror::FamilyOf(manifest).value(),
                                          "-", manifest.timeline.value());
    ASSIGN_OR_RETURN(lineage, ReadLineageFile(files, path));
  }
  lineage >> known;
  return known < backtrack.value();
}

}  // namespace

absl::StatusOr<bool> HasUnseenBacktrack(compute::Volume& volume) {
  const compute::VolumeStatus status = volume.Status();
  if (!status.history.has_value())
    return absl::UnavailableError("the history of volume " + status.name + " is unknown");
  const Lsn backtrack = compute::files::LastBacktrack(*status.history, status.vdl,
                                                      status.manifest.replication.complete_from);
  if (backtrack.IsNone()) return false;
  absl::Status failure;
  compute::overlay::Base files(volume.page_size(), [&](const std::vector<PageNo>& pages) {
    std::vector<std::string> images;
    for (const PageNo page : pages) {
      const auto read = volume.ReadPage(page, status.vdl);
      failure.Update(read.status());
      images.push_back(read.ok() ? read->page : "");
    }
    return images;
  });
  const bool has_files = files.Open() == 0;
  RETURN_IF_ERROR(failure);
  if (!has_files) return false;
  for (const servers::Engine& engine : servers::AllEngines()) {
    auto missed = HasEngineMissed(files, engine.name, status.manifest, backtrack);
    RETURN_IF_ERROR(failure);
    if (!missed.ok() || *missed) return missed;
  }
  return false;
}

}  // namespace hexad::cli
