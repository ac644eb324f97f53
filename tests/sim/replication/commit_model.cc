#include "tests/sim/replication/commit_model.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/base/prng.h"
#include "quorum/log/boxcar.h"
#include "quorum/log/compressed_payload.h"
#include "storage-node/log/meta_keys.h"
#include "tests/sim/reference.h"

namespace hexad::sim {

uint64_t ModelPages::digest() const {
  uint64_t digest = 0;
  for (const Page& page : pages_) digest ^= page.digest;
  return digest;
}

std::string ModelPages::Get(PageNo page) const {
  const bool is_set = page.value() < pages_.size() && pages_[page.value()].bytes != nullptr;
  return is_set ? *pages_[page.value()].bytes : std::string(kPageSize, '\0');
}

void ModelPages::Set(PageNo page, std::string bytes) {
  static const std::string zeros(kPageSize, '\0');
  INVARIANT(bytes.size() == kPageSize);
  if (pages_.size() <= page.value()) pages_.resize(size_t{page.value()} + 1);
  Page& set = pages_[page.value()] = Page();
  if (bytes == zeros) return;
  set.digest = Mix64(Checksum(bytes) + page.value());
  set.bytes = std::make_shared<const std::string>(std::move(bytes));
}

void ModelPages::Truncate(PageNo first) {
  pages_.resize(std::min<size_t>(pages_.size(), first.value()));
}

void ModelPages::Apply(const PageWrite& write) {
  if (write.kind == quorum::RecordKind::kTruncate) return Truncate(write.page);
  const bool clears = write.kind == quorum::RecordKind::kNewPage;
  std::string page = clears ? std::string(kPageSize, '\0') : Get(write.page);
  page.replace(write.offset, write.bytes.size(), write.bytes);
  Set(write.page, std::move(page));
}

void ModelPages::Apply(quorum::RecordView record) {
  if (record.kind == quorum::RecordKind::kNop) return;
  if (record.kind == quorum::RecordKind::kTruncate) return Truncate(record.page);
  quorum::PayloadBuffer buffer;
  if (record.is_compressed) record = quorum::Expand(record, buffer).value();
  std::string page = Get(record.page);
  quorum::ApplyRecord(record, page);
  Set(record.page, std::move(page));
}

// --- commits -------------------------------------------------------------------------------------

void CommitModel::See(const Event& event) {
  if (const auto* own = std::get_if<OfClone>(&event)) return See(own->timeline, *own->event);
  if (const auto* made = std::get_if<CloneMade>(&event)) {
    timelines_[made->timeline].parent = made->parent;
    timelines_[made->timeline].forked_at = made->forked_at;
  }
  if (const auto* persisted = std::get_if<BatchPersisted>(&event)) Count(*persisted);
  if (const auto* started = std::get_if<NodeStarted>(&event)) Count(*started);
  See(kVolume, event);
}

void CommitModel::Count(const BatchPersisted& persisted) {
  if (!confirming_copies_.has_value()) return;
  for (const auto& op : persisted.batch->ops) {
    const auto* put = std::get_if<storage_node::PutBoxcar>(&op);
    if (put != nullptr) Count(persisted.node, put->timeline, put->first_lsn, put->bytes);
  }
}

// A write whose fsync a crash has interrupted may have reached the disk.
void CommitModel::Count(const NodeStarted& started) {
  if (!confirming_copies_.has_value() || started.disk == nullptr) return;
  std::vector<std::pair<PgId, TimelineId>> logs;
  (void)started.disk->ScanMeta("", [&](std::string_view key, std::string_view /*value*/) {
    const auto name = storage_node::ParseMetaKey(key);
    if (name.ok() && name->kind == storage_node::MetaKind::kPath)
      logs.emplace_back(name->pg, name->timeline);
  });
  for (const auto& log : logs) {
    (void)started.disk->ScanLog(log.first, log.second, Lsn::None(),
                                [&](Lsn first, const BytesRef& bytes) {
                                  Count(started.node, log.second, first, bytes);
                                  return true;
                                });
  }
}

void CommitModel::Count(NodeIndex node, TimelineId id, Lsn first, const BytesRef& bytes) {
  Timeline& timeline = timelines_[id];
  std::set<NodeIndex>& disks = timeline.disks[first];
  disks.insert(node);
  if (std::ssize(disks) < confirming_copies_ || timeline.on_enough_disks.contains(first)) return;
  const auto boxcar = quorum::DecodeBoxcar(bytes);
  if (!boxcar.ok()) return;  // a fault has corrupted this copy
  quorum::RecordCursor cursor(*boxcar);
  for (quorum::RecordView record; cursor.Next(record);) timeline.on_enough_disks.insert(record.lsn);
}

bool CommitModel::IsOnEnoughDisks(const ModelCommit& commit) const {
  for (const ModelCommit* at = &commit; at->fate == ModelCommit::Fate::kIssued; at = at->parent) {
    for (Lsn lsn = at->first; lsn <= at->lsn; lsn = lsn.Next()) {
      if (!Of(at->timeline).on_enough_disks.contains(lsn)) return false;
    }
  }
  return true;
}

void CommitModel::See(TimelineId id, const Event& event) {
  if (const auto* issued = std::get_if<MtrIssued>(&event)) {
    Add(id, *issued);
  } else if (const auto* opened = std::get_if<EpochOpened>(&event)) {
    Open(id, *opened->start);
  } else if (const auto* begins = std::get_if<OpeningBegins>(&event)) {
    timelines_[id].begun = std::max(timelines_[id].begun, begins->epoch);
  } else if (std::holds_alternative<BacktrackAsked>(event)) {
    timelines_[id].backtracked = true;
  } else if (const auto* moved = std::get_if<VdlMoved>(&event)) {
    std::erase_if(timelines_[id].undecided, [&](ModelCommit* commit) {
      if (commit->epoch != moved->epoch || commit->lsn > moved->vdl) return false;
      commit->fate = ModelCommit::Fate::kDurable;
      return true;
    });
  }
}

void CommitModel::Add(TimelineId id, const MtrIssued& issued) {
  constexpr size_t kMostRecordOverhead = quorum::kRecordHeaderBytes + 32;
  Timeline& timeline = timelines_[id];
  const ModelCommit*& head = timeline.heads.at(issued.epoch);
  const auto fate =
      issued.epoch < timeline.opened ? ModelCommit::Fate::kAnnulled : ModelCommit::Fate::kIssued;
  ModelCommit& commit = timeline.commits[issued.commit] = {
      id, issued.commit, issued.epoch, issued.time, fate, head, 0, head->pages};
  commit.first = issued.first;
  commit.most_log_bytes = (issued.commit.value() - issued.first.value() + 1) * kMostRecordOverhead;
  for (const PageWrite& write : *issued.writes) {
    commit.pages.Apply(write);
    commit.most_log_bytes += write.bytes.size();
  }
  head = &commit;
  if (fate == ModelCommit::Fate::kIssued) timeline.undecided.push_back(&commit);
  if (issued.writer == kClientId) by_client_[commit.pages.digest()] = &commit;
}

void CommitModel::Open(TimelineId id, const quorum::WriterStart& start) {
  Timeline& timeline = timelines_[id];
  timeline.heads[start.epoch] = Find(id, start.vdl);
  INVARIANT(timeline.heads[start.epoch] != nullptr);
  timeline.opened = std::max(timeline.opened, start.epoch);
  std::erase_if(timeline.undecided, [&](ModelCommit* commit) {
    if (commit->epoch >= start.epoch) return false;
    const bool is_kept = Keeps(start.pg_paths.front(), commit->lsn);
    commit->fate = is_kept ? ModelCommit::Fate::kDurable : ModelCommit::Fate::kAnnulled;
    return true;
  });
}

void CommitModel::FixTime(const ModelCommit& commit, CommitTime time) {
  if (commit.is_time_fixed || &commit == &empty_) return;
  ModelCommit& own = timelines_.at(commit.timeline).commits.at(commit.lsn);
  own.time = time;
  own.is_time_fixed = true;
}

const CommitModel::Timeline& CommitModel::Of(TimelineId timeline) const {
  const auto found = timelines_.find(timeline);
  return found == timelines_.end() ? unknown_ : found->second;
}

const ModelCommit* CommitModel::Find(TimelineId timeline, Lsn lsn) const {
  if (lsn.IsNone()) return &empty_;
  const Timeline& own = Of(timeline);
  if (lsn <= own.forked_at) return Find(own.parent, lsn);
  const auto found = own.commits.find(lsn);
  return found == own.commits.end() ? nullptr : &found->second;
}

const std::map<Lsn, ModelCommit>& CommitModel::CommitsOf(TimelineId timeline) const {
  return Of(timeline).commits;
}

bool CommitModel::MayBeDurable(const ModelCommit& commit) const {
  if (commit.fate != ModelCommit::Fate::kIssued) return commit.fate == ModelCommit::Fate::kDurable;
  return Of(commit.timeline).begun > commit.epoch || IsOnEnoughDisks(commit);
}

const ModelCommit* CommitModel::ClientCommitWith(uint64_t digest) const {
  if (digest == 0) return &empty_;
  const auto found = by_client_.find(digest);
  return found == by_client_.end() ? nullptr : found->second;
}

}  // namespace hexad::sim
