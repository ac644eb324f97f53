#include "compute/core/reads/page_runs.h"

#include <algorithm>
#include <optional>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::compute {
namespace {

// The read of any page of that PG. Nothing if it has no log, or no segment can serve it.
std::optional<PageReads::Ask> AskOfPg(const PageRuns& runs, PageNo page, Instant now) {
  const Lsn complete_to = runs.core.CompleteTo(runs.core.manifest().PgIndexOf(page), runs.read_at);
  if (complete_to.IsNone()) return std::nullopt;
  const auto question = runs.sources.QuestionFor(page, runs.read_at, complete_to).value();
  PageSources::Pg& segments = *runs.sources.Find(question.to.pg);
  // Not Pick alone: its probes go to any member, and rely on a hedge.
  std::optional<int> member = segments.home.Choose(segments.selector, complete_to, now);
  if (!member.has_value()) member = segments.Pick(complete_to, now);
  if (!member.has_value()) return std::nullopt;
  const NodeId& node = segments.membership.members[*member].node;
  return PageReads::Ask{0, *member, node, question, /*is_run=*/true};
}

}  // namespace

size_t PageRuns::Start(std::span<const PageNo> pages, Instant now, Asks& asks) const {
  const quorum::Manifest& manifest = core.manifest();
  const size_t before = asks.size();
  const uint64_t run = file.run_ids.NextRun();
  std::optional<size_t> asked_pg;
  std::optional<PageReads::Ask> ask;
  for (const PageNo page : pages) {
    const size_t pg = manifest.PgIndexOf(page);
    if (pg >= manifest.pgs.size() || memory.IsNew(pg, page)) continue;
    if (memory.Contains(page) || file.Has(page)) continue;
    if (fetching.contains(page) || file.index.IsExpected(page)) continue;
    if (memory.IsAheadOfStorage(page)) continue;
    if (asked_pg != pg) ask = AskOfPg(*this, page, now);
    asked_pg = pg;
    if (!ask.has_value()) continue;
    ask->read = RunIds::ReadOf(run, page);
    ask->question.page = page;
    file.index.Expect(page, {ask->read, read_at, now});
    asks.push_back(*ask);
  }
  return asks.size() - before;
}

size_t PageRuns::Start(ReadAhead::Range range, Instant now, Asks& asks) const {
  if (range.first >= range.end) return 0;
  std::vector<PageNo> pages;
  const uint64_t end = std::min(range.end, uint64_t{UINT32_MAX} + 1);
  for (uint64_t at = range.first; at < end; ++at) pages.emplace_back(static_cast<uint32_t>(at));
  return Start(pages, now, asks);
}

size_t PageRuns::StartAhead(std::span<const PageNo> pages, Instant now, Asks& asks) const {
  const bool fits = file.index.expected_pages() + pages.size() <= file.max_expected_pages / 4 * 3;
  const size_t started = fits && !pages.empty() ? Start(pages, now, asks) : 0;
  if (started > 0) SOMETIMES(run_fetched_ahead_of_a_scan);
  return started;
}

size_t PageRuns::StartAround(PageNo miss, Instant now, Asks& asks) const {
  if (file.reads.is_stalled() || !file.index.has_room()) return 0;
  const WarmUp::Run run = file.warm_up.Missed(miss, file.index.expected_pages(), now);
  const size_t started = Start(ReadAhead::Range{run.first, run.end}, now, asks);
  if (started > 0) SOMETIMES(page_fetched_to_warm_up);
  return started;
}

bool PageRuns::Answered(uint64_t read, const SegmentAnswered& answered, Instant now,
                        ReadStatistics::Source& counted) const {
  const PageNo page = RunIds::PageOf(read).value();
  const std::optional<CacheIndex::Expected> expected = file.index.TakeExpected(page, read);
  const quorum::PageRead* sent = answered.page();
  if (!expected.has_value()) return false;
  if (sent == nullptr) {
    PageSources::Pg* segments =
        sources.Find(core.manifest().pgs[core.manifest().PgIndexOf(page)].pg);
    INVARIANT(segments != nullptr);  // a new epoch or membership cancels what is expected
    PageSources::Failed(*segments, answered.member, now);
    return false;
  }
  if (memory.Contains(page) || fetching.contains(page)) return false;  // that copy will be offered
  if (!file.Accept(page, *sent, expected->read_at)) return false;
  ++counted.pages;
  counted.micros += (now - expected->since).micros();
  return true;
}

}  // namespace hexad::compute
