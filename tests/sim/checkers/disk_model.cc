#include "tests/sim/checkers/disk_model.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"
#include "storage-node/store/segment_store.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {

using storage_node::MetaKind;

namespace {

// One node may have the short form from the writer, and another the plain form from a peer.
bool IsSameBoxcar(const BytesRef& a, const BytesRef& b) {
  if (a.view().data() == b.view().data() || a == b) return true;
  const auto plain_a = quorum::DecodeBoxcar(a);
  const auto plain_b = quorum::DecodeBoxcar(b);
  return plain_a.ok() && plain_b.ok() && plain_a->bytes == plain_b->bytes;
}

}  // namespace

// ---- events -------------------------------------------------------------------------------------

void DiskModel::See(const Event& event) {
  if (fed_ != nullptr) fed_->See(event);
  if (const auto* persisted = std::get_if<BatchPersisted>(&event)) {
    for (const storage_node::StoreOp& op : persisted->batch->ops) {
      if (const auto* put = std::get_if<storage_node::PutBoxcar>(&op)) {
        if (put->timeline != root_.timeline) continue;
        OnPut(persisted->node, put->pg, put->first_lsn, put->bytes);
      } else if (const auto* meta = std::get_if<storage_node::PutMeta>(&op)) {
        OnMeta(persisted->node, meta->key, meta->value);
      } else if (const auto* drop = std::get_if<storage_node::DropTimeline>(&op)) {
        const SeenSegment* segment = Segment(persisted->node, drop->pg);
        const bool was_partial = segment != nullptr && !segment->path.has_value();
        const bool anew = was_partial || memberships_->Fills(persisted->node, drop->pg);
        if (anew && drop->timeline == root_.timeline) Forget(persisted->node, drop->pg);
      } else if (const auto* pages = std::get_if<storage_node::DropPage>(&op)) {
        if (pages->timeline != root_.timeline || memberships_->Fills(persisted->node, pages->pg))
          continue;
        segments_[{persisted->node, pages->pg}].rebuilds = true;
      }
    }
  } else if (const auto* started = std::get_if<NodeStarted>(&event)) {
    if (started->disk != nullptr) Read(started->node, *started->disk);
  } else if (const auto* began = std::get_if<FillBegan>(&event)) {
    Forget(began->node, began->pg);
  }
}

void DiskModel::OnPut(NodeIndex node, PgId pg, Lsn first, const BytesRef& bytes) {
  PgLog& log = logs_[pg];
  const auto known = log.by_first.find(first);
  if (known != log.by_first.end()) {
    if (!IsSameBoxcar(known->second.bytes, bytes) && contradiction_.empty()) {
      contradiction_ = absl::StrCat("n", node + 1, " stored another boxcar at LSN ", first.value(),
                                    " of PG ", pg.value());
    }
    known->second.written.Add(node, memberships_->InstalledAt(node, pg));
    known->second.kept |= Bit(node);
    return;
  }
  const auto boxcar = quorum::DecodeBoxcar(bytes);
  if (!boxcar.ok() || boxcar->header.pg != pg || boxcar->header.first_lsn != first) return;
  SeenBoxcar seen{pg, boxcar->header.epoch, boxcar->header.pg_prev, {}, bytes, {}, Bit(node)};
  seen.written.Add(node, memberships_->InstalledAt(node, pg));
  quorum::RecordCursor cursor(*boxcar);
  for (quorum::RecordView record; cursor.Next(record);) {
    seen.records.push_back({record.lsn, record.pg_prev});
  }
  const SeenBoxcar& kept = log.by_first.emplace(first, std::move(seen)).first->second;
  log.by_prev.emplace(kept.pg_prev, &kept);
  for (const SeenRecord& record : kept.records) {
    const auto [at, is_new] = holding_.emplace(record.lsn.value(), &kept);
    if (!is_new && contradiction_.empty()) {
      contradiction_ = absl::StrCat("LSN ", record.lsn.value(), " is in the boxcars at ",
                                    at->second->first().value(), " and at ", first.value());
    }
  }
}

void DiskModel::OnMeta(NodeIndex node, std::string_view key, std::string_view value) {
  const auto name = NameIn(root_.timeline, key);
  if (!name.has_value()) return;
  SeenSegment& segment = segments_[{node, name->pg}];
  if (name->kind == MetaKind::kConfig) {
    segment.created = true;
  } else if (name->kind == MetaKind::kCoalesced) {
    const auto mark = storage_node::DecodeCoalesced(value);
    const bool copies = segment.rebuilds || memberships_->Fills(node, name->pg);
    if (mark.ok() && copies) segment.copied_to = mark->up_to;
  } else if (name->kind == MetaKind::kPartial) {
    segment.rebuilds = true;
  } else if (name->kind == MetaKind::kPromise) {
    const auto promise = storage_node::DecodePromise(value);
    if (promise.ok()) segment.promise = *promise;
  } else if (name->kind == MetaKind::kPath) {
    const auto path = storage_node::DecodePath(value);
    if (!path.ok() || path->path.empty()) return;
    segment.path = histories_.Of(*path);
    highest_fork_ = std::max(highest_fork_, path->path.fork_lsn());
    for (const quorum::Branch& branch : path->branches) {
      highest_fork_ = std::max(highest_fork_, branch.end.at);
    }
    begun_[{name->pg, path->path.epoch()}].Add(node, memberships_->InstalledAt(node, name->pg));
  } else if (name->kind == MetaKind::kManifest) {
    const auto manifest = storage_node::DecodeManifest(value);
    if (!manifest.ok()) return;
    segment.manifest = *manifest;
    retained_from_ = std::max(retained_from_, manifest->retained_from);
  }
}

