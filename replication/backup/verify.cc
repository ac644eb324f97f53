#include "replication/backup/verify.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/log/boxcar.h"
#include "quorum/whole_page.h"
#include "replication/core/page_fold.h"

namespace hexad::backup {
namespace {

constexpr size_t kFoldBytes = size_t{8} << 20;

// One state of the volume in scratch pages.
class ScratchVolume {
 public:
  explicit ScratchVolume(ScratchPages& pages) : pages_(pages) {}

  absl::Status Load(const SeriesReader& series, const ImageIndex& index) {
    page_size_ = index.page_size;
    chunk_pages_ = index.chunk_pages;
    written_.clear();
    RETURN_IF_ERROR(pages_.Truncate(page_size_, PageNo(0)));
    return series.ReadChunks(index, index.chunks, [&](const Chunk& chunk, const ChunkPages& pages) {
      absl::Status status;
      for (uint32_t i = 0; status.ok() && i < pages.size(); ++i) {
        if (!pages[i].empty()) status = Write(PageNo(chunk.name.first_page.value() + i), pages[i]);
      }
      return status;
    });
  }

  absl::Status Apply(const Commits& commits) {
    mirror::PageFold fold(page_size_);
    for (const BytesRef& run : commits.records) {
      quorum::RecordCursor cursor(run.view());
      for (quorum::RecordView record; cursor.Next(record);) {
        fold.Add(record);
        if (fold.page_count() * page_size_ < kFoldBytes) continue;
        RETURN_IF_ERROR(Apply(std::exchange(fold, mirror::PageFold(page_size_))));
      }
    }
    return Apply(fold);
  }

  // The first page of the first chunk that differs; nothing if all are equal.
  absl::StatusOr<std::optional<PageNo>> FindDifference(const ImageIndex& index) {
    if (index.page_size != page_size_) return PageNo(0);
    std::map<uint64_t, uint64_t> expected;  // digests by first page
    for (const uint64_t first : written_) {
      for (uint64_t page = first; page < first + chunk_pages_; ++page) {
        expected.emplace(page - page % index.chunk_pages, 0);
      }
    }
    for (const Chunk& chunk : index.chunks) expected[chunk.name.first_page.value()] = chunk.digest;
    for (const auto& [first, digest] : expected) {
      std::vector<compute::PageDigest> digests(index.chunk_pages);
      for (uint64_t i = 0; i < digests.size() && first + i <= UINT32_MAX; ++i) {
        ASSIGN_OR_RETURN(const auto page, pages_.Read(PageNo(static_cast<uint32_t>(first + i))));
        digests[i].checksum = quorum::PageChecksum(page);
      }
      if (ChunkDigest(digests) != digest) return PageNo(static_cast<uint32_t>(first));
    }
    return std::nullopt;
  }

 private:
  absl::Status Write(PageNo page, std::string_view bytes) {
    written_.insert(page.value() - page.value() % chunk_pages_);
    return pages_.Write(page, bytes);
  }

  absl::Status Apply(const mirror::PageFold& fold) {
    std::vector<compute::PageSnapshot> before;
    for (const PageNo page : fold.PagesToRead()) {
      ASSIGN_OR_RETURN(auto bytes, pages_.Read(page));
      before.push_back({std::move(bytes), Lsn()});
    }
    absl::Status status;
    if (const auto from = fold.truncated_from()) status = pages_.Truncate(page_size_, *from);
    absl::Status built =
        fold.Build(before, [&](PageNo page, const std::string*, const std::string& after) {
          if (status.ok()) status = Write(page, after);
        });
    return status.ok() ? built : status;
  }

  ScratchPages& pages_;
  uint32_t page_size_ = 0;
  uint32_t chunk_pages_ = 1;
  std::set<uint64_t> written_;  // first pages of chunks
};

class Verifier {
 public:
  Verifier(const SeriesReader& series, const Catalog& catalog, ScratchPages& scratch,
           const std::function<void(const Verified&)>& report)
      : series_(series), catalog_(catalog), scratch_(scratch), report_(report) {}

  absl::StatusOr<Verified> Run(VerifyDepth depth) {
    CheckContinuity();
    std::span<const ImageName> images = catalog_.images();
    if (depth == VerifyDepth::kNewest) images = images.last(std::min<size_t>(images.size(), 2));
    absl::Status status;
    if (depth == VerifyDepth::kListing) {
      status = series_.ListChunks(kChunkDirectory,
                                  [&](const ChunkName& name) { good_.push_back(name); });
      std::ranges::sort(good_);
    } else if (images.size() > 1) {
      const auto newest = series_.ReadIndex(images.back());
      status = newest.ok() ? scratch_.CheckRoom(newest->bytes())
                           : Note(PathOf(images.back()), newest.status());
    }
    for (const ImageName& image : images) {
      if (!status.ok()) return status;
      const bool compares = depth == VerifyDepth::kAll || &image != &images.front();
      status = Note(PathOf(image), CheckImage(image, depth, compares));
      ++result_.images;
      report_(result_);
    }
    const bool has_start = depth == VerifyDepth::kNewest && !images.empty();
    if (status.ok() && depth != VerifyDepth::kListing) {
      status = ReadOtherLog(has_start ? images.front().id.read_to : Lsn::None());
    }
    if (status.ok()) status = KeepProblemsOfListedObjects();
    if (!status.ok()) return status;
    return result_;
  }

