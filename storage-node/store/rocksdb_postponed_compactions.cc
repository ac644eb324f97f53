#include "storage-node/store/rocksdb_postponed_compactions.h"

#include "rocksdb/metadata.h"

namespace hexad::storage_node {

bool PostponedCompactions::empty() const {
  const absl::MutexLock lock(&mutex_);
  return until_.empty();
}

bool PostponedCompactions::Holds(const std::string& family) const {
  const absl::MutexLock lock(&mutex_);
  return until_.contains(family);
}

void PostponedCompactions::ResumeIfDue(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  if (!TakeIfDue(family->GetName())) return;
  // The tables that have piled up stall no write: it would wait for the whole compaction.
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(family, &tables);
  const int piled = static_cast<int>(tables.levels.front().files.size());
  const rocksdb::Options usual = db.GetOptions(family);
  const rocksdb::Status resumed = db.SetOptions(
      family,
      {{"disable_auto_compactions", "false"},
       {"level0_slowdown_writes_trigger",
        std::to_string(usual.level0_slowdown_writes_trigger + piled)},
       {"level0_stop_writes_trigger", std::to_string(usual.level0_stop_writes_trigger + piled)}});
  if (!resumed.ok()) Postpone(family->GetName());
}

void PostponedCompactions::OnCompactionCompleted(rocksdb::DB* /*db*/,
                                                 const rocksdb::CompactionJobInfo& job) {
  if (job.status.IsNoSpace()) Postpone(job.cf_name);
}

void PostponedCompactions::Postpone(const std::string& family) {
  const absl::MutexLock lock(&mutex_);
  until_[family] = now_() + kFor;
}

bool PostponedCompactions::TakeIfDue(const std::string& family) {
  const absl::MutexLock lock(&mutex_);
  const auto postponed = until_.find(family);
  if (postponed == until_.end() || now_() < postponed->second) return false;
  until_.erase(postponed);
  return true;
}

}  // namespace hexad::storage_node