void DiskModel::Forget(NodeIndex node, PgId pg) {
  segments_.erase({node, pg});
  for (auto& [first, boxcar] : logs_[pg].by_first) boxcar.kept &= ~Bit(node);
}

// What a process finds as it starts is more than what it was told to be durable: a batch that the
// last process wrote, and did not live to see fsynced, may be there.
void DiskModel::Read(NodeIndex node, const storage_node::SegmentStore& disk) {
  std::vector<std::pair<PgId, TimelineId>> logs;
  (void)disk.ScanMeta("", [&](std::string_view key, std::string_view value) {
    OnMeta(node, key, value);
    const auto name = NameIn(root_.timeline, key);
    if (name.has_value() && name->kind == MetaKind::kPath)
      logs.emplace_back(name->pg, name->timeline);
  });
  for (const auto& [pg, timeline] : logs) {
    (void)disk.ScanLog(pg, timeline, Lsn::None(), [this, node, pg = pg](Lsn first, BytesRef bytes) {
      // Harm may have been here: only what is whole and in its place counts.
      const auto boxcar = quorum::DecodeBoxcar(bytes);
      const bool sound =
          boxcar.ok() && boxcar->header.pg == pg && boxcar->header.first_lsn == first;
      if (sound) OnPut(node, pg, first, bytes);
      return true;
    });
  }
}

// ---- questions ----------------------------------------------------------------------------------

const SeenBoxcar* DiskModel::Holding(Lsn record) const {
  const auto found = holding_.find(record.value());
  return found == holding_.end() ? nullptr : found->second;
}

const SeenBoxcar* DiskModel::StartingAt(PgId pg, Lsn first) const {
  const auto log = logs_.find(pg);
  if (log == logs_.end()) return nullptr;
  const auto found = log->second.by_first.find(first);
  return found == log->second.by_first.end() ? nullptr : &found->second;
}

bool DiskModel::Wrote(NodeIndex node, PgId pg, Lsn record) const {
  const SeenBoxcar* boxcar = Holding(record);
  if (boxcar == nullptr || boxcar->pg != pg) return false;
  if (Has(boxcar->kept, node)) return true;
  const SeenSegment* segment = Segment(node, pg);
  return segment != nullptr && record <= segment->copied_to;
}

const SeenSegment* DiskModel::Segment(NodeIndex node, PgId pg) const {
  const auto found = segments_.find({node, pg});
  return found == segments_.end() ? nullptr : &found->second;
}

Witnesses DiskModel::Begun(PgId pg, EpochId epoch) const {
  const auto found = begun_.find({pg, epoch});
  return found == begun_.end() ? Witnesses() : found->second;
}

Lsn DiskModel::TailOf(PgId pg, const quorum::Path& path, Lsn lsn) const {
  const auto log = logs_.find(pg);
  if (log == logs_.end()) return Lsn::None();
  auto at = log->second.by_first.upper_bound(lsn);
  while (at != log->second.by_first.begin()) {
    const SeenBoxcar& boxcar = (--at)->second;
    for (size_t i = boxcar.records.size(); i-- > 0;) {
      const Lsn record = boxcar.records[i].lsn;
      if (record <= lsn && path.Visible(path.timeline(), record)) return record;
    }
  }
  return Lsn::None();
}

Lsn DiskModel::SclOf(NodeIndex node, PgId pg, const quorum::Path& path, Lsn from) const {
  const auto log = logs_.find(pg);
  if (log == logs_.end()) return from;
  const SeenSegment* segment = Segment(node, pg);
  const Lsn copied = segment == nullptr ? Lsn::None() : TailOf(pg, path, segment->copied_to);
  Lsn scl = std::max(from, copied);
  // The copy may end inside a boxcar.
  if (const SeenBoxcar* cut = Holding(copied); cut != nullptr && Has(cut->kept, node)) {
    scl = std::max(scl, TailOf(pg, path, cut->records.back().lsn));
  }
  for (bool moved = true; moved;) {
    moved = false;
    // A cut-off boxcar and the one that took its place attach to the same record.
    const auto [first, last] = log->second.by_prev.equal_range(scl);
    for (auto at = first; at != last && !moved; ++at) {
      const SeenBoxcar& boxcar = *at->second;
      if (!Has(boxcar.kept, node) || !path.Visible(path.timeline(), boxcar.first())) continue;
      // Of a later epoch that this history does not know of yet: gossip may bring it first.
      if (path.Find(path.timeline(), boxcar.epoch) == nullptr) continue;
      for (const SeenRecord& record : boxcar.records) {
        if (!path.Visible(path.timeline(), record.lsn)) break;
        scl = record.lsn;
      }
      moved = true;
    }
  }
  return scl;
}

}  // namespace hexad::sim