 private:
  // Damage is a finding about `path`; any other error ends the check.
  absl::Status Note(const std::string& path, const absl::Status& status) {
    if (!absl::IsDataLoss(status) && !absl::IsUnimplemented(status)) return status;
    const std::optional<std::string> bad = BadObjectOf(status);
    const bool is_of_log = bad.has_value() && ParseLogName(*bad).has_value();
    problems_.emplace(is_of_log ? *bad : path, status.message());
    return absl::OkStatus();
  }

  // Where the oldest image is that is not kept for a snapshot alone.
  Lsn WindowStart() const {
    std::set<ImageName> of_snapshots;
    for (const SnapshotName& snapshot : catalog_.snapshots()) {
      if (const auto plan = catalog_.PlanFor(snapshot.lsn)) of_snapshots.insert(plan->image);
    }
    for (const ImageName& image : catalog_.images()) {
      if (!of_snapshots.contains(image) || image == catalog_.images().back()) {
        return image.id.read_to;
      }
    }
    return Lsn::None();
  }

  // Where the plan for a state breaks off. REQUIRES: it cannot be restored.
  Lsn MissingBefore(Lsn state) const {
    while (const LogName* object = catalog_.StepBack(state).object) state = object->after;
    return state;
  }

  // Expiry deletes log in any order, so there can be holes before the window. Later log that a
  // backtrack has based on such a hole is no finding either.
  void CheckContinuity() {
    const std::vector<LogName>& log = catalog_.log();
    const Lsn window = WindowStart();
    Lsn covered;
    for (const LogName& object : log) {
      const bool follows_a_hole =
          &object != &log.front() && object.prev > std::max(covered, window);
      covered = object.last;
      if (!follows_a_hole || !object.has_commits() || catalog_.CanRestore(object.last)) continue;
      if (MissingBefore(object.last) < window) continue;
      problems_.emplace(
          PathOf(object),
          absl::StrCat("the log before ", series_.FullName(PathOf(object)), " is missing"));
    }
    // A gap or the start is followed by an image, which may not be finished yet.
    if (!log.empty() && !catalog_.CanRestore(log.back().final_state())) {
      problems_.emplace(kImageDirectory,
                        absl::StrCat("the newest state, LSN ", log.back().final_state().value(),
                                     ", cannot be restored: no image leads to it"));
    }
    for (const SnapshotName& snapshot : catalog_.snapshots()) {
      if (catalog_.CanRestore(snapshot.lsn)) continue;
      problems_.emplace(PathOf(snapshot),
                        absl::StrCat("snapshot ", snapshot.name, " cannot be restored"));
    }
  }

  absl::Status CheckImage(const ImageName& name, VerifyDepth depth, bool compares) {
    ASSIGN_OR_RETURN(const auto index, series_.ReadIndex(name));
    std::vector<Chunk> unread;
    for (const Chunk& chunk : index.chunks) {
      if (!std::ranges::binary_search(good_, chunk.name)) unread.push_back(chunk);
    }
    if (depth == VerifyDepth::kListing) {
      if (unread.empty()) return absl::OkStatus();
      return absl::DataLossError(
          absl::StrCat("object ", series_.FullName(PathOf(unread.front().name)), " is missing"));
    }
    absl::Status status = series_.ReadChunks(index, unread, [&](const Chunk&, const ChunkPages&) {
      ++result_.chunks;
      report_(result_);
      return absl::OkStatus();
    });
    if (!status.ok()) return status;
    good_.clear();
    for (const Chunk& chunk : index.chunks) good_.push_back(chunk.name);
    std::ranges::sort(good_);
    return compares ? Compare(name, index) : absl::OkStatus();
  }

  absl::Status Compare(const ImageName& name, const ImageIndex& index) {
    const std::optional<Plan> plan = catalog_.PlanFor(name.lsn, /*images_below=*/name.lsn);
    if (!plan.has_value()) return absl::OkStatus();  // it follows a gap, or is the oldest
    std::optional<LogPosition> from = std::exchange(loaded_, std::nullopt);
    if (!from.has_value() || from->lsn != plan->image.lsn) {
      const auto base = series_.ReadIndex(plan->image);
      absl::Status status = base.ok() ? volume_.Load(series_, *base) : base.status();
      if (!status.ok()) return Note(PathOf(plan->image), status);
      from = base->position;
    }
    absl::Status status =
        series_.Replay(plan->log, *from, plan->state, [&](const Commits& commits) {
          report_(result_);
          return volume_.Apply(commits);
        });
    if (!status.ok()) return status;
    replayed_.insert(plan->log.begin(), plan->log.end());
    result_.log_objects = replayed_.size();
    ASSIGN_OR_RETURN(const auto difference, volume_.FindDifference(index));
    ++result_.compared_images;
    if (difference.has_value()) {
      return absl::DataLossError(absl::StrCat(
          "image ", series_.FullName(PathOf(name)),
          " differs from the replayed log, in the chunk of page ", difference->value()));
    }
    loaded_ = index.position;
    return absl::OkStatus();
  }

