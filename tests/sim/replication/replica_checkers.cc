#include "tests/sim/replication/replica_checkers.h"

namespace hexad::sim {

void ReplicaChecker::OnState(Lsn applied, const compute::PageCache& cache, uint64_t pages) {
  const ModelCommit* const commit = model_.Find(kVolume, applied);
  Expect(commit != nullptr, "a replica is at LSN ", applied.value(), ", which is no commit");
  if (commit == nullptr) return;
  Expect(model_.MayBeDurable(*commit), "a replica is at commit ", applied.value(),
         ", which is not durable");
  for (uint32_t page = 0; page < pages; ++page) {
    const compute::KeptPage* const cached = cache.Peek(PageNo(page));
    Expect(cached == nullptr || cached->image == commit->pages.Get(PageNo(page)),
           "a replica at commit ", applied.value(), " caches a wrong page ", page);
  }
}

void ReplicaChecker::OnPageRead(Lsn view, PageNo page, const std::string& bytes) {
  const ModelCommit* const commit = model_.Find(kVolume, view);
  Expect(commit != nullptr && commit->pages.Get(page) == bytes, "a view at LSN ", view.value(),
         " read a wrong page ", page.value());
}

void ReplicaChecker::OnViewChecked(Lsn view, Lsn applied, bool is_readable) {
  const ModelCommit* ancestor = model_.Find(kVolume, applied);
  while (ancestor != nullptr && ancestor->lsn > view) ancestor = ancestor->parent;
  const bool is_on_history = ancestor != nullptr && ancestor->lsn == view;
  Expect(is_readable == is_on_history, "a replica at commit ", applied.value(),
         is_readable ? " accepts the undone view at " : " refuses the view at ", view.value());
}

// As FollowerBoundsChecker::OnBuffered.
void ReplicaBoundsChecker::OnState(size_t buffered_bytes, size_t backlog_bytes,
                                   const replica::ReplicaOptions& options) {
  constexpr size_t kRequestsOnTop = 12;
  const size_t limit = options.max_backlog_bytes + kRequestsOnTop * options.request_bytes;
  Expect(buffered_bytes <= limit, "a replica buffers ", buffered_bytes, " bytes; its limit is ",
         limit);
  Expect(backlog_bytes <= options.max_backlog_bytes, "a replica has applied a backlog of ",
         backlog_bytes, " bytes, and does not jump; its limit is ", options.max_backlog_bytes);
}

}  // namespace hexad::sim
