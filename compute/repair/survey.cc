#include "compute/repair/survey.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "compute/io/gather.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/tolerance.h"
#include "compute/repair/core/voters.h"
#include "compute/repair/repair_registers.h"

namespace hexad::compute {
namespace {

constexpr Duration kReportTimeout = Duration::Seconds(1);
constexpr Duration kLaggardsMoment = Duration::Millis(20);
constexpr Duration kPauseAfterRace = Duration::Millis(100);
constexpr Duration kCopiesTimeout = Duration::Seconds(3);  // for all PGs together

// Nodes report at slightly different times. While a volume opens or closes, most of its copies can
// therefore look worse than one that reported earlier or later.
bool MayHaveRacedWithAWriter(ClusterHealth health) {
  if (Survives(health, {}, Access::kWrite)) return false;
  AssumeHealed({CopyState::kBehind, CopyState::kCutOff, CopyState::kMissing}, health);
  return Survives(health, {}, Access::kWrite);
}

// Too few voters for any register to be read: asking them would only take time.
bool TooFewVoters(const ClusterView& view) {
  const auto answering =
      std::ranges::count_if(view.reports, [](const auto& report) { return report.second.votes; });
  return answering < RegisterReadQuorum(RegisterCopies(view.founders));
}

// One segment whose copies are being fetched.
struct CopiesFetch {
  NodeId node;
  quorum::SegmentReport* segment = nullptr;
  std::vector<quorum::CopyReport> copies = {};
};

// A segment whose pages do not all arrive keeps its digest.
void FetchCopies(NodeCalls& calls, std::vector<CopiesFetch> fetches, Instant deadline) {
  while (!fetches.empty() && calls.port().Now() < deadline) {
    const auto gather = std::make_shared<Gather<quorum::CopiesPage>>(
        fetches.size(), calls.port().NewEvent(), [](const auto&) { return false; });
    for (size_t i = 0; i < fetches.size(); ++i) {
      const CopiesFetch& fetch = fetches[i];
      const TimelineId after = fetch.copies.empty() ? TimelineId() : fetch.copies.back().timeline;
      calls.ReadCopies(fetch.node, {fetch.segment->membership.pg, after}, kReportTimeout,
                       [gather, i](auto page) { gather->Add(i, std::move(page)); });
    }
    auto pages = gather->WaitUntil(calls.port().Now() + kReportTimeout);
    std::vector<CopiesFetch> unfinished;
    for (size_t i = 0; i < fetches.size(); ++i) {
      if (!pages[i].has_value() || !pages[i]->ok()) continue;
      quorum::CopiesPage& page = **pages[i];
      CopiesFetch& fetch = fetches[i];
      std::ranges::move(page.copies, std::back_inserter(fetch.copies));
      if (page.more) {
        unfinished.push_back(std::move(fetch));
        continue;
      }
      fetch.segment->timelines = static_cast<uint32_t>(fetch.copies.size());
      fetch.segment->unlisted_digest = 0;
      fetch.segment->copies = std::move(fetch.copies);
    }
    fetches = std::move(unfinished);
  }
}

// Those of a first PG are always needed, because they are matched with the names.
void FetchUnlistedCopies(NodeCalls& calls, ClusterView& view) {
  std::map<PgId, std::vector<CopiesFetch>> summarized;
  for (auto& [node, disk] : view.reports) {
    for (quorum::SegmentReport& segment : disk.segments) {
      if (!segment.HasUnlistedCopies()) continue;
      summarized[segment.membership.pg].push_back({node, &segment});
    }
  }
  if (summarized.empty()) return;
  std::vector<PgHealth> pgs = AssessHealth(view).pgs;
  if (pgs.empty()) return;
  // Time may run out, so each survey starts somewhere else.
  std::rotate(pgs.begin(), pgs.begin() + static_cast<ptrdiff_t>(calls.Random() % pgs.size()),
              pgs.end());
  std::ranges::stable_sort(pgs, {},
                           [](const PgHealth& pg) { return pg.shape.first_page != PageNo(0); });
  const Instant deadline = calls.port().Now() + kCopiesTimeout;
  for (const PgHealth& pg : pgs) {
    if (pg.shape.first_page != PageNo(0) && pg.unchecked.empty() && !pg.lost) continue;
    FetchCopies(calls, std::move(summarized[pg.membership.pg]), deadline);
  }
}

std::set<TimelineId> StoredTimelines(const ClusterView& view) {
  std::set<TimelineId> stored;
  for (const auto& [node, disk] : view.reports) {
    for (const quorum::SegmentReport& segment : disk.segments) {
      for (const quorum::CopyReport& copy : segment.copies) {
        if (!copy.dropped) stored.insert(copy.timeline);
      }
    }
  }
  return stored;
}

}  // namespace

// The nodes that did not answer in time when they were last asked. A late report takes a node off the
// list, so a slow node is waited for again, and a node that hangs is not.
class ClusterSurvey::Laggards {
 public:
  void Set(const NodeId& node, bool lags) {
    const absl::MutexLock lock(&mutex_);
    lags_[node] = lags;
  }
  bool Has(const NodeId& node) {
    const absl::MutexLock lock(&mutex_);
    return lags_[node];
  }