  absl::Status ReadOtherLog(Lsn from) {
    std::vector<LogName> names;
    for (const LogName& name : catalog_.log()) {
      if (name.last >= from && !replayed_.contains(name)) names.push_back(name);
    }
    for (std::span<const LogName> rest = names; !rest.empty();) {
      const absl::Status status = series_.ReadLog(rest, [&](const LogName&, const Commits&) {
        rest = rest.subspan(1);
        ++result_.log_objects;
        report_(result_);
        return absl::OkStatus();
      });
      if (status.ok()) break;
      RETURN_IF_ERROR(Note(PathOf(rest.front()), status));
      rest = rest.subspan(1);
    }
    return absl::OkStatus();
  }

  absl::Status KeepProblemsOfListedObjects() {
    if (problems_.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const auto now, series_.ReadCatalog());
    for (const auto& [path, problem] : problems_) {
      const auto log = ParseLogName(path);
      const auto image = ParseImageName(path);
      if (log.has_value() && !std::ranges::binary_search(now.log(), *log)) continue;
      if (image.has_value() && !std::ranges::binary_search(now.images(), *image)) continue;
      const bool is_new = std::ranges::count(result_.problems, problem) == 0;
      if (is_new && result_.problems.size() < Verified::kMaxProblems)
        result_.problems.push_back(problem);
    }
    return absl::OkStatus();
  }

  const SeriesReader& series_;
  const Catalog& catalog_;
  ScratchPages& scratch_;
  const std::function<void(const Verified&)>& report_;
  ScratchVolume volume_{scratch_};
  std::optional<LogPosition> loaded_;  // the state in `volume_`
  std::vector<ChunkName> good_;  // sorted: all that are listed, or those of the last intact image
  std::set<LogName> replayed_;
  std::map<std::string, std::string> problems_;  // by the log object, index or snapshot concerned
  Verified result_;
};

template <class T>
std::vector<T> SampleOf(const std::vector<T>& all, uint64_t random) {
  const size_t stride = std::clamp<size_t>(all.size() / 16, 1, 100);
  std::vector<T> sample;
  for (size_t i = random % stride; i < all.size(); i += stride) sample.push_back(all[i]);
  return sample;
}

absl::Status ReadSample(const SeriesReader& series, const Plan& plan, uint64_t random,
                        Verified& read) {
  ASSIGN_OR_RETURN(const auto index, series.ReadIndex(plan.image));
  const std::vector<Chunk> chunks = SampleOf(index.chunks, random);
  const std::vector<LogName> log = SampleOf(plan.log, random);
  read = {.problems = {}, .images = 1, .chunks = chunks.size(), .log_objects = log.size()};
  const auto ignore = [](const auto&, const auto&) { return absl::OkStatus(); };
  absl::Status status = series.ReadChunks(index, chunks, ignore);
  return status.ok() ? series.ReadLog(log, ignore) : status;
}

}  // namespace

absl::StatusOr<Verified> Verify(const SeriesReader& series, VerifyDepth depth,
                                ScratchPages& scratch,
                                const std::function<void(const Verified&)>& report) {
  const auto info = series.ReadInfo();
  auto catalog = info.ok() ? series.ReadCatalog() : info.status();
  if (!catalog.ok()) return catalog.status();
  // A lifecycle rule deletes what has expired in no safe order.
  if (const std::optional<SeriesInfo>& known = *info) {
    const Expired expired = FindExpired(*catalog, known->keep);
    catalog = catalog->Without(expired.log, expired.images);
  }
  auto verified = Verifier(series, *catalog, scratch, report).Run(depth);
  if (std::string lost = FindLostTail(*catalog, *info); verified.ok() && !lost.empty()) {
    verified->problems.push_back(std::move(lost));
  }
  return verified;
}

absl::StatusOr<Verified> VerifySample(const SeriesReader& series, uint64_t random) {
  ASSIGN_OR_RETURN(const auto catalog, series.ReadCatalog());
  const std::optional<Plan> plan =
      catalog.log().empty() ? std::nullopt : catalog.PlanFor(catalog.log().back().final_state());
  if (!plan.has_value()) return Verified{.problems = {"the newest state cannot be restored"}};
  Verified verified;
  absl::Status status = ReadSample(series, *plan, random, verified);
  if (!status.ok() && !BadObjectOf(status).has_value()) return status;
  if (!status.ok()) verified.problems.emplace_back(status.message());
  return verified;
}

}  // namespace hexad::backup
