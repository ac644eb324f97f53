#include "files/overlay/mount/snapshots.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "files/mount/mounted_files.h"

namespace hexad::compute::overlay {
namespace {

constexpr Duration kPollTimeout = Duration::Seconds(2);
constexpr std::chrono::milliseconds kReadRetry{100};

absl::StatusOr<quorum::PgPath> HistoryIn(VolumeStatus status) {
  if (status.history.has_value()) return *std::move(status.history);
  return absl::UnavailableError(
      absl::StrCat("the history of volume ", status.name, " is unknown: ", status.reason));
}

// A cached page of a volume replica serves every base at or after the page's last change. So a move
// of the base costs only the pages that have changed.
absl::StatusOr<std::shared_ptr<Volume>> OpenForBases(Cluster& cluster,
                                                     const files::OpenSpec& spec) {
  OpenOptions options = files::OptionsWithCaches(spec);
  options.read_only = options.follow = true;
  options.freshness = compute::Freshness::kAnnounced;  // the standby gets the rest as WAL
  options.reader_name = spec.reader_name;
  return cluster.Open(spec.volume, options);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Snapshots>> Snapshots::Open(const files::OpenSpec& spec,
                                                           Snapshot& first) {
  std::unique_ptr<Snapshots> snapshots(new Snapshots);
  snapshots->name_ = spec.volume;
  auto cluster = files::ConnectForMount(spec);
  if (!cluster.ok()) return cluster.status();
  snapshots->cluster_ = *std::move(cluster);
  auto volume = OpenForBases(*snapshots->cluster_, spec);
  if (!volume.ok()) return volume.status();
  snapshots->volume_ = *std::move(volume);

  const VolumeStatus status = snapshots->volume_->Status();
  const auto history = HistoryIn(status);
  if (!history.ok()) return history.status();
  snapshots->first_ = {history->path.timeline(), history->path.newest().first_lsn, status.vdl};
  auto view = snapshots->volume_->PinReadPointAt(status.vdl);  // waits for the hold
  if (!view.ok()) return view.status();
  auto base = snapshots->OpenBase(*std::move(view));
  if (!base.ok()) return base.status();
  first = *std::move(base);
  return snapshots;
}

// The hold on the current base covers the new one.
absl::StatusOr<Snapshot> Snapshots::Take() { return OpenBase(volume_->PinReadPoint()); }

absl::StatusOr<Snapshot> Snapshots::OpenBase(std::shared_ptr<const ReadView> view) {
  const Lsn lsn = view->read_point();
  auto base = std::make_shared<Base>(
      volume_->page_size(), [this, view = std::move(view)](const std::vector<PageNo>& pages) {
        return ReadPages(pages, view->read_point());
      });
  if (base->Open() == 0) return Snapshot{std::move(base), lsn, files::SteadyNow()};
  const std::string problem = base->problem();
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", name_, " cannot be mounted at LSN ", lsn.value(), ": ",
                   problem.empty() ? "its first page is unreadable" : problem));
}

// Through a new handle, because an open one may answer from an earlier poll.
absl::Status Snapshots::Check() {
  if (backtracked_) return absl::OkStatus();
  const auto volume = cluster_->Open(name_, OpenOptions::ForInspection(kPollTimeout));
  if (!volume.ok()) return volume.status();
  const auto history = HistoryIn((*volume)->Status());
  if (!history.ok()) return history.status();
  if (WasBacktracked(first_, *history) && !backtracked_.exchange(true)) {
    spdlog::warn("volume {} was backtracked or replaced; this replica must restart", name_);
  }
  return absl::OkStatus();
}

void Snapshots::Close() {
  is_closed_ = true;
  volume_->Close();
}

bool Snapshots::IsFinal(const absl::Status& failure) {
  const std::string why(failure.message());
  if (is_closed_) return true;
  if (absl::IsOutOfRange(failure) || absl::IsNotFound(failure) ||
      UserErrorOf(failure) == UserError::kFenced) {
    if (!hold_lost_.exchange(true)) spdlog::error("the base is no longer readable: {}", why);
    return true;
  }
  if (absl::IsDataLoss(failure)) {
    spdlog::error("a page of the base is lost: {}", why);
    return true;
  }
  if (!is_stalled_.exchange(true)) spdlog::warn("cannot read the base; retrying: {}", why);
  return false;
}

std::vector<std::string> Snapshots::ReadPages(const std::vector<PageNo>& pages, Lsn read_point) {
  using Pages = std::vector<absl::StatusOr<PageSnapshot>>;
  for (;;) {
    const auto done = std::make_shared<std::promise<Pages>>();
    std::future<Pages> future = done->get_future();
    volume_->ReadPages(pages, read_point, [done](Pages read) { done->set_value(std::move(read)); });
    Pages read = future.get();
    std::vector<std::string> images(pages.size());
    const auto failed = std::ranges::find_if(read, [](const auto& page) { return !page.ok(); });
    if (failed == read.end()) {
      if (is_stalled_.exchange(false)) spdlog::info("the base is readable again");
      for (size_t i = 0; i < read.size(); ++i) images[i] = std::move(read[i]->page);
      return images;
    }
    if (IsFinal(failed->status())) return images;
    std::this_thread::sleep_for(kReadRetry);
  }
}

}  // namespace hexad::compute::overlay