 private:
  absl::Mutex mutex_;
  std::map<NodeId, bool> lags_ ABSL_GUARDED_BY(mutex_);
};

ClusterSurvey::ClusterSurvey(std::shared_ptr<NodeCalls> calls)
    : calls_(std::move(calls)), registers_(calls_), laggards_(std::make_shared<Laggards>()) {}

std::map<NodeId, quorum::DiskReport> ClusterSurvey::AskForReports(
    const std::map<NodeId, AzId>& nodes) {
  using Reports = Gather<quorum::DiskReport>;
  std::vector<NodeId> asked;
  std::vector<size_t> prompt;
  for (const auto& [node, az] : nodes) {
    if (!laggards_->Has(node)) prompt.push_back(asked.size());
    asked.push_back(node);
  }
  BlockingPort& port = calls_->port();
  const std::shared_ptr<Event> prompt_done = port.NewEvent();
  const auto gather =
      std::make_shared<Reports>(asked.size(), port.NewEvent(), [](const auto&) { return false; });
  const auto awaited = std::make_shared<std::atomic<size_t>>(prompt.size());
  const Instant deadline = port.Now() + kReportTimeout;
  for (size_t i = 0; i < asked.size(); ++i) {
    const bool is_prompt = std::ranges::binary_search(prompt, i);
    calls_->Report(asked[i], kReportTimeout,
                   [=, node = asked[i], laggards = laggards_](auto report) {
                     // A refused connection costs no time, and the node may be back at the next look.
                     if (report.ok()) laggards->Set(node, false);
                     gather->Add(i, std::move(report));
                     if (is_prompt && awaited->fetch_sub(1) == 1) prompt_done->Set();
                   });
  }
  const Instant start = port.Now();
  if (!prompt.empty()) prompt_done->WaitUntil(deadline);
  auto answers = gather->WaitUntil(prompt.empty() ? deadline : port.Now() + kLaggardsMoment);
  const bool slow = port.Now() - start >= kReportTimeout / 2;
  std::map<NodeId, quorum::DiskReport> reports;
  for (size_t i = 0; i < asked.size(); ++i) {
    auto& answer = answers[i];
    if (answer.has_value() && answer->ok()) {
      reports[asked[i]] = **std::move(answer);
    } else if (slow) {
      laggards_->Set(asked[i], true);
    }
  }
  return reports;
}

ClusterView ClusterSurvey::TakeOnce() {
  ClusterView view{calls_->cluster(), calls_->founders(), calls_->Nodes(), {}, {}, {}};
  view.reports = AskForReports(view.nodes);
  FetchUnlistedCopies(*calls_, view);
  if (!TooFewVoters(view)) {
    if (auto orders = ReadStoredOrders(registers_, kReportTimeout); orders.ok()) {
      view.orders = std::move(orders->nodes);
      view.spread = std::move(orders->spread);
    }
    if (auto catalog = ReadCatalog(registers_, StoredTimelines(view), kReportTimeout);
        catalog.ok()) {
      view.catalog = *std::move(catalog);
    }
  }
  view.time = calls_->WallClock();
  return view;
}

// A volume that is created after the reports has a name and no copies. It has vanished only if its
// name was there both before and after the reports.
ClusterView ClusterSurvey::Take() {
  ClusterView first = TakeOnce();
  ClusterHealth health = AssessHealth(first);
  if (MayHaveRacedWithAWriter(health)) {
    calls_->port().NewEvent()->WaitUntil(calls_->port().Now() + kPauseAfterRace);
    first = TakeOnce();
    health = AssessHealth(first);
  }
  if (health.vanished.empty()) return first;
  ClusterView second = TakeOnce();
  if (!second.catalog.has_value()) return first;
  const std::vector<std::string> vanished = AssessHealth(second).vanished;
  std::erase_if(second.catalog->named, [&](const auto& named) {
    return !first.catalog->named.contains(named.first) &&
           std::ranges::binary_search(vanished, named.second.name);
  });
  return second;
}

}  // namespace hexad::compute
