// VolumeHost as PageScans.
#include <utility>

#include "compute/host/volume_host.h"
#include "compute/io/scan_calls.h"

namespace hexad::compute {
namespace {

absl::StatusOr<ScanCalls::Source> SourceOfScan(VolumePages& pages, const PageScan& scan) {
  if (absl::Status status = pages.CheckReadPoint(scan.read_point); !status.ok()) return status;
  const VolumeCore& core = pages.core();
  const size_t pg = core.manifest().PgIndexOf(scan.pages.front());
  const bool can_read = !core.between_epochs() && pg < core.manifest().pgs.size();
  const Lsn complete_to = can_read ? core.CompleteTo(pg, scan.read_point) : Lsn::None();
  const auto question =
      pages.sources().QuestionFor(scan.pages.front(), scan.read_point, complete_to);
  if (complete_to.IsNone() || !question.has_value()) {
    return absl::UnavailableError(core.Where() + " has no log to scan just now");
  }
  ScanCalls::Source source{*question, {}};
  const PageSources::Pg& segments = *pages.sources().Find(question->to.pg);
  for (int i = 0; i < std::ssize(segments.membership.members); ++i) {
    if (segments.selector.CanAnswer(i, complete_to)) {
      source.members.push_back(segments.membership.members[i].node);
    }
  }
  return source;
}

}  // namespace

void VolumeHost::Scan(PageScan scan, Done done) {
  absl::StatusOr<ScanCalls::Source> source;
  Visit([&](PagedVolume& volume, Instant now, PagedEffects& out) {
    source = SourceOfScan(volume.pages(), scan);
    if (source.ok()) volume.pages().Pin(scan.read_point, now, out);
  });
  if (!source.ok()) return done(source.status());
  const auto unpin = [at = scan.read_point](PagedVolume& volume, Instant now, PagedEffects& out) {
    volume.pages().Unpin(at, now, out);
  };
  scan_calls_->Start(scan, *std::move(source),
                     [weak = Weak(), unpin, done = std::move(done)](auto scanned) {
                       if (const auto host = weak.lock()) host->Visit(unpin);
                       done(std::move(scanned));
                     });
}

}  // namespace hexad::compute
