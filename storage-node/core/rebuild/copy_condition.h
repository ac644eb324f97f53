// What a member has observed about one of its copies since it started. Nothing here is stored.
#pragma once

#include <algorithm>
#include <set>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::storage_node {

// Whether a copy stores boxcars as fast as its writer sends them.
class AppendPace {
 public:
  static constexpr Duration kRecent = Duration::Seconds(3);  // three heartbeats
  static constexpr Duration kMaxLag = Duration::Seconds(2);

  void Offered(Instant now) {
    active_until_ = now + kRecent;
    offered_at_ = now;
    waiting_since_ = std::min(waiting_since_, now);
  }
  // `committed`: the offered boxcar had its quorum before it was sent here, so it is a backlog.
  void Accepted(bool committed) {
    backlog_since_ = committed ? std::min(backlog_since_, offered_at_) : Instant::Never();
  }
  void Stored() { waiting_since_ = Instant::Never(); }

  bool IsActive(Instant now) const { return now < active_until_; }
  bool Lags(Instant now) const {
    const Instant since = std::min(waiting_since_, backlog_since_);
    return since != Instant::Never() && now - since > kMaxLag;
  }

 private:
  Instant active_until_;
  Instant offered_at_;
  Instant waiting_since_ = Instant::Never();
  Instant backlog_since_ = Instant::Never();
};

struct CopyCondition {
  AppendPace pace;
  std::set<PageNo> damaged_pages;
  std::set<PageNo> unwritable_pages;  // still unreadable after they were rewritten
  // Where a rebuild found that no peer has the log either; Max() if nowhere.
  Lsn lost_boxcar = Lsn::Max();  // a value of TimelineLog::whole_below()
  Lsn lost_branch = Lsn::Max();  // a value of TimelineLog::BranchesWholeTo()

  void MarkIntact(PageNo page) {
    damaged_pages.erase(page);
    unwritable_pages.erase(page);
  }
};

}  // namespace hexad::storage_node
