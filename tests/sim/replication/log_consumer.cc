#include "tests/sim/replication/log_consumer.h"

#include <vector>

#include "replication/follow/page_scanner.h"

namespace hexad::sim {

follow::FollowerOptions DrawFollowerOptions(Prng& prng) {
  follow::FollowerOptions options;
  if (!prng.OneIn(4)) options.pace = DrawUpTo(prng, Duration::Millis(150));
  options.buffer_bytes = size_t{2048} << prng.Below(6);
  options.request_bytes = 3 * kLargestBoxcarTarget;
  return options;
}

void LogConsumer::Run(Actor& actor, SimCluster& cluster) {
  SimSite site({actor, cluster});
  Prng& prng = actor.prng();
  const auto entry = site.cluster().Find(volume_);
  if (!entry.ok()) return;
  // As if another copy of the cluster had made that commit.
  if (stalls_ && position_.has_value() && prng.OneIn(12)) {
    position_->time = CommitTime(position_->time.value() + 1);
  }
  follow::FollowerOptions options = DrawFollowerOptions(prng);
  options.from = position_;
  if (stalls_ && prng.OneIn(6)) options.max_commit_bytes = 300;
  const auto reader = site.Follow(*entry, options);
  while (follow::CheckRunning(site).ok()) {
    if (stalls_ && prng.OneIn(25)) actor.SleepUpTo(Duration::Seconds(3));
    const follow::LogReader::State state = reader->state();
    checkers_.bounds.OnBuffered(state.buffered_bytes, options);
    waiting_for_ = state.waiting_for;
    const auto event = reader->Next(site.port().Now() + Duration::Millis(300));
    if (!event.has_value() || !actor.alive()) continue;
    if (const auto* jump = std::get_if<follow::Jump>(&*event)) {
      Take(actor, site, *jump, options.max_commit_bytes);
    } else if (const auto* commits = std::get_if<follow::Commits>(&*event)) {
      checkers_.followed.OnCommits(*commits, position_.value_or(follow::LogPosition()));
      MoveTo(commits->last);
    }
  }
}

void LogConsumer::Take(Actor& actor, SimSite& site, const follow::Jump& jump,
                       size_t max_commit_bytes) {
  actor.Say(absl::StrCat(Describe(), ", and jumps to ", jump.to.lsn.value(), "/",
                         jump.to.read_to.value(), ": ", follow::Describe(jump.cause)));
  checkers_.jumps.OnJump(jump, {position_, max_commit_bytes, observer_ != nullptr});
  MoveTo(jump.to);
  if (!actor.prng().OneIn(3)) return;
  const auto image = follow::PageScanner::Open(site, volume_, jump.to, "consumer");
  if (!image.ok()) return;
  const std::vector<PageNo> numbers = image->Written(0, UINT32_MAX);
  const auto read = image->Read(numbers);
  if (!read.ok()) return;
  ModelPages pages;
  for (size_t i = 0; i < numbers.size(); ++i) pages.Set(numbers[i], (*read)[i].page);
  checkers_.followed.OnImage(jump.to, pages.digest());
}

void LogConsumer::MoveTo(const follow::LogPosition& position) {
  position_ = position;
  const ModelCommit* const commit = checkers_.followed.OnPosition(position);
  if (commit != nullptr && observer_ != nullptr) observer_(commit->pages.digest());
}

std::string LogConsumer::Describe() const {
  if (!position_.has_value()) return "has no position " + waiting_for_;
  return absl::StrCat("is at LSN ", position_->lsn.value(), "/", position_->read_to.value(),
                      waiting_for_.empty() ? "" : ", ", waiting_for_);
}

}  // namespace hexad::sim
